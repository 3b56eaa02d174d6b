"use strict";

const { randomUUID } = require("node:crypto");
const { backoffMs, now, sleep } = require("./clock.js");
const { DeniedError, InvalidError, LockLostError, UnavailableError } = require("./errors.js");
const { call } = require("./failover.js");
const { Lease } = require("./lease.js");
const { FIRING, MAX_WAIT_MS, acquireBody, instantOf } = require("./request.js");

const SKIPS = ["lock_held", "occurrence_done", "attempts_exhausted", "outside_window", "frozen", "group_full", "cooling_down"];
const MAX_UNUSED_GRANTS = 3;
/** For so long after its planned instant, a firing waits for another run's lock. */
const ON_TIME_MS = 60_000;
/** A shorter wait isn't worth another request. */
const LEAST_WAIT_MS = 50;
/** Takes the place of the response to an acquire that is too late to be sent. */
const WINDOW_CLOSED = { status: 409, body: { code: "outside_window", detail: "the firing's window has closed" }, sentAt: 0 };

/**
 * What an adapter knows beyond the options.
 * @typedef {object} Scheduler
 * @property {boolean} [timetableIsOptional] an invalid timetable is only a warning
 * @property {Date} [nextFiring] ends the window unless there is `windowMs`
 */

/** @param {any} problem */
function detailOf(problem) {
    if (problem.code === "unknown_field") {
        // The node's own message assumes a typing error.
        return `the node does not know the field "${problem.field}", and may need an upgrade`;
    }
    const withNumber = (/** @type {string} */ field) => (field in problem ? `${problem[field]} ms` : field);
    return String(problem.detail ?? problem.code).replace(/(minimum|maximum|remaining)_ms/g, withNumber);
}

/** @param {import("./http.js").Response} response */
function errorOf({ status, body }) {
    if ([401, 403, 429].includes(status)) {
        return new DeniedError(detailOf(body), body.code);
    }
    if (status === 507) {
        return new UnavailableError(`lock service unavailable: ${detailOf(body)}`, body.code);
    }
    return new InvalidError(detailOf(body), body.code);
}

/** @param {any} refusal */
function canTakeOver(refusal) {
    return (refusal.retry_delay || (refusal.same_occurrence && refusal.attempts_left > 0)) && refusal.standby !== false;
}

/**
 * Whether a run of something other than this firing holds the lock.
 * @param {any} refusal
 */
function isBlocked(refusal) {
    return refusal.same_occurrence === false && refusal.standby !== false;
}

/** @param {any} refusal */
function mayGetTurn(refusal) {
    return ["lock_held", "group_full", "cooling_down"].includes(refusal.code) || ["halt", "host_down", "reboot"].includes(refusal.blocked_by);
}

/**
 * No two firings are closer. It stands in for the firing after a past instant, which the service does not tell.
 * @param {any} timetable
 */
function leastGapMs(timetable) {
    const [first] = (timetable?.cron ?? "").split(";"); // no expression of a list has seconds
    const fields = first.replace("DST=cron ", "").split(" ");
    return timetable?.every_ms ?? (fields.length === 6 && /\D/.test(fields[0]) ? 1000 : 60_000);
}

/** @param {number} wallMs */
function monotonicOf(wallMs) {
    return now() + wallMs - Date.now();
}

/**
 * @param {ReturnType<typeof acquireBody>} request
 * @param {import("./http.js").Response} response
 * @returns {string[]}
 */
function warningsOf(request, { body }) {
    const occurrence = `occurrence ${request.occurrence ?? FIRING}`;
    return [
        body.below_floor && `${occurrence} is rejected because it is older than the service's retained history; it may not have run. Check this host's clock`,
        body.ahead && `${occurrence} is more than an hour ahead of the service's clock. Check this host's clock`,
        body.unplanned && `${occurrence} isn't a firing of the schedule's timetable, so the job may run twice. Use the same timetable on every host`,
        body.timetable?.detail && `the timetable wasn't declared: ${body.timetable.detail}`,
    ].filter(Boolean);
}

