// The page of one job, at #/jobs/ID: its state and last error, its hosts, its firings or rounds, and what an admin can do to it.
import { askAck, askPurge, askRevoke, askStop, askUnack } from "./actions.js";
import { advice } from "./advice.js";
import { read } from "./api.js";
import { Axis } from "./axis.js";
import { duration, endOf, fromNow, moment, zonedMoment } from "./clock.js";
import { adminOnly } from "./dialog.js";
import { bounded, el, loading, patch, put } from "./dom.js";
import { errorOf, explained, problemText, runResult, UNREPORTED } from "./firings.js";
import { historyParts, listActions } from "./history.js";
import { holderName } from "./holders.js";
import { HOST_STATES } from "./hosts.js";
import { lane } from "./lane.js";
import { askPause, describePause, readPauses } from "./pausing.js";
import { reasonSuffix } from "./reasons.js";
import { askTrigger } from "./rerun.js";
import { lastSuccessOf, readFormerTurns, readRounds, Rounds } from "./rounds.js";
import { causeText, findJob, findJobOfMember, hasAgent, isRolling, JOB_STATES, jobLink, jobUrl, readLocal, stateChip } from "./status.js";
import { findMemberTimetable, findTimetable, listFirings, timetableFacts } from "./timetables.js";
import { askResume, cancelButton, resumeButton } from "./unpausing.js";

/** @typedef {import("./status.js").Job} Job */
/** @typedef {{holder: string, token: number, acquired_at: string, revoking: boolean, release?: boolean, metadata: object | null, remaining_ms: number | null,
 *     expires_at: string | null, phase?: string, phase_since?: string}} Lock */
/** @typedef {Awaited<ReturnType<typeof readJob>>} Known */

/** @param {string} id */
async function findPolicy(id) {
    const { schedules } = await readLocal("/schedules", { prefix: id, limit: 1 }); // the list says "none" without a 404
    return schedules[0]?.schedule_id === id ? readLocal(`/schedules/${encodeURIComponent(id)}`) : null;
}

/**
 * `job` is undefined if the schedule is no job.
 * @param {string} id
 * @param {string | null} round the selected occurrence of a rolling job
 */
async function readJob(id, round) {
    const name = encodeURIComponent(id);
    const { value: lock, began } = await read(`/locks/${name}`, {}); // first, because it rejects a malformed id most clearly
    const [job, history, policy, timetable, firings, actions, pauses] = await Promise.all([
        findJob(id), readLocal(`/schedules/${name}/runs`), findPolicy(id), findTimetable(id), listFirings(id), listActions(id),
        readPauses({ planned: false, prefix: id }, readLocal),
    ]);
    const member = isRolling(job) ? await findMemberTimetable(id) : null;
    const formerTurns = job === undefined ? await readFormerTurns(id) : [];
    return {
        id, job, policy, began, actions,
        pauses: pauses.filter(({ scope }) => scope === id || scope === `${id}*` || (isRolling(job) && scope.startsWith(`${id}@`))),
        timetable: member ?? timetable,
        firings: job && isRolling(job) ? job.recent : [...firings, ...formerTurns],
        rounds: job && isRolling(job) ? await readRounds(job, member?.schedule_id, round) : null,
        memberOf: job === undefined ? await findJobOfMember(id) : null,
        locks: /** @type {Lock[]} */ (lock.holders),
        waiting: Number(lock.waiting),
        runs: /** @type {import("./firings.js").Run[]} */ (history.runs),
    };
}

/**
 * @param {string} name
 * @param {...unknown} value nothing is shown if the first is empty
 */
const fact = (name, ...value) => (value[0] ? [el("dt", {}, name), el("dd", {}, ...value)] : []);

/**
 * @param {string} title
 * @param {...unknown} content
 */
const part = (title, ...content) => el("section", { class: "card", "aria-label": title }, el("h3", {}, title), ...content);

/** @param {Known} known */
const noJob = ({ runs, locks }) => el("p", { class: "quiet" }, runs.length + locks.length > 0 ? "This is a plain lock, not a job, so it has no state."
    : "There is no job with this name. It may have been removed or purged.");

/** @param {Job} job */
function summary(job) {
    const count = job.consecutive_problems ?? 0;
    return job.cause && el("p", { class: "summary" }, causeText(job),
        el("span", { class: "quiet" }, [job.since && `Since ${moment(job.since)}.`, count > 1 && `${count} problems in a row.`].filter(Boolean).join(" ")));
}

