// A job's history, as `baton history` has it: firings and admin actions in one table, and the durations as a chart.
import { duration, moment } from "./clock.js";
import { el } from "./dom.js";
import { isExcused, notesOf, scrolling } from "./firings.js";
import { readLocal } from "./status.js";

/** @typedef {import("./firings.js").Firing} Firing */
/**
 * @typedef {object} Action
 * @property {string} action
 * @property {string} subject
 * @property {string | null} host
 * @property {string} at
 * @property {string} actor
 * @property {string | null} reason
 * @property {string | null} token_name
 * @property {string | null} expires_at
 */
/** @typedef {{at: string, host: string | null, lateMs: number, tookMs: number, result: string, style: string, note: string}} Row NaN: unknown */

const BARS = 60;
const ROWS = 300;

/**
 * @param {string} id
 * @returns {Promise<Action[]>}
 */
export async function listActions(id) {
    const actions = [];
    let after = null;
    do {
        /** @type {{actions: Action[], next: string | null}} */
        const page = await readLocal("/actions", { schedule: id, after });
        actions.push(...page.actions);
        after = page.next;
    } while (after !== null);
    return actions;
}

/** @param {Firing} firing */
const firingRow = (firing) => ({
    at: firing.started_at ?? firing.planned_at,
    host: firing.host ?? firing.holder,
    lateMs: Math.max(0, Date.parse(firing.started_at ?? "") - Date.parse(firing.planned_at)),
    tookMs: Date.parse(firing.ended_at ?? "") - Date.parse(firing.started_at ?? ""),
    result: firing.reason === "skipped" ? "skipped" : firing.state,
    style: isExcused(firing) ? "quiet" : firing.state,
    note: notesOf(firing).filter(Boolean).join("; "),
});

/** @param {import("./firings.js").Run} run */
const runRow = (run) => ({
    at: run.acquired_at, host: run.holder, lateMs: NaN, tookMs: run.duration_ms ?? NaN, result: run.outcome, style: run.outcome, note: "",
});

/**
 * @param {Action} action
 * @param {string} id
 */
function actionRow(action, id) {
    const facts = [action.subject !== id && `for ${action.subject}`, `by ${action.actor}`, action.token_name && `token ${action.token_name}`,
        action.expires_at && `until ${moment(action.expires_at)}`].filter(Boolean).join(", ");
    return {
        at: action.at, host: action.host, lateMs: NaN, tookMs: NaN, result: action.action.replaceAll("_", " "), style: "quiet",
        note: action.reason === null ? facts : `${facts}: ${action.reason}`,
    };
}

/** @param {Row[]} rows newest first */
function chart(rows) {
    const timed = rows.filter((row) => row.tookMs >= 0 && row.result !== "abandoned").slice(0, BARS).reverse();
    const longestMs = Math.max(1, ...timed.map((row) => row.tookMs));
    const bars = timed.map((row) => {
        const bar = el("span", { class: row.style, title: `${moment(row.at)} on ${row.host}: ${duration(row.tookMs)}, ${row.result}` });
        bar.style.height = `${(100 * row.tookMs) / longestMs}%`;
        return bar;
    });
    const newest = timed.at(-1);
    if (timed.length < 2 || newest === undefined) {
        return null;
    }
    const summary = `The last ${timed.length} runs, oldest first. The longest took ${duration(longestMs)}, and the newest ${duration(newest.tookMs)}.`;
    return el("section", { class: "card", "aria-label": "Durations" }, el("h3", {}, "Durations"),
        el("div", { class: "durations", role: "img", "aria-label": summary }, ...bars), el("p", { class: "quiet" }, summary));
}

/**
 * The chart and the table; each is null if it would be empty.
 * @param {{id: string, firings: Firing[], runs: import("./firings.js").Run[], actions: Action[]}} known
 */
export function historyParts({ id, firings, runs, actions }) {
    const tokens = new Set(firings.map((firing) => firing.token));
    /** @type {Row[]} */
    const rows = [...firings.map(firingRow), ...runs.filter((run) => !tokens.has(run.token) && run.outcome !== "abandoned").map(runRow)];
    rows.sort((a, b) => b.at.localeCompare(a.at));
    const shown = [...rows.slice(0, ROWS), ...actions.map((action) => actionRow(action, id)).reverse()].sort((a, b) => b.at.localeCompare(a.at));
    const span = (/** @type {number} */ ms) => (ms >= 0 ? duration(ms) : "–");
    return [chart(rows), shown.length === 0 ? null : scrolling("History", ["Start", "Host", "Late", "Duration", "Result", "Note"], shown.map((row) =>
        el("tr", {}, ...[moment(row.at), row.host ?? "–", span(row.lateMs), span(row.tookMs)].map((cell) => el("td", {}, cell)),
            el("td", {}, el("span", { class: `outcome ${row.style}` }, row.result)), el("td", { class: "details" }, row.note))))];
}
