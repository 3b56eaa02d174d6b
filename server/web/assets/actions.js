// What admins do here: resume, stop, trigger or acknowledge a job; revoke a lock; drain or forget a host.
import { ask, OWN_ORIGIN } from "./api.js";
import { countdown, duration, moment } from "./clock.js";
import { field, question, whoAndWhy } from "./dialog.js";
import { el } from "./dom.js";
import { reasonSuffix } from "./reasons.js";
import { isRolling } from "./status.js";

const HOUR_MS = 3600000;
const LISTED_HOSTS = 20; // that a job's status has at most
const LENGTHS = [
    ["30 minutes", HOUR_MS / 2], ["1 hour", HOUR_MS], ["2 hours", 2 * HOUR_MS], ["4 hours", 4 * HOUR_MS],
    ["12 hours", 12 * HOUR_MS], ["1 day", 24 * HOUR_MS], ["2 days", 48 * HOUR_MS], ["3 days", 72 * HOUR_MS], ["7 days", 168 * HOUR_MS],
];

export const lengthField = (...first) => field("Duration", "ttl_ms", el("select", {}, ...first,
    ...LENGTHS.map(([name, ms]) => el("option", { value: ms, selected: first.length === 0 && ms === HOUR_MS }, name))));

export const putFreeze = (scope, body) => ask("PUT", `/freezes/${encodeURIComponent(scope)}`, body);

export const putDrain = (host, body) => ask("PUT", `/hosts/${encodeURIComponent(host)}/drain`, body);

export const postRevoke = (id, body) => ask("POST", `/locks/${encodeURIComponent(id)}/revoke`, body);

/** A DELETE has no body, so headers say who and why. */
export const remove = (path, { actor, reason }) =>
    ask("DELETE", path, null, { ...OWN_ORIGIN, "Baton-Actor": encodeURIComponent(actor), "Baton-Reason": encodeURIComponent(reason) });

/** `remaining` is what is left of the lock in milliseconds; without an end there is nothing to wait for, forced or not. */
export function askRevoke(lock, remaining, done) {
    const isEndless = remaining === Infinity;
    const force = el("input", { type: "checkbox", name: "force", id: "force" });
    const warning = el("p", { class: "warning", id: "force-warning" },
        el("strong", {}, "The lock is freed immediately. "),
        isEndless ? `It never expires. If ${lock.holder} has not finished, the next host will run concurrently. `
            : `If the job still runs on ${lock.holder}, a second one can run concurrently. `,
        "First check that its process has exited or the host is off.");
    const { button } = question(`Revoke ${lock.schedule_id}`, {
        content: [
            !isEndless && el("p", {}, `${lock.holder} can no longer renew. An agent or baton run then stops the job, but a script keeps running. `,
                `The lock stays held until it is released or expires (in ${countdown(remaining)}).`),
            ...whoAndWhy(),
            !isEndless && el("div", { class: "choice" }, force,
                el("label", { for: "force" }, `Force: free it now. I know that the job on ${lock.holder} is dead.`)),
            warning,
        ],
        verb: "Revoke",
        isDanger: true,
        act: async ({ actor, reason }) => {
            const body = { actor, reason, token: lock.token, force: force.checked };
            await postRevoke(lock.schedule_id, body);
            done();
        },
    });
    const look = () => {
        const isAtOnce = isEndless || force.checked;
        warning.hidden = !isAtOnce;
        button.textContent = isAtOnce ? "Revoke and free it now" : "Revoke";
    };
    force.setAttribute("aria-describedby", "force-warning");
    force.addEventListener("change", look);
    look();
}

export function askResume(id, freeze, done) {
    question(`Resume ${id}`, {
        content: [
            el("p", {}, `Paused by ${freeze.actor}${reasonSuffix(freeze.reason)}`),
            freeze.scope.endsWith("*") && el("p", { class: "warning" }, `This ends the pause of ${freeze.scope}, so it resumes every job in that scope.`),
            ...whoAndWhy(false),
        ],
        verb: freeze.scope.endsWith("*") ? `Resume all of ${freeze.scope}` : "Resume",
        act: (values) => remove(`/freezes/${encodeURIComponent(freeze.scope)}`, values).then(done),
    });
}

export function askAck(id, done) {
    question(`Acknowledge ${id}`, {
        content: [
            el("p", {}, "The causes and hosts shown now raise no alert. Any other is a new problem. The job keeps running, and no halt ends."),
            lengthField(el("option", { value: "" }, "Until its next success, for a week at most")),
            ...whoAndWhy(),
        ],
        verb: "Acknowledge",
        act: ({ actor, reason, ttl_ms }) =>
            ask("PUT", `/schedules/${encodeURIComponent(id)}/ack`, { actor, reason, ...(ttl_ms && { ttl_ms: Number(ttl_ms) }) }).then(done),
    });
}