/** @param {Job} job */
function haltText({ id, halt, cause }) {
    if (!halt) {
        return null;
    }
    const isHidden = halt.job === "*"; // outside the token's prefixes
    const host = isHidden ? "another host" : halt.host;
    const isCause = halt.job === id && cause?.holder === halt.host; // the summary has said it
    const where = halt.job === id ? [] : [" in ", isHidden ? "another job" : jobLink(halt.job), ` of the group ${halt.group}`];
    return el("p", { class: "halt" }, !isCause && [`Halted since ${moment(halt.since)} by ${host}`, ...where, `: ${explained(halt.reason)}. `],
        `The other hosts wait until ${isCause ? host : "it"} `,
        halt.reason === "host_down" ? "is up again, drained or forgotten." : "succeeds or you end the halt.");
}

/**
 * The pauses that the job's state does not name: those of single hosts, and those that end before another one.
 * @param {Known} known
 * @param {() => void} changed
 */
function otherPauses({ job, pauses }, changed) {
    const others = pauses.filter(({ scope }) => scope !== job?.freeze?.scope);
    return others.length > 0 && el("section", { class: "callout warn", "aria-label": "Pauses" },
        ...others.map((pause) => el("p", {}, bounded(`${pause.scope}: ${describePause(pause)}`), " ", resumeButton(pause.scope, changed))));
}

/**
 * @param {Job} job
 * @param {() => void} changed
 */
function plannedPauses({ id, planned_pauses: pauses }, changed) {
    return pauses && part("Planned pauses", ...pauses.map((pause) => el("p", { class: "plan" },
        bounded(`From ${zonedMoment(pause.starts_at)} until ${zonedMoment(pause.expires_at)}`, pause.scope !== id && `, for ${pause.scope}`,
            `, by ${pause.actor}`, reasonSuffix(pause.reason)), " ", cancelButton(pause, changed))));
}

/** @param {Job} job */
function acknowledgement({ acknowledgement: ack }) {
    return ack && el("p", { class: "summary" }, bounded(`Acknowledged by ${ack.actor}: “${ack.reason}”.`),
        el("span", { class: "quiet" }, `Until ${ack.until_success ? "the next success, or " : ""}${moment(ack.expires_at)}.`));
}

/**
 * Why the job has its state and what to do about it, then its notes.
 * @param {Job} job
 * @param {() => void} done called after an action
 */
function problemParts(job, done) {
    const { problems = [], notes = [] } = job;
    const content = [summary(job), haltText(job), acknowledgement(job), ...problems.map((entry) => advice(entry, done))];
    const isBad = JOB_STATES[job.state] === "bad" || job.halt;
    return [
        content.some(Boolean) && el("section", { class: `callout ${isBad ? "bad" : "warn"}`, "aria-label": "State" }, ...content),
        ...notes.map((entry) => el("div", { class: "callout warn" }, el("p", {}, `Note: ${entry.text}`), advice(entry, done))),
    ];
}

/** @param {Job} job */
function lastError(job) {
    const { last_problem: problem, last_success_at: success } = job;
    if (!problem) {
        return null;
    }
    const isOver = Date.parse(success ?? "") > Date.parse(problem.at) && !job.consecutive_problems; // a success of another host, or of an older firing, is no recovery
    const text = problemText(isRolling(job) && problem.holder ? { ...problem, host: problem.holder } : problem);
    return part("Last error",
        el("p", {}, `${moment(problem.at)}: ${text}.`, isOver && el("span", { class: "good" }, " The job has succeeded since.")),
        problem.message && el("pre", { class: "output", tabindex: "0" }, problem.message),
        !errorOf(problem) && problem.state === "failed" && problem.holder && el("p", { class: "quiet" },
            `Any output is on ${problem.holder}.`, !job.agentless && [" Read the agent's log there or, if the job has keep_output, run ", el("code", {}, `baton logs ${job.id}`), "."]));
}

/** @param {Job} job */
function constraintFacts(job) {
    const { parallel, pause_ms: pauseMs, on_error: onError, max_failures: maxFailures, stage, after = [] } = job.constraints ?? {};
    return [
        ...fact("Runs on", isRolling(job) && `each host, ${parallel === "all" ? "all at once" : `${parallel} at a time`}`),
        ...fact("Pause", pauseMs && `${duration(pauseMs)} between hosts`),
        ...fact("On error", onError && (onError === "stop" ? "stop: a failure halts the other hosts" : "continue with the other hosts")),
        ...fact("Max failures", maxFailures && `${maxFailures} of the hosts may fail or be absent without a halt`),
        ...fact("Stage", stage === "reported" && "each host reports its own"),
        ...fact("After", ...after.flatMap((parent) => [", ", jobLink(parent)]).slice(1)),
        ...fact("Conflict", isRolling(job) && job.conflicts && "The hosts declare different timetables or constraints. The most careful constraints apply."),
    ];
}

