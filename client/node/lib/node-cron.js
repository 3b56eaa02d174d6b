"use strict";

// node-cron tells a coordinator only "NAME:INSTANT". The expression and the result come from the task of that name.

const { AsyncResource } = require("node:async_hooks");
const { EventEmitter } = require("node:events");
const { guard } = require("./client.js");
const { HOUR, translateNodeCron } = require("./dialect.js");
const { BatonError, InvalidError, NotStarted } = require("./errors.js");
const { checkOptions } = require("./request.js");
const { runScheduled, withdrawRemoved, withoutTimetable } = require("./scheduled.js");
const { firstPassOf, zoneOf } = require("./zone.js");

/** @typedef {import("../index").LockOptions} LockOptions */

/** What node-cron passes as the TTL of a task without `distributedLease`. */
const DEFAULT_LEASE_MS = 30_000;

/**
 * Adds the task's timetable, if the service can express it, and the name of the firing.
 * @param {any} task
 * @param {Date} planned
 * @param {LockOptions} options
 * @returns {LockOptions}
 */
function withFiring(task, planned, options) {
    const { expressions, timezone } = task.timeMatcher;
    const [cron, zone] = [translateNodeCron(task.getPattern(), expressions), zoneOf(timezone)];
    if (cron === undefined || zone.name === undefined) {
        return withoutTimetable({ ...options, occurrence: planned });
    }
    // Of a time that the clock shows twice, node-cron may take the second. A timetable has only the first, unless it matches all hours.
    const occurrence = new Set(expressions[HOUR]).size < 24 ? new Date(firstPassOf(zone, planned.getTime())) : planned;
    return { ...options, cron, timezone: zone.name, occurrence };
}

/**
 * Calls `removed` when the task is destroyed, unless cron.shutdown() does that.
 * No event tells of a shutdown. It is recognized by the listener for both results that it adds just before it stops each task.
 * @param {any} task
 * @param {() => void} removed
 */
