// The rounds of a rolling job: one of them host by host, a page at a time, and the list from which it is selected.
import { moment } from "./clock.js";
import { el, patch, table } from "./dom.js";
import { detailsCell, isExcused, linkButton, notesOf, rerunButton, rerunLinks, scrolling, tookMsOf, tookText, triggerName } from "./firings.js";
import { holderName } from "./holders.js";
import { Pager } from "./pager.js";
import { readRows } from "./report.js";
import { readLocal, stateChip } from "./status.js";
import { listFirings, listTimetableIds } from "./timetables.js";
import { Totals } from "./totals.js";

/** @typedef {import("./firings.js").Firing} Firing */
/** @typedef {import("./status.js").Job} Job */
/** @typedef {Firing & {host: string, stage?: number}} Turn one host's firing in a round */
/** @typedef {"failed" | "running" | "missed" | "waiting" | "succeeded" | "skipped"} Result */
/** @typedef {import("./firings.js").Entry & Record<Result | "total", number> & {text: string, retried?: number}} Round */
/** @typedef {Round & {hosts: Turn[]}} FullRound */
/** @typedef {Awaited<ReturnType<typeof readRounds>>} History */

/** @type {Record<Result, string>} In the order of the list, each with its CSS class. */
export const RESULTS = { failed: "bad", running: "busy", missed: "bad", waiting: "plain", succeeded: "good", skipped: "plain" };
/** @type {Result[]} */
const BAR_ORDER = ["succeeded", "skipped", "failed", "missed", "running", "waiting"];
const ROUNDS = 20;
const TURNS = 2000; // about as many are read at each refresh
const PAGE = 20;
export const NAMES = new Intl.Collator("en", { numeric: true });

/**
 * The report keeps a host that has left for as long as it halts the job. Such a host has lost its timetable.
 * @param {string} id
 */
async function readMembers(id) {
    const rows = (await readRows(id)).filter((row) => row.agent !== "forgotten");
    const timetables = rows.some((row) => row.halts && row.agent === null) ? await listTimetableIds(`${id}@`) : null;
    return new Set(rows.map((row) => row.host).filter((host) => timetables?.has(`${id}@${host}`) ?? true));
}

/**
 * Reads few rounds of a job with many hosts. The ledger of one member names the older ones, which are read on request.
 * In `rounds` and `shown`, a host's retry replaces its turn. `turns` has every turn as it happened. `members` are the hosts that have the job now.
 * @param {Job} job
 * @param {string | undefined} member
 * @param {string | null} selected an occurrence; null for the current round
 */
export async function readRounds(job, member, selected) {
    const path = `/schedules/${encodeURIComponent(job.id)}/rounds`;
    const limit = Math.min(ROUNDS, Math.ceil(TURNS / (job.round?.total ?? 1)));
    /** @type {{rounds: FullRound[], more: boolean}} */
    const page = await readLocal(path, { limit, retries: true });
    const { rounds, more } = page;
    /** @type {typeof page} */
    const original = rounds.some((round) => round.retried) ? await readLocal(path, { limit }) : page;
    const find = (/** @type {string} */ name) => rounds.find((round) => round.occurrence === name);
    /** @type {(occurrence: string) => Promise<FullRound | undefined>} */
    const load = async (occurrence) => find(occurrence) ?? (await readLocal(path, { occurrence, retries: true })).rounds[0];
    const current = job.round ? await load(job.round.occurrence) : undefined;
    /** @type {FullRound | undefined} */
    const shown = (selected === null ? current : await load(selected)) ?? rounds[0];
    const older = (more && member ? await listFirings(member) : [])
        .filter((firing) => !find(firing.occurrence) && firing.planned_at <= (rounds.at(-1)?.planned_at ?? ""));
    return { rounds, older, current, shown, members: await readMembers(job.id), turns: original.rounds.flatMap((round) => round.hosts) };
}

/**
 * When the newest round ended that has succeeded as a whole. A retry counts only as a part of the round that it repairs.
 * @param {History} history
 */
export function lastSuccessOf({ rounds }) {
    const isRetry = (/** @type {FullRound} */ round) => rounds.some((other) => other !== round && other.hosts.some((turn) => turn.occurrence === round.occurrence));
    return rounds.find((round) => round.state === "succeeded" && !isRetry(round))?.hosts.map((turn) => turn.ended_at ?? "").sort().at(-1);
}

/**
 * The newest turns of a rolling job that was removed.
 * @param {string} id
 */
export async function readFormerTurns(id) {
    /** @type {{rounds: FullRound[]}} */
    const page = await readLocal(`/schedules/${encodeURIComponent(id)}/rounds`, { limit: ROUNDS });
    return page.rounds.flatMap((round) => round.hosts);
}

/** @param {Round} round */
export function progress(round) {
    const parts = BAR_ORDER.filter((result) => round[result] > 0).map((result) => {
        const part = el("span", { class: result, title: `${round[result]} ${result}` });
        part.style.flexGrow = round[result];
        return part;
    });
    return el("span", { class: "round" },
        el("span", { class: "progress", role: "img", "aria-label": parts.map((part) => part.title).join(", ") }, ...parts), el("span", {}, round.text));
}

/**
 * How a round counts the host.
 * @param {Turn} turn
 * @param {Job} job
 */