/** @param {Known} known */
function facts({ job, policy, timetable, rounds, locks, runs, waiting }) {
    const estimate = job?.estimated_duration_ms || policy?.estimated_duration_ms;
    const success = rounds?.shown ? lastSuccessOf(rounds) : job?.last_success_at ?? policy?.last_success_at;
    const slots = policy?.slots ?? (timetable === null && runs.length > 0 && 1);
    const ms = (/** @type {number | null | undefined} */ value) => typeof value === "number" && duration(value);
    return [
        ...fact("Description", job?.description ?? policy?.description),
        ...(timetable === null ? [] : timetableFacts(timetable).flatMap((pair) => fact(...pair))),
        ...(job ? constraintFacts(job) : []),
        ...fact("Last success", success ? `${moment(success)} (${fromNow(success)})` : job && !rounds?.shown && "never",
            job?.unreported && !job.released && `, ${UNREPORTED}`),
        ...fact("Last run", job?.released && UNREPORTED),
        ...fact("Usual duration", ms(job?.usual_duration_ms ?? policy?.duration_p50_ms),
            policy?.duration_p99_ms > 0 && `, 99th percentile ${ms(policy.duration_p99_ms)}`),
        ...fact("Estimate", estimate && ms(estimate), policy && ` plus a margin of ${ms(policy.safety_margin_ms)} `,
            policy?.estimate_risky && el("span", { class: "chip warn" }, "too short: raise it")),
        ...fact("Expected every", ms(policy?.expected_every_ms)),
        ...fact("Group", job?.group ?? policy?.group),
        ...fact("Slots", !rounds && slots && String(slots), !policy && locks.length > 1 && ", or more for runs that allow overlap"),
        ...fact("Waiters", waiting > 0 && String(waiting)),
        ...fact("Defined in", job?.source && el("code", {}, job.source)),
    ];
}

/**
 * A lane for each host that has the job or has run it, then one for the firings that belong to no host.
 * @param {Job} job
 * @param {Known["runs"]} runs
 * @param {{from: number, now: number, to: number}} span
 */
function hostLanes(job, runs, span) {
    const hosts = new Map(job.hosts?.map((host) => [host.name, host]));
    const rows = [...new Set([...hosts.keys(), ...runs.map((run) => run.holder)])].sort().map((name) => {
        const host = hosts.get(name);
        const recent = isRolling(job) && host ? job.recent.filter((record) => record.host === name)
            : runs.filter((run) => run.holder === name).map((run) => ({ ...run, state: runResult(run), started_at: run.acquired_at }));
        return el("li", {},
            el("span", { class: "what" }, holderName(name), host?.state && stateChip(host.rebooting ? "rebooting" : host.state, HOST_STATES),
                host?.drained && stateChip("drained", HOST_STATES)),
            lane({ recent, holders: [], upcoming: [], hosts: job.hosts }, span),
            host?.cannot_start && el("p", { class: "cause bad" }, `Cannot start: ${host.cannot_start}`));
    });
    const missed = job.recent.filter((record) => record.state === "missed" && !record.host);
    const unlisted = (job.round?.total ?? 0) - rows.length;
    const label = (/** @type {string} */ text) => el("span", { class: "what quiet" }, text);
    return [
        ...rows,
        unlisted > 0 && el("li", {}, label(`and ${unlisted.toLocaleString()} more`)),
        missed.length + job.upcoming.length > 0 && el("li", {}, label(missed.length > 0 ? "Missed and planned" : "Planned"),
            lane({ ...job, recent: missed, holders: [] }, span)),
    ];
}

export class JobPage {
    /**
     * @param {HTMLElement} place
     * @param {{changed: () => void}} actions `changed` is called after an action
     */
    constructor(place, { changed }) {
        this.changed = changed;
        /** @type {string | null} null while the overview is shown */
        this.id = null;
        /** @type {Known | null} */
        this.known = null;
        this.axis = new Axis(() => this.draw(), "job-window");
        this.heading = el("h2", { id: "job-title", tabindex: "-1" });
        this.state = el("span");
        this.buttons = el("div", { class: "buttons" });
        this.above = el("div", { class: "parts" });
        this.rounds = new Rounds({ wanted: changed, rerun: this.rerun });
        this.details = el("div", { class: "parts" });
        this.lanes = el("ul", { class: "lanes" });
        this.timeline = part("Hosts", this.axis.control, this.axis.labels, this.lanes);
        this.below = el("div", { class: "parts" });
        put(place, el("a", { href: "#/" }, "← All jobs"), el("header", {}, this.heading, this.state, this.buttons),
            this.above, this.rounds.element, this.details, this.timeline, this.below);
    }

