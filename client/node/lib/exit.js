"use strict";

// Reports the running jobs when the process exits. The listeners exist only while a job runs.

const { releaseAndWait } = require("./thread.js");

/**
 * @typedef {object} Running
 * @property {import("./lease.js").Lease} lease
 * @property {(code: number) => import("./lease.js").Ending} endingAtExit
 * @property {string} [stopSignal] the signal that the process got while the job ran
 */

const STOP_SIGNALS = ["SIGTERM", "SIGINT"];

/** @type {Set<Running>} */
const running = new Set();
let isWatchingKill = false;

/** @param {number} code */
function onExit(code) {
    releaseAndWait(new Map([...running].map((run) => [run.lease, run.endingAtExit(code & 0xff)])));
}

/**
 * After their clean-up, NestJS and others remove their listener and send the signal again. That ends the process without an `exit` event,
 * so process.kill has to report. A listener would not do: it would keep a process alive whose event loop is blocked.
 */
function watchKill() {
    const { kill } = process;
    process.kill = (pid, signal = "SIGTERM") => {
        if (pid === process.pid && STOP_SIGNALS.includes(String(signal)) && process.listenerCount(String(signal)) === 0) {
            running.forEach((run) => (run.stopSignal = String(signal)));
            onExit(1);
        }
        return kill.call(process, pid, signal);
    };
}

/** @param {any} signal */
function onSignal(signal) {
    if (!isWatchingKill) {
        isWatchingKill = true;
        watchKill();
    }
    running.forEach((run) => (run.stopSignal = signal));
}

/**
 * A listener keeps a signal from ending the process, so this one only ever joins the program's own. It runs first and once, because
 * some libraries end the process only if they find no listener but theirs.
 * @param {any} event
 * @param {unknown} [listener] one that is being added
 */
function joinListeners(event, listener) {
    if (STOP_SIGNALS.includes(event) && listener !== onSignal && !process.listeners(event).includes(onSignal)) {
        process.prependOnceListener(event, onSignal);
    }
}

/** @param {any} event */
function leaveIfAlone(event) {
    if (STOP_SIGNALS.includes(event) && process.listenerCount(event) === 1) {
        process.off(event, onSignal);
    }
}

/**
 * Returns the function that ends the watch.
 * @param {Running} run
 * @returns {() => void}
 */
function watchExit(run) {
    if (running.size === 0) {
        process.on("exit", onExit).on("newListener", joinListeners).on("removeListener", leaveIfAlone);
    }
    running.add(run);
    STOP_SIGNALS.filter((signal) => process.listenerCount(signal) > 0).forEach((signal) => joinListeners(signal));
    return () => {
        running.delete(run);
        if (running.size === 0) {
            process.off("exit", onExit).off("newListener", joinListeners).off("removeListener", leaveIfAlone);
            STOP_SIGNALS.forEach((signal) => process.off(signal, onSignal));
        }
    };
}

module.exports = { watchExit };