function resultOf(turn, job) {
    if (turn.state !== "open") {
        return isExcused(turn) ? "skipped" : turn.state;
    }
    const isDrained = job.hosts?.find((host) => host.name === turn.host)?.drained ?? turn.pending_reason === "drained";
    return turn.attempts === 0 && (isDrained || turn.pending_reason === "skipped") ? "skipped" : "waiting";
}

/**
 * @param {FullRound} round
 * @param {Job} job
 */
export function hostsByResult(round, job) {
    const names = (/** @type {string} */ result) => round.hosts.filter((turn) => resultOf(turn, job) === result).map((turn) => turn.host).sort(NAMES.compare);
    return /** @type {Record<Result, string[]>} */ (Object.fromEntries(Object.keys(RESULTS).map((result) => [result, names(result)])));
}

export class Rounds {
    /** @param {{wanted: () => void, rerun: (instant?: string, host?: string) => void}} actions `wanted` has the job loaded again */
    constructor({ wanted, rerun }) {
        this.wanted = wanted;
        this.rerun = rerun;
        /** @type {string | null} null follows the current round */
        this.selected = null;
        /** @type {{turn: Turn, result: string, isMember: boolean}[]} */
        this.turns = [];
        this.pager = new Pager(() => this.drawHosts(), "Pages of the round’s hosts");
        const restart = () => {
            this.pager.reset();
            this.drawHosts();
        };
        this.totals = new Totals("host", RESULTS, restart);
        this.search = el("input", { type: "search", "aria-label": "Search hosts", placeholder: "Search hosts", on: { input: restart } });
        this.summary = el("div");
        this.hosts = el("div", { class: "turns stacked" });
        this.element = el("section", { class: "card", "aria-label": "Round", tabindex: "-1" },
            this.summary, el("div", { class: "controls" }, this.totals.element, this.search), this.hosts, this.pager.element);
    }

    reset() {
        this.selected = null;
        this.totals.selected = this.search.value = "";
        this.pager.reset();
        this.element.hidden = true;
    }

    /** @param {string | null} occurrence */
    select = (occurrence) => {
        this.selected = occurrence;
        this.totals.selected = "";
        this.pager.reset();
        this.element.focus();
        this.wanted();
    };

    /**
     * @param {Job | null | undefined} job
     * @param {History | null} history
     */
    draw(job, history) {
        this.element.hidden = !history?.shown;
        if (!job || !history?.shown) {
            return;
        }
        const { shown, rounds, older, members } = history;
        const order = Object.keys(RESULTS);
        this.turns = shown.hosts.map((turn) => ({ turn, result: resultOf(turn, job), isMember: members.has(turn.host) }))
            .sort((a, b) => order.indexOf(a.result) - order.indexOf(b.result) || NAMES.compare(a.turn.host, b.turn.host));
        this.totals.show(Object.fromEntries(order.map((name) => [name, this.turns.filter(({ result }) => result === name).length])), shown.total);
        this.search.hidden = shown.total <= PAGE && this.search.value === "";
        patch(this.summary, el("header", {}, el("h3", {}, `Round of ${moment(shown.planned_at)}`), ...rerunLinks(shown, [...rounds, ...older], this.select),
            this.selected !== null && linkButton("Show the current round", "", () => this.select(null))), progress(shown));
        this.drawHosts();
    }

    drawHosts() {
        const search = this.search.value.trim().toLowerCase();
        const found = this.turns.filter(({ turn, result }) => ["", result].includes(this.totals.selected) && turn.host.toLowerCase().includes(search));
        /** @type {typeof found} */
        const page = this.pager.slice(found, PAGE);
        const rows = page.map(({ turn, result, isMember }) => el("tr", { "data-host": turn.host },
            el("th", { scope: "row" }, holderName(turn.host)),
            el("td", {}, stateChip(turn.released ? "ended" : result, RESULTS)),
            el("td", {}, turn.started_at && moment(turn.started_at)),
            el("td", {}, turn.started_at && turn.ended_at && tookText(tookMsOf(turn), turn.outlived_lock)),
            detailsCell([...notesOf(turn), turn.stage !== undefined && `in stage ${turn.stage}`], turn.message),
            el("td", { class: "do" }, isMember && rerunButton(turn, (instant) => this.rerun(instant, turn.host)))));
        patch(this.hosts, rows.length > 0 ? table(["Host", "Result", "Started", "Duration", "Details", "Actions"], rows)
            : el("p", { class: "quiet" }, "No host matches."));
    }

    /** @param {History} history */
    list({ rounds, older, shown }) {
        const all = [...rounds, ...older];
        const rows = all.map((entry) => (entry.occurrence === shown?.occurrence ? shown : entry)).map((round) => el("tr", { "aria-current": round === shown && "true" },
            el("td", {}, linkButton(moment(round.planned_at), round.occurrence, this.select)),
            el("td", { class: "details" }, "total" in round ? progress(round) : el("span", { class: "quiet" }, "Select the round to load it.")),
            detailsCell([...rerunLinks(round, all, this.select), triggerName(round)], null),
            el("td", { class: "do" }, rerunButton(round, this.rerun))));
        return scrolling("Rounds", ["Planned", "Hosts that succeeded", "Details", "Actions"], rows);
    }
}
