"use strict";

// @nestjs/schedule keeps its metadata on the method's function, through the Reflect API that NestJS installs.

const { setTimeout: sleep } = require("node:timers/promises");
const { Baton, checkNotGenerator } = require("./client.js");
const { CronExpression } = require("./dialect.js");
const { InvalidError } = require("./errors.js");
const { checkOptions, escapeName } = require("./request.js");
const { runScheduled, withdrawRemoved, withoutTimetable } = require("./scheduled.js");
const { zoneOf } = require("./zone.js");

/** @typedef {import("../index").LockOptions} LockOptions */

/**
 * A guarded method.
 * @typedef {object} Job
 * @property {string} name
 * @property {LockOptions} options
 * @property {(key: string) => any} read returns the method's metadata
 * @property {import("../index").Baton | undefined} baton the client that it was given, or else the one that it used last
 * @property {Set<Promise<unknown>>} unfinished the calls that may still send its timetable
 * @property {number} [ranAt] when the last call that got the lock was made
 */

const metadata = /** @type {any} */ (Reflect);
/** @type {Job[]} */
const jobs = [];
/** @type {Set<any>} the SchedulerRegistry of each running application that has watchScheduler */
const registries = new Set();

/** @type {Baton | undefined} */
let defaultClient;

/**
 * The arguments of @Cron, or those of a later setTime().
 * @param {Job} job
 */
function cronOptionsOf({ read }) {
    const declared = read("SCHEDULE_CRON_OPTIONS") ?? {};
    const time = [...registries].map((registry) => registry.getCronJobs().get(read("SCHEDULER_NAME"))).find(Boolean)?.cronTime;
    if (!time) {
        return declared;
    }
    const isHostZone = !declared.timeZone && time.timeZone === Intl.DateTimeFormat().resolvedOptions().timeZone;
    return { cronTime: time.source, timeZone: isHostZone ? undefined : time.timeZone, utcOffset: time.utcOffset };
}

/**
 * @param {CronExpression} expression
 * @param {import("./zone.js").Zone} zone
 * @param {LockOptions} options
 * @returns {LockOptions[]}
 */
function cronChoices(expression, zone, options) {
    const named = withoutTimetable({ occurrence: expression.lastFiring(zone, Date.now()), ...options });
    if (zone.name === undefined) {
        return [named];
    }
    const marker = expression.needsDstMarker(zone) ? "DST=cron " : "";
    return [{ ...options, cron: marker + expression.translate(), timezone: zone.name }, named];
}

/**
 * The ways to name the current firing, best first. The last needs no timetable.
 * @param {Job} job
 * @param {LockOptions} options
 * @returns {LockOptions[]}
 */
function choicesOf(job, options) {
    const { cronTime, timeZone, utcOffset } = cronOptionsOf(job);
    const intervalMs = Math.floor(job.read("SCHEDULE_INTERVAL_OPTIONS")?.timeout);
    if (options.cron !== undefined || !(cronTime || intervalMs > 0)) {
        return [options];
    }
    if (typeof cronTime === "string") {
        return cronChoices(new CronExpression(cronTime), zoneOf(options.timezone || timeZone || utcOffset), options);
    }
    if (cronTime) {
        return [withoutTimetable({ occurrence: new Date(cronTime.valueOf()), ...options })];
    }
    const named = withoutTimetable({ occurrence: new Date(Math.floor(Date.now() / intervalMs) * intervalMs), ...options });
    // An interval counts from the start of the process and a timetable from the epoch, so every call could miss a window.
    return intervalMs % 1000 === 0 ? [{ ...options, cron: `@every ${intervalMs / 1000}s`, windowMs: undefined }, named] : [named];
}

/**
 * An interval counts from the start of the process, so its ticks can lie just before the boundary between two firings. A tick that
 * is slightly late then takes the firing of the next one. That one waits for the boundary to pass, instead of being skipped.
 * @param {Job} job
 * @param {number} calledAt
 * @returns {number} how long a call whose firing is over waits before it asks again, or 0
 */
