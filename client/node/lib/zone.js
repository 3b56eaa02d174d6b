"use strict";

// Time zones as the schedulers accept them: IANA names, fixed offsets and the host's.

const { hostZone } = require("./request.js");

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/**
 * Zones without daylight saving time, by their offset in minutes. Etc/GMT has only whole hours.
 * @type {Record<number, string | undefined>}
 */
const FIXED_ZONES = {
    "-570": "Pacific/Marquesas", 210: "Asia/Tehran", 270: "Asia/Kabul", 330: "Asia/Kolkata", 345: "Asia/Kathmandu", 390: "Asia/Yangon",
    525: "Australia/Eucla", 570: "Australia/Darwin",
};

/**
 * @typedef {object} Zone
 * @property {string | undefined} name for a timetable, if there is one
 * @property {(atMs: number) => number} offsetMs local time minus UTC
 */

/**
 * @param {number} minutes
 * @returns {Zone}
 */
function fixedZone(minutes) {
    const hours = minutes / 60;
    const isEtc = Number.isInteger(hours) && hours >= -12 && hours <= 14;
    return { name: isEtc ? `Etc/GMT${hours > 0 ? "-" : "+"}${Math.abs(hours)}` : FIXED_ZONES[minutes], offsetMs: () => minutes * MINUTE_MS };
}

/**
 * Reads "UTC+2", "GMT-03:30" or "+0530". Returns undefined for any other text.
 * @param {string} text
 */
function minutesOf(text) {
    const [, sign, hours, minutes = 0] = /^(?:UTC|GMT)?([+-])(\d\d?)(?::?(\d\d))?$/i.exec(text) ?? [];
    return sign ? Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) : undefined;
}

/** @returns {Zone} */
function localZone() {
    const offsetMs = (/** @type {number} */ atMs) => -new Date(atMs).getTimezoneOffset() * MINUTE_MS;
    try {
        return { name: hostZone(), offsetMs };
    } catch {
        return { name: undefined, offsetMs };
    }
}

/**
 * @param {string | number | null | undefined} given a name, an offset as text or in minutes, or nothing for the host's zone
 * @returns {Zone}
 */
function zoneOf(given) {
    if (typeof given === "number") {
        return fixedZone(given);
    }
    if (!given || /^(local|system|default)$/i.test(given)) {
        return localZone();
    }
    const minutes = minutesOf(given);
    if (minutes !== undefined) {
        return fixedZone(minutes);
    }
    const format = new Intl.DateTimeFormat("en", { timeZone: given, timeZoneName: "longOffset" });
    return { name: given, offsetMs: (atMs) => (minutesOf(format.format(atMs).replace(/.* /, "")) ?? 0) * MINUTE_MS };
}

/**
 * The first instant at which the clock showed the local time of `atMs`. It differs only just after the clock went back.
 * @param {Zone} zone
 * @param {number} atMs
 */
function firstPassOf({ offsetMs }, atMs) {
    const before = offsetMs(atMs - DAY_MS);
    const firstMs = atMs - (before - offsetMs(atMs));
    return firstMs < atMs && offsetMs(firstMs) === before ? firstMs : atMs;
}

/**
 * The local hour that is repeated when the clock goes back within a year from yesterday, if it does.
 * @param {Zone} zone
 */
function repeatedHour({ offsetMs }) {
    const endMs = Date.now() + 366 * DAY_MS;
    for (let fromMs = Date.now() - DAY_MS; fromMs < endMs; fromMs += 16 * DAY_MS) {
        let untilMs = fromMs + 16 * DAY_MS;
        const after = offsetMs(untilMs);
        if (offsetMs(fromMs) > after) {
            for (let stepMs = 8 * DAY_MS; stepMs > MINUTE_MS; stepMs /= 2) {
                untilMs -= offsetMs(untilMs - stepMs) === after ? stepMs : 0;
            }
            return new Date(untilMs + after).getUTCHours();
        }
    }
    return undefined;
}

module.exports = { firstPassOf, repeatedHour, zoneOf };
