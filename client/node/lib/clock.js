"use strict";

const os = require("node:os");
const timers = require("node:timers/promises");

// os.uptime() has a resolution of one second on some systems.
const UPTIME_RESOLUTION_MS = 1100;
// It reads a file, so a reading is used for this long, unless the time of day jumps, as it does after a suspension.
const UPTIME_REUSE_MS = 100;

const monotonicMs = () => Number(process.hrtime.bigint()) / 1e6;

/** The uptime's lead over the monotonic clock at the start, and the time that the machine has been suspended since. */
let offsets = new Float64Array(new SharedArrayBuffer(16));
offsets[0] = os.uptime() * 1000 - monotonicMs();

let lastReading = { monotonic: -Infinity, wall: 0 };

/** Monotonic milliseconds. The monotonic clock stops while the machine is suspended, so the uptime's lead is added. */
function now() {
    const monotonic = monotonicMs();
    const wall = Date.now();
    if (monotonic - lastReading.monotonic > UPTIME_REUSE_MS || Math.abs(wall - lastReading.wall) > UPTIME_REUSE_MS) {
        lastReading = { monotonic, wall };
        const lead = os.uptime() * 1000 - monotonicMs() - offsets[0];
        if (lead - offsets[1] > UPTIME_RESOLUTION_MS) {
            offsets[1] = lead;
        }
    }
    return monotonic + offsets[1];
}

/** Returns this thread's clock. Another thread that passes it to `useClock` gets the same times from `now`. */
function sharedClock() {
    return offsets;
}

/** @param {typeof offsets} clock */
function useClock(clock) {
    offsets = clock;
}

/**
 * Resolves after `ms`, or as soon as `signal` aborts.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 */
function sleep(ms, signal) {
    return timers.setTimeout(Math.max(ms, 0), undefined, { signal }).catch(() => {});
}

/**
 * Exponential back-off with jitter, from 0.1 s to about 2 s.
 * @param {number} failures
 */
function backoffMs(failures) {
    return Math.min(100 * 2 ** failures, 2000) * (0.5 + Math.random());
}

module.exports = { backoffMs, now, sharedClock, sleep, useClock };
