"use strict";

// Sends a request until a node decides it. A silent attempt stays open while the next one starts (hedging), so a paused
// node costs a second and a slow cluster still gets to respond. Every request of this package is safe to repeat.

const { backoffMs, now } = require("./clock.js");
const { DeniedError, InvalidError, UnavailableError } = require("./errors.js");
const { Resolver } = require("./resolver.js");

const HEDGE_AFTER_MS = 1000;
const MAX_OPEN = 4;
/** Rounds before wrong endpoints end a call. A load balancer may have one bad node. */
const LEAST_ROUNDS = 3;
const FIRST_QUEUE_CHECK_MS = 4000;
const MAX_QUEUE_CHECK_MS = 32_000;

/**
 * @typedef {import("./http.js").Response} Response
 * @typedef {import("./http.js").Failure} Failure
 * @typedef {import("./http.js").Request & {timeoutMs?: number, waitUntil?: number, repeatUntil?: number, signal?: AbortSignal}} Request
 */

class Call {
    /** @type {Set<AbortController>} oldest first */
    open = new Set();
    /** @type {Response | undefined} */
    response;
    started = 0;
    failures = 0;
    /** A node or a proxy took a request and then failed, so later failures belong to that outage. */
    hasMetOutage = false;
    hasWarned = false;
    /** When an open attempt counts as silent. */
    hedgeAt = 0;
    /** Nonzero once a node has confirmed a waiting acquire. */
    queueCheckMs = 0;
    /** When the next step is due at the latest. */
    dueAt = now();
    wake = () => {};

    /**
     * @param {import("./http.js").Connections} connections
     * @param {Request} request
     */
    constructor(connections, request) {
        const { config } = connections;
        const timeoutMs = Math.min(request.timeoutMs ?? Infinity, config.timeoutMs);
        this.connections = connections;
        this.request = request;
        this.waitUntil = Math.max(request.waitUntil ?? 0, now());
        this.deadline = this.waitUntil + timeoutMs;
        /** Wrong endpoints are retried until the deadline. A call that may wait has asked for that. */
        this.mayBeRestarting = this.waitUntil > now();
        this.patienceMs = Math.min(HEDGE_AFTER_MS, timeoutMs / Math.max(3, config.endpoints.length));
        const all = config.endpoints.map((endpoint, index) => ({
            endpoint, index, notBefore: 0, drops: 0, failure: /** @type {Failure | undefined} */ (undefined),
        }));
        this.targets = [...all.slice(config.preferred), ...all.slice(0, config.preferred)];
    }

    async run() {
        const { signal } = this.request;
        const onAbort = () => this.wake();
        signal?.addEventListener("abort", onAbort);
        try {
            while (!this.response) {
                signal?.throwIfAborted();
                await this.step();
            }
            return this.response;
        } finally {
            signal?.removeEventListener("abort", onAbort);
            this.open.forEach((attempt) => this.drop(attempt));
        }
    }

    async step() {
        // While the event loop was blocked, no request could be sent and no response read. That is no outage.
        this.deadline += Math.max(now() - this.dueAt, 0);
        this.dueAt = now();
        const target = this.targets.reduce((best, other) => (other.notBefore < best.notBefore ? other : best));
        const readyAt = Math.max(target.notBefore, this.open.size > 0 ? this.hedgeAt : 0);
        const startAt = this.isTooLate(Math.max(readyAt, now())) ? Infinity : readyAt;
        if (now() >= this.deadline || (this.open.size === 0 && (startAt >= this.deadline || this.isFutile()))) {
            throw this.error();
        }
        if (now() < startAt) {
            this.dueAt = Math.min(startAt, this.deadline);
            await new Promise((resolve) => {
                const timer = setTimeout(() => this.wake(), Math.max(this.dueAt - now(), 1));
                this.wake = () => resolve(clearTimeout(timer));
            });
        } else if (this.queueCheckMs > 0 && now() < this.waitUntil && (await this.hasWaiters())) {
            this.expectSilence(Math.min(this.queueCheckMs * 2, MAX_QUEUE_CHECK_MS));
        } else if (!this.response && !this.isTooLate(now())) {
            this.start(target);
        }
    }

    /** Whether to give up before the deadline. An unknown name may be a pod that is being replaced, so it is retried. */
    isFutile() {
        const { config } = this.connections;
        const seemsFutile = !config.hasReachedService && !this.hasMetOutage && this.failures >= LEAST_ROUNDS * this.targets.length
            && this.targets.every(({ failure }) => failure?.wrong && failure.wrong !== "unknown_host");
        if (seemsFutile && this.mayBeRestarting && !this.hasWarned) {
            this.hasWarned = true;
            config.log("warn", `retrying until the timeout: ${this.reasons()}`);
        }
        return seemsFutile && !this.mayBeRestarting;
    }

