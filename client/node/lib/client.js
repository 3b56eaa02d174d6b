"use strict";

const { types } = require("node:util");
const { Acquisition, errorOf } = require("./acquire.js");
const { now } = require("./clock.js");
const { configure } = require("./config.js");
const { InvalidError, UnavailableError } = require("./errors.js");
const { call } = require("./failover.js");
const { Connections } = require("./http.js");
const { Lease } = require("./lease.js");
const { scheduleIdOf } = require("./request.js");
const { runUnder } = require("./run.js");
const { generatorError } = require("./unfinished.js");

/**
 * @typedef {import("../index").Lock} Lock
 * @typedef {import("../index").LockOptions} LockOptions
 */

/** New calls then get new connections, so that even a busy program looks the names up again. */
const SHARED_FOR_MS = 10_000;

/** @type {WeakMap<object, Connections>} */
const clients = new WeakMap();

/** @param {object} baton */
function connectionsOf(baton) {
    const connections = clients.get(baton);
    if (connections && now() >= connections.createdAt + SHARED_FOR_MS) {
        clients.set(baton, new Connections(connections.config));
    }
    return clients.get(baton);
}

/** @param {unknown} fn */
function checkNotGenerator(fn) {
    if (types.isGeneratorFunction(fn)) {
        throw generatorError();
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
    const connections = connectionsOf(baton);
    if (!connections || typeof fn !== "function") {
        throw new InvalidError(connections ? "withLock needs a function to run" : "expected an instance of Baton");
    }
    checkNotGenerator(fn);
    const { config } = connections;
    const id = scheduleIdOf(name, config.holder, options);
    const acquired = await new Acquisition(connections, { id, name }, options, scheduler).run().catch((error) => {
        if (error instanceof InvalidError && error.endpointError) {
            config.log("error", `schedule ${id} cannot run: ${error.message}`);
        } else if (error instanceof UnavailableError) {
            config.log("warn", `schedule ${id} skipped — ${error.message}`);
        }
        throw error;
    });
    return acquired instanceof Lease ? { ran: true, value: await runUnder(acquired, fn, options) } : acquired;
}

class Baton {
    /** @param {import("../index").ClientOptions} options */
    constructor(options = {}) {
        clients.set(this, new Connections(configure(options)));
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
        const connections = /** @type {Connections} */ (connectionsOf(this));
        const { config } = connections;
        const id = scheduleIdOf(name, config.holder, { eachHost: options?.eachHost });
        const path = `/schedules/${id}/timetable?holder=${encodeURIComponent(config.holder)}`;
        const response = await call(connections, { method: "DELETE", path });
        if (response.status >= 300 && response.body.code !== "not_found") {
            throw errorOf(response);
        }
    }
}

/** @param {object} baton */
function logOf(baton) {
    return clients.get(baton)?.config.log ?? (() => {});
}

exports.Baton = Baton;
exports.checkNotGenerator = checkNotGenerator;
exports.guard = guard;
exports.logOf = logOf;
