// What the page offers for each verb of server/problems/advice.h: a dialog that does what the subcommand does, or a link to what it shows.
import { askDrain, askForget, askPurge, askUndrain, postRevoke, putDrain, remove, schedulePath } from "./actions.js";
import { where } from "./api.js";
import { moment } from "./clock.js";
import { confirmAction } from "./confirm.js";
import { whoAndWhy } from "./dialog.js";
import { el } from "./dom.js";
import { firingsOf, triggerOnce } from "./rerun.js";
import { jobUrl } from "./status.js";
import { absenceOf, failureOf, grantOf, nodeOf, useOf } from "./subjects.js";
import { askResume } from "./unpausing.js";

/** @typedef {{verb: string, job?: string, host?: string, options: {name: string, value: string | null}[], purpose?: string}} AdvisedAction */
/** @typedef {{job: string, host: string, id: string, options: Record<string, string>}} Arguments `id` is JOB or JOB@HOST; a flag's value is "" */
/** @typedef {{label: string, open: (done: () => void) => void, isRisky?: boolean}} Button */
/** @typedef {{label: string, href: string, part?: string}} Link `part` selects what to show if that page is open already */

/**
 * @template {import("./confirm.js").Sight} S
 * @param {import("./confirm.js").Subject<S>} subject
 * @param {object} dialog
 * @param {string} dialog.label of the button, and the dialog's title
 * @param {string} dialog.verb of the button that confirms
 * @param {(string | false)[]} dialog.text
 * @param {string | false} [dialog.warning]
 * @param {boolean} [dialog.needsActor] otherwise the token's name will do, which saves typing on a phone
 * @param {(who: {actor: string, reason: string}, shown: S) => Promise<unknown>} dialog.send may return a sentence on why nothing was done
 * @returns {Button}
 */
function confirmed(subject, { label, verb, text, warning = false, needsActor = false, send }) {
    const isRisky = warning !== false;
    const open = (/** @type {() => void} */ done) => confirmAction(label, subject, {
        content: [el("p", {}, text.filter(Boolean).join(" ")), isRisky && el("p", { class: "warning" }, warning), ...whoAndWhy(needsActor)],
        verb,
        isDanger: isRisky,
        act: send,
    }, done);
    return { label, open, isRisky };
}

/** @param {Arguments} action */
function trigger({ job, host, id, options }) {
    const remaining = "remaining" in options;
    const force = "force" in options;
    const seen = "seen" in options ? Number(options.seen) : undefined;
    const hosts = remaining ? "the remaining hosts" : host;
    const send = triggerOnce(id);
    return confirmed({ ...firingsOf(id), ...(seen !== undefined && { isSame: () => true }) }, { // the node checks `seen_token`
        label: hosts ? `Rerun ${job} on ${hosts}` : `Rerun ${job}`,
        verb: "Rerun",
        text: [
            seen === undefined ? "Triggers an extra firing now."
                : "Triggers an extra firing now, unless the job is running, has succeeded meanwhile, or has a newer trigger that still waits. "
                    + "If another rerun has failed meanwhile, the job runs again.",
            remaining && "Only the hosts that have not succeeded in the newest round run it.",
            Boolean(hosts) && "If a failed host succeeds, the hosts that wait for it follow. Withdraw a bad update first.",
            "firing" in options && `It repeats the firing of ${moment(options.firing)}.`,
            "wait" in options && "Wait until it has succeeded before you take the next step.",
        ],
        warning: force && "The job runs although it is paused. First check why it was paused.",
        send: ({ actor, reason }) => send({
            actor: actor || null, reason: reason || null, rerun_of: options.firing, remaining, force: force || undefined, seen_token: seen,
        }),
    });
}

/** @type {(action: Arguments) => Button} */
const unfreeze = ({ id }) => ({ label: id.endsWith("*") ? `Resume all of ${id}` : `Resume ${id}`, open: (done) => askResume(id, done) });

/** @param {Arguments} action */
const endHalt = ({ job, host, id }) => confirmed(failureOf(job, host), {
    label: `End the halt of ${id}`,
    verb: "End the halt",
    text: ["Ends the halt that this failure caused. Hosts that wait for their turn start within seconds."],
    warning: "The job may fail on the next host too. First check that the failed host is healthy.",
    send: (who, { member }) => remove(`${schedulePath(member)}/halt`, who), // `holder` would also excuse a retry that is still running
});

/** @param {Arguments} action */
const leaveOut = ({ job, options: { without: host } }) => confirmed(absenceOf(host), {
    label: `Resume ${job} without ${host}`,
    verb: "Drain and resume",
    text: [`Drains ${host} and ends its halt. It runs no job until you undrain it. A lock that it still holds keeps its slot until it expires.`],
    warning: `First check that ${job} did not take ${host} down: the other hosts run it next.`,
    send: async (who) => {
        await putDrain(host, { actor: who.actor || null, reason: who.reason || `${job} was resumed without it` });
        await remove(where(`${schedulePath(job)}/halt`, { holder: host }), who);
    },
});

