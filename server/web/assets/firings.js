// Firings and runs, as text and as tables.
import { duration, moment } from "./clock.js";
import { adminOnly } from "./dialog.js";
import { bounded, el, table } from "./dom.js";

/**
 * @typedef {object} Firing
 * @property {string} planned_at
 * @property {string} [first_planned_at] only if `count` is above 1
 * @property {string} occurrence
 * @property {string} state
 * @property {string | null} reason
 * @property {string} [pending_reason]
 * @property {boolean} [awaits_reboot]
 * @property {number} attempts
 * @property {number} count
 * @property {string | null} holder
 * @property {number | null} [token]
 * @property {number | null} exit_code
 * @property {string | null} message
 * @property {string | null} [started_at]
 * @property {string | null} [ended_at]
 * @property {string} [host] only in a rolling job
 * @property {string} [progress] only in a round
 * @property {string} [job] only in the event of a rolling job's member
 * @property {string | null} [rerun_of]
 * @property {boolean} [rebooted]
 * @property {boolean} [unreported] its holder reported no result
 * @property {boolean} [released] with `unreported`: its lock was released, and not left to expire
 * @property {boolean} [outlived_lock] its script reported after it had lost the lock
 * @property {number} [duration_ms] only with `outlived_lock`
 * @property {boolean} [forced]
 * @property {boolean} [ahead]
 * @property {boolean} [unplanned]
 */

/** @typedef {Pick<Firing, "occurrence" | "planned_at" | "first_planned_at" | "rerun_of" | "state" | "host">} Entry a firing or a round */

/**
 * @typedef {object} Run
 * @property {string} holder
 * @property {number} token
 * @property {string | null} occurrence
 * @property {string} acquired_at
 * @property {number | null} duration_ms
 * @property {string} outcome
 * @property {string | null} late_outcome
 * @property {boolean} [unreported]
 * @property {boolean} [outlived_lock]
 * @property {string | null} actor
 * @property {string | null} reason
 * @property {number | null} [exit_code]
 * @property {string | null} [message]
 */

/** @type {Record<string, string | undefined>} */
const REASONS = {
    nobody_asked: "no host requested it",
    ttl_too_short: "a host asked with too short a TTL",
    ttl_too_long: "a host asked with too long a TTL",
    previous_running: "an earlier run still held the lock",
    frozen: "the job was paused",
    drained: "only drained hosts requested it",
    group_full: "its group had no free slot",
    cooling_down: "the job was in its cool-down",
    could_not_start: "a host got the lock but did not start the job",
    service_down: "the lock service was down",
    exit_code: "the job reported a failure",
    holder_lost: "the lock expired, so the result is unknown",
    expired: "the lock was not renewed, so the result is unknown",
    revoked: "the lock was revoked",
    interrupted: "the job was interrupted",
    max_runtime: "the job exceeded its maximum runtime",
    stopped: "an admin stopped the run",
    cancelled: "an admin stopped it before it started",
    halted: "the job was halted",
    declined: "its condition was not met",
    skipped: "a condition left it out on purpose",
    dependency: "a job that it runs after had not succeeded",
    hosts_busy: "its hosts were at their limit of jobs",
    host_down: "its agent is down or has stopped",
    unverified: "the host was not verified in time",
    stage: "an earlier stage had not finished",
    rebooting: "the host was rebooting",
};

/** @type {Record<string, string | undefined>} Where one host of a rolling job needs other words. */
const MEMBER_REASONS = {
    nobody_asked: "the host did not request it",
    drained: "the host was drained",
    group_full: "the window closed before its turn",
    hosts_busy: "the host was at its limit of jobs",
};

export const UNREPORTED = "result not reported";

/**
 * Whether the lock expired as its holder had announced. The run's length is then the TTL, not the job's duration.
 * @param {Run} run
 */
export const wasLeftToExpire = (run) => Boolean(run.unreported) || (run.outcome === "ended" && run.late_outcome !== null);

