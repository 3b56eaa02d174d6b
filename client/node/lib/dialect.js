"use strict";

// Translates the expressions of the packages `cron` (which NestJS uses) and `node-cron` into the service's grammar.
// Text that means the same in both is kept, so that other clients' declarations of it do not conflict.

const { firstPassOf, repeatedHour } = require("./zone.js");

const [SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY] = [0, 1, 2, 3, 4, 5];
/** The least value and the number of values of each field. */
const FIELDS = [[0, 60], [0, 60], [0, 24], [1, 31], [1, 12], [0, 7]];
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
/** @type {Record<string, string | undefined>} */
const PRESETS = { "@secondly": "* * * * * *", "@minutely": "* * * * *", "@weekdays": "0 0 * * 1-5", "@weekends": "0 0 * * 0,6" };
/** @type {Record<string, string | undefined>} the presets that the service knows too */
const NICKNAMES = { "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@weekly": "0 0 * * 0", "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *" };

/**
 * Applies `rewrite` to each of five or six fields.
 * @param {string} expression
 * @param {(text: string, field: number) => string} rewrite
 */
function mapFields(expression, rewrite) {
    const texts = expression.trim().split(/\s+/);
    return texts.length < 5 ? expression : texts.map((text, index) => rewrite(text, index + FIELDS.length - texts.length)).join(" ");
}

/**
 * A step beyond the field's size selects the first value, as the size does. The service reads at most two digits.
 * @param {string} text
 * @param {number} field
 */
function limitNumbers(text, field) {
    const size = FIELDS[field][1];
    return text.replace(/\d{3,}/g, (digits) => String(Number(digits))).replace(/(?<=\/)\d+/g, (step) => (Number(step) > size ? String(size) : step));
}

/** @param {string} text */
function withoutNames(text) {
    return text.toLowerCase().replace(/([a-z]{3})[a-z]*/g, (_, name) => String(MONTHS.indexOf(name) + 1 || WEEKDAYS.indexOf(name)));
}

/**
 * The values of a field for `cron`, whose weekdays run to 7.
 * @param {string} text
 * @param {number} field
 * @returns {Set<number>}
 */
function valuesOf(text, field) {
    const [least, size] = FIELDS[field];
    const most = field === WEEKDAY ? 7 : least + size - 1;
    const values = new Set();
    for (const element of withoutNames(text).replaceAll("*", `${least}-${most}`).split(",")) {
        const [range, step] = element.split("/");
        const [first, last = step ? most : first] = range.split("-").map(Number);
        for (let value = first; value <= Math.min(last, most); value += Number(step) || 1) {
            values.add(field === WEEKDAY ? value % 7 : value);
        }
    }
    return values;
}

/** An expression that `cron` has accepted. */
class CronExpression {
    /** @param {string} source */
    constructor(source) {
        this.source = PRESETS[source.toLowerCase()] ?? source;
        this.texts = ["0", ...(NICKNAMES[source.toLowerCase()] ?? this.source).trim().split(/\s+/)].slice(-FIELDS.length);
        this.values = this.texts.map(valuesOf);
        // `cron` goes by the values here, and the service by whether the text begins with `*`.
        this.matchesEitherDay = !this.#isFull(DAY) && !this.#isFull(WEEKDAY);
    }

    /** @param {number} field */
    #isFull(field) {
        return this.values[field].size === FIELDS[field][1];
    }

    translate() {
        const hasBothDays = this.texts[DAY] !== "*" && this.texts[WEEKDAY] !== "*";
        return mapFields(this.source, (text, field) => {
            if (hasBothDays && (field === DAY || field === WEEKDAY)) {
                text = this.#isFull(field) ? "*" : text.replace(/^\*/, field === DAY ? "1-31" : "0-6");
            }
            return limitNumbers(field === WEEKDAY ? text.replace(/(?<=^|,)(\w+)\//g, "$1-7/") : text, field);
        });
    }

    /**
     * Whether the timetable needs the marker DST=cron. `cron` fires in a repeated hour again if it also matches the hour after it.
     * @param {import("./zone.js").Zone} zone
     */
    needsDstMarker(zone) {
        const hour = this.texts[MINUTE].startsWith("*") && !this.#isFull(HOUR) ? repeatedHour(zone) : undefined;
        return hour !== undefined && this.values[HOUR].has(hour) && this.values[HOUR].has((hour + 1) % 24);
    }

    /**
     * The newest firing up to `nowMs`, or undefined if there was none in 12 years. A fixed time that the clock shows twice has one name, as in a timetable.
     * @param {import("./zone.js").Zone} zone
     * @param {number} nowMs
     */
    lastFiring(zone, nowMs) {
        const { offsetMs } = zone;
        const has = (/** @type {number} */ field, /** @type {number} */ value) => this.values[field].has(value);
        const offset = offsetMs(nowMs);
        for (let localMs = Math.floor((nowMs + offset) / 1000) * 1000; localMs > nowMs - 12 * 366 * 86_400_000;) {
            const at = new Date(localMs);
            const days = [has(DAY, at.getUTCDate()), has(WEEKDAY, at.getUTCDay())];
            const isDay = has(MONTH, at.getUTCMonth() + 1) && (this.matchesEitherDay ? days.includes(true) : !days.includes(false));
            const mismatch = [isDay, has(HOUR, at.getUTCHours()), has(MINUTE, at.getUTCMinutes()), has(SECOND, at.getUTCSeconds())].indexOf(false);
            if (mismatch < 0) {
                const atMs = localMs - offsetMs(localMs - offset);
                return new Date(this.#isFull(HOUR) || this.needsDstMarker(zone) ? atMs : firstPassOf(zone, atMs));
            }
            localMs -= (localMs % [86_400_000, 3_600_000, 60_000, 1000][mismatch]) + 1000;
        }
        return undefined;
    }
}

/**
 * Returns undefined if both day fields are restricted: node-cron requires both to match, and a timetable either.
 * @param {string} pattern
 * @param {(number | string)[][]} values of each field, as node-cron has parsed them
 */
function translateNodeCron(pattern, values) {
    const cron = mapFields(pattern, (text, field) => {
        const ranges = [...withoutNames(text).matchAll(/(\d+)-(\d+)/g)].map((range) => range.slice(1).map(Number));
        const wraps = ranges.some(([first, last]) => first > last && (field !== WEEKDAY || last > 0));
        return wraps ? [...new Set(values[field])].join() : limitNumbers(text, field);
    });
    return /(^| )[^*? ]\S* \S+ [^*? ]\S*$/.test(cron) ? undefined : cron;
}

exports.CronExpression = CronExpression;
exports.HOUR = HOUR;
exports.translateNodeCron = translateNodeCron;