/** @param {Arguments} action */
function resume(action) {
    if ("without" in action.options) {
        return leaveOut(action);
    }
    return "halt" in action.options ? endHalt(action) : unfreeze(action);
}

/** @param {Arguments} action */
function revoke({ id, options }) {
    const force = "force" in options;
    const token = Number(options.token);
    return confirmed(grantOf(id, token), {
        label: force ? `Free the lock of ${id} now` : `Revoke the lock of ${id}`,
        verb: "Revoke",
        text: [force ? "The lock is freed immediately."
            : "Its host can no longer renew. The lock stays held until it is released or expires; one without an expiry is freed at once."],
        warning: force ? "If the job still runs, a second one can run concurrently. First check that its process has exited or the host is off."
            : "An agent or baton run kills the job, which may leave its work half done. A script keeps running until you end it on its host.",
        needsActor: true,
        send: (who) => postRevoke(id, { ...who, token, force }),
    });
}

/** @param {Arguments} action */
function removeSchedule({ id, options }) {
    if ("purge" in options) {
        return { label: `Remove ${id} and its history`, open: (/** @type {() => void} */ done) => askPurge(id, done), isRisky: true };
    }
    if ("timetable" in options) {
        return confirmed(useOf(id), {
            label: `Remove the timetable of ${id}`,
            verb: "Remove",
            text: ["No more firings are planned until a host declares the timetable again."],
            warning: "No alert will say that it does not run.",
            send: (who) => remove(`${schedulePath(id)}/timetable`, who),
        });
    }
    return confirmed(useOf(id), {
        label: `Remove ${id}`,
        verb: "Remove",
        text: ["Deletes its policy, and the note that no host has the job. Its history stays."],
        send: (who) => remove(schedulePath(id), who),
    });
}

/** @param {Arguments} action */
const removeNode = ({ options: { node } }) => confirmed(nodeOf(node), {
    label: `Remove the node ${node}`,
    verb: "Remove",
    text: [`${node} leaves the cluster for good.`],
    warning: "Add its replacement first, or the cluster tolerates fewer failures.",
    send: (who) => remove(`/cluster/members/${encodeURIComponent(node)}`, who),
});

/** @type {(verb: string, ask: typeof askDrain) => (action: Arguments) => Button} */
const onHost = (verb, ask) => ({ host }) => ({ label: `${verb} ${host}`, open: (done) => ask(host, done) });

/** @param {Arguments} action */
const showHistory = ({ job }) => ({ label: `Show the history of ${job}`, href: jobUrl(job), part: "#job > :not([hidden]) .stacked" });

/** @param {Arguments} action */
const showDetails = ({ job }) => ({ label: `Show the details of ${job}`, href: jobUrl(job), part: "#job dl" });

/**
 * Each verb's offer, and the options that it knows. `start node` needs a shell, and no view shows what `group get` does.
 * @type {Record<string, [(action: Arguments) => Button | Link, ...string[]] | undefined>}
 */
const VERBS = {
    trigger: [trigger, "firing", "remaining", "force", "wait", "seen"],
    resume: [resume, "halt", "without"],
    unfreeze: [unfreeze],
    revoke: [revoke, "token", "reason", "force"],
    drain: [onHost("Drain", askDrain)],
    undrain: [onHost("Undrain", askUndrain)],
    "host rm": [onHost("Forget", askForget)],
    "schedule rm": [removeSchedule, "purge", "timetable"],
    "member rm": [removeNode, "node"],
    cluster: [() => ({ label: "Show the cluster", href: "#cluster" })],
    freezes: [() => ({ label: "Show the pauses", href: "#cluster", part: "#freezes" })],
    hosts: [() => ({ label: "Show the hosts", href: "#hosts" }), "prefix"],
    firings: [showHistory],
    history: [showHistory],
    runs: [showHistory],
    "schedule get": [showDetails],
    show: [showDetails],
    status: [({ job }) => ({ label: `Show ${job || "all jobs"}`, href: job ? jobUrl(job) : "#" })],
};

/**
 * Null if the page cannot take the action, also if a newer node has added its verb or one of its options.
 * @param {AdvisedAction} action
 */
export function offerFor({ verb, job = "", host = "", options }) {
    const [offer, ...known] = VERBS[verb] ?? [];
    if (offer === undefined || !options.every(({ name }) => known.some((option) => option === name))) {
        return null;
    }
    return offer({ job, host, id: host ? `${job}@${host}` : job, options: Object.fromEntries(options.map(({ name, value }) => [name, value ?? ""])) });
}
