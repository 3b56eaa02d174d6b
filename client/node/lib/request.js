"use strict";

// Validates the arguments of a guarded call and builds the body of its acquire.

const fs = require("node:fs");
const { checkInteger, checkKeys } = require("./config.js");
const { InvalidError } = require("./errors.js");

const OPTIONS = ["ttlMs", "waitMs", "cron", "timezone", "attempts", "windowMs", "retryDelayMs", "standby", "occurrence", "signal", "reportOutput", "eachHost"];
const FIRING = "@firing";
const MAX_WAIT_MS = 3_600_000;

/** @param {string} name */
function escapeName(name) {
    if (typeof name !== "string" || name === "" || /\p{Surrogate}/u.test(name)) {
        throw new InvalidError("the lock name must be a non-empty, well-formed string");
    }
    const hex = (/** @type {string} */ text) => Buffer.from(text).toString("hex").toUpperCase().replace(/../g, "~$&");
    const id = (/^[A-Za-z0-9]/.test(name) ? "" : "x~~") + name.replace(/[^A-Za-z0-9._:@-]+/g, hex);
    if (id.length > 256) {
        throw new InvalidError(`the lock name has ${id.length} characters after escaping; the limit is 256`);
    }
    return id;
}

/**
 * The id under which this host runs the job.
 * @param {string} name
 * @param {string} holder
 * @param {import("../index").LockOptions} options
 */
function scheduleIdOf(name, holder, options) {
    checkOptions(options);
    const id = options.eachHost ? `${escapeName(name)}@${holder}` : escapeName(name);
    if (!/^[A-Za-z0-9._:@~-]{1,256}$/.test(id)) {
        throw new InvalidError(`holder "${holder}" doesn't fit into the id JOB@HOLDER (at most 256 of A-Z a-z 0-9 . _ : @ ~ -): set holder or BATON_HOLDER`);
    }
    return id;
}

/** @param {import("../index").LockOptions["eachHost"]} eachHost */
function checkEachHost(eachHost = false) {
    if (typeof eachHost === "boolean") {
        return;
    }
    if (typeof eachHost !== "object" || eachHost === null) {
        throw new InvalidError("eachHost must be true, false or an object");
    }
    checkKeys(eachHost, ["parallel", "pauseMs", "onError", "group"]);
    const { parallel, pauseMs, onError, group } = eachHost;
    checkInteger('parallel, unless it is "all",', parallel === "all" ? undefined : parallel, 1, 10_000);
    checkInteger("pauseMs", pauseMs, 0, 7 * 86_400_000);
    if (![undefined, "stop", "continue"].includes(onError)) {
        throw new InvalidError(`onError must be "stop" or "continue", not ${onError}`);
    }
    if (group !== undefined && (typeof group !== "string" || group === "")) {
        throw new InvalidError("group must be a non-empty string");
    }
}

/** @param {import("../index").LockOptions} options */
function checkOptions(options) {
    checkKeys(options, OPTIONS);
    checkEachHost(options.eachHost);
    checkInteger("ttlMs", options.ttlMs, 1000);
    checkInteger("waitMs", options.waitMs, 0, MAX_WAIT_MS);
    checkInteger("attempts", options.attempts, 1);
    checkInteger("windowMs", options.windowMs, 1);
    checkInteger("retryDelayMs", options.retryDelayMs, 0);
    for (const key of /** @type {const} */ (["cron", "timezone"])) {
        if (options[key] !== undefined && (typeof options[key] !== "string" || options[key] === "")) {
            throw new InvalidError(`${key} must be a non-empty string`);
        }
    }
    for (const key of /** @type {const} */ (["standby", "reportOutput"])) {
        if (options[key] !== undefined && typeof options[key] !== "boolean") {
            throw new InvalidError(`${key} must be true or false`);
        }
    }
    if (options.signal !== undefined && typeof options.signal?.throwIfAborted !== "function") {
        throw new InvalidError("signal must be an AbortSignal");
    }
}

/**
 * Intl returns obsolete names such as Asia/Calcutta. The service may not have those, and other clients declare the system's name.
 * @param {string} zone
 */
function systemNameOf(zone) {
    try {
        const name = (process.env.TZ ?? fs.readlinkSync("/etc/localtime")).replace(/^:?(.*zoneinfo\/)?/, "");
        return new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone === zone ? name : zone;
    } catch {
        return zone;
    }
}

function readHostZone() {
    const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
    if (!zone || zone === "Etc/Unknown") {
        throw new InvalidError("the host's time zone has no IANA name; set timezone");
    }
    return zone === "UTC" ? zone : systemNameOf(zone);
}

/** @type {{variable: string | undefined, name: string} | undefined} */
let knownZone;

/** Intl is slow, and Node.js changes its zone only when the program sets TZ. */
function hostZone() {
    if (!knownZone || knownZone.variable !== process.env.TZ) {
        knownZone = { variable: process.env.TZ, name: readHostZone() };
    }
    return knownZone.name;
}

/** @param {import("../index").LockOptions} options */
function timetableOf({ cron, timezone, attempts, windowMs, retryDelayMs }) {
    if (cron === undefined) {
        if ((timezone ?? attempts ?? windowMs ?? retryDelayMs) !== undefined) {
            throw new InvalidError("timezone, attempts, windowMs and retryDelayMs require cron");
        }
        return undefined;
    }
    timezone ??= /^\s*((CRON_)?TZ=|@every\s*\S+\s*$)/.test(cron) ? undefined : hostZone();
    return { cron, timezone, max_attempts: attempts, window_ms: windowMs, retry_delay_ms: retryDelayMs };
}

/** @param {import("../index").LockOptions} options */
function occurrenceOf({ occurrence, cron }) {
    if (occurrence instanceof Date && !Number.isNaN(occurrence.getTime())) {
        return occurrence.toISOString().replace(".000Z", "Z");
    }
    if (occurrence !== undefined && (typeof occurrence !== "string" || !/^[ -~]{1,128}$/.test(occurrence))) {
        throw new InvalidError("occurrence must be a valid Date, or 1 to 128 printable ASCII characters");
    }
    return occurrence ?? (cron === undefined ? undefined : FIRING);
}

/**
 * Milliseconds since 1970, or undefined unless the text is a time with an offset.
 * @param {string | null | undefined} text
 */
function instantOf(text) {
    return (text && /^\d{4}-\d\d-\d\d[T ].+(Z|[+-]\d\d:\d\d)$/.test(text) && Date.parse(text)) || undefined;
}

/**
 * @param {string} name
 * @param {import("../index").LockOptions} options
 */
function constraintsOf(name, { eachHost }) {
    if (!eachHost) {
        return undefined;
    }
    const each = eachHost === true ? {} : eachHost;
    return { job: escapeName(name), parallel: each.parallel, pause_ms: each.pauseMs, on_error: each.onError, group: each.group && escapeName(each.group) };
}

/**
 * @param {string} name
 * @param {string} holder
 * @param {import("../index").LockOptions} options
 */
function acquireBody(name, holder, options) {
    return {
        holder,
        ttl_ms: options.ttlMs ?? 60_000,
        occurrence: occurrenceOf(options),
        timetable: timetableOf(options),
        constraints: constraintsOf(name, options),
        provisional: true,
    };
}

module.exports = { FIRING, MAX_WAIT_MS, acquireBody, checkOptions, escapeName, hostZone, instantOf, scheduleIdOf };