    /**
     * Whether an attempt at this time would be a retry that the request does not allow.
     * @param {number} at
     */
    isTooLate(at) {
        return (this.failures > 0 || this.open.size > 0) && at >= (this.request.repeatUntil ?? Infinity);
    }

    /** @param {Call["targets"][number]} target */
    start(target) {
        if (this.open.size === MAX_OPEN) {
            this.drop([...this.open][1]); // On a slow cluster, the oldest attempt is the first to get a response.
        }
        if (this.started > 0) {
            this.connections.closeIdle(); // They may be as dead as the one that has failed.
        }
        const attempt = new AbortController();
        const waitMs = Math.floor(this.waitUntil - now());
        const request = waitMs > 0 ? { ...this.request, body: { ...this.request.body, wait_ms: waitMs } } : this.request;
        // A load balancer drops connections too, and a probe at each drop could always take its one live node's turn.
        const probesTls = target.drops === 1;
        const onContinue = waitMs > this.patienceMs ? () => this.expectSilence(FIRST_QUEUE_CHECK_MS) : undefined;
        const resolver = new Resolver(++this.started < this.targets.length, this.patienceMs / 4);
        this.open.add(attempt);
        this.queueCheckMs = 0;
        this.hedgeAt = now() + this.patienceMs;
        target.notBefore = now() + this.patienceMs * this.targets.length;
        this.connections.config.preferred = (target.index + 1) % this.targets.length;
        void this.connections.send(target.endpoint, { ...request, probesTls }, resolver, attempt.signal, onContinue).then((result) => {
            if (!this.open.delete(attempt)) {
                return;
            }
            if ("body" in result) {
                this.response ??= result;
                this.connections.config.preferred = (target.index + (resolver.usedLastAddress ? 1 : 0)) % this.targets.length;
                this.connections.config.hasReachedService = true;
            } else if (resolver.wasDeferred) {
                target.notBefore = now();
                this.hedgeAt = 0;
            } else {
                const rounds = Math.floor(this.failures++ / this.targets.length);
                this.hasMetOutage ||= !result.wrong && (result.status !== undefined || this.queueCheckMs > 0);
                this.mayBeRestarting ||= Boolean(result.mayBeRestarting);
                // A plain port rejects a handshake or just closes it, depending on its random bytes.
                target.failure = result.dropped && target.failure?.wrong === "wrong_scheme" ? target.failure : result;
                target.drops += result.dropped ? 1 : 0;
                target.notBefore = now() + Math.max(backoffMs(rounds), result.retryAfterMs ?? 0);
                this.hedgeAt = this.queueCheckMs = 0;
            }
            this.wake();
        });
    }

    /** @param {AbortController} attempt */
    drop(attempt) {
        this.open.delete(attempt);
        attempt.abort();
    }

    /**
     * A waiting acquire is silent by design, and keeps its place in the queue only if it is not resent.
     * @param {number} ms
     */
    expectSilence(ms) {
        this.queueCheckMs = ms;
        this.hedgeAt = Math.min(now() + ms, this.waitUntil + this.patienceMs);
    }

    /** A lock without waiters means that the node with our request is paused or cut off. */
    async hasWaiters() {
        const read = { method: "GET", path: this.request.path, timeoutMs: 3 * this.patienceMs, signal: this.request.signal };
        const response = await call(this.connections, read).catch(() => undefined);
        this.dueAt = now();
        return response?.body.waiting !== 0 && this.queueCheckMs > 0;
    }

    reasons() {
        return this.targets.map(({ endpoint, failure }) => `${endpoint.url.href.replace(/\/+$/, "")}: ${failure?.why ?? "no response"}`).join("; ");
    }

    /** It is a plain outage unless every endpoint is wrong. Names that have led to the service before are not wrong. */
    error() {
        const wrongs = [...this.targets].sort((a, b) => a.index - b.index).map(({ failure }) => failure?.wrong);
        if (this.hasMetOutage || wrongs.includes(undefined) || (wrongs.includes("unknown_host") && this.connections.config.hasReachedService)) {
            return new UnavailableError(`lock service unavailable: ${this.reasons()}`);
        }
        if (wrongs.every((wrong) => wrong === "credentials")) {
            return new DeniedError(`invalid endpoint: ${this.reasons()}`);
        }
        return new InvalidError(this.reasons(), undefined, { endpointError: wrongs[0] === "credentials" ? "not_baton" : wrongs[0] });
    }
}

/**
 * @param {import("./http.js").Connections} connections
 * @param {Request} request
 * @returns {Promise<Response>}
 */
function call(connections, request) {
    return new Call(connections, request).run();
}

module.exports = { call };
