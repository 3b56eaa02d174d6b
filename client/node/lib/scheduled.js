"use strict";

// What the adapters share. No caller handles a scheduled job's error, so a job that the service refuses for its options would never run.

const { logOf } = require("./client.js");
const { InvalidError, messageOf } = require("./errors.js");

/** @typedef {import("../index").LockOptions} LockOptions */

/**
 * @param {LockOptions} options
 * @returns {LockOptions}
 */
function withoutTimetable({ ttlMs, waitMs, signal, occurrence, reportOutput, eachHost }) {
    return { ttlMs, waitMs, signal, occurrence, reportOutput, eachHost };
}

/**
 * Runs `fn` under the first of `choices` whose timetable the service accepts, and with the default TTL if the policy refuses the given one.
 * @template T
 * @param {{baton: object, name: string, choices: LockOptions[], isDefaultTtl?: boolean}} job
 * @param {(lock: import("../index").Lock) => unknown} fn
 * @param {(options: LockOptions, fn: (lock: import("../index").Lock) => unknown) => Promise<T>} withLock
 * @returns {Promise<T>}
 */
async function runScheduled(job, fn, withLock) {
    const [options, ...others] = job.choices;
    let started = false;
    try {
        return await withLock(options, (lock) => {
            started = true;
            return fn(lock);
        });
    } catch (error) {
        const code = !started && error instanceof InvalidError ? error.code : undefined;
        const warn = (/** @type {string} */ what) => logOf(job.baton)("warn", `job ${job.name} ${what}: ${messageOf(error)}`);
        if ((code === "ttl_too_short" || code === "ttl_too_long") && options.ttlMs !== undefined) {
            if (!job.isDefaultTtl) {
                warn(`uses the default TTL instead of ${options.ttlMs} ms`);
            }
            return runScheduled({ ...job, choices: job.choices.map((choice) => ({ ...choice, ttlMs: undefined })) }, fn, withLock);
        }
        if ((code === "no_timetable" || code === "invalid_timetable") && others.length > 0) {
            warn("has no timetable, so missed firings aren't recorded");
            return runScheduled({ ...job, choices: others }, fn, withLock);
        }
        throw error;
    }
}

/**
 * Withdraws the timetable of a job that was removed from its scheduler, and logs a failure.
 * @param {import("../index").Baton} baton
 * @param {string} name
 * @param {LockOptions} options
 */
async function withdrawRemoved(baton, name, options) {
    try {
        await baton.withdraw(name, options);
    } catch (error) {
        logOf(baton)("warn", `the timetable of the removed job ${name} wasn't withdrawn, so its firings count as missed: ${messageOf(error)}`);
    }
}

module.exports = { runScheduled, withdrawRemoved, withoutTimetable };
