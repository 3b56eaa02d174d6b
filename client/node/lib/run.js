"use strict";

// Runs a function under its lease, and decides which outcome is reported.

const { AsyncLocalStorage } = require("node:async_hooks");
const { now } = require("./clock.js");
const { BatonError, InvalidError, LockLostError, NotStarted, UnavailableError, typeOf } = require("./errors.js");
const { watchExit } = require("./exit.js");
const { Keeper } = require("./keeper.js");
const { lastLines } = require("./output.js");
const { finished } = require("./unfinished.js");

/**
 * @typedef {import("../index").Lock} Lock
 * @typedef {import("./lease.js").Ending} Ending
 * @typedef {{value: any} | {error: unknown}} Settled
 */

/** @type {AsyncLocalStorage<Lock[]>} the locks of the enclosing calls, innermost first */
const enclosing = new AsyncLocalStorage();

/**
 * The text of a program's error may hold a secret, so it is sent only on request.
 * @param {unknown} error
 * @param {boolean | undefined} reportOutput
 */
function describe(error, reportOutput) {
    if (reportOutput && !(error instanceof LockLostError)) {
        return { output: lastLines(error) };
    }
    return { message: error instanceof BatonError ? error.message : typeOf(error) };
}

/**
 * A function that was told to stop may have returned early, so it never counts as a success.
 * @param {Settled} settled
 * @param {AbortSignal | undefined} aborted
 * @param {boolean | undefined} reportOutput
 * @returns {Ending}
 */
function endingOf(settled, aborted, reportOutput) {
    if ("error" in settled && settled.error instanceof NotStarted) {
        return { outcome: "abandoned" };
    }
    if (aborted) {
        return { outcome: "failed", reason: "interrupted", ...describe(aborted.reason, reportOutput) };
    }
    return "error" in settled ? { outcome: "failed", ...describe(settled.error, reportOutput) } : { outcome: "succeeded" };
}

/**
 * The exit code is a job's result only if that job chose to exit. A crash handler runs in the context of the job that threw, so its 0 proves nothing.
 * @param {Lock} lock
 * @param {number} exitCode
 * @param {import("./exit.js").Running} run
 * @returns {Ending}
 */
function endingByExit(lock, exitCode, { stopSignal, sawCrash }) {
    const cause = stopSignal ?? (sawCrash && exitCode === 0 && "an uncaught error");
    if (cause || !enclosing.getStore()?.includes(lock)) {
        return { outcome: "failed", reason: "interrupted", message: `the process exited ${cause ? `after ${cause}` : "while the job ran"}` };
    }
    return { outcome: exitCode === 0 ? "succeeded" : "failed", exitCode };
}

/** What the process would exit with now. */
function pendingExitCode() {
    return Number(process.exitCode) & 0xff;
}

/**
 * A function may report a failure by setting process.exitCode. All code shares that, so it counts only if nothing else explains the change.
 * @param {Ending} ending
 * @param {number} codeAtStart
 * @param {import("./exit.js").Running} run
 * @returns {Ending}
 */
function withExitCode(ending, codeAtStart, { hadCompany, stopSignal, sawCrash }) {
    const exitCode = pendingExitCode();
    const hasFailed = exitCode !== 0 && exitCode !== codeAtStart && !hadCompany && !stopSignal && !sawCrash;
    return hasFailed && ending.outcome === "succeeded" ? { outcome: "failed", exitCode } : ending;
}

/**
 * @param {Settled} settled
 * @param {AbortSignal} signal
 * @param {LockLostError | false} lostAtEnd a loss that the function wasn't told of
 */
function resultOf(settled, signal, lostAtEnd) {
    const lost = signal.reason instanceof LockLostError ? signal.reason : lostAtEnd;
    if (lost) {
        throw "error" in settled && settled.error !== lost ? new LockLostError(lost.message, lost.code, { cause: settled.error }) : lost;
    }
    if ("error" in settled) {
        throw settled.error;
    }
    signal.throwIfAborted();
    return settled.value;
}

/**
 * @param {import("./lease.js").Lease} lease
 * @param {(lock: Lock) => unknown} fn
 * @param {import("../index").LockOptions} options
 */
async function runUnder(lease, fn, { signal: callerSignal, reportOutput }) {
    const keeper = new Keeper(lease);
    const { signal } = keeper;
    if (callerSignal?.aborted || signal.aborted) {
        keeper.stopWatching();
        keeper.stopRenewing();
        await lease.abandon();
        callerSignal?.throwIfAborted();
        throw new UnavailableError("the lock ran out before the function could start: the event loop was blocked");
    }
    const lock = Object.freeze({ scheduleId: lease.id, token: lease.token, occurrence: lease.occurrence, attempt: lease.attempt, signal });
    /** @type {import("./exit.js").Running} */
    const run = {
        lease,
        endingAtExit: (code) => (signal.aborted ? endingOf({ value: code }, signal, reportOutput) : endingByExit(lock, code, run)),
    };
    const stopWatchingExit = watchExit(run);
    const codeAtStart = pendingExitCode();
    try {
        const forward = () => keeper.cancel(callerSignal?.reason);
        callerSignal?.addEventListener("abort", forward);
        const locks = [lock, ...(enclosing.getStore() ?? [])];
        /** @type {Settled} */
        const settled = await enclosing.run(locks, async () => finished(await fn(lock))).then((value) => ({ value }), (error) => ({ error }));
        callerSignal?.removeEventListener("abort", forward);
        const ending = withExitCode(endingOf(settled, keeper.stopWatching() ? signal : undefined, reportOutput), codeAtStart, run);
        const overran = now() >= lease.deadline;
        run.endingAtExit = () => ending;
        const revoked = await lease.report(ending, callerSignal);
        return resultOf(settled, signal, (revoked || overran) && lease.lost(revoked ? "revoked" : "deadline"));
    } finally {
        keeper.stopRenewing(); // Only now, because another job may block the event loop during the report.
        stopWatchingExit();
    }
}

function currentLock() {
    const lock = enclosing.getStore()?.[0];
    if (!lock) {
        throw new InvalidError("currentLock() was called outside of withLock or a @Locked method");
    }
    return lock;
}

module.exports = { currentLock, runUnder };