/**
 * A lock that was left to expire counts as a success until its holder reports otherwise.
 * @param {Run} run
 */
export const runResult = (run) => (wasLeftToExpire(run) ? run.late_outcome ?? "succeeded" : run.outcome);

/** @param {Firing} firing */
const isOfMember = (firing) => Boolean(firing.host ?? firing.job);

/** @param {Firing} firing */
const isProblem = (firing) => firing.state === "missed" || firing.state === "failed";

/**
 * Whether it was missed on purpose, so that it does not count against the job's state.
 * @param {Firing} firing
 */
export const isExcused = (firing) => firing.state === "missed" && ["skipped", "frozen", isOfMember(firing) && "drained"].includes(firing.reason ?? "");

/** @param {Firing} firing */
export const stateText = (firing) => {
    if (firing.reason === "skipped") {
        return "skipped";
    }
    return firing.released ? "ended" : firing.state;
};

/**
 * Includes the reason's code, which is what metrics, logs and the manual use. A code of one word would only repeat the sentence.
 * @param {string} reason
 */
export function explained(reason, isMember = false) {
    const words = (isMember && MEMBER_REASONS[reason]) || REASONS[reason];
    return words && reason.includes("_") ? `${words} (${reason})` : words ?? reason;
}

/**
 * Whether a restore has lost the firing's real result. The API marks that only by this message.
 * @param {Firing} firing
 */
const isUnknown = (firing) => firing.message === "result unknown: it may have run before the cluster was restored";

/** @param {Firing} firing */
function reasonText(firing) {
    if (isUnknown(firing)) {
        return "the result is unknown after a restore";
    }
    if (firing.reason === "exit_code" && firing.exit_code !== null) {
        return `exit code ${firing.exit_code}`;
    }
    return explained(firing.reason ?? "", isOfMember(firing));
}

/**
 * For example "missed 90 firings: the lock service was down (service_down)".
 * @param {Firing} firing one that was missed or failed
 */
export function problemText(firing) {
    const count = firing.count > 1 ? ` ${firing.count.toLocaleString()} firings` : "";
    const host = firing.host ?? (firing.state === "failed" && firing.holder);
    return `${firing.state === "open" ? "not started" : stateText(firing)}${count}${host ? ` on ${host}` : ""}: ${reasonText(firing)}`;
}

/** @param {Firing} firing */
export function plannedText(firing) {
    const last = moment(firing.planned_at);
    return firing.first_planned_at === undefined ? last : `${moment(firing.first_planned_at)} to ${last}`;
}

/**
 * Of a message with several lines it shows the last, and the rest on request.
 * @param {unknown[]} notes
 * @param {string | null | undefined} message
 */
export function detailsCell(notes, message) {
    const lines = message?.trimEnd().split("\n") ?? [];
    const parts = [...notes, lines.length === 1 && message].filter(Boolean).flatMap((note) => ["; ", note]).slice(1);
    return el("td", { class: "details" }, parts.length > 0 && bounded(parts),
        lines.length > 1 && el("details", {}, el("summary", {}, lines.at(-1)), el("pre", { class: "output", tabindex: "0" }, message)));
}

export const OUTLIVED = "outlived its lock";

/**
 * How long the run of a firing took, in milliseconds; NaN if it has not ended.
 * @param {Pick<Firing, "started_at" | "ended_at" | "duration_ms">} firing
 */
export const tookMsOf = (firing) => firing.duration_ms ?? Date.parse(firing.ended_at ?? "") - Date.parse(firing.started_at ?? "");

/**
 * A run's duration as text. For a script that outlived its lock, the service knows only an upper bound.
 * @param {number} ms
 * @param {boolean} [hasOutlivedLock]
 */
export const tookText = (ms, hasOutlivedLock) => `${hasOutlivedLock ? "up to " : ""}${duration(ms)}`;

