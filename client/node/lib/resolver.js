"use strict";

// Turns host names into addresses, also while the name service is slow or down.
//
// dns.lookup() cannot be cancelled, and by default a process runs only two lookups at a time. Two lookups that get no answer therefore
// delay all others, even those of names in /etc/hosts. So the whole process shares one lookup for each name.

const { execFile } = require("node:child_process");
const dns = require("node:dns");
const net = require("node:net");

/** Shorter than the time after which failover.js tries the next endpoint. */
const SLOW_MS = 250;

/** @typedef {dns.LookupAddress[]} Addresses never empty */

/** @type {Map<string, Lookup>} */
const pending = new Map();
/** @type {Map<string, Addresses>} the last answer for each name that exists */
const lastKnown = new Map();

/**
 * Asks the host's `getent` program, which does not queue behind this process's lookups. Calls back only with an answer.
 * @param {string} host
 * @param {(addresses: Addresses) => void} onAnswer
 */
function askGetent(host, onAnswer) {
    try {
        return execFile("getent", ["ahosts", host], (error, output) => {
            const firstWords = new Set(output.match(/^\S+/gm));
            const addresses = [...firstWords].map((address) => ({ address, family: net.isIP(address) })).filter(({ family }) => family !== 0);
            if (!error && addresses.length > 0) {
                onAnswer(addresses);
            }
        });
    } catch {
        return undefined; // This process may not start programs.
    }
}

/** One dns.lookup(), which is in `pending` until it ends. */
class Lookup {
    /**
     * @param {string} host
     * @param {dns.LookupOptions} options
     */
    constructor(host, options) {
        pending.set(host, this);
        /** @type {NodeJS.Timeout} */
        let timer;
        /** @type {import("node:child_process").ChildProcess | undefined} */
        let getent;
        /** @type {Promise<void>} resolves after SLOW_MS, unless the lookup has ended by then */
        this.slow = new Promise((resolve) => (timer = setTimeout(resolve, SLOW_MS)));
        /** @type {Promise<Addresses>} */
        this.answer = new Promise((resolve, reject) => {
            const accept = (/** @type {Addresses} */ addresses) => {
                lastKnown.set(host, addresses);
                resolve(addresses);
            };
            void this.slow.then(() => (getent = lastKnown.has(host) ? undefined : askGetent(host, accept)));
            dns.lookup(host, { ...options, all: true }, (error, addresses) => {
                pending.delete(host);
                clearTimeout(timer);
                getent?.kill();
                if (error?.code === "ENOTFOUND") {
                    lastKnown.delete(host); // The address may pass to another machine.
                }
                return error ? reject(error) : accept(addresses);
            });
        });
    }
}

/** The resolver of one guarded call. */
class Resolver {
    /** @type {Map<string, Addresses>} Outlasts a name's removal, so that a running job can still renew and report. */
    #used = new Map();

    /**
     * The option `lookup` of net.connect().
     * @type {net.LookupFunction}
     */
    lookup = (host, options, done) => {
        this.#resolve(host, options).then(
            (addresses) => (options.all ? done(null, addresses) : done(null, addresses[0].address, addresses[0].family)),
            (error) => done(error, []),
        );
    };

    /**
     * Prefers a new answer, because a node may have moved. If the lookup is slow or fails, an earlier answer will do.
     * @param {string} host
     * @param {dns.LookupOptions} options
     */
    async #resolve(host, options) {
        const lookup = pending.get(host) ?? new Lookup(host, options);
        const earlier = () => lastKnown.get(host) ?? this.#used.get(host) ?? lookup.answer;
        const addresses = await Promise.race([lookup.answer.catch(earlier), lookup.slow.then(earlier)]);
        this.#used.set(host, addresses);
        return addresses;
    }
}

module.exports = { Resolver };