function msUntilNextFiring({ read, options, ranAt = 0 }, calledAt) {
    const intervalMs = Math.floor(read("SCHEDULE_INTERVAL_OPTIONS")?.timeout);
    const earlyMs = Math.min(60_000, intervalMs / 4); // a timetable grants a firing so long before its time
    const waitMs = intervalMs - (calledAt % intervalMs) - (intervalMs % 1000 === 0 ? earlyMs / 2 : -1);
    const ranLastTick = Math.round((calledAt - ranAt) / intervalMs) === 1;
    return ranLastTick && !options.cron && !options.occurrence && waitMs > 0 && waitMs <= 1.5 * earlyMs ? waitMs : 0;
}

/**
 * @param {string} name
 * @param {import("../index").LockedOptions} lockedOptions
 * @returns {MethodDecorator}
 */
function Locked(name, { baton, ...options } = {}) {
    escapeName(name);
    checkOptions(options);
    return (prototype, key, /** @type {PropertyDescriptor} */ descriptor) => {
        const method = descriptor?.value;
        if (typeof method !== "function") {
            throw new InvalidError("@Locked decorates methods, and needs experimentalDecorators");
        }
        checkNotGenerator(method);
        // Read at call time and from the outermost wrapper, because @Cron may be applied after this decorator.
        /** @type {Job["read"]} */
        const read = (what) => metadata.getMetadata?.(what, Reflect.get(prototype, key) ?? guarded) ?? metadata.getMetadata?.(what, guarded);
        /** @type {Job} */
        const job = { name, options, read, baton, unfinished: new Set() };
        jobs.push(job);
        /**
         * @this {object}
         * @param {unknown[]} args
         */
        async function guarded(...args) {
            const client = baton ?? Object.values(this).find((value) => value instanceof Baton) ?? (defaultClient ??= new Baton());
            job.baton = client;
            const calledAt = Date.now();
            const run = () => {
                job.ranAt = calledAt;
                return method.apply(this, args);
            };
            const ask = () => runScheduled({ baton: client, name, choices: choicesOf(job, options) }, run, (choice, fn) => client.withLock(name, choice, fn));
            const call = ask().then((first) => {
                const isOver = !first.ran && ["occurrence_done", "attempts_exhausted"].includes(first.code);
                const waitMs = isOver ? msUntilNextFiring(job, calledAt) : 0;
                return waitMs ? sleep(waitMs, undefined, { ref: false }).then(ask) : first;
            });
            job.unfinished.add(call);
            const result = await call.finally(() => job.unfinished.delete(call));
            return result.ran ? result.value : undefined;
        }
        Object.defineProperty(guarded, "name", { value: method.name });
        for (const metadataKey of metadata.getOwnMetadataKeys?.(method) ?? []) {
            metadata.defineMetadata(metadataKey, metadata.getOwnMetadata(metadataKey, method), guarded);
        }
        descriptor.value = guarded;
        return descriptor;
    };
}

/**
 * @param {any} registry
 * @param {import("../index").Baton | undefined} injected
 */
function watch(registry, injected) {
    for (const [type, method] of [["cron", "deleteCronJob"], ["interval", "deleteInterval"]]) {
        const withdraw = async (/** @type {Job} */ job) => {
            await Promise.allSettled(job.unfinished);
            if (registries.has(registry) && !registry.doesExist(type, job.read("SCHEDULER_NAME"))) {
                await withdrawRemoved(job.baton ?? injected ?? (defaultClient ??= new Baton()), job.name, job.options);
            }
        };
        const remove = registry[method];
        registry[method] = (/** @type {string} */ name) => {
            remove.call(registry, name);
            const isRemoved = (/** @type {Job} */ job) => job.read("SCHEDULER_NAME") === name && job.read(`SCHEDULE_${type.toUpperCase()}_OPTIONS`);
            // Deferred, because the caller may be replacing the job or shutting down.
            setImmediate(() => jobs.filter(isRemoved).forEach((job) => withdraw(job).catch(process.emitWarning)));
        };
    }
    registries.add(registry);
    // NestJS calls this hook before it deletes all jobs in a shutdown.
    return { onModuleDestroy: () => registries.delete(registry) };
}

/** @param {abstract new (...args: any[]) => object} registryClass */
function watchScheduler(registryClass) {
    if (typeof registryClass?.prototype?.deleteCronJob !== "function") {
        throw new InvalidError("watchScheduler needs the class SchedulerRegistry of @nestjs/schedule");
    }
    return { provide: Symbol("baton-lock"), inject: [registryClass, { token: Baton, optional: true }], useFactory: watch };
}

module.exports = { Locked, watchScheduler };
