"use strict";

// Turns host names into addresses, also while the name service is slow or down.
//
// dns.lookup() cannot be cancelled, and by default a process runs only two lookups at a time. Two lookups that get no answer therefore
// delay all others, even those of names in /etc/hosts. So the whole process shares one lookup for each name.

const dns = require("node:dns");
const net = require("node:net");

const { now } = require("./clock.js");

const GETENT_AFTER_MS = 250;

/** @typedef {dns.LookupAddress[]} Addresses never empty */

/** @type {Map<string, Lookup>} */
const pending = new Map();
/** @type {Map<string, Addresses>} the last answer for each name */
const lastKnown = new Map();

/**
 * Asks the host's `getent` program, which does not queue behind this process's lookups. Calls back only with an answer.
 * @param {string} host
 * @param {(addresses: Addresses) => void} onAnswer
 */
function askGetent(host, onAnswer) {
    try {
        return require("node:child_process").execFile("getent", ["ahosts", host], (error, output) => {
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
    /** @type {Addresses | undefined} */
    addresses;

    /**
     * @param {string} host
     * @param {dns.LookupOptions} options
     */
    constructor(host, options) {
        pending.set(host, this);
        this.began = now();
        /** @type {import("node:child_process").ChildProcess | undefined} */
        let getent;
        /** @type {Promise<Addresses>} */
        this.answer = new Promise((resolve, reject) => {
            const accept = (/** @type {Addresses} */ addresses) => {
                this.addresses = addresses;
                lastKnown.set(host, addresses);
                resolve(addresses);
            };
            const timer = setTimeout(() => (getent = askGetent(host, accept)), GETENT_AFTER_MS);
            dns.lookup(host, { ...options, all: true }, (error, addresses) => {
                pending.delete(host);
                clearTimeout(timer);
                getent?.kill();
                return error ? reject(error) : accept(addresses);
            });
        });
    }

    /**
     * Resolves once the lookup has ended or has lasted this long.
     * @param {number} ms
     */
    wait(ms) {
        return new Promise((resolve) => {
            const timer = setTimeout(resolve, Math.max(this.began + ms - now(), 1));
            void this.answer.catch(() => {}).then(() => resolve(clearTimeout(timer)));
        });
    }
}

/** The resolver of one attempt. */
class Resolver {
    /** The lookup failed and nothing was sent. The call asks its other endpoints before it returns to this one. */
    wasDeferred = false;
    usedLastAddress = false;

    /**
     * @param {boolean} mayDefer
     * @param {number} patienceMs a slower lookup counts as failed
     */
    constructor(mayDefer, patienceMs) {
        this.mayDefer = mayDefer;
        this.patienceMs = patienceMs;
    }

    /**
     * For net.connect(). It tries each address of a name, even if the program has turned that default off.
     * @type {{autoSelectFamily: true, lookup: net.LookupFunction}}
     */
    connectOptions = {
        autoSelectFamily: true,
        lookup: (host, options, done) => this.#resolve(host, options).then((addresses) => done(null, addresses), (error) => done(error, [])),
    };

    /**
     * If it may not defer and knows no address, it waits for the lookup however long that takes.
     * @param {string} host
     * @param {dns.LookupOptions} options
     */
    async #resolve(host, options) {
        const lookup = pending.get(host) ?? new Lookup(host, options);
        await lookup.wait(this.patienceMs);
        if (lookup.addresses) {
            return lookup.addresses;
        }
        if (this.mayDefer) {
            this.wasDeferred = true;
            throw new Error("the lookup of the host name failed");
        }
        this.usedLastAddress = lastKnown.has(host);
        return lastKnown.get(host) ?? lookup.answer;
    }
}

exports.Resolver = Resolver;
exports.lastKnown = lastKnown;
