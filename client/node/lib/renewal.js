"use strict";

// The loop that renews one lease. It runs in the worker thread, or on the event loop if there is no such thread.

const { backoffMs, now, sleep } = require("./clock.js");
const { LockLostError, messageOf } = require("./errors.js");

const POLL_MS = 1000;

/** @param {import("./lease.js").Lease} lease */
function nextRenewal(lease) {
    return lease.deadline - lease.ttlMs * (0.7 - Math.random() / 15);
}

/**
 * @param {import("./lease.js").Lease} lease
 * @param {AbortSignal} signal
 */
async function renewOnce(lease, signal) {
    const leftMs = lease.cancelAt - now();
    const { status, body } = await lease.renew({ timeoutMs: leftMs > 0 ? leftMs : undefined, signal });
    if (status !== 200) {
        throw new Error(body.detail);
    }
}

/**
 * Renews until `signal` aborts or the lock is lost. A function that is slow to stop therefore keeps the lock if it can.
 * @param {import("./lease.js").Lease} lease
 * @param {AbortSignal} signal
 * @param {(error: LockLostError) => void} onLost
 * @param {() => void} [onProgress] is called when a renewal starts, fails or succeeds
 */
async function renewUntil(lease, signal, onLost, onProgress) {
    const note = (/** @type {string} */ failure) => {
        lease.renewalFailure = failure;
        onProgress?.();
    };
    let renewAt = nextRenewal(lease);
    for (let failures = 0; !signal.aborted;) {
        await sleep(Math.min(renewAt - now(), POLL_MS), signal);
        const timeoutMs = Math.min(renewAt - now(), 3 * POLL_MS);
        if (signal.aborted || (timeoutMs > 0 && (timeoutMs < POLL_MS / 10 || !(await lease.looksLost({ timeoutMs, signal }))))) {
            continue;
        }
        try {
            note(lease.renewalFailure || "no response"); // The job may be told to stop before this renewal gives up.
            await renewOnce(lease, signal);
            note("");
            renewAt = nextRenewal(lease);
            failures = 0;
        } catch (error) {
            if (error instanceof LockLostError) {
                return onLost(error);
            }
            if (now() < lease.cancelAt) { // A renewal that this time has cut short would hide the real cause.
                note(messageOf(error));
            }
            if (!signal.aborted) {
                lease.connections.config.log("debug", `schedule ${lease.id}: the lock isn't renewed yet: ${messageOf(error)}`);
            }
            renewAt = now() + Math.min(backoffMs(failures++), lease.ttlMs / 10);
        }
    }
}

module.exports = { renewUntil };
