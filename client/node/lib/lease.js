"use strict";

// A grant: its deadline, its renewal and its release.

const { now, sleep } = require("./clock.js");
const { InvalidError, LockLostError, UnavailableError, messageOf, withoutControls } = require("./errors.js");
const { call } = require("./failover.js");
const { MAX_MESSAGE_BYTES } = require("./output.js");

const DRIFT = 0.999;
/** The cluster counts whole milliseconds. */
const ROUNDING_MS = 2;
const MAX_CANCELLED_REPORT_MS = 300_000;
/** A success that is reported late still prevents another attempt. */
const SUCCESS_OVERTIME_MS = 60_000;

/** @typedef {{outcome: "succeeded" | "failed" | "abandoned", reason?: string, exitCode?: number, message?: string, output?: string}} Ending */

/** @param {string} text */
function truncate(text) {
    const bytes = new Uint8Array(MAX_MESSAGE_BYTES);
    const { written } = new TextEncoder().encodeInto(withoutControls(text), bytes);
    return Buffer.from(bytes).toString("utf8", 0, written);
}

class Lease {
    /** When the job must have stopped. The confirming renewal sets it. */
    deadline = 0;
    /** Why the last renewal hasn't succeeded. Empty if it has. */
    renewalFailure = "";

    /**
     * @param {import("./http.js").Connections} connections
     * @param {string} id
     * @param {{body: any}} response
     */
    constructor(connections, id, { body }) {
        if (body.schedule_id !== id || body.holder !== connections.config.holder || !(body.token > 0 && body.ttl_ms > 0)) {
            throw new InvalidError("the response is not a grant of this lock: is baton at this address?", undefined, { endpointError: "not_baton" });
        }
        this.connections = connections;
        this.id = id;
        this.grant = body;
        this.path = `/locks/${id}`;
        /** @type {number} */
        this.token = body.token;
        /** @type {number} */
        this.ttlMs = body.ttl_ms;
        this.occurrence = body.occurrence ?? null;
        this.attempt = body.attempt ?? null;
        this.hasAttemptsLeft = body.attempts_left > 0;
    }

    /**
     * Moves the deadline, or throws LockLostError. Returns other rejections.
     * @param {{timeoutMs?: number, signal?: AbortSignal}} limits
     */
    async renew(limits) {
        const startedAt = now();
        const request = { method: "POST", path: `${this.path}/renew`, body: { token: this.token, ttl_ms: this.ttlMs } };
        const response = await call(this.connections, { ...request, ...limits });
        const { status, body, sentAt } = response;
        if (body.code === "lock_lost") {
            throw this.lost(body.run?.outcome === "revoked" ? "revoked" : "lock_lost");
        }
        if (status < 300) {
            if (body.token !== this.token || !Number.isInteger(body.remaining_ms)) {
                throw new UnavailableError("lock service unavailable: the response is not a renewal of this lock");
            }
            this.deadline = Math.min(startedAt + this.ttlMs * DRIFT, sentAt + body.remaining_ms * DRIFT) - ROUNDING_MS;
        }
        return response;
    }

    /**
     * Whether a read shows the lock as revoked or gone. Unlike a renewal, a read writes nothing to the service's log.
     * @param {{timeoutMs: number, signal: AbortSignal}} limits
     */
    async looksLost(limits) {
        const response = await call(this.connections, { method: "GET", path: this.path, ...limits }).catch(() => undefined);
        const holders = response?.body.holders;
        return Array.isArray(holders) && !holders.some((holder) => holder?.token === this.token && !holder.revoking);
    }

    /** When the job is told to stop. The last quarter of the TTL is left for that. */
    get cancelAt() {
        return this.deadline - this.ttlMs / 4;
    }

    /** @param {"lock_lost" | "revoked" | "deadline"} code */
    lost(code) {
        const what = { lock_lost: "is lost", revoked: "was revoked", deadline: "could not be renewed in time" }[code];
        const why = code === "deadline" && this.renewalFailure ? `: ${this.renewalFailure}` : "";
        return new LockLostError(`schedule ${this.id}: the lock ${what}${why}`, code);
    }

    /** Gives back a grant under which nothing ran. If that fails, it expires. */
    async abandon() {
        await this.release({ outcome: "abandoned" }, 1000).catch(() => {});
    }

    /**
     * Releases the lock, in rounds of one timeout until its deadline. Returns whether the run was revoked.
     * @param {Ending} ending
     * @param {AbortSignal} [callerSignal]
     */
    async report(ending, callerSignal) {
        const { config } = this.connections;
        const began = now();
        const until = Math.max(this.deadline, began) + (ending.outcome === "succeeded" && this.hasAttemptsLeft ? SUCCESS_OVERTIME_MS : 0);
        let why;
        do {
            try {
                const { status, body } = await this.release(ending, config.timeoutMs);
                if (status < 300 || body.code === "lock_lost") {
                    return (body.run ?? body).outcome === "revoked";
                }
                why = body.detail;
                break;
            } catch (error) {
                why = messageOf(error);
                await sleep(200);
            }
        } while (now() < until && !(callerSignal?.aborted && now() >= began + MAX_CANCELLED_REPORT_MS));
        this.warnUnreported(ending, why);
        return false;
    }

    /**
     * @param {Ending} ending
     * @param {string} why
     */
    warnUnreported({ outcome }, why) {
        this.connections.config.log("warn", `schedule ${this.id}: the outcome (${outcome}) was not reported: ${why}`);
    }

    /**
     * @param {Ending} ending
     * @param {number} timeoutMs
     */
    async release({ outcome, reason, exitCode, message, output }, timeoutMs) {
        const path = `${this.path}?token=${this.token}&outcome=${outcome}`;
        const text = output ?? (message && truncate(message));
        const details = (reason ? `&reason=${reason}` : "") + (exitCode === undefined ? "" : `&exit_code=${exitCode}`)
            + (text ? `&message=${encodeURIComponent(text)}` : "");
        const response = await call(this.connections, { method: "DELETE", path: path + details, timeoutMs });
        // A proxy may limit the URL's length, and the outcome matters more than the details.
        return details && [400, 414].includes(response.status) ? call(this.connections, { method: "DELETE", path, timeoutMs }) : response;
    }
}

exports.Lease = Lease;