    /** @type {(instant?: string, host?: string) => void} */
    rerun = (instant, host) => (this.known ? askTrigger(this.known, this.changed, instant, host) : undefined);

    /** @param {string | null} id */
    open(id) {
        this.id = id;
        this.known = null;
        put(this.heading, id);
        [this.state, this.buttons, this.details, this.below].forEach((element) => put(element));
        put(this.above, loading());
        this.rounds.reset();
        this.timeline.hidden = true;
    }

    async load() {
        const known = await readJob(this.id ?? "", this.rounds.selected);
        if (known.id === this.id && known.memberOf !== null) {
            location.replace(jobUrl(known.memberOf));
        } else if (known.id === this.id) {
            const round = known.rounds?.shown;
            this.known = known;
            this.axis.fit(round ? [{ upcoming: [], recent: [{ started_at: round.planned_at }] }] : known.job ? [known.job] : []);
            this.draw();
        }
    }

    draw() {
        if (this.known === null) {
            return;
        }
        const { job, locks, runs, rounds, timetable } = this.known;
        const details = [...locks.flatMap((lock) => this.lockFacts(lock)), ...facts(this.known)];
        patch(this.state, job && stateChip(job.state));
        patch(this.buttons, ...(job === undefined ? [] : this.actions(job, this.known)));
        patch(this.above, job === undefined && noJob(this.known), job && problemParts(job, this.changed), otherPauses(this.known, this.changed),
            job && lastError(job));
        this.rounds.draw(job, rounds);
        patch(this.details, details.length > 0 && part("Details", el("dl", {}, ...details)), job && plannedPauses(job, this.changed));
        this.timeline.hidden = !job; // the axis measures its width
        patch(this.lanes, ...(job ? hostLanes(job, runs, this.axis.move()) : []));
        this.timeline.hidden = this.lanes.childElementCount === 0;
        patch(this.below, rounds?.shown && this.rounds.list(rounds), ...historyParts(this.known, job && timetable && !job.scripted ? this.rerun : null));
    }

    /**
     * A button outlives the data that it was drawn from, so `act` gets the newest.
     * @param {string} label
     * @param {(known: Known) => void} act
     * @param {object} attributes
     */
    button(label, act, attributes = {}) {
        return el("button", { type: "button", value: label, ...attributes, ...adminOnly(), on: { click: () => this.known && act(this.known) } }, label);
    }

    /**
     * @param {Job} job
     * @param {Known} known
     */
    actions(job, { locks, timetable, firings }) {
        const isActive = locks.some((lock) => !lock.revoking && lock.remaining_ms !== null) || (isRolling(job) && (job.holders.length || job.round?.waiting))
            || (locks.length === 0 && firings.some((firing) => firing.state === "open" && !firing.ahead && firing.pending_reason !== "skipped"));
        return [
            job.acknowledgement ? this.button("End the acknowledgement…", (known) => askUnack(known.job, this.changed))
                : JOB_STATES[job.state] === "bad" && this.button("Acknowledge…", (known) => askAck(known.job, this.changed)),
            job.freeze && this.button("Resume…", (known) => askResume(known.job?.freeze?.scope ?? known.id, this.changed)),
            this.button("Pause…", (known) => askPause(known, this.changed)),
            this.button("Stop…", (known) => askStop(known.job, this.changed), { disabled: !isActive }),
            this.button("Rerun…", (known) => askTrigger(known, this.changed),
                timetable === null ? { disabled: true, title: "Only a job with a timetable can be triggered." } : {}),
            !hasAgent(job) && this.button("Remove…", (known) => askPurge(known.id, this.changed)),
        ];
    }

    /** @param {Lock} lock */
    lockFacts(lock) {
        const revoke = (/** @type {Known} */ { locks, began }) => {
            const current = locks.find(({ token }) => token === lock.token) ?? lock;
            askRevoke(current, endOf(current, began) - performance.now(), this.changed);
        };
        return [
            ...fact("Running on", holderName(lock.holder), ` since ${moment(lock.acquired_at)} `,
                lock.phase && el("span", { class: "chip" }, `${lock.phase.replaceAll("_", " ")} since ${moment(lock.phase_since)}`),
                lock.release === false && el("span", { class: "chip" }, "held until it expires"),
                lock.revoking && el("span", { class: "chip warn" }, "revoked, not yet free"), " ",
                this.button("Revoke…", revoke, { value: lock.token, "aria-label": `Revoke the lock of ${lock.holder}` })),
            ...fact("Lock expires", lock.expires_at ? `${moment(lock.expires_at)} (${fromNow(lock.expires_at)})` : "never"),
            ...fact("Metadata", lock.metadata && el("code", {}, JSON.stringify(lock.metadata))),
        ];
    }
}
