"use strict";

// The program of the worker thread. thread.js starts it and sends the orders.

const { workerData } = require("node:worker_threads");
const { useClock } = require("./clock.js");
const { messageOf } = require("./errors.js");

/**
 * @typedef {import("./lease.js").Lease} Lease
 * @typedef {typeof import("./resolver.js").lastKnown} Addresses
 *
 * @typedef {object} Copy a lease as plain data
 * @property {ReturnType<typeof import("./config.js").packConfig>} config
 * @property {any} grant
 * @property {number} deadline
 * @property {Addresses} addresses
 *
 * @typedef {object} Order about the lease with this key. With neither `renew` nor `release`, it ends the renewals.
 * @property {number} key
 * @property {string[]} [cas] the program's default CAs, which apply from now on
 * @property {Copy} [renew]
 * @property {{ending: import("./lease.js").Ending, done: Int32Array}} [release] `done` is set and notified afterwards
 *
 * @typedef {object} News about the lease with this key
 * @property {number} key
 * @property {{deadline: number, preferred: number, addresses: Addresses}} [renewed]
 * @property {string} [failure] why the last renewal hasn't succeeded
 * @property {any} [lost] the code of the LockLostError
 * @property {["debug" | "warn" | "error", string]} [log]
 */

/** A job that ends within this time, and within a hundredth of its TTL, costs the thread only a timer. */
const SHORT_JOB_MS = 100;

/** @type {import("node:worker_threads").MessagePort} */
const port = workerData.port;
/** @type {Map<number, {copy: Copy, timer: NodeJS.Timeout, renewing?: ReturnType<typeof startRenewing>}>} */
const held = new Map();

/**
 * Loads its modules only now, because they take as long as the start of the thread.
 * @param {number} key
 * @param {Copy} copy
 */
function startRenewing(key, { config: packed, grant, deadline, addresses }) {
    const { unpackConfig } = require("./config.js");
    const { Connections } = require("./http.js");
    const { Lease } = require("./lease.js");
    const { renewUntil } = require("./renewal.js");
    const { lastKnown } = require("./resolver.js");

    const tell = (/** @type {Omit<News, "key">} */ news) => port.postMessage({ key, ...news });
    const config = unpackConfig(packed, (level, line) => tell({ log: [level, line] }));
    const lease = Object.assign(new Lease(new Connections(config), grant.schedule_id, { body: grant }), { deadline });
    const stopped = new AbortController();
    addresses.forEach((known, host) => lastKnown.set(host, known));
    const onProgress = () => tell(lease.renewalFailure
        ? { failure: lease.renewalFailure }
        : { renewed: { deadline: lease.deadline, preferred: config.preferred, addresses: lastKnown } });
    void renewUntil(lease, stopped.signal, (error) => tell({ lost: error.code }), onProgress);
    return { lease, stopped };
}

/**
 * @param {number} key
 * @param {Copy} copy
 */
function hold(key, copy) {
    const timer = setTimeout(() => held.set(key, { copy, timer, renewing: startRenewing(key, copy) }), Math.min(SHORT_JOB_MS, copy.grant.ttl_ms / 100));
    held.set(key, { copy, timer });
}

/**
 * @param {Lease} lease
 * @param {NonNullable<Order["release"]>} order
 */
async function release(lease, { ending, done }) {
    await lease.release(ending, lease.connections.config.timeoutMs).catch((error) => lease.warnUnreported(ending, messageOf(error)));
    Atomics.store(done, 0, 1);
    Atomics.notify(done, 0);
}

/**
 * Each thread has its own default CAs. If the lists agree, ours stay, because a list omits the CAs of --use-openssl-ca.
 * @param {string[]} cas
 */
function trust(cas) {
    const tls = require("node:tls");
    if (tls.getCACertificates().join() !== cas.join()) {
        tls.setDefaultCACertificates(cas);
    }
}

useClock(workerData.clock);
port.on("message", (/** @type {Order} */ order) => {
    const entry = held.get(order.key);
    if (order.cas) {
        trust(order.cas);
    }
    if (order.renew) {
        hold(order.key, order.renew);
    } else if (entry) {
        held.delete(order.key);
        clearTimeout(entry.timer);
        const renewing = entry.renewing ?? (order.release && startRenewing(order.key, entry.copy));
        if (renewing) {
            renewing.stopped.abort();
            void (order.release ? release(renewing.lease, order.release) : renewing.lease.connections.closeIdle());
        }
    }
});
