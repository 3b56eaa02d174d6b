"use strict";

// node-cron tells a coordinator only "NAME:INSTANT". The expression and the result come from the task of that name.

const { EventEmitter } = require("node:events");
const { guard } = require("./client.js");
const { InvalidError, NotStarted } = require("./errors.js");
const { checkOptions } = require("./request.js");

/** @typedef {import("../index").LockOptions} LockOptions */

/**
 * @param {any} task
 * @param {LockOptions} options
 * @returns {LockOptions}
 */
function withTimetable(task, options) {
    const cron = task.getPattern();
    const [day, , weekday] = cron.trim().split(/\s+/).slice(-3);
    if (weekday !== undefined && !/^[*?]/.test(day) && !/^[*?]/.test(weekday)) {
        // node-cron requires both day fields to match and a timetable either, so it would record false misses.
        return { ttlMs: options.ttlMs, waitMs: options.waitMs, signal: options.signal };
    }
    return { ...options, cron, timezone: task.timezone ?? task.options?.timezone };
}

/** @type {WeakMap<object, Map<string, EventEmitter>>} */
const relays = new WeakMap();

/**
 * Repeats an event through one listener, because a task warns about more than ten, and executions pile up in an outage.
 * @param {any} source
 * @param {string} event
 */
function relayOf(source, event) {
    const byEvent = relays.get(source) ?? new Map();
    if (!byEvent.has(event)) {
        const relay = new EventEmitter().setMaxListeners(0);
        source.on(event, (/** @type {unknown} */ context) => void relay.emit(event, context));
        relays.set(source, byEvent.set(event, relay));
    }
    return byEvent.get(event);
}

/** Follows one execution of a task, including the cases in which node-cron never calls onComplete. */
class Execution {
    /** @type {import("../index").Lock | undefined} */
    lock;
    /** @type {Promise<unknown> | undefined} settles when the outcome is reported */
    reported;
    /** @type {(() => void)[]} */
    #unsubscribe = [];
    /** @type {(error?: unknown) => void} */
    end = () => {};

    /**
     * @param {any} task
     * @param {Date} planned
     */
    constructor(task, planned) {
        /** @type {Promise<void>} */
        this.ended = new Promise((resolve, reject) => {
            this.end = (error) => (error === undefined ? resolve() : reject(error));
        });
        this.ended.catch(() => {});
        /** @type {any} */
        let inline;
        const on = (/** @type {string} */ event, /** @type {(execution: any) => void} */ handle) =>
            this.#listen(task, event, ({ date, execution }) => date.getTime() === planned.getTime() && handle(execution));
        on("execution:started", (execution) => (inline = task.forkProcess ? undefined : execution));
        on("execution:finished", () => this.end());
        on("execution:failed", (execution) => this.end(execution?.error ?? new Error("the task failed")));
        // A background task's process waits only 5 s for shouldRun.
        on("execution:skipped", () => this.end(new NotStarted()));
        for (const event of ["task:stopped", "task:destroyed"]) {
            this.#listen(task, event, () => inline && !inline.startedAt && this.end(new NotStarted())); // during maxRandomDelay
        }
        if (task.forkProcess) {
            this.#listen(task.forkProcess, "close", () => this.end(this.lock ? new Error("the task's process exited") : new NotStarted()));
        }
    }

    /**
     * @param {any} source
     * @param {string} event
     * @param {(context: any) => unknown} listener
     */
    #listen(source, event, listener) {
        const relay = relayOf(source, event).on(event, listener);
        this.#unsubscribe.push(() => relay.off(event, listener));
    }

    close() {
        this.#unsubscribe.forEach((unsubscribe) => unsubscribe());
    }
}

class RunCoordinator {
    #baton;
    #cron;
    #options;
    /** @type {Map<string, Execution>} */
    #running = new Map();

    /**
     * @param {import("../index").Baton} baton
     * @param {import("../index").NodeCron} cron
     * @param {LockOptions} options
     */
    constructor(baton, cron, options = {}) {
        if (typeof baton?.withLock !== "function" || typeof cron?.getTasks !== "function") {
            throw new InvalidError("RunCoordinator needs a Baton and the node-cron module");
        }
        checkOptions(options);
        this.#baton = baton;
        this.#cron = cron;
        this.#options = options;
    }

    /**
     * @param {string} key
     * @param {number} ttlMs
     * @returns {Promise<boolean>}
     */
    async shouldRun(key, ttlMs) {
        const [, name, instant] = /^(.*):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s.exec(key) ?? [];
        const tasks = [...this.#cron.getTasks().values()].filter((/** @type {any} */ task) => task.name === name);
        if (tasks.length !== 1) {
            throw new InvalidError(`node-cron has ${tasks.length} tasks for the key ${key}; give each task a unique name`);
        }
        const occurrence = new Date(instant);
        const options = { ...withTimetable(tasks[0], { ttlMs, ...this.#options }), occurrence };
        // Not getNextRuns, which counts from now: a late execution would get the window of a later firing.
        const nextFiring = /** @type {any} */ (tasks[0]).timeMatcher?.getNextMatch(occurrence);
        const execution = new Execution(tasks[0], occurrence);
        return new Promise((resolve, reject) => {
            const run = (/** @type {import("../index").Lock} */ lock) => {
                execution.lock = lock;
                this.#running.set(key, execution);
                resolve(true);
                return execution.ended;
            };
            execution.reported = guard(this.#baton, name, options, run, { timetableIsOptional: true, nextFiring }).finally(() => {
                execution.close();
                if (execution.lock) {
                    this.#running.delete(key);
                }
            });
            execution.reported.then(() => resolve(false), reject);
        });
    }

    /** @param {string} key */
    async onComplete(key) {
        const execution = this.#running.get(key);
        execution?.end();
        // node-cron has logged the task's own error already.
        const own = await execution?.ended.catch((error) => error);
        await execution?.reported?.catch((error) => (error === own ? undefined : Promise.reject(error)));
    }

    /** @param {{date: Date, task?: {name?: string}}} context */
    lock(context) {
        const lock = this.#running.get(`${context.task?.name}:${context.date.toISOString()}`)?.lock;
        if (!lock) {
            throw new InvalidError("this execution holds no lock; the task needs distributed: true, and execute() bypasses the coordinator");
        }
        return lock;
    }
}

module.exports = { RunCoordinator };