function onRemoval(task, removed) {
    const { stop } = task;
    /** @type {unknown} */
    let justAdded;
    let isShutdown = false;
    task.emitter.on("newListener", (/** @type {string} */ event, /** @type {unknown} */ listener) => {
        if (event === "execution:failed") {
            justAdded = listener;
            queueMicrotask(() => (justAdded = undefined));
        }
    });
    task.stop = () => {
        isShutdown ||= justAdded !== undefined && justAdded === task.emitter.listeners("execution:finished").at(-1);
        return stop.call(task);
    };
    task.on("task:started", () => (isShutdown = false));
    task.once("task:destroyed", () => isShutdown || removed());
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
    /** @type {AsyncResource | undefined} the async context of the guarded call */
    context;
    /** @type {Promise<unknown> | undefined} settles when the outcome is reported */
    reported;
    /** @type {(() => void)[]} */
    #unsubscribe = [];
    /** @type {(error?: unknown, result?: unknown) => void} */
    end = () => {};

    /**
     * @param {any} task
     * @param {Date} planned
     */
    constructor(task, planned) {
        /** @type {Promise<unknown>} */
        this.ended = new Promise((resolve, reject) => {
            this.end = (error, result) => (error === undefined ? resolve(result) : reject(error));
        });
        this.ended.catch(() => {});
        /** @type {any} */
        let inline;
        const on = (/** @type {string} */ event, /** @type {(execution: any) => void} */ handle) =>
            this.#listen(task, event, ({ date, execution }) => date.getTime() === planned.getTime() && handle(execution));
        on("execution:started", (execution) => (inline = task.forkProcess ? undefined : execution));
        on("execution:finished", (execution) => this.end(undefined, execution?.result));
        on("execution:failed", (execution) => this.end(execution?.error ?? new BatonError("the task failed")));
        // A background task's process waits only 5 s for shouldRun.
        on("execution:skipped", () => this.end(new NotStarted()));
        for (const event of ["task:stopped", "task:destroyed"]) {
            this.#listen(task, event, () => inline && !inline.startedAt && this.end(new NotStarted())); // during maxRandomDelay
        }
        if (task.forkProcess) {
            this.#listen(task.forkProcess, "close", () => this.end(this.lock ? new BatonError("the task's process exited") : new NotStarted()));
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
    /** @type {WeakMap<object, Set<Promise<unknown>>>} by task: the executions that may still send its timetable */
    #unfinished = new WeakMap();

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
        setImmediate(() => this.#watchTasks());
    }

    /** @returns {any[]} */
    #tasks() {
        return [...this.#cron.getTasks().values()];
    }

    /** Includes tasks that have not fired yet, because an earlier process may have declared their timetables. */
    #watchTasks() {
        for (const task of this.#tasks()) {
            if ((task.runner ?? task).runCoordinator === this && !this.#unfinished.has(task)) {
                this.#unfinished.set(task, new Set());
                onRemoval(task, () => setImmediate(() => this.#withdraw(task)));
                this.#runInContext(task);
            }
        }
    }

    /**
     * node-cron calls the task's function outside the guarded call, where a process.exit() wouldn't count as the job's own.
     * @param {any} task
     */
    #runInContext({ name, runner }) {
        const onMatch = runner?.onMatch;
        if (onMatch) {
            runner.onMatch = (/** @type {Date} */ date, /** @type {unknown} */ execution) => {
                const context = this.#running.get(`${name}:${date.toISOString()}`)?.context;
                return context ? context.runInAsyncScope(onMatch, runner, date, execution) : onMatch.call(runner, date, execution);
            };
        }
    }

    /** @param {any} task */
    async #withdraw(task) {
        await Promise.allSettled(this.#unfinished.get(task) ?? []);
        const identify = (/** @type {any} */ other) => JSON.stringify([other.name, other.getPattern(), other.timeMatcher.timezone]);
        if (!this.#tasks().some((other) => identify(other) === identify(task))) {
            await withdrawRemoved(this.#baton, task.name, this.#options);
        }
    }

    /**
     * @param {string} key
     * @param {number} ttlMs
     * @returns {Promise<boolean>}
     */
    async shouldRun(key, ttlMs) {
        const [, name, instant] = /^(.*):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s.exec(key) ?? [];
        const tasks = this.#tasks().filter((task) => task.name === name);
        if (tasks.length !== 1) {
            throw new InvalidError(`node-cron has ${tasks.length} tasks for the key ${key}; give each task a unique name`);
        }
        this.#watchTasks();
        const [task, planned, baton] = [tasks[0], new Date(instant), this.#baton];
        const leaseMs = ttlMs > 0 ? Math.max(Math.ceil(ttlMs), 1000) : undefined;
        const options = withFiring(task, planned, { ttlMs: leaseMs, ...this.#options });
        const job = { baton, name, choices: [options], isDefaultTtl: options.ttlMs === DEFAULT_LEASE_MS };
        // Not getNextRuns, which counts from now: a late execution would get the window of a later firing.
        const scheduler = { timetableIsOptional: true, nextFiring: task.timeMatcher.getNextMatch(planned) };
        const execution = new Execution(task, planned);
        return new Promise((resolve, reject) => {
            const run = (/** @type {import("../index").Lock} */ lock) => {
                execution.lock = lock;
                execution.context = new AsyncResource("baton-lock");
                this.#running.set(key, execution);
                resolve(true);
                return execution.ended;
            };
            const reported = runScheduled(job, run, (choice, fn) => guard(baton, name, choice, fn, scheduler)).finally(() => {
                execution.close();
                this.#unfinished.get(task)?.delete(reported);
                if (execution.lock) {
                    this.#running.delete(key);
                }
            });
            execution.reported = reported;
            this.#unfinished.get(task)?.add(reported);
            reported.then(() => resolve(false), reject);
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
