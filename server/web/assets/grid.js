// The report as a grid: a row for each host and a column for each rolling job, both with the worst first. It draws one page of hosts.
import { fromNow, moment, nodeNow } from "./clock.js";
import { el, patch, put, searchField, setText, table } from "./dom.js";
import { explained, UNREPORTED } from "./firings.js";
import { holderName } from "./holders.js";
import { Pager } from "./pager.js";
import { Report } from "./report.js";
import { NAMES, RESULTS } from "./rounds.js";
import { jobLink } from "./status.js";

/** @typedef {import("./report.js").ReportRow} ReportRow */

const PAGE = 10;
const DAY_MS = 86400000;
const MARKS = { succeeded: "✓", failed: "✕", missed: "▲", skipped: "○", running: "▸", waiting: "…" };

/** @param {string | null} instant */
const ageMs = (instant) => (instant === null ? Infinity : nodeNow() - Date.parse(instant));

/** @type {Record<string, (row: ReportRow) => boolean>} */
const FILTERS = {
    "All hosts": () => true,
    "No success in 7 days": (row) => ageMs(row.last_success_at) > 7 * DAY_MS,
    "No success in 30 days": (row) => ageMs(row.last_success_at) > 30 * DAY_MS,
    "Rebooted in 24 hours": (row) => ageMs(row.last_reboot_at) <= DAY_MS,
};

/** @param {ReportRow} row */
function severity({ halts, last_result: result }) {
    const worstLast = ["running", "missed", "failed", "halts"];
    return worstLast.indexOf(halts ? "halts" : result?.state ?? "") + 1;
}

/**
 * @param {ReportRow[]} rows
 * @param {"host" | "job"} key
 * @returns {string[]}
 */
function worstFirst(rows, key) {
    const worst = new Map();
    rows.forEach((row) => worst.set(row[key], Math.max(worst.get(row[key]) ?? 0, severity(row))));
    return [...worst.keys()].sort((a, b) => worst.get(b) - worst.get(a) || NAMES.compare(a, b));
}

/** @param {string} instant */
const ago = (instant) => el("time", { datetime: instant, title: moment(instant) }, ageMs(instant) < 60000 ? "just now" : fromNow(instant));

/**
 * What keeps the host from running the job now.
 * @param {ReportRow} row
 */
function obstacles({ agent, rebooting, drained, paused }) {
    const absence = agent && agent !== "up" && `agent ${agent}`;
    return [rebooting ? "rebooting" : absence, drained && "drained", paused && "paused"].filter(Boolean);
}

/** @param {ReportRow | undefined} row undefined if the host does not have the job */
function cell(row) {
    if (row === undefined) {
        return el("td", { class: "quiet", title: "The host does not have this job." }, "–");
    }
    const { last_result: result, last_success_at: success, last_reboot_at: reboot } = row;
    const isOpen = result?.state === "running" || result?.state === "waiting";
    return el("td", { class: result && RESULTS[result.state], title: result?.progress ?? (result?.reason && explained(result.reason, true)) },
        row.halts && el("strong", { class: "chip halts" }, "halts the job"),
        el("p", {}, result ? [el("strong", {}, result.released ? UNREPORTED : `${MARKS[result.state]} ${result.state}`), " ", !isOpen && ago(result.at)] : "never ran"),
        result?.progress && el("small", {}, result.progress),
        result && (result.state !== "succeeded" || result.released) && el("small", {}, success ? ["last success ", ago(success)] : "no success yet"),
        reboot && el("small", {}, "↻ rebooted ", ago(reboot)),
        ...obstacles(row).map((state) => el("span", { class: "chip warn" }, state)));
}

export class Grid {
    /** @param {HTMLElement} place its section is hidden while there is no rolling job */
    constructor(place) {
        this.section = /** @type {HTMLElement} */ (place.parentElement);
        this.report = new Report();
        this.pager = new Pager(() => this.draw(), "Pages of the report");
        const input = () => {
            this.pager.reset();
            this.draw();
        };
        this.search = searchField("Search the report", "Host or job", input);
        this.filter = el("select", { "aria-label": "Filter the report", on: { input } }, ...Object.keys(FILTERS).map((name) => el("option", {}, name)));
        this.count = el("p", { class: "quiet", role: "status" });
        this.cells = el("div", { class: "grid", tabindex: "0", role: "region", "aria-label": "Report" });
        put(place, el("div", { class: "controls" }, this.filter, this.search, this.count), this.cells, this.pager.element);
    }

    async load() {
        await this.report.refresh();
        this.draw();
    }

    draw() {
        const search = this.search.value.trim().toLowerCase();
        const found = this.report.rows.filter(FILTERS[this.filter.value]).filter(({ job, host }) => `${job}@${host}`.toLowerCase().includes(search));
        const hosts = worstFirst(found, "host");
        const shown = this.pager.slice(hosts, PAGE);
        const isShown = (/** @type {ReportRow} */ row) => shown.includes(row.host);
        const jobs = worstFirst(found.filter(isShown), "job");
        const byMember = new Map(this.report.rows.filter(isShown).map((row) => [`${row.job}@${row.host}`, row]));
        const total = `${hosts.length.toLocaleString()} ${hosts.length === 1 ? "host" : "hosts"}`;
        this.section.hidden = this.report.rows.length === 0;
        this.cells.hidden = hosts.length === 0;
        setText(this.count, hosts.length > PAGE ? `${shown.length} of ${total}, problems first` : total);
        patch(this.cells, table(["Host", ...jobs.map(jobLink)], shown.map((/** @type {string} */ host) => el("tr", { "data-host": host },
            el("th", { scope: "row" }, holderName(host)), ...jobs.map((job) => cell(byMember.get(`${job}@${host}`)))))));
    }
}