class Acquisition {
    /**
     * @param {import("./http.js").Connections} connections
     * @param {{id: string, name: string}} job
     * @param {import("../index").LockOptions} options
     * @param {Scheduler} scheduler
     */
    constructor(connections, { id, name }, options, { timetableIsOptional, nextFiring }) {
        this.connections = connections;
        this.log = connections.config.log;
        this.id = id;
        this.body = acquireBody(name, connections.config.holder, options);
        this.options = options;
        this.timetableIsOptional = timetableIsOptional;
        this.waitUntil = now() + (options.waitMs ?? 0);
        this.mayStandBy = options.standby ?? (options.attempts ?? 1) > 1;
        this.standsBy = false;
        this.waitsIfBlocked = this.mayStandBy && (options.attempts ?? 1) > 1;
        // The service checks the window only of the firings that it names itself.
        this.plannedMs = this.body.timetable && instantOf(this.body.occurrence);
        this.beganMs = Date.now();
        this.closesAt = this.windowEnd(nextFiring?.getTime());
        if (this.closesAt <= now()) {
            // A backfill is late on purpose, so no window applies.
            this.plannedMs = undefined;
            this.closesAt = Infinity;
        }
    }

    /**
     * By `now()`, or Infinity if it is unknown. For a host that is early, the service's next firing is its own.
     * @param {number | undefined} nextFiringMs
     */
    windowEnd(nextFiringMs, plannedMs = this.plannedMs, windowMs = this.options.windowMs) {
        if (plannedMs && windowMs) {
            return monotonicOf(plannedMs + windowMs);
        }
        if (!plannedMs || !nextFiringMs || nextFiringMs <= plannedMs) {
            return Infinity;
        }
        // A little early, because a scheduler may drop the next firing while this call is active.
        const earlyMs = nextFiringMs - Math.min(1000, (nextFiringMs - plannedMs) / 10);
        return monotonicOf(earlyMs > Date.now() ? earlyMs : nextFiringMs);
    }

    /** Reads the firing's planned instant and the end of its window from the timetable, unless they are known or do not apply. */
    async readWindow() {
        if (this.closesAt !== Infinity || !(this.plannedMs || this.body.occurrence === FIRING)) {
            return;
        }
        const timetable = await this.readTimetable();
        if (this.body.occurrence === FIRING) {
            this.plannedMs = instantOf(timetable?.last_firing?.planned_at);
        } else if (this.plannedMs && this.beganMs >= this.plannedMs + leastGapMs(timetable)) {
            this.plannedMs = undefined; // It may be a backfill.
        }
        this.closesAt = this.windowEnd(instantOf(timetable?.next_at));
    }

    async readTimetable() {
        const { signal } = this.options;
        const response = await call(this.connections, { method: "GET", path: `/schedules/${this.id}/timetable`, signal }).catch(() => undefined);
        signal?.throwIfAborted();
        return response?.body;
    }

    /**
     * Returns whether any time is left to wait.
     * @param {number} until
     */
    extendWait(until) {
        this.waitUntil = Math.max(this.waitUntil, until);
        return Math.min(this.waitUntil, this.closesAt) > now();
    }

    /** @returns {Promise<Lease | import("../index").Skipped>} */
    async run() {
        await this.connections.takeTurn();
        // A grant can end before it is confirmed. Nothing ran under it, so a new request is safe.
        for (let grants = 0; grants < MAX_UNUSED_GRANTS; grants++) {
            const result = await this.attempt();
            if (result) {
                return result;
            }
        }
        throw new UnavailableError("lock service unavailable: each grant ended before it could be confirmed", "grant_ended");
    }

    async attempt() {
        let response = await this.send();
        if (this.waitsIfBlocked && isBlocked(response.body)) {
            this.waitsIfBlocked = false;
            await this.readWindow();
            if (this.plannedMs && this.extendWait(Math.min(monotonicOf(this.plannedMs), now()) + ON_TIME_MS)) {
                response = await this.send();
            }
        }
        if (this.mayStandBy && !this.standsBy && response.status === 409 && canTakeOver(response.body)) {
            this.standsBy = true;
            if (this.body.occurrence !== FIRING) {
                await this.readWindow();
            }
            if (this.extendWait(now() + Math.min(this.options.windowMs ?? Infinity, MAX_WAIT_MS))) {
                response = await this.send();
            }
        }
        const { status, body } = response;
        const lease = status < 300 ? new Lease(this.connections, this.id, response) : undefined;
        if (body.timetable?.status === "invalid" && !this.timetableIsOptional) {
            await lease?.abandon();
            throw new InvalidError(`invalid timetable: ${body.timetable.detail}`, "invalid_timetable");
        }
        warningsOf(this.body, response).forEach((line) => this.log("warn", `schedule ${this.id}: ${line}`));
        if (lease) {
            return this.confirm(lease);
        }
        if (SKIPS.includes(body.code)) {
            return this.skip(body);
        }
        if (body.code !== "grant_ended") {
            throw errorOf(response);
        }
        return undefined;
    }

    send() {
        return this.body.constraints ? this.awaitTurn() : this.sendUntil(this.waitUntil);
    }