/** @param {Firing} firing */
export function notesOf(firing) {
    const pending = firing.awaits_reboot ? "rebooting" : firing.pending_reason;
    const awaitsTurn = isOfMember(firing) && ["group_full", "nobody_asked", "stage"].includes(pending ?? "");
    const namesHalt = (firing.reason ?? pending) === "halted" && Boolean(firing.message); // "halted by db-2"
    const isInMessage = namesHalt || isUnknown(firing);
    return [
        firing.count > 1 && `${firing.count.toLocaleString()} firings`,
        firing.unreported && UNREPORTED,
        firing.outlived_lock && OUTLIVED,
        firing.rebooted && "↻ rebooted",
        firing.progress,
        isProblem(firing) && !isInMessage && reasonText(firing),
        pending && !awaitsTurn && !isInMessage && !firing.progress && `so far ${explained(pending, isOfMember(firing))}`,
        firing.attempts > 1 && `${firing.attempts} attempts`,
        firing.forced && "forced",
        firing.ahead && "over an hour ahead of the cluster’s clock",
        firing.unplanned && "not in the timetable",
    ];
}

/**
 * The number is taken from the fencing tokens. It is 0 for a planned firing.
 * @param {Entry} entry
 */
export const triggerNumber = (entry) => Number(/^trigger-(\d+)$/.exec(entry.occurrence)?.[1] ?? 0);

/** @param {Entry} entry */
const isTrigger = (entry) => triggerNumber(entry) > 0;

/**
 * The name that `baton run --occurrence` needs, while a host can still take the trigger.
 * @param {Entry} entry
 */
export const triggerName = (entry) => isTrigger(entry) && ("total" in entry ? ["open", "running"] : ["open"]).includes(entry.state) && entry.occurrence;

/**
 * @param {string} label
 * @param {string} value
 * @param {(value: string) => void} follow
 */
export const linkButton = (label, value, follow) => el("button", { type: "button", class: "jump", value, on: { click: () => follow(value) } }, label);

/**
 * Where a trigger came from, or the reruns of a planned firing.
 * @param {Entry} entry
 * @param {Entry[]} all
 * @param {(occurrence: string) => void} show
 */
export function rerunLinks(entry, all, show) {
    const repeats = (/** @type {Entry} */ { rerun_of: instant }, /** @type {Entry} */ original) =>
        instant && !isTrigger(original) && (original.first_planned_at ?? original.planned_at) <= instant && instant <= original.planned_at;
    if (entry.rerun_of) {
        const label = `rerun of ${moment(entry.rerun_of)}`;
        const original = all.find((other) => repeats(entry, other));
        return [original ? linkButton(label, original.occurrence, show) : label];
    }
    return isTrigger(entry) ? ["triggered manually"]
        : all.filter((other) => repeats(other, entry)).map((rerun) => linkButton(`rerun at ${moment(rerun.planned_at)}`, rerun.occurrence, show));
}

/**
 * Only for a closed entry. An ordinary trigger stands for no planned instant, so another one repeats it.
 * @param {Entry} entry
 * @param {(instant?: string) => void} rerun
 */
export function rerunButton(entry, rerun) {
    const instant = isTrigger(entry) ? entry.rerun_of ?? undefined : entry.planned_at;
    return !["open", "running"].includes(entry.state) && el("button", {
        type: "button", value: entry.occurrence, "aria-label": `Rerun the firing of ${moment(instant ?? entry.planned_at)}${entry.host ? ` on ${entry.host}` : ""}`,
        ...adminOnly(), on: { click: () => rerun(instant) },
    }, "Rerun…");
}

/**
 * @param {string} title
 * @param {string[]} columns
 * @param {HTMLElement[]} rows
 */
export const scrolling = (title, columns, rows) =>
    el("div", { class: "card scroll stacked", tabindex: "0", role: "region", "aria-label": title }, table(columns, rows, title));

/** A problem's message without the note about background processes, which is not the error.
 * @param {{message?: string | null} | null | undefined} problem */
export function errorOf(problem) {
    return problem?.message?.replace(/^baton: background processes.*\n?/, "");
}
