"use strict";

const { AsyncLocalStorage } = require("node:async_hooks");
const { types } = require("node:util");
const { Acquisition, errorOf } = require("./acquire.js");
const { now } = require("./clock.js");
const { configure } = require("./config.js");
const { InvalidError, LockLostError, NotStarted, UnavailableError, messageOf } = require("./errors.js");
const { call } = require("./failover.js");
const { Connections } = require("./http.js");
const { Keeper } = require("./keeper.js");
const { Lease } = require("./lease.js");
const { lastLines } = require("./output.js");
const { scheduleIdOf } = require("./request.js");

/**
 * @typedef {import("../index").Lock} Lock
 * @typedef {import("../index").LockOptions} LockOptions
 * @typedef {{value: any} | {error: unknown}} Settled
 */

/** @type {AsyncLocalStorage<Lock>} */
const current = new AsyncLocalStorage();
/** @type {WeakMap<object, import("./config.js").Config>} */
const configs = new WeakMap();

/**
 * A function that was told to stop may have returned early, so it never counts as a success.
 * @param {Settled} settled
 * @param {AbortSignal | undefined} aborted
 * @param {boolean | undefined} reportOutput
 * @returns {import("./lease.js").Ending}
 */
function endingOf(settled, aborted, reportOutput) {
    if ("error" in settled && settled.error instanceof NotStarted) {
        return { outcome: "abandoned" };
    }
    if (aborted) {
        return { outcome: "failed", reason: "interrupted", message: messageOf(aborted.reason) };
    }
    if ("error" in settled && reportOutput) {
        return { outcome: "failed", output: lastLines(settled.error) };
    }
    return "error" in settled ? { outcome: "failed", message: messageOf(settled.error) } : { outcome: "succeeded" };
}

/**
 * @param {Lease} lease
 * @param {(lock: Lock) => unknown} fn
 * @param {LockOptions} options
 */
async function runUnder(lease, fn, { signal: callerSignal, reportOutput }) {
    const keeper = new Keeper(lease);
    const { signal } = keeper;
    if (callerSignal?.aborted || signal.aborted) {
        await keeper.stop();
        await lease.abandon();
        callerSignal?.throwIfAborted();
        throw new UnavailableError("the lock ran out before the function could start: the event loop was blocked");
    }
    const lock = Object.freeze({ scheduleId: lease.id, token: lease.token, occurrence: lease.occurrence, attempt: lease.attempt, signal });
    const forward = () => keeper.cancel(callerSignal?.reason);
    callerSignal?.addEventListener("abort", forward);
    /** @type {Settled} */
    const settled = await current.run(lock, async () => fn(lock)).then((value) => ({ value }), (error) => ({ error }));
    callerSignal?.removeEventListener("abort", forward);
    const overran = now() >= lease.deadline;
    const cancelled = await keeper.stop();
    const revoked = await lease.report(endingOf(settled, cancelled ? signal : undefined, reportOutput), callerSignal);

    const lost = signal.reason instanceof LockLostError ? signal.reason : (revoked || overran) && lease.lost(revoked ? "revoked" : "deadline");
    if (lost) {
        throw "error" in settled && settled.error !== lost ? new LockLostError(lost.message, lost.code, { cause: settled.error }) : lost;
    }
    if ("error" in settled) {
        throw settled.error;
    }
    signal.throwIfAborted();
    return settled.value;
}

/** @param {unknown} fn */
function checkNotGenerator(fn) {
    if (types.isGeneratorFunction(fn)) {
        throw new InvalidError("a generator would run after the lock is released; guard a function that iterates over it");
    }
}

/**
 * @param {object} baton
 * @param {string} name
 * @param {LockOptions} options
 * @param {(lock: Lock) => unknown} fn
 * @param {import("./acquire.js").Scheduler} scheduler
 * @returns {Promise<import("../index").Result<any>>}
 */
async function guard(baton, name, options, fn, scheduler = {}) {
    const config = configs.get(baton);
    if (!config || typeof fn !== "function") {
        throw new InvalidError(config ? "withLock needs a function to run" : "expected an instance of Baton");
    }
    checkNotGenerator(fn);
    const id = scheduleIdOf(name, config.holder, options);
    const connections = new Connections(config);
    try {
        const acquired = await new Acquisition(connections, { id, name }, options, scheduler).run().catch((error) => {
            if (error instanceof InvalidError && error.endpointError) {
                config.log("error", `schedule ${id} cannot run: ${error.message}`);
            } else if (error instanceof UnavailableError) {
                config.log("warn", `schedule ${id} skipped — ${error.message}`);
            }
            throw error;
        });
        return acquired instanceof Lease ? { ran: true, value: await runUnder(acquired, fn, options) } : acquired;
    } finally {
        connections.close();
    }
}

class Baton {
    /** @param {import("../index").ClientOptions} options */
    constructor(options = {}) {
        configs.set(this, configure(options));
    }

    /**
     * @param {string} name
     * @param {any} options
     * @param {any} [fn]
     */
    withLock(name, options, fn) {
        return typeof options === "function" && fn === undefined ? guard(this, name, {}, options) : guard(this, name, options, fn);
    }

    /**
     * @param {string} name
     * @param {LockOptions} [options]
     */
    async withdraw(name, options) {
        const config = /** @type {import("./config.js").Config} */ (configs.get(this));
        const id = scheduleIdOf(name, config.holder, { eachHost: options?.eachHost });
        const path = `/schedules/${id}/timetable?holder=${encodeURIComponent(config.holder)}`;
        const connections = new Connections(config);
        const response = await call(connections, { method: "DELETE", path }).finally(() => connections.close());
        if (response.status >= 300 && response.body.code !== "not_found") {
            throw errorOf(response);
        }
    }
}

/** @param {object} baton */
function logOf(baton) {
    return configs.get(baton)?.log ?? (() => {});
}

function currentLock() {
    const lock = current.getStore();
    if (!lock) {
        throw new InvalidError("currentLock() was called outside of withLock or a @Locked method");
    }
    return lock;
}

module.exports = { Baton, checkNotGenerator, currentLock, guard, logOf };
