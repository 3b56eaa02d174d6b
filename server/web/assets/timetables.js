// Timetables: reading them and their firings from the node, and describing them.
import { ask, where } from "./api.js";
import { duration, fromNow, moment } from "./clock.js";

/** @typedef {import("./firings.js").Firing} Firing */

/**
 * @typedef {object} Timetable
 * @property {string} schedule_id
 * @property {string | null} cron
 * @property {number | null} every_ms
 * @property {string} timezone
 * @property {number | null} window_ms
 * @property {number} max_attempts
 * @property {number} retry_delay_ms
 * @property {boolean} enforced
 * @property {boolean} [fleetlock]
 * @property {string | null} next_at
 * @property {string[]} declarers
 * @property {string[]} conflicts
 * @property {{occurrence: string, holder: string} | null} last_unplanned
 * @property {Firing | null} last_problem
 * @property {{job?: string}} [constraints]
 */

/**
 * @param {{prefix: string, limit: number, after?: string | null}} query
 * @returns {Promise<{timetables: Timetable[], next: string | null}>}
 */
async function listTimetables(query) {
    return (await ask("GET", where("/timetables", { ...query, consistency: "stale" }))).value;
}

/**
 * Uses the list, because a 404 would be logged as an error by the browser.
 * @param {string} id
 */
export async function findTimetable(id) {
    const { timetables } = await listTimetables({ prefix: id, limit: 1 });
    return timetables.find((timetable) => timetable.schedule_id === id) ?? null;
}

/** @param {string} prefix */
export async function listTimetableIds(prefix) {
    const ids = new Set();
    let after = null;
    do {
        const page = await listTimetables({ prefix, limit: 1000, after });
        page.timetables.forEach((timetable) => ids.add(timetable.schedule_id));
        after = page.next;
    } while (after !== null);
    return ids;
}

/**
 * The timetable of one member stands for that of a rolling job, except for who declares it.
 * @param {string} job
 * @returns {Promise<Timetable | null>}
 */
export async function findMemberTimetable(job) {
    const { timetables } = await listTimetables({ prefix: `${job}@`, limit: 10 }); // an id of this form need not be a member's
    const found = timetables.find((timetable) => timetable.constraints?.job === job);
    return found ? { ...found, declarers: [], conflicts: [] } : null;
}

/**
 * @param {string} id
 * @returns {Promise<Firing[]>} newest first
 */
export async function listFirings(id) {
    return (await ask("GET", where(`/schedules/${encodeURIComponent(id)}/firings`, { consistency: "stale" }))).value.firings;
}

/**
 * Exact, unlike duration(): "90s", "15m", "1d".
 * @param {number} ms
 */
function period(ms) {
    const [unit, length] = Object.entries({ d: 86400000, h: 3600000, m: 60000 }).find(([, each]) => ms % each === 0) ?? ["s", 1000];
    return `${ms / length}${unit}`;
}

/** @param {{cron: string | null, every_ms: number | null, timezone: string | null}} timetable or a job, which may have none */
export function timetableText({ cron, every_ms: everyMs, timezone }) {
    return everyMs ? `every ${period(everyMs)}` : cron && cron !== "@manual" ? `${cron} (${timezone})` : cron ?? "";
}

/** @param {string[]} names */
const nameList = (names) => names.map((name) => name || "an anonymous client").join(", ");

/**
 * Names and values for the job's page.
 * @param {Timetable} timetable
 * @returns {[string, string][]}
 */
export function timetableFacts(timetable) {
    const { window_ms: windowMs, retry_delay_ms: delayMs, conflicts, last_unplanned: unplanned } = timetable;
    const isManual = timetable.cron === "@manual";
    const never = isManual ? "none: only a trigger starts the job" : timetable.cron?.startsWith("@at") ? "none: its only firing has passed" : "";
    const effect = timetable.fleetlock ? ", ignored by FleetLock" : timetable.enforced ? ", enforced" : "";
    /** @type {[string, string][]} */
    const facts = [
        ["Timetable", timetableText(timetable) + effect],
        ["Next firing", timetable.next_at === null ? never : `${moment(timetable.next_at)} (${fromNow(timetable.next_at)})`],
        ["Start window", windowMs !== null ? duration(windowMs) : isManual ? "" : "until the next firing"],
        ["Attempts", timetable.max_attempts + (delayMs > 0 ? `, at least ${duration(delayMs)} apart` : "")],
        ["Declared by", nameList(timetable.declarers)],
        ["Conflict", conflicts.length === 0 ? "" : `A different timetable is declared by ${nameList(conflicts)}.`],
        ["Unplanned", unplanned === null ? "" : `${unplanned.holder} requested ${unplanned.occurrence}, which is not in the timetable.`],
    ];
    return facts.filter(([, value]) => value !== "");
}
