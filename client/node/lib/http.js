"use strict";

// One HTTP request to one endpoint.

const http = require("node:http");
const https = require("node:https");
const net = require("node:net");
const { setImmediate: nextIteration } = require("node:timers/promises");
const tls = require("node:tls");
const { now } = require("./clock.js");
const { messageOf } = require("./errors.js");
const { TunnelAgent, through } = require("./proxy.js");

const MAX_RESPONSE_BYTES = 4 << 20;
const CONTINUE_TIMEOUT_MS = 500;
/** The timeout closes only idle connections. It is longer than the pause between two polls of a lease. */
const KEEP_ALIVE = { keepAlive: true, timeout: 2000 };
/** For a busy event loop, whose iterations are long. */
const MAX_TURN_WAIT_MS = 1000;
const UNTRUSTED = /CERT|UNABLE_TO_VERIFY|INVALID_CA|INVALID_PURPOSE/i;
const NOT_TLS = /wrong.version.number|packet.length.too.long/i;

/**
 * @typedef {object} Request
 * @property {string} method
 * @property {string} path
 * @property {object} [body]
 * @property {string} [key] the idempotency key, which only an acquire has
 * @property {boolean} [probesTls] if the connection is dropped, find out whether the server expects TLS
 *
 * @typedef {{status: number, body: any, sentAt: number}} Response a decision of the service
 *
 * @typedef {object} Failure another attempt may succeed
 * @property {string} why
 * @property {number} [retryAfterMs]
 * @property {number} [status] of the response, if there was one
 * @property {import("../index").EndpointError | "credentials"} [wrong] absent for a plain outage
 * @property {boolean} [mayBeRestarting] a 404 that is not baton's, as some proxies send while the service restarts
 * @property {boolean} [dropped] the connection ended without a response, as it may with the wrong scheme
 */

/**
 * Whether a response that is not baton's comes from another web server, and not from a proxy during an outage.
 * @param {number} status
 * @param {string} contentType
 */
function isOtherServer(status, contentType) {
    return status < 300 ? !contentType.includes("json") : (status < 500 && status !== 408 && status !== 429) || status === 501;
}

/**
 * @param {http.IncomingMessage} message
 * @returns {Promise<string | undefined>} undefined if it is too large
 */
function readBody(message) {
    return new Promise((resolve, reject) => {
        /** @type {Buffer[]} */
        const chunks = [];
        let size = 0;
        message.on("error", reject).on("end", () => resolve(Buffer.concat(chunks).toString()));
        message.on("data", (chunk) => {
            chunks.push(chunk);
            if ((size += chunk.length) > MAX_RESPONSE_BYTES) {
                resolve(undefined);
                message.destroy();
            }
        });
    });
}

/**
 * @param {http.IncomingMessage} message
 * @param {Request} request
 * @param {number} sentAt
 * @returns {Promise<Response | Failure>}
 */
async function readResponse(message, request, sentAt) {
    const text = await readBody(message);
    if (text === undefined) {
        return { why: "the response is too large" };
    }
    let body;
    try {
        body = JSON.parse(text);
    } catch {
        // Not from baton: handled below.
    }
    const status = message.statusCode ?? 0;
    const isProblem = typeof body?.code === "string";
    const failure = { status, retryAfterMs: Number.parseInt(message.headers["retry-after"] ?? "", 10) * 1000 || 0 };
    if (status === 414 && request.method === "DELETE") {
        return { status, body: { detail: "the URL is too long" }, sentAt };
    }
    if (status < 300 ? body && typeof body === "object" : isProblem && status >= 400 && (status < 500 || status === 507)) {
        if (request.key && (status < 300 ? !body.schedule_id : status === 404 || status === 405)) {
            return { ...failure, why: `HTTP ${status} for an acquire: is baton at this address and path?`, wrong: "not_baton" };
        }
        return { status, body, sentAt };
    }
    if (status === 401 || status === 403) {
        return { ...failure, why: `a proxy or another server responded with HTTP ${status}`, wrong: "credentials" };
    }
    return {
        ...failure,
        why: isProblem ? String(body.detail ?? body.code) : `unexpected HTTP ${status} response: is baton at this address?`,
        mayBeRestarting: status === 404,
        wrong: !isProblem && isOtherServer(status, message.headers["content-type"] ?? "") ? "not_baton" : undefined,
    };
}

/**
 * @param {any} error
 * @param {{url: URL, proxy?: URL}} endpoint
 * @returns {Failure}
 */
function failureOf(error, { proxy }) {
    const why = messageOf(error).trim();
    const cause = error.code === "EPROTO" ? error.message : error.code;
    if (NOT_TLS.test(cause)) {
        return { why: "the server does not speak TLS: use http://", wrong: "wrong_scheme" };
    }
    if (UNTRUSTED.test(cause)) {
        return { why: `untrusted certificate (${why}): check the host name and caFile`, wrong: "certificate" };
    }
    if (error.code === "HPE_INVALID_CONSTANT") {
        return { why: "the response is not HTTP: is baton at this address?", wrong: "not_baton" };
    }
    if (error.code === "ENOTFOUND" && !proxy) {
        return { why: "the host name does not resolve", wrong: "unknown_host" };
    }
    return { why, dropped: ["ECONNRESET", "EPIPE"].includes(error.code) && !proxy };
}

