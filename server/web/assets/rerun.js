// The dialog that triggers an extra firing, and says what would delay it or make a host run twice.
import { ask, OWN_ORIGIN } from "./api.js";
import { duration, moment } from "./clock.js";
import { question, whoAndWhy } from "./dialog.js";
import { el, put } from "./dom.js";
import { hostsByResult } from "./rounds.js";
import { isRolling } from "./status.js";

/** @typedef {import("./status.js").Job} Job */

const DEFAULT_WINDOW_MS = 3600000;
const LISTED_HOSTS = 20; // that a job's status has at most
const NAMED_HOSTS = 8;

/** @param {string[]} hosts */
const named = (hosts) => hosts.slice(0, NAMED_HOSTS).join(", ") + (hosts.length > NAMED_HOSTS ? ` and ${hosts.length - NAMED_HOSTS} more` : "");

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

/**
 * Returns a function that sends the trigger. Calling it again after a timeout opens no second firing.
 * @param {string} id
 */
export function triggerOnce(id) {
    const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
    return (/** @type {object} */ body) => ask("POST", `/schedules/${encodeURIComponent(id)}/trigger`, body, { ...OWN_ORIGIN, "Idempotency-Key": key });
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
    const first = `The hosts that failed: ${named(failed) || "none that isn’t already waiting or running"}`;
    const others = [...missed, ...skipped];
    return el("div", { role: "radiogroup", "aria-label": "Hosts" },
        option("remaining", others.length > 0 ? `${first}; and those that missed or skipped their turn: ${named(others)}` : first),
        option("all", "Every host, in a new round"));
}

/**
 * @param {import("./job.js").Known} known its `job` is null if the cluster has no status
 * @param {() => void} done
 * @param {string} [firing] the instant to rerun
 * @param {string} [host] one host of a rolling job
 */
export function askTrigger({ id, job, timetable, rounds }, done, firing, host) {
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
            hosts !== null && hosts.waiting.length > 0 && el("p", { class: isForAll && "warning" }, `Still waiting for their turn: ${named(hosts.waiting)}. `,
                isForAll ? "Each can run twice, for that turn and for this firing." : "They follow when the halt ends."),
            obstacle && el("p", { class: "warning" },
                `${obstacle} The firing is missed unless it can start within ${duration(timetable?.window_ms ?? DEFAULT_WINDOW_MS)}.`));
    };
    explain(!hasChoice);
    question(`Rerun ${target}`, {
        content: [
            el("p", {}, `Triggers an extra firing now${hasChoice ? "" : `, which ${runner} runs`}. Past and planned firings stay as they are.`),
            hasChoice && hostChoice(hosts, explain),
            job?.agentless && el("p", { class: "warning" }, manualStart(job, instant)),
            instant && el("p", {}, `It repeats the firing of ${moment(instant)}: the job gets that instant as BATON_PLANNED_AT.`),
            effects,
            ...whoAndWhy(),
        ],
        verb: "Rerun",
        act: (/** @type {{actor: string, reason: string, hosts?: string}} */ { actor, reason, hosts: choice }) =>
            send({ actor, reason, rerun_of: instant, remaining: choice === "remaining" || undefined }).then(done),
    });
}
