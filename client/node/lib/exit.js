"use strict";

// Reports the running jobs when the process exits. The listeners exist only while a job runs.

const { AsyncResource } = require("node:async_hooks");
const { releaseAndWait } = require("./thread.js");

/**
 * @typedef {object} Running
 * @property {import("./lease.js").Lease} lease
 * @property {(code: number) => import("./lease.js").Ending} endingAtExit
 * @property {boolean} [hadCompany] whether another job ran at the same time
 * @property {string} [stopSignal] the signal that the process got while the job ran
 * @property {boolean} [sawCrash] whether an error went uncaught while the job ran
 */

const STOP_SIGNALS = ["SIGTERM", "SIGINT"];
// The others may also mean "reload", so they interrupt a job only if their handler ends the process.
const SIGNALS = [...STOP_SIGNALS, "SIGHUP", "SIGQUIT", "SIGUSR2"];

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
        if (pid === process.pid && SIGNALS.includes(String(signal)) && process.listenerCount(String(signal)) === 0) {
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
    if (STOP_SIGNALS.includes(signal)) {
        running.forEach((run) => (run.stopSignal = signal));
    }
}

function onCrash() {
    running.forEach((run) => (run.sawCrash = true));
}

/** @type {Map<any, (cause: any) => void>} our listeners for the events that end the process unless somebody listens */
const OBSERVERS = new Map(SIGNALS.map((signal) => [signal, onSignal])).set("unhandledRejection", onCrash);

/**
 * A listener keeps its event from ending the process, so ours only ever joins the program's own. It runs first and once, because
 * some libraries end the process only if they find no listener but theirs.
 * @param {any} event
 * @param {unknown} [listener] one that is being added
 */
function joinListeners(event, listener) {
    const observer = OBSERVERS.get(event);
    if (observer && listener !== observer && !process.listeners(event).includes(observer)) {
        process.prependOnceListener(event, observer);
    }
}

// All handlers of a signal run in the async context in which the first was added. In a job's context, their exit would count as the job's own.
const joinOutsideOfJobs = AsyncResource.bind(joinListeners);

/** @param {any} event */
function leaveIfAlone(event) {
    const observer = OBSERVERS.get(event);
    if (observer && process.listenerCount(event) === 1) {
        process.off(event, observer);
    }
}

/**
 * Returns the function that ends the watch.
 * @param {Running} run
 * @returns {() => void}
 */
function watchExit(run) {
    if (running.size === 0) {
        process.on("exit", onExit).on("removeListener", leaveIfAlone).prependListener("uncaughtExceptionMonitor", onCrash);
        /** @type {NodeJS.EventEmitter} */ (process).prependListener("newListener", joinOutsideOfJobs); // before Node's own, which starts to listen
    }
    running.add(run);
    running.forEach((each) => (each.hadCompany ||= running.size > 1));
    [...OBSERVERS.keys()].filter((event) => process.listenerCount(event) > 0).forEach((event) => joinListeners(event));
    return () => {
        running.delete(run);
        if (running.size === 0) {
            process.off("exit", onExit).off("newListener", joinOutsideOfJobs).off("removeListener", leaveIfAlone).off("uncaughtExceptionMonitor", onCrash);
            OBSERVERS.forEach((observer, event) => process.off(event, observer));
        }
    };
}

module.exports = { watchExit };
