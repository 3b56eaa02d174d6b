// The dialog that triggers an extra firing, and says what would delay it or make a host run twice.
import { schedulePath } from "./actions.js";
import { ask, OWN_ORIGIN, readCurrent } from "./api.js";
import { duration, moment } from "./clock.js";
import { confirmAction } from "./confirm.js";
import { whoAndWhy } from "./dialog.js";
import { el, put } from "./dom.js";
import { triggerNumber } from "./firings.js";
import { nameSome } from "./holders.js";
import { hostsByResult } from "./rounds.js";
import { isRolling } from "./status.js";

/** @typedef {import("./status.js").Job} Job */
/** @typedef {import("./firings.js").Firing | import("./rounds.js").FullRound} FiringOrRound */

const DEFAULT_WINDOW_MS = 3600000;
const LISTED_HOSTS = 20; // that a job's status has at most
const NEWEST_ROUNDS = 4;

/**
 * `identity` is the number of the newest trigger. `token` is the highest fencing token or number, so anything higher came later.
 * @param {FiringOrRound[]} entries newest first
 * @param {number} seenToken the `token` of an earlier sight
 */
function firingsSight(entries, seenToken = 0) {
    const turns = entries.flatMap((entry) => ("hosts" in entry ? entry.hosts : [entry]));
    const newest = entries.find((entry) => !("ahead" in entry));
    const identity = Math.max(0, ...entries.map(triggerNumber));
    const origin = newest && triggerNumber(newest) > 0 ? "triggered" : "planned for";
    return {
        identity,
        token: Math.max(seenToken, identity, ...turns.map(({ token }) => token ?? 0)),
        isRunning: turns.some(({ state }) => state === "running"),
        lines: newest ? [`The newest firing, ${origin} ${moment(newest.planned_at)}: ${"text" in newest ? newest.text : newest.state}.`] : [],
    };
}

/**
 * Only a new trigger counts as a change. A run that has started or succeeded meanwhile is left to `seen_token`, because the node
 * decides that host by host.
 * @param {string} id JOB or JOB@HOST
 * @param {ReturnType<typeof firingsSight>} [seen]
 * @returns {import("./confirm.js").Subject<ReturnType<typeof firingsSight>>}
 */
export function firingsOf(id, seen) {
    const look = async () => {
        const [{ rounds }, { firings }] = await Promise.all([
            readCurrent(`${schedulePath(id)}/rounds`, { limit: NEWEST_ROUNDS, retries: true }), readCurrent(`${schedulePath(id)}/firings`),
        ]);
        return firingsSight([...rounds, ...firings], seen?.token);
    };
    return { seen, look, isSame: (shown, current) => current.identity <= shown.token };
}

/**
 * @param {import("./job.js").Known} known
 * @param {string | undefined} host
 */
function sightOfPage({ firings, rounds }, host) {
    if (rounds === null) {
        return firingsSight(firings);
    }
    const all = firingsSight([...rounds.rounds, ...(rounds.current ? [rounds.current] : []), ...firings]);
    return host ? firingsSight(rounds.turns.filter((turn) => turn.host === host), all.token) : all;
}

/**
 * What would keep a triggered firing from starting now, as far as the job's status tells.
 * @param {Job | null | undefined} job
 * @param {string | undefined} host
 */
function obstacleOf(job, host) {
    if (job?.freeze) {
        return "The job is paused.";
    }
    if (job?.halt && job.halt.host !== host) {
        return `The job is halted by ${job.halt.host}.`;
    }
    if (job?.agentless) {
        return job.holders.length > 0 ? "The job is running." : "Nothing starts by itself.";
    }
    if (job?.hosts?.every(({ state }) => state === null)) {
        return "No agent has reported this job.";
    }
    if (job?.state === "no_host" || (job?.hosts && job.hosts.length < LISTED_HOSTS && job.hosts.every(({ state, drained }) => state !== "up" || drained))) {
        return "No host of this job is up and undrained.";
    }
    return Boolean(job?.holders.length) && "The job is running.";
}

/**
 * How to start a job that has no agent. Status names no kind of client for a rolling job, or for one that has never run.
 * @param {Job} job
 * @param {string | undefined} instant
 */
function manualStart(job, instant) {
    const where = isRolling(job) ? "on each host that should run it" : "on one host";
    if (job.scripted) {
        return `No agent has this job, so start its script ${where} afterwards.`;
    }
    const mayHaveScript = isRolling(job) || !(job.last_success_at || job.recent.some(({ token }) => token));
    const script = instant ? " A script misses this rerun unless it sends \"reruns\": true in JSON." : " If the job has a script instead, start that.";
    return `No agent has this job, so run its baton run line ${where} afterwards, with --occurrence and the trigger’s name from the history.${mayHaveScript ? script : ""}`;
}

