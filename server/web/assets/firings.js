// Records of the firing ledger: as text, as marks in a lane, and as a table.
import { moment } from "./clock.js";
import { el } from "./dom.js";
import { holderName } from "./holders.js";

/**
 * @typedef {object} Firing
 * @property {string} planned_at
 * @property {string} [first_planned_at] only if `count` is above 1
 * @property {string} occurrence
 * @property {string} state
 * @property {string | null} reason
 * @property {string} [pending_reason]
 * @property {number} attempts
 * @property {number} count
 * @property {string | null} holder
 * @property {number | null} exit_code
 * @property {string | null} message
 * @property {boolean} [trigger]
 * @property {boolean} [ahead]
 * @property {boolean} [unplanned]
 */

/** @type {Record<string, string | undefined>} */
const REASONS = {
    nobody_asked: "no host requested it",
    previous_running: "an earlier run still held the lock",
    frozen: "the schedule was frozen",
    group_full: "its group had no free slot",
    cooling_down: "the schedule was in its cool-down",
    could_not_start: "a host got the lock but did not start the job",
    service_down: "the lock service was down",
    exit_code: "the job reported a failure",
    holder_lost: "the lock expired, so the result is unknown",
    revoked: "the lock was revoked",
    interrupted: "the job was interrupted",
    max_runtime: "the job exceeded its maximum runtime",
};

/** @param {Firing} firing */
export const isProblem = (firing) => firing.state === "missed" || firing.state === "failed";

/**
 * Includes the reason's code, which is what metrics, logs and the manual use.
 * @param {string} reason
 */
const explained = (reason) => (REASONS[reason] === undefined ? reason : `${REASONS[reason]} (${reason})`);

/** @param {Firing} firing */
function reasonText(firing) {
    if (firing.reason === "exit_code" && firing.exit_code !== null) {
        return `exit code ${firing.exit_code}`;
    }
    return explained(firing.reason ?? "");
}

/**
 * For example "missed 90 firings: the lock service was down (service_down)".
 * @param {Firing} firing one that was missed or failed
 */
export function problemText(firing) {
    const count = firing.count > 1 ? ` ${firing.count.toLocaleString()} firings` : "";
    const host = firing.state === "failed" && firing.holder !== null ? ` on ${firing.holder}` : "";
    return `${firing.state}${count}${host}: ${reasonText(firing)}`;
}

/** @param {Firing} firing */
export function plannedText(firing) {
    const last = moment(firing.planned_at);
    return firing.first_planned_at === undefined ? last : `${moment(firing.first_planned_at)} to ${last}`;
}

/**
 * A mark at the planned time of a missed or failed firing, which spans the gap if the record has a count.
 * @param {Firing} firing
 * @param {number} from the lane's left edge, in milliseconds since 1970
 * @param {number} to its right edge
 * @returns {HTMLElement | null} null if it is outside the lane
 */
export function firingMark(firing, from, to) {
    const first = Date.parse(firing.first_planned_at ?? firing.planned_at);
    const last = Date.parse(firing.planned_at);
    if (last < from || firing.ahead) {
        return null;
    }
    const percent = (/** @type {number} */ instant) => (100 * (Math.min(Math.max(instant, from), to) - from)) / (to - from);
    const mark = el("span", { class: `firing ${firing.state}`, title: `${plannedText(firing)} ${problemText(firing)}` },
        firing.state === "missed" ? "▲" : "◆");
    mark.style.right = `${100 - percent(last)}%`;
    mark.style.width = `${percent(last) - percent(first)}%`;
    return mark;
}

/** @param {Firing} firing */
function firingRow(firing) {
    const details = [
        firing.count > 1 && `${firing.count.toLocaleString()} firings`,
        isProblem(firing) && reasonText(firing),
        firing.pending_reason !== undefined && `so far ${explained(firing.pending_reason)}`,
        firing.trigger && "triggered manually",
        firing.ahead && "over an hour ahead of the cluster’s clock",
        firing.unplanned && "not in the timetable",
        firing.message,
    ].filter(Boolean).join("; ");
    return el("tr", {},
        el("td", {}, plannedText(firing)),
        el("td", {}, el("span", { class: `outcome ${firing.state}` }, firing.state)),
        el("td", {}, String(firing.attempts)),
        el("td", {}, firing.holder === null ? "–" : holderName(firing.holder)),
        el("td", { class: "details" }, details));
}

/** @param {Firing[]} firings */
export function firingsTable(firings) {
    const head = ["Planned", "State", "Attempts", "Holder", "Details"].map((name) => el("th", { scope: "col" }, name));
    return el("div", { class: "scroll firings", tabindex: "0", role: "region", "aria-label": "Firings" },
        el("table", {}, el("caption", {}, "Firings"), el("thead", {}, el("tr", {}, ...head)), el("tbody", {}, ...firings.map(firingRow))));
}