    /** Asks until it is this host's turn or the time is up. The service queues requests for a slot, but a halt has to be polled. */
    async awaitTurn() {
        let response = await this.sendUntil(now()); // The end of the window may still be unknown.
        for (let polls = 0; mayGetTurn(response.body); polls++) {
            const deadline = await this.turnDeadline();
            // With same_occurrence, another process of this host has the turn.
            const until = Math.min(Math.max(response.body.same_occurrence ? 0 : deadline, this.waitUntil), this.closesAt);
            if (polls > 0) {
                await sleep(Math.min(2.5 * backoffMs(polls), (until - now()) / 2), this.options.signal);
            }
            if (until - now() < LEAST_WAIT_MS) {
                break;
            }
            const latest = await this.sendUntil(Math.min(until, now() + MAX_WAIT_MS));
            if (latest.body.code === "outside_window") {
                break; // The refusal before it says why the turn didn't come.
            }
            response = latest;
        }
        return response;
    }

    /**
     * The end of the firing's window, an hour after the call if there is no timetable, or 0 if only `waitMs` applies.
     * Also names the firing, so that a later request cannot get the next one.
     */
    async turnDeadline() {
        if (this.closesAt !== Infinity) {
            return this.closesAt;
        }
        if (!this.body.timetable) {
            return this.options.waitMs === undefined ? monotonicOf(this.beganMs) + MAX_WAIT_MS : 0;
        }
        const timetable = await this.readTimetable();
        const newestMs = instantOf(timetable?.last_firing?.occurrence) ?? 0;
        if (this.body.occurrence === FIRING && newestMs && timetable.last_firing.state === "open") {
            this.body.occurrence = timetable.last_firing.occurrence;
        }
        const plannedMs = instantOf(this.body.occurrence) ?? 0;
        const end = this.windowEnd(instantOf(timetable?.next_at), plannedMs, timetable?.window_ms ?? undefined);
        if (this.body.occurrence !== FIRING && (!plannedMs || plannedMs < newestMs || end <= monotonicOf(this.beganMs))) {
            return 0; // a backfill
        }
        this.closesAt = end;
        // The end is unknown for a host that is early, so look again soon.
        return end === Infinity ? Math.min(now() + 1000, monotonicOf(this.beganMs) + MAX_WAIT_MS) : end;
    }

    /** @param {number} until */
    async sendUntil(until) {
        const waitUntil = Math.min(until, this.closesAt);
        const request = { method: "POST", path: `/locks/${this.id}`, key: randomUUID(), waitUntil, repeatUntil: this.closesAt, signal: this.options.signal };
        /** @type {(body: object) => Promise<import("./http.js").Response>} */
        const post = async (body) => (now() < this.closesAt ? call(this.connections, { ...request, body }) : WINDOW_CLOSED);
        // A member that will wait says so, or it would overtake the hosts before it.
        const standsBy = waitUntil > now() ? this.mayStandBy : Boolean(this.body.constraints && this.body.timetable);
        const body = { ...this.body, standby: standsBy || undefined };
        const response = await post(body);
        const requiredTtl = response.body.minimum_ms ?? response.body.maximum_ms;
        if (response.status === 422 && requiredTtl && this.options.ttlMs === undefined) {
            return post({ ...body, ttl_ms: requiredTtl });
        }
        return response;
    }

    /** @param {Lease} lease */
    async confirm(lease) {
        try {
            // A renewal that took a third of the TTL is repeated, because the next one is already due.
            for (const shareLeft of [2 / 3, 1 / 2]) {
                const response = await lease.renew({ signal: this.options.signal });
                if (response.status !== 200) {
                    throw errorOf(response);
                }
                if (lease.deadline - now() > lease.ttlMs * shareLeft) {
                    return lease;
                }
            }
            throw new UnavailableError(`lock service unavailable: it responds too slowly for a TTL of ${lease.ttlMs} ms`);
        } catch (error) {
            await lease.abandon();
            if (error instanceof LockLostError) {
                return undefined;
            }
            throw error;
        }
    }

    /**
     * @param {any} problem
     * @returns {import("../index").Skipped}
     */
    skip(problem) {
        const holder = problem.code === "lock_held" ? problem.holder : null;
        const detail = holder ? `lock held by peer ${holder}` : detailOf(problem);
        this.log("debug", `schedule ${this.id} skipped — ${detail}`);
        return { ran: false, code: problem.code, holder, detail, ...(problem.blocked_by && { blockedBy: problem.blocked_by }) };
    }
}

module.exports = { Acquisition, errorOf };