/** @param {{value: {occurrence: string, not_needed?: string}}} response to a trigger */
const whyNotNeeded = ({ value: { occurrence, not_needed: state } }) =>
    state && `Nothing was triggered, because the firing ${occurrence} ${state === "succeeded" ? "has" : "is"} already ${state}.`;

/**
 * Returns a function that sends the trigger, and says why if none was needed. Calling it again after a timeout opens no second firing.
 * @param {string} id
 */
export function triggerOnce(id) {
    const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
    return (/** @type {object} */ body) => ask("POST", `${schedulePath(id)}/trigger`, body, { ...OWN_ORIGIN, "Idempotency-Key": key }).then(whyNotNeeded);
}

/**
 * The choice between the hosts that a round has left behind, which is the default, and all hosts. The default also stands if it
 * names no host: the node then refuses it, whereas the other choice would run the waiting hosts twice.
 * @param {ReturnType<typeof hostsByResult>} hosts
 * @param {(isForAll: boolean) => void} chosen
 */
function hostChoice({ failed, missed, skipped }, chosen) {
    const option = (/** @type {"remaining" | "all"} */ value, /** @type {string} */ label) => el("div", { class: "choice" },
        el("input", { type: "radio", name: "hosts", id: `hosts-${value}`, value, checked: value === "remaining", on: { change: () => chosen(value === "all") } }),
        el("label", { for: `hosts-${value}` }, label));
    const first = `The hosts that failed: ${nameSome(failed) || "none that isn’t already waiting or running"}`;
    const others = [...missed, ...skipped];
    return el("div", { role: "radiogroup", "aria-label": "Hosts" },
        option("remaining", others.length > 0 ? `${first}; and those that missed or skipped their turn: ${nameSome(others)}` : first),
        option("all", "Every host, in a new round"));
}

/**
 * @param {import("./job.js").Known} known its `job` is null if the cluster has no status
 * @param {() => void} done
 * @param {string} [firing] the instant to rerun
 * @param {string} [host] one host of a rolling job
 */
export function askTrigger(known, done, firing, host) {
    const { id, job, timetable, rounds } = known;
    const instant = job?.scripted ? undefined : firing; // a script takes a plain trigger, but no rerun
    const target = host ? `${id}@${host}` : id;
    const send = triggerOnce(target);
    const hosts = job && rounds?.current && !host ? hostsByResult(rounds.current, job) : null;
    const hasChoice = hosts !== null && hosts.failed.length + hosts.waiting.length > 0 && Boolean(job?.halt) && !instant;
    const runner = host ?? (isRolling(job) ? "every host of the job" : job?.agentless ? "one host" : "one of the job’s agents");
    const effects = el("div", { "aria-live": "polite" });
    const explain = (/** @type {boolean} */ isForAll) => {
        const obstacle = obstacleOf(job, isForAll ? host : hosts?.failed.find((name) => name === job?.halt?.host));
        put(effects,
            hosts !== null && hosts.waiting.length > 0 && el("p", { class: isForAll && "warning" }, `Still waiting for their turn: ${nameSome(hosts.waiting)}. `,
                isForAll ? "Each can run twice, for that turn and for this firing." : "They follow when the halt ends."),
            obstacle && el("p", { class: "warning" },
                `${obstacle} The firing is missed unless it can start within ${duration(timetable?.window_ms ?? DEFAULT_WINDOW_MS)}.`));
    };
    explain(!hasChoice);
    confirmAction(`Rerun ${target}`, firingsOf(target, sightOfPage(known, host)), {
        content: [
            el("p", {}, `Triggers an extra firing now${hasChoice ? "" : `, which ${runner} runs`}. Past and planned firings stay as they are.`),
            hasChoice && hostChoice(hosts, explain),
            job?.agentless && el("p", { class: "warning" }, manualStart(job, instant)),
            instant && el("p", {}, `It repeats the firing of ${moment(instant)}: the job gets that instant as BATON_PLANNED_AT.`),
            effects,
            ...whoAndWhy(),
        ],
        verb: "Rerun",
        act: (/** @type {{actor: string, reason: string, hosts?: string}} */ { actor, reason, hosts: choice }, { token, isRunning }) => {
            const remaining = choice === "remaining";
            // `seen_token` would drop a run that the reader wants in addition to a running or waiting one. It would also drop the
            // hosts whose last success is older than all rounds that were read.
            const isExtra = isRunning || (!remaining && Boolean(hosts?.waiting.length));
            const isUnknown = token === 0 && Boolean(job?.last_success_at);
            return send({ actor, reason, rerun_of: instant, remaining: remaining || undefined, seen_token: isExtra || isUnknown ? undefined : token });
        },
    }, done);
}
