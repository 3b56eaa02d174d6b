// The last things that happened, newest first.
import { moment } from "./clock.js";
import { bounded, el, loading, put, Rows, setText } from "./dom.js";
import { explained, isExcused, plannedText, problemText, tookText, UNREPORTED } from "./firings.js";
import { holderName } from "./holders.js";
import { reasonSuffix } from "./reasons.js";
import { jobLink } from "./status.js";
import { timetableText } from "./timetables.js";

const KEPT = 50;
const SHOWN = 15;
const BAD = ["failed", "expired"];

/** A refusal's `blocked_by` says more than its code. */
const OBSTACLES = {
    parallel: "it is another host’s turn", pause: "the pause between hosts has not ended", halt: "the job is halted",
    host_down: "another host is down or has stopped", dependency: "a job that it runs after has not succeeded",
    parent_skipped: "a job that it runs after was skipped", parent_frozen: "a job that it runs after was paused",
    declined: "the host itself declined", rerun: "the client did not ask for a rerun",
    stage: "an earlier stage goes first", stage_report: "the host must report its stage again",
    order: "a host with an older last start goes first", reboot: "a host is rebooting",
};

const because = (data) => (data.reason ? `${reasonSuffix(data.reason)}${data.actor ? ` (${data.actor})` : ""}` : "");

const problem = (data) => [isExcused(data) ? "" : "bad", data.schedule_id, [`${problemText(data)}, planned for ${plannedText(data)}`]];

/** Kind of event to [mark, what it is about, sentence]. */
const TOLD = {
    granted: (data) => ["", data.schedule_id, ["was granted to ", holderName(data.holder)]],
    released: (data) => [BAD.includes(data.outcome) || data.late_outcome === "failed" ? "bad" : "", data.schedule_id,
        data.unreported ? ["was left to expire by ", holderName(data.holder), `, ${UNREPORTED}`]
            : [`${data.outcome} after ${tookText(data.duration_ms ?? 0, data.outlived_lock)} on `, holderName(data.holder),
                data.late_outcome !== null && `, which reported ${data.late_outcome} too late`, because(data)]],
    expired: (data) => (data.outcome === "revoked"
        ? ["warn", data.schedule_id, ["is free: the revoked lock expired, held by ", holderName(data.holder)]]
        : ["bad", data.schedule_id, ["expired: not renewed by ", holderName(data.holder)]]),
    revoked: (data) => ["warn", data.schedule_id, ["was revoked from ", holderName(data.holder), because(data)]],
    refused: (data) => [data.code === "capacity" ? "bad" : "", data.schedule_id,
        ["rejected ", holderName(data.holder),
            `: ${OBSTACLES[data.blocked_by] ?? (data.code === "frozen" ? "the job is paused, or the host drained" : data.code.replaceAll("_", " "))}`]],
    missed: problem,
    failed: problem,
    triggered: (data) => ["", data.schedule_id, [`was triggered as ${data.occurrence}`,
        data.rerun_of && `, a rerun of ${moment(data.rerun_of)}`, data.forced && ", forced"]],
    halt: (data) => (data.ended ? ["", data.job, ["is no longer halted by ", holderName(data.holder)]]
        : ["bad", data.job, ["is halted by ", holderName(data.holder), data.group && `, with the group ${data.group}`, `: ${explained(data.reason)}`]]),
    timetable: (data) => ["", data.schedule_id, [data.deleted ? "timetable removed" : `timetable set to ${timetableText(data)}`]],
    mismatch: (data) => ["warn", data.schedule_id, [
        data.kind === "conflict" ? "has a conflicting timetable on " : "was requested for an unplanned time by ",
        data.holder ? holderName(data.holder) : "an anonymous client"]],
    policy: (data) => ["", data.schedule_id, [data.deleted ? "policy removed" : "policy updated"]],
    group: (data) => ["", data.name, [data.deleted ? "group removed" : `group set to ${data.slots} slots`]],
    freeze: (data) => ["warn", data.scope, data.ended ? ["is no longer paused"] : ["is paused", because(data)]],
    host: (data) => [data.state === "down" ? "bad" : "", data.host, [`is ${data.state} (agent ${data.agent})`]],
    drain: (data) => ["warn", data.host, data.drained ? ["is drained", because(data)] : ["is no longer drained"]],
    member: (data) => ["warn", data.name, [`is ${data.state}`]],
    leader: (data) => ["warn", data.leader ?? "No node", ["is the leader"]],
    admin: (data) => ["", data.token_name, [`sent ${data.method} ${data.path}: ${data.status}`]],
};

export class Activity {
    constructor(place) {
        this.events = [];
        this.number = 0;
        this.isDrawn = true;
        this.note = el("p", { class: "quiet" }, loading());
        this.list = el("ol", { class: "activity" });
        this.rows = new Rows(this.list, (event) => this.makeRow(event));
        put(place, this.note, this.list);
    }

    add(kind, data) {
        if (TOLD[kind] === undefined) {
            return;
        }
        if (data.ended_at !== undefined) { // a run is one line: how it ended takes the place of how it began
            this.events = this.events.filter((event) => event.kind !== "granted" || event.data.token !== data.token);
        }
        if (data.blocked_by !== undefined) { // a blocked host polls, and only its newest refusal is kept
            this.events = this.events.filter(({ data: old }) => !old.blocked_by || old.schedule_id !== data.schedule_id || old.holder !== data.holder);
        }
        this.events.unshift({ kind, data, number: this.number++ });
        this.events.length = Math.min(this.events.length, KEPT);
        this.drawSoon();
    }

    clear() {
        this.events = [];
        this.drawSoon();
    }

    /** However many events come, they are drawn once a frame. */
    drawSoon() {
        if (this.isDrawn) {
            this.isDrawn = false;
            requestAnimationFrame(() => this.draw());
        }
    }

    draw() {
        this.isDrawn = true;
        setText(this.note, "No recent events.");
        this.note.hidden = this.events.length > 0;
        this.rows.show(this.events.slice(0, SHOWN), (event) => event.number);
    }

    makeRow({ kind, data }) {
        const [mark, about, sentence] = TOLD[kind](data);
        const element = el("li", { class: mark }, el("time", { datetime: data.at }, moment(data.at)), bounded(
            el("strong", {}, data.schedule_id ? jobLink(about) : about), " ", ...sentence.filter(Boolean),
            data.token > 0 && el("span", { class: "quiet" }, ` (token\u00a0${data.token})`)));
        return { element, fill() {} };
    }
}
