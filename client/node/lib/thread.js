"use strict";

// The one worker thread that renews all leases, so that a job may block the event loop. worker.js is its program.

const tls = require("node:tls");
const { MessageChannel, Worker, receiveMessageOnPort } = require("node:worker_threads");
const { now, sharedClock } = require("./clock.js");
const { packConfig } = require("./config.js");
const { messageOf } = require("./errors.js");
const { renewUntil } = require("./renewal.js");
const { lastKnown } = require("./resolver.js");

/**
 * @typedef {import("./lease.js").Lease} Lease
 * @typedef {{lease: Lease, onLost: (error: Error) => void, stopped?: AbortController}} Entry `stopped` is set if the event loop renews
 */

/** A bundled program has no file worker.js, so the thread loads its modules from their text. See ../embed-worker.js. */
const LOADER = `
    const { sources } = require("node:worker_threads").workerData;
    const modules = {};
    (function load(name) {
        if (name in sources && !modules[name]) {
            modules[name] = { exports: {} };
            require("node:vm").compileFunction(sources[name], ["module", "exports", "require"], { filename: name })(modules[name], modules[name].exports, load);
        }
        return name in sources ? modules[name].exports : require(name);
    })("./worker.js");`;
/** Beyond a request's timeout, for a thread that is still starting. */
const EXIT_MARGIN_MS = 1000;

/** @type {Map<number, Entry>} */
const entries = new Map();
let lastKey = 0;
/** @type {import("node:worker_threads").MessagePort | undefined} leads to the thread while it runs */
let port;
let hasTried = false;
/** @type {string[] | undefined} */
let sentCas;

/** @param {import("./worker.js").Order} order */
function send(order) {
    port?.postMessage(order);
}

/** @param {import("./worker.js").News} news */
function onNews({ key, renewed, failure, lost, log }) {
    const entry = entries.get(key);
    if (entry && renewed) {
        entry.lease.deadline = renewed.deadline;
        entry.lease.renewalFailure = "";
        entry.lease.connections.config.preferred = renewed.preferred;
        renewed.addresses.forEach((known, host) => lastKnown.set(host, known));
    } else if (entry && failure) {
        entry.lease.renewalFailure = failure;
    } else if (entry && lost) {
        entry.onLost(entry.lease.lost(lost));
    } else if (entry && log) {
        entry.lease.connections.config.log(...log);
    }
}

/** Takes in what the thread has sent, without waiting for the event loop. */
function readNews() {
    for (let received; port && (received = receiveMessageOnPort(port));) {
        onNews(received.message);
    }
}

/** @param {Entry} entry */
function renewOnEventLoop(entry) {
    entry.stopped = new AbortController();
    void renewUntil(entry.lease, entry.stopped.signal, entry.onLost);
}

/** @param {import("./config.js").Config["log"]} log */
function startThread(log) {
    const giveUp = (/** @type {unknown} */ error) => {
        readNews();
        port = undefined;
        log("warn", `locks are renewed on the event loop, so a job that blocks it can lose its lock. The worker thread failed: ${messageOf(error)}`);
        entries.forEach(renewOnEventLoop);
    };
    try {
        const { port1, port2 } = new MessageChannel();
        const workerData = { port: port2, clock: sharedClock(), sources: require("./worker-sources.json") };
        // The program's options could preload its own code into the thread, or make the loader an ES module.
        const env = { ...process.env, NODE_OPTIONS: "" };
        new Worker(LOADER, { eval: true, execArgv: [], env, workerData, transferList: [port2] }).once("error", giveUp).unref();
        port = port1.on("message", onNews);
        port.unref();
    } catch (error) {
        giveUp(error);
    }
}

/**
 * The program's default CAs, if the thread needs them. The list can exceed a megabyte, and Node.js returns the same array until it changes.
 * @param {import("./config.js").Config} config
 */
function unsentCas({ caFile, endpoints }) {
    const areUsed = !caFile && endpoints.some(({ url }) => url.protocol === "https:");
    const cas = areUsed ? tls.getCACertificates() : undefined;
    return cas && cas !== sentCas ? (sentCas = cas) : undefined;
}

/**
 * Renews a lease and moves its deadline. Returns the function that ends this.
 * @param {Lease} lease
 * @param {Entry["onLost"]} onLost
 * @returns {() => void}
 */
function keepRenewed(lease, onLost) {
    const { config } = lease.connections;
    if (!hasTried) {
        hasTried = true;
        startThread(config.log);
    }
    const key = ++lastKey;
    /** @type {Entry} */
    const entry = { lease, onLost };
    entries.set(key, entry);
    if (port) {
        send({ key, cas: unsentCas(config), renew: { config: packConfig(config), grant: lease.grant, deadline: lease.deadline, addresses: lastKnown } });
    } else {
        renewOnEventLoop(entry);
    }
    return () => {
        entries.delete(key);
        entry.stopped?.abort();
        send({ key });
    };
}

/**
 * Releases the leases through the thread, and blocks until that is done. An exiting process runs its event loop no more.
 * @param {Map<Lease, import("./lease.js").Ending>} endings
 */
function releaseAndWait(endings) {
    const waits = [];
    for (const [key, { lease }] of entries) {
        const ending = endings.get(lease);
        if (ending && port) {
            const done = new Int32Array(new SharedArrayBuffer(4));
            send({ key, release: { ending, done } });
            waits.push({ done, until: now() + lease.connections.config.timeoutMs + EXIT_MARGIN_MS });
        } else if (ending) {
            lease.warnUnreported(ending, "the process is exiting, and has no worker thread");
        }
    }
    waits.forEach(({ done, until }) => Atomics.wait(done, 0, 0, until - now()));
    readNews();
}

module.exports = { keepRenewed, readNews, releaseAndWait };
