// GET /status, the one source of a job's state. Nothing here or elsewhere in the page decides what is a problem.
import { ask, where } from "./api.js";
import { zonedMoment } from "./clock.js";
import { bounded, el } from "./dom.js";
import { reasonSuffix } from "./reasons.js";

/** @typedef {import("./firings.js").Firing} Firing */

/**
 * @typedef {object} Job
 * @property {string} id
 * @property {string} state
 * @property {string | null} [since]
 * @property {{code: string, holder: string | null, text: string} | null} [cause]
 * @property {{holder: string, token: number, started_at: string}[]} holders
 * @property {number} [consecutive_problems]
 * @property {string | null} [last_success_at]
 * @property {boolean} [unreported] that success is only presumed, unless `released` is set
 * @property {boolean} [released] the last run was released without a result
 * @property {boolean} [agentless]
 * @property {boolean} [host_failed] only of JOB@HOST
 * @property {string[]} [failed_hosts]
 * @property {boolean} [scripted] a script takes its lock, and would not get a rerun
 * @property {(Firing & {at: string, round: string | null}) | null} [last_problem]
 * @property {string | null} next_at
 * @property {string | null} cron
 * @property {number | null} every_ms
 * @property {string | null} timezone
 * @property {string | null} [group]
 * @property {number} [conflicts] hosts that declare a different timetable or different constraints
 * @property {number | null} [estimated_duration_ms]
 * @property {number | null} [usual_duration_ms]
 * @property {string | null} [description]
 * @property {string | null} [source]
 * @property {{scope: string, actor: string, reason: string, expires_at: string | null} | null} [freeze]
 * @property {{scope: string, actor: string, reason: string, starts_at: string, expires_at: string, partial?: boolean}[]} [planned_pauses]
 * @property {{at: string, actor: string, reason: string, expires_at: string, until_success: boolean}} [acknowledgement]
 * @property {{hosts: string, parallel: number | string, pause_ms: number, on_error: string, after: string[], max_failures?: number | string,
 *     stage?: number | string} | null} [constraints]
 * @property {{host: string, job: string, group: string | null, reason: string, since: string} | null} [halt]
 * @property {import("./rounds.js").Round | null} [round]
 * @property {Firing[]} recent newest first
 * @property {import("./problems.js").Entry[]} [problems]
 * @property {import("./problems.js").Entry[]} [notes]
 * @property {string[]} upcoming
 * @property {{name: string, state: string | null, drained: boolean, rebooting?: boolean, cannot_start: string | null}[]} [hosts]
 */

/** @typedef {{rank: number, after: string}} Cursor a position in RANKS, and an id within that rank */
/** @typedef {{jobs: Job[], next: Cursor | null, counts: Record<string, number>}} Page */

/** @type {Record<string, string>} The states of a job in the order of the list, each with its CSS class. */
export const JOB_STATES = { stuck: "bad", failing: "bad", no_host: "bad", paused: "warn", new: "plain", ok: "good" };

const RANKS = [["stuck"], ["failing"], ["no_host"], ["paused"], ["new", "ok"]];
const PAGE = 50;

/**
 * A read of this node's own copy, which costs the leader nothing and works without one.
 * @param {string} path
 * @param {object} query
 */
export async function readLocal(path, query = {}) {
    return (await ask("GET", where(path, { ...query, consistency: "stale" }))).value;
}

/**
 * @param {string} state
 * @param {Record<string, string>} classes
 */
export const stateChip = (state, classes = JOB_STATES) =>
    el("span", { class: `chip state ${classes[state] ?? "plain"}` }, state.replace("_", " "));

/**
 * A job that is no problem yet can have a cause too, such as a program that no host has.
 * @param {Job} job
 */
export function causeText({ id, state, cause, freeze }) {
    const pause = freeze && ["Paused", freeze.scope !== id && ` with ${freeze.scope.endsWith("*") ? "all of " : ""}${freeze.scope}`, ` by ${freeze.actor}`,
        freeze.expires_at && ` until ${zonedMoment(freeze.expires_at)}`, reasonSuffix(freeze.reason)].filter(Boolean).join("");
    return el("span", { class: JOB_STATES[state] === "bad" ? "bad" : "warn" }, bounded(pause || cause?.text));
}

/** @param {Job | null | undefined} job */
export const isRolling = (job) => job?.constraints?.hosts === "each";

/** @param {Job} job */
export const hasAgent = (job) => Boolean(job.hosts?.some(({ state }) => state !== null));

/** @param {string} text the node rejects a search for other characters */
export const canBeInId = (text) => /^[A-Za-z0-9._:@~-]*$/.test(text);

/** @param {string} id */
export const jobUrl = (id) => `#/jobs/${encodeURIComponent(id)}`;

/** @param {string} id of a job, or of a member, whose URL leads to its job */
export const jobLink = (id) => el("a", { class: "name", href: jobUrl(id) }, id);

/**
 * One page of jobs, problems first. The service lists by id, so the page is filled from one rank after the other.
 * @param {{search: string, state: string, cursor: Cursor}} query `state` is "" for all
 * @returns {Promise<Page>}
 */
export async function listJobs({ search, state, cursor }) {
    const ranks = state === "" ? RANKS : [[state]];
    /** @type {Map<string, Job>} by id, because a job can change its rank between two requests */
    const jobs = new Map();
    let { rank, after } = cursor;
    for (;;) {
        const found = await readLocal("/status", { search, state: ranks[rank].join(), after, limit: PAGE - jobs.size, detail: true });
        found.jobs.forEach((/** @type {Job} */ job) => jobs.set(job.id, job));
        after = found.next ?? "";
        if (found.next === null) {
            rank = ranks.findIndex((states, other) => other > rank && states.some((one) => found.counts[one] > 0));
        }
        if (rank === -1 || jobs.size === PAGE) {
            return { jobs: [...jobs.values()], next: rank === -1 ? null : { rank, after }, counts: found.counts };
        }
    }
}

/**
 * Uses the list, because the browser logs every 404 as an error.
 * @param {string} id
 * @param {typeof readLocal} reader
 * @returns {Promise<Job | undefined>}
 */
export async function findJob(id, reader = readLocal) {
    const { jobs } = await reader("/status", { prefix: id, limit: 1, detail: true });
    return jobs.find((/** @type {Job} */ job) => job.id === id);
}

/**
 * JOB of JOB@HOST, if that is a rolling job. Either part can contain the separator.
 * @param {string} id one that is no job itself
 */
export async function findJobOfMember(id) {
    for (let end = id.lastIndexOf("@"); end > 0; end = id.lastIndexOf("@", end - 1)) {
        if (isRolling(await findJob(id.slice(0, end)))) {
            return id.slice(0, end);
        }
    }
    return null;
}
