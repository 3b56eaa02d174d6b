// What admins do here: stop, acknowledge or remove a job; revoke a lock; drain or forget a host.
import { ask, OWN_ORIGIN } from "./api.js";
import { countdown } from "./clock.js";
import { confirmAction } from "./confirm.js";
import { field, question, whoAndWhy } from "./dialog.js";
import { el } from "./dom.js";
import { acknowledgementOf, drainOf, problemOf, remainsOf, replacedDrainOf, useOf, workOf } from "./subjects.js";

const HOUR_MS = 3600000;
const LENGTHS = [
    ["30 minutes", HOUR_MS / 2], ["1 hour", HOUR_MS], ["2 hours", 2 * HOUR_MS], ["4 hours", 4 * HOUR_MS],
    ["12 hours", 12 * HOUR_MS], ["1 day", 24 * HOUR_MS], ["2 days", 48 * HOUR_MS], ["3 days", 72 * HOUR_MS], ["7 days", 168 * HOUR_MS],
];

export const lengthField = (...first) => field("Duration", "ttl_ms", el("select", {}, ...first,
    ...LENGTHS.map(([name, ms]) => el("option", { value: ms, selected: first.length === 0 && ms === HOUR_MS }, name))));

export const schedulePath = (id) => `/schedules/${encodeURIComponent(id)}`;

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

export function askAck(job, done) {
    confirmAction(`Acknowledge ${job.id}`, problemOf(job), {
        content: [
            el("p", {}, "The causes and hosts shown now raise no alert. Any other is a new problem. The job keeps running, and no halt ends."),
            lengthField(el("option", { value: "" }, "Until its next success, for a week at most")),
            ...whoAndWhy(),
        ],
        verb: "Acknowledge",
        act: ({ actor, reason, ttl_ms }) => ask("PUT", `${schedulePath(job.id)}/ack`, { actor, reason, ...(ttl_ms && { ttl_ms: Number(ttl_ms) }) }),
    }, done);
}

export function askUnack(job, done) {
    confirmAction(`End the acknowledgement of ${job.id}`, acknowledgementOf(job), {
        content: [el("p", {}, "Its problem counts again, and is notified."), ...whoAndWhy(false)],
        verb: "End the acknowledgement",
        act: (values) => remove(`${schedulePath(job.id)}/ack`, values),
    }, done);
}

export function askStop(job, done) {
    confirmAction(`Stop ${job.id}`, workOf(job.id), {
        content: [
            el("p", {}, "Revokes the lock wherever the job runs, and the run counts as failed. The agent and baton run then end the job. ",
                "A script keeps running until you end it on its host."),
            el("p", {}, "No other host starts this firing. If it is still waiting, it is cancelled."),
            job.round && el("p", {}, "If the turn passes on before you confirm, you are asked once more. The round is then stopped on whichever hosts are running."),
            job.constraints?.on_error === "stop" && el("p", { class: "warning" },
                "A stopped run halts the job until that host succeeds or you end the halt."),
            ...whoAndWhy(),
        ],
        verb: "Stop",
        isDanger: true,
        act: ({ actor, reason }) => ask("POST", `${schedulePath(job.id)}/stop`, { actor, reason }),
    }, done);
}

export function askPurge(id, done) {
    confirmAction(`Remove ${id} and its history`, useOf(id), {
        content: [
            el("p", {}, "Deletes its policy, timetable and history. A host that still starts the job brings it back."),
            el("p", { class: "warning" }, "This cannot be undone. Such a host can also run a firing again that has already succeeded."),
            ...whoAndWhy(false),
        ],
        verb: "Remove",
        isDanger: true,
        act: (values) => remove(`${schedulePath(id)}?purge=true`, values),
    }, done);
}

export function askDrain(host, done) {
    confirmAction(`Drain ${host}`, replacedDrainOf(host), {
        content: [
            el("p", {}, "The host gets no new locks, so other hosts take its firings, and rolling jobs go on without it. Jobs that run there finish."),
            lengthField(el("option", { value: "" }, "Until it is undrained")),
            ...whoAndWhy(),
        ],
        verb: "Drain",
        act: ({ actor, reason, ttl_ms }) => putDrain(host, { actor, reason, ...(ttl_ms && { ttl_ms: Number(ttl_ms) }) }),
    }, done);
}

/** `seen` is the host as the page shows it, if it does. */
export function askUndrain(host, done, seen) {
    confirmAction(`Undrain ${host}`, drainOf(host, seen), {
        content: [el("p", {}, "The host can start jobs again immediately."), ...whoAndWhy(false)],
        verb: "Undrain",
        act: (values) => remove(`/hosts/${encodeURIComponent(host)}/drain`, values),
    }, done);
}

export function askForget(host, done) {
    confirmAction(`Forget ${host}`, remainsOf(host), {
        content: [el("p", {}, "Removes the host’s agents that are not up, and their declarations. No lock ends. An agent that starts again reappears."),
            ...whoAndWhy(false)],
        verb: "Forget",
        isDanger: true,
        act: (values) => remove(`/hosts/${encodeURIComponent(host)}`, values),
    }, done);
}