/**
 * Tries a handshake. Nothing is sent over the connection, so any certificate will do.
 * @param {URL} url
 * @param {import("./resolver.js").Resolver} resolver
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
function speaksTls(url, resolver, signal) {
    const host = url.hostname.replace(/^\[|\]$/g, "");
    return new Promise((resolve) => {
        const socket = tls.connect({ host, port: Number(url.port || 80), servername: net.isIP(host) ? undefined : host, ...resolver.connectOptions });
        const end = (/** @type {boolean} */ result) => {
            resolve(result);
            socket.destroy();
        };
        signal.addEventListener("abort", () => end(false));
        socket.on("secureConnect", () => end(true)).on("close", () => end(false));
        socket.on("error", () => end(Boolean(socket.authorizationError)));
    });
}

/** Connections that calls share. Idle ones close by themselves, and don't keep the process alive. */
class Connections {
    createdAt = now();
    #http = new http.Agent(KEEP_ALIVE);
    /** @type {{agent: TunnelAgent, ca: string | undefined} | undefined} */
    #https;
    /** @type {Promise<void> | undefined} only with TLS */
    #lastTurn;

    /** @param {import("./config.js").Config} config */
    constructor(config) {
        this.config = config;
        this.#lastTurn = config.endpoints.some(({ url }) => url.protocol === "https:") ? Promise.resolve() : undefined;
    }

    /** Parsing the CA file takes as long as a handshake, so connections share the result. A changed file gets new connections. */
    #httpsAgent() {
        const ca = this.config.ca();
        if (!this.#https || this.#https.ca !== ca) {
            // The file may hold an intermediate CA. By default, a chain has to end at a self-signed certificate.
            const secureContext = tls.createSecureContext({ ca, allowPartialTrustChain: ca !== undefined });
            this.#https = { agent: new TunnelAgent({ ...KEEP_ALIVE, secureContext }), ca };
        }
        return this.#https.agent;
    }

    /**
     * With TLS, resolves for one caller in each iteration of the event loop. Calls that come at once can then reuse the
     * connections of earlier ones, instead of each making a handshake. On a slow network none is free in time, and all connect.
     */
    takeTurn() {
        const [turn, until] = [this.#lastTurn, now() + MAX_TURN_WAIT_MS];
        this.#lastTurn = turn?.then(() => (now() < until ? nextIteration() : undefined));
        return turn;
    }

    /**
     * @param {{url: URL, proxy?: URL}} endpoint
     * @param {Request} request
     * @param {import("./resolver.js").Resolver} resolver
     * @param {AbortSignal} signal
     * @param {() => void} [onContinue] sends `Expect: 100-continue`, and is called when a node confirms it
     * @returns {Promise<Response | Failure>} never rejects
     */
    send(endpoint, request, resolver, signal, onContinue) {
        const sentAt = now();
        const url = new URL(endpoint.url.href.replace(/\/+$/, "") + request.path);
        const body = request.body ? JSON.stringify(request.body) : "";
        const token = this.config.token();
        const headers = {
            "user-agent": this.config.userAgent,
            ...(body && { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
            ...(token && { authorization: `Bearer ${token}` }),
            ...(request.key && { "idempotency-key": request.key }),
            ...(onContinue && { expect: "100-continue" }),
        };
        const options = { method: request.method, headers, ...resolver.connectOptions, ...(endpoint.proxy && through(url, endpoint.proxy, headers, signal)) };
        return new Promise((resolve, reject) => {
            const outgoing = url.protocol === "https:"
                ? https.request(url, { ...options, agent: this.#httpsAgent() })
                : http.request(url, { ...options, agent: this.#http });
            const finish = () => outgoing.writableEnded || outgoing.end(body);
            const timer = onContinue ? setTimeout(finish, CONTINUE_TIMEOUT_MS).unref() : void finish();
            signal.addEventListener("abort", () => outgoing.destroy());
            outgoing.on("continue", finish).on("continue", () => onContinue?.());
            outgoing.on("response", (message) => {
                const { socket } = message;
                // A connection to a last known address is not kept, so that the next request looks the name up again.
                resolve(readResponse(message, request, sentAt).finally(() => resolver.usedLastAddress && socket.destroy()));
            });
            outgoing.on("error", reject).on("close", () => clearTimeout(timer));
        }).catch(async (error) => {
            const failure = failureOf(error, endpoint);
            if (failure.dropped && request.probesTls && url.protocol === "http:" && !signal.aborted && (await speaksTls(url, resolver, signal))) {
                return { why: "the server expects TLS: use https://", wrong: "wrong_scheme" };
            }
            return failure;
        });
    }

    closeIdle() {
        for (const agent of [this.#http, this.#https?.agent]) {
            Object.values(agent?.freeSockets ?? {}).flat().forEach((socket) => socket?.destroy());
        }
    }
}

exports.Connections = Connections;
