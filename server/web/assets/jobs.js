// The list of jobs: totals, search, and one page of rows with problems first. Only that page is fetched and rendered.
import { Axis } from "./axis.js";
import { fromNow, moment } from "./clock.js";
import { el, loading, patch, put, Rows, searchField, setText } from "./dom.js";
import { errorOf, UNREPORTED } from "./firings.js";
import { isPausedAt, lane } from "./lane.js";
import { Pager } from "./pager.js";
import { progress } from "./rounds.js";
import { canBeInId, causeText, isRolling, JOB_STATES, jobLink, listJobs, stateChip } from "./status.js";
import { timetableText } from "./timetables.js";
import { Totals } from "./totals.js";

/** @typedef {import("./status.js").Job} Job */

/** The CSS class, mark and meaning of what a lane shows. */
const LEGEND = [
    ["succeeded", "", "succeeded"], ["failed", "✕", "failed"], ["running", "▸", "running"], ["bad", "▲", "missed"],
    ["quiet", "○", "skipped or paused"], ["planned", "", "planned"], ["forgotten", "", "not loaded"],
];

/**
 * Its round, why the job has its state, and the last line of a failing job's error.
 * @param {Job} job
 */
function causeLine(job) {
    const { state, cause, round, last_problem: problem } = job;
    const error = state === "failing" && cause?.code === problem?.reason && errorOf(problem)?.trimEnd().split("\n").at(-1);
    const source = cause && job.source && el("span", {}, `Defined in ${job.source}${job.description ? `: ${job.description}` : ""}`);
    return (cause || round) && el("p", { class: "cause" }, round && progress(round), cause && causeText(job), error && el("code", {}, error), source);
}

/**
 * @param {string} instant
 * @param {boolean} isPaused at that instant
 */
function nextFiring(instant, isPaused) {
    const title = `Next firing: ${moment(instant)}${isPaused ? ", during the pause" : ""}`;
    return el("time", { datetime: instant, title, class: isPaused && "blocked" }, el("span", { class: "hidden" }, `${title}, `), fromNow(instant));
}

/** @param {number} count */
const runningChip = (count) => count > 0 && el("span", { class: "chip" }, count === 1 ? "running" : `${count} running`);

const legend = () => el("p", { class: "legend" },
    ...LEGEND.map(([style, mark, meaning]) => el("span", {}, el("span", { class: `sample ${style}`, "aria-hidden": "true" }, mark), meaning)));

export class Jobs {
    /**
     * @param {HTMLElement} place
     * @param {{wanted: () => void}} actions `wanted` has the list loaded again
     */
    constructor(place, { wanted }) {
        this.pager = new Pager(wanted);
        const restart = () => {
            this.pager.reset();
            wanted();
        };
        /** @type {Job[]} */
        this.jobs = [];
        this.totals = new Totals("job", JOB_STATES, restart);
        this.search = searchField("Search jobs", "Search", restart);
        this.axis = new Axis(() => this.draw());
        this.span = this.axis.move();
        this.note = el("p", { class: "quiet", role: "status" }, loading());
        const list = el("ul", { class: "lanes" });
        this.rows = new Rows(list, (/** @type {Job} */ job) => this.makeRow(job));
        this.table = el("div", { hidden: true }, this.axis.labels, list, legend());
        put(place, el("div", { class: "controls" }, this.totals.element, this.search, this.axis.control), this.note, this.table, this.pager.element);
    }

    get query() {
        const cursor = /** @type {import("./status.js").Cursor} */ (this.pager.after || { rank: 0, after: "" });
        return { search: String(this.search.value).trim(), state: this.totals.selected, cursor };
    }

    async load() {
        const { query } = this;
        const page = canBeInId(query.search) ? await listJobs(query) : null;
        if (JSON.stringify(query) !== JSON.stringify(this.query)) {
            return; // the next load is already wanted
        }
        if (page && this.pager.backsOutOfEmpty(page.jobs)) {
            return;
        }
        this.jobs = page?.jobs ?? [];
        this.pager.found(page?.next ?? null);
        const counts = page?.counts ?? {};
        this.totals.show(counts, Object.values(counts).reduce((sum, count) => sum + count, 0));
        const isFiltered = query.search !== "" || query.state !== "";
        setText(this.note, this.jobs.length > 0 ? "" : isFiltered ? "No job matches." : "No jobs yet. An agent or the first lock creates one.");
        this.axis.fit(this.jobs);
        this.draw();
    }

    draw() {
        this.table.hidden = this.jobs.length === 0; // first, because the axis measures its width
        this.span = this.axis.move();
        this.rows.show(this.jobs, (/** @type {Job} */ job) => job.id);
    }

    /** @param {Job} first */
    makeRow({ id }) {
        const element = el("li", { "data-id": id });
        const fill = (/** @type {Job} */ job) => patch(element,
            stateChip(job.state),
            el("span", { class: "what" }, jobLink(id),
                isRolling(job) && el("span", { class: "chip" }, "each host"),
                runningChip(Math.max(job.holders.length, job.round?.running ?? 0)),
                job.state === "ok" && job.unreported && el("span", { class: "chip", title: job.released ? "The last run sent no exit code." : "The last run left its lock to expire." }, UNREPORTED),
                job.halt && el("span", { class: "chip bad", title: `Halted by ${job.halt.host}` }, "halted"),
                Boolean(job.conflicts) && el("span", { class: "chip warn", title: "A host declares a different timetable or different constraints." }, "conflict"),
                el("code", { class: "timetable" }, timetableText(job))),
            lane(job, this.span),
            el("span", { class: "next" }, job.next_at && nextFiring(job.next_at, isPausedAt(job, job.next_at))),
            causeLine(job));
        return { element, fill };
    }

    /**
     * Moves the focus to a job's row, if it is on this page.
     * @param {string} id
     */
    focus(id) {
        this.rows.rows.get(id)?.element.querySelector("a").focus();
    }
}
