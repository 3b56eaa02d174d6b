// One job on a line of time: a bar for each run in the colour of its result, a mark for each missed firing, an outline for each planned one.
import { moment } from "./clock.js";
import { el } from "./dom.js";
import { isExcused, plannedText, problemText, tookMsOf, tookText, UNREPORTED } from "./firings.js";

const KEPT = 16; // runs of a schedule that the cluster remembers
const LISTED = 20; // past and planned firings that a job's status has at most
const SHARED = 100; // past firings that the hosts of a rolling job have together
const BAR_PX = 4; // the least widths of a bar in timeline.css, without a mark and with one
const MARK_PX = 13;
const MARKS = { running: "▸", failed: "✕", expired: "✕", revoked: "!", abandoned: "–" };

function recordText(record) {
    if (record.state === "missed") {
        return `${plannedText(record)} ${problemText(record)}`;
    }
    if (record.unreported || record.state === "ended") {
        return `${moment(record.started_at)} started on ${record.holder}, ${UNREPORTED}`;
    }
    const took = record.ended_at ? ` after ${tookText(tookMsOf(record), record.outlived_lock)}` : "";
    return `${moment(record.started_at)} ${record.reason && record.planned_at ? problemText(record) : `${record.state} on ${record.holder}`}${took}`;
}

/** The time that a record covers, in milliseconds since 1970. */
function extent(record, now) {
    return record.state === "missed" ? [Date.parse(record.first_planned_at ?? record.planned_at), Date.parse(record.planned_at)]
        : [Date.parse(record.started_at), record.ended_at ? Date.parse(record.ended_at) : now];
}

/** Sets the horizontal position of `element`; null if that is outside the lane. */
function position(element, [began, ended], { from, to }) {
    if (ended < from || began > to) {
        return null;
    }
    const percent = (instant) => (100 * (Math.min(Math.max(instant, from), to) - from)) / (to - from);
    element.style.left = `${percent(began).toFixed(2)}%`;
    element.style.width = `${Math.max(0, percent(ended) - percent(began)).toFixed(2)}%`;
    return element;
}

/**
 * A short run is drawn wider than it was. Its bar grows to the left, and pushes an earlier bar of another result along, so that both
 * stay visible and in order. `next` is the following run on its track.
 */
function makeRoom({ bar, state }, next, lanePx) {
    const least = (100 * (MARKS[state] ? MARK_PX : BAR_PX)) / lanePx;
    const growth = MARKS[state] && state !== "running" ? Math.max(0, least - parseFloat(bar.style.width)) : 0;
    const limit = next ? parseFloat(next.bar.style.left) - (next.state === state ? 0 : least) : Infinity;
    bar.style.left = `${Math.min(parseFloat(bar.style.left) - growth, limit).toFixed(2)}%`;
}

/** Runs that overlap, where a job has slots, get a part of the lane's height each. */
function bars(runs, span) {
    const ends = []; // of the last run on each track
    const placed = runs.map((run) => [run, extent(run, span.now)]).sort((a, b) => a[1][0] - b[1][0]).map(([run, time]) => {
        const free = ends.findIndex((end) => end <= time[0]);
        const track = free === -1 ? ends.length : free;
        ends[track] = time[1];
        return { run, time, track };
    });
    const following = []; // on each track
    return placed.toReversed().map(({ run, time, track }) => {
        const bar = el("span", { class: `run ${run.released ? "ended" : run.state}`, title: recordText(run) },
            el("span", { class: "who" }, run.holder), MARKS[run.state] && el("span", { class: "mark" }, MARKS[run.state]));
        bar.style.top = `${(100 * track) / ends.length}%`;
        bar.style.height = `${100 / ends.length}%`;
        const shown = position(bar, time, span);
        if (shown) {
            makeRoom({ bar, state: run.state }, following[track], span.width);
            following[track] = { bar, state: run.state };
        }
        return shown;
    }).reverse();
}

/** Whether older records than those in `recent` may have existed. */
function isFull({ recent, upcoming, hosts }) {
    const most = upcoming.length > 0 ? LISTED : KEPT;
    const { host } = recent.at(-1);
    return recent.filter((record) => record.host === host).length >= (host ? Math.min(most, Math.floor(SHARED / hosts.length)) : most);
}

const missedMark = (record) =>
    el("span", { class: `firing ${isExcused(record) ? "excused" : "missed"}`, title: recordText(record) }, isExcused(record) ? "○" : "▲");

/**
 * @param {import("./status.js").Job} job
 * @param {string} instant
 */
export function isPausedAt({ freeze, planned_pauses: planned = [] }, instant) {
    const isReached = (time) => Date.parse(time) <= Date.parse(instant);
    return (Boolean(freeze) && !isReached(freeze.expires_at))
        || planned.some((pause) => !pause.partial && isReached(pause.starts_at) && !isReached(pause.expires_at));
}

/** `job` has `recent`, `holders`, `upcoming` and `hosts` as in GET /status; `span` is what Axis.move() returns. */
export function lane(job, span) {
    const { recent, holders, upcoming } = job;
    const running = holders.map((holder) => ({ ...holder, state: "running" }));
    const past = recent.filter((record) => !record.ahead || record.started_at).filter((record) => record.state === "missed"
        || (record.started_at && record.holder && !running.some(({ token }) => token === record.token)))
        .map((record) => (record.state === "open" ? { ...record, state: record.attempts > 0 ? "failed" : "abandoned" } : record)); // before a retry
    const missed = past.filter((record) => record.state === "missed");
    const length = job.usual_duration_ms || job.estimated_duration_ms || 0;
    const isCut = past.length > 0 && isFull(job);
    const unknown = (time) => position(el("span", { class: "forgotten", title: "Only the nearest firings are shown." }), time, span);
    const told = [...running, ...past].slice(0, 3).map(recordText).join("; ");
    return el("div", { class: "lane", role: "img", "aria-label": told || "No runs yet" },
        isCut && unknown([span.from, extent(past.at(-1), span.now)[0]]),
        upcoming.length === LISTED && unknown([Date.parse(upcoming.at(-1)), span.to]),
        ...upcoming.filter((instant) => Date.parse(instant) <= span.to && !isPausedAt(job, instant)).map((instant) => position(
            el("span", { class: "planned", title: `Planned for ${moment(instant)}` }), [Date.parse(instant), Date.parse(instant) + length], span)),
        ...bars([...running, ...past.filter((record) => record.state !== "missed")], span),
        ...missed.map((record) => position(missedMark(record), extent(record, span.now), span)));
}