export function askUnack(id, done) {
    question(`End the acknowledgement of ${id}`, {
        content: [el("p", {}, "Its problem counts again, and is notified."), ...whoAndWhy(false)],
        verb: "End the acknowledgement",
        act: (values) => remove(`/schedules/${encodeURIComponent(id)}/ack`, values).then(done),
    });
}

export function askStop({ id, job }, done) {
    const name = encodeURIComponent(id);
    question(`Stop ${id}`, {
        content: [
            el("p", {}, "Revokes the lock wherever the job runs, and the run counts as failed. The agent and baton run then end the job. ",
                "A script keeps running until you end it on its host."),
            el("p", {}, "No other host starts this firing. If it is still waiting, it is cancelled."),
            job.constraints?.on_error === "stop" && el("p", { class: "warning" },
                "A stopped run halts the job until that host succeeds or you end the halt."),
            ...whoAndWhy(),
        ],
        verb: "Stop",
        isDanger: true,
        act: ({ actor, reason }) => ask("POST", `/schedules/${name}/stop`, { actor, reason }).then(done),
    });
}

/** What would keep a triggered firing from starting now, as far as the job's status tells. */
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
    if (job?.state === "no_host" || (job?.hosts?.length < LISTED_HOSTS && job.hosts.every(({ state, drained }) => state !== "up" || drained))) {
        return "No host of this job is up and undrained.";
    }
    return job?.holders.length > 0 && "The job is running.";
}

/** How to start a job that has no agent. Status names no kind of client for a rolling job, or for one that has never run. */
function manualStart(job, instant) {
    const where = isRolling(job) ? "on each host that should run it" : "on one host";
    if (job.scripted) {
        return `No agent has this job, so start its script ${where} afterwards.`;
    }
    const mayHaveScript = isRolling(job) || !(job.last_success_at || job.recent.some(({ token }) => token));
    const script = instant ? " A script misses this rerun unless it sends \"reruns\": true in JSON." : " If the job has a script instead, start that.";
    return `No agent has this job, so run its baton run line ${where} afterwards, with --occurrence and the trigger’s name from the history.${mayHaveScript ? script : ""}`;
}

/** Returns a function that sends the trigger. Calling it again after a timeout opens no second firing. */
export function triggerOnce(id) {
    const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
    return (body) => ask("POST", `/schedules/${encodeURIComponent(id)}/trigger`, body, { ...OWN_ORIGIN, "Idempotency-Key": key });
}

/** `job` is null if the cluster has no status. `firing` is the instant to rerun, and `host` one host of a rolling job. */
export function askTrigger({ id, job, timetable }, done, firing, host) {
    const instant = job?.scripted ? undefined : firing; // a script takes a plain trigger, but no rerun
    const obstacle = obstacleOf(job, host);
    const target = host ? `${id}@${host}` : id;
    const send = triggerOnce(target);
    const runner = host ?? (isRolling(job) ? "every host of the job" : job?.agentless ? "one host" : "one of the job’s agents");
    question(`Rerun ${target}`, {
        content: [
            el("p", {}, `Triggers an extra firing now, which ${runner} runs. Past and planned firings stay as they are.`),
            job?.agentless && el("p", { class: "warning" }, manualStart(job, instant)),
            instant && el("p", {}, `It repeats the firing of ${moment(instant)}: the job gets that instant as BATON_PLANNED_AT.`),
            obstacle && el("p", { class: "warning" },
                `${obstacle} The firing is missed unless it can start within ${duration(timetable?.window_ms ?? HOUR_MS)}.`),
            ...whoAndWhy(),
        ],
        verb: "Rerun",
        act: ({ actor, reason }) => send({ actor, reason, rerun_of: instant }).then(done),
    });
}

export function askDrain(host, done) {
    question(`Drain ${host}`, {
        content: [
            el("p", {}, "The host gets no new locks, so other hosts take its firings, and rolling jobs go on without it. Jobs that run there finish."),
            lengthField(el("option", { value: "" }, "Until it is undrained")),
            ...whoAndWhy(),
        ],
        verb: "Drain",
        act: ({ actor, reason, ttl_ms }) => putDrain(host, { actor, reason, ...(ttl_ms && { ttl_ms: Number(ttl_ms) }) }).then(done),
    });
}

export function askUndrain(host, done) {
    question(`Undrain ${host}`, {
        content: [el("p", {}, "The host can start jobs again immediately."), ...whoAndWhy(false)],
        verb: "Undrain",
        act: (values) => remove(`/hosts/${encodeURIComponent(host)}/drain`, values).then(done),
    });
}

export function askForget(host, done) {
    question(`Forget ${host}`, {
        content: [el("p", {}, "Removes the host’s agents that are not up, and their declarations. No lock ends. An agent that starts again reappears."),
            ...whoAndWhy(false)],
        verb: "Forget",
        isDanger: true,
        act: (values) => remove(`/hosts/${encodeURIComponent(host)}`, values).then(done),
    });
}
