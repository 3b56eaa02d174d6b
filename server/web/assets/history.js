// A job's history, as `baton history` has it: firings, runs and admin actions in one table, and the durations as a chart.
import { duration, moment, zonedMoment } from "./clock.js";
import { el } from "./dom.js";
import { detailsCell, isExcused, notesOf, OUTLIVED, plannedText, rerunButton, rerunLinks, runResult, scrolling, stateText, tookMsOf, tookText, triggerName, UNREPORTED, wasLeftToExpire } from "./firings.js";
import { holderName } from "./holders.js";
import { reasonSuffix } from "./reasons.js";
import { readLocal, stateChip } from "./status.js";

/** @typedef {import("./firings.js").Firing} Firing */
/** @typedef {import("./firings.js").Run} Run */
/** @typedef {(instant?: string, host?: string) => void} Rerun */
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
 * @property {string} [starts_at]
 */
/**
 * @typedef {object} Row
 * @property {string} at
 * @property {string | null} host
 * @property {number} lateMs NaN if unknown
 * @property {number} tookMs NaN if unknown
 * @property {boolean} [hasOutlivedLock]
 * @property {string} result
 * @property {unknown[]} notes
 * @property {string | null} [message]
 * @property {Firing} [firing]
 */

/** @type {Record<string, string>} The CSS class of each result that has a colour. */
const RESULTS = { succeeded: "good", running: "busy", failed: "bad", missed: "bad", expired: "bad", revoked: "bad" };
const LATE_MS = 1000; // a shorter delay is not shown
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

/**
 * What a firing's record does not say about its run.
 * @param {Run} run
 */
const runNotes = (run) => [run.reason !== null && `${run.reason} (${run.actor})`, run.late_outcome !== null && `later reported ${run.late_outcome}`];

/**
 * @param {Firing} firing
 * @param {Run} [run] its last one
 * @returns {Row}
 */
const firingRow = (firing, run) => ({
    at: firing.started_at ?? firing.planned_at,
    host: firing.host ?? firing.holder,
    lateMs: Date.parse(firing.started_at ?? "") - Date.parse(firing.planned_at),
    tookMs: (firing.unreported && !firing.released) || (run && wasLeftToExpire(run)) ? NaN : tookMsOf(firing),
    hasOutlivedLock: firing.outlived_lock,
    result: stateText(firing),
    notes: [firing.count > 1 && plannedText(firing), ...notesOf(firing), triggerName(firing), ...(run ? runNotes(run) : [])],
    message: firing.message ?? run?.message,
    firing,
});

/**
 * @param {Run} run
 * @returns {Row}
 */
const runRow = (run) => ({
    at: run.acquired_at, host: run.holder, lateMs: NaN, tookMs: wasLeftToExpire(run) ? NaN : run.duration_ms ?? NaN,
    hasOutlivedLock: run.outlived_lock, result: runResult(run), message: run.message,
    notes: [(run.unreported || runResult(run) === "ended") && UNREPORTED, run.outlived_lock && OUTLIVED, run.exit_code && `exit code ${run.exit_code}`,
        ...runNotes(run), run.occurrence && `occurrence ${run.occurrence}`],
});

/**
 * A firing and its last run share a row, unless the run left the firing open or missed.
 * @param {Firing[]} firings
 * @param {Run[]} runs
 */
function mergedRows(firings, runs) {
    const rest = new Set(runs);
    const rows = firings.map((firing) => {
        const run = runs.find(({ token }) => token === firing.token);
        if (run === undefined) {
            return firingRow(firing);
        }
        if (firing.state === "open" || firing.state === "missed") {
            return firingRow({ ...firing, holder: null, started_at: null, message: null });
        }
        rest.delete(run);
        return firingRow(firing, run);
    });
    return [...rows, ...[...rest].map(runRow)];
}

/**
 * @param {Action} action
 * @param {string} id
 */
