"use strict";

// Has a lease renewed while its function runs, and aborts the function's signal when it must stop.

const { now } = require("./clock.js");
const { LockLostError } = require("./errors.js");
const { keepRenewed, readNews } = require("./thread.js");

const CLOCK_CHECK_MS = 250; // Timers do not count suspension.

class Keeper {
    #job = new AbortController();
    #stopped = false;
    #cancelled = false;
    /** @type {NodeJS.Timeout | undefined} */
    #timer;

    /** @param {import("./lease.js").Lease} lease */
    constructor(lease) {
        this.lease = lease;
        this.log = lease.connections.config.log;
        this.signal = this.#checkingLease(this.#job.signal);
        this.stopRenewing = keepRenewed(lease, (error) => this.cancel(error));
        this.#watchLease();
    }

    /** @param {unknown} reason */
    cancel(reason) {
        if (!this.#cancelled && !this.#stopped) {
            this.#cancelled = true;
            if (reason instanceof LockLostError) {
                this.log(reason.code === "lock_lost" ? "error" : "warn", reason.message);
            }
            this.#job.abort(reason);
        }
    }

    /** Ends the watch, but not the renewals. Returns whether the function was cancelled. */
    stopWatching() {
        readNews();
        this.#stopped = true;
        clearTimeout(this.#timer);
        return this.#cancelled;
    }

    #checkLease() {
        readNews();
        if (now() >= this.lease.cancelAt) {
            this.cancel(this.lease.lost("deadline"));
        }
    }

    #watchLease() {
        this.#checkLease();
        if (!this.#cancelled) {
            this.#timer = setTimeout(() => this.#watchLease(), Math.max(1, Math.min(this.lease.cancelAt - now(), CLOCK_CHECK_MS)));
        }
    }

    /**
     * No timer fires and no message arrives while the event loop is blocked, so reading the signal checks the lease too.
     * @param {AbortSignal} signal
     */
    #checkingLease(signal) {
        for (const property of ["aborted", "reason", "throwIfAborted"]) {
            Object.defineProperty(signal, property, {
                get: () => {
                    if (!this.#cancelled) {
                        this.#checkLease();
                    }
                    return Reflect.get(AbortSignal.prototype, property, signal);
                },
            });
        }
        return signal;
    }
}

module.exports = { Keeper };