function actionRow(action, id) {
    const facts = [action.subject !== id && `for ${action.subject}`, `by ${action.actor}`, action.token_name && `token ${action.token_name}`,
        action.starts_at && `from ${zonedMoment(action.starts_at)}`,
        action.expires_at && `until ${zonedMoment(action.expires_at)}`].filter(Boolean).join(", ");
    return {
        at: action.at, host: action.host, lateMs: NaN, tookMs: NaN, result: action.action.replaceAll("_", " "),
        notes: [facts + reasonSuffix(action.reason)],
    };
}

/** @param {Row[]} rows newest first */
function chart(rows) {
    const timed = rows.filter((row) => row.tookMs >= 0 && row.result !== "abandoned").slice(0, BARS).reverse();
    const longestMs = Math.max(1, ...timed.map((row) => row.tookMs));
    const bars = timed.map((row) => {
        const bar = el("span", { class: row.result, title: `${moment(row.at)} on ${row.host}: ${tookText(row.tookMs, row.hasOutlivedLock)}, ${row.result}` });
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
 * @param {Row} row
 * @param {Firing[]} linkable the firings among which reruns and their originals are linked
 * @param {Rerun | null} rerun
 * @param {Set<string>} [members] the hosts that a rolling job has now
 */
function tableRow({ at, host, result, tookMs, hasOutlivedLock, lateMs, notes, message, firing }, linkable, rerun, members) {
    const canRerun = firing && !firing.ahead && (!firing.host || members?.has(firing.host));
    const links = firing ? rerunLinks(firing, linkable, (occurrence) => document.getElementById(`firing-${occurrence}`)?.focus()) : [];
    return el("tr", firing && linkable.includes(firing) && links.length > 0 ? { id: `firing-${firing.occurrence}`, tabindex: "-1" } : {},
        el("td", { title: firing && `Planned for ${plannedText(firing)}` }, moment(at)),
        el("td", {}, host && holderName(host)),
        el("td", {}, stateChip(result, firing && isExcused(firing) ? {} : RESULTS)),
        el("td", {}, tookMs >= 0 && tookText(tookMs, hasOutlivedLock)),
        el("td", { class: "delay quiet" }, lateMs >= LATE_MS && duration(lateMs)),
        detailsCell([...notes, ...links], message),
        rerun && el("td", { class: "do" }, canRerun && rerunButton(firing, (instant) => rerun(instant, firing.host))));
}

/**
 * The table and the chart; each is left out if it would be empty. The table omits the turns that the round's own table shows.
 * @param {{id: string, firings: Firing[], runs: Run[], actions: Action[], rounds: import("./rounds.js").History | null}} known
 * @param {Rerun | null} rerun null if the job cannot be rerun
 */
export function historyParts({ id, firings, runs, actions, rounds }, rerun) {
    const newestFirst = (/** @type {Row} */ a, /** @type {Row} */ b) => b.at.localeCompare(a.at);
    const keyOf = (/** @type {Firing} */ turn) => turn.token ?? `${turn.host} ${turn.occurrence}`;
    const inRound = new Set(rounds?.shown?.hosts.map(keyOf));
    const rows = mergedRows(rounds?.turns ?? firings, runs).sort(newestFirst);
    const shown = [
        ...rows.filter(({ firing }) => !firing || !inRound.has(keyOf(firing))).slice(0, ROWS),
        ...actions.map((action) => actionRow(action, id)).reverse(),
    ].sort(newestFirst);
    const linkable = firings.filter((firing) => !firing.host); // the turns of a round share an occurrence
    const title = inRound.size > 0 ? "History, without the selected round" : "History";
    const columns = ["Start", "Host", "Result", "Duration", "Late", "Details", ...(rerun ? ["Actions"] : [])];
    return [shown.length > 0 && scrolling(title, columns, shown.map((row) => tableRow(row, linkable, rerun, rounds?.members))), chart(rows)];
}
