// What the dialogs for jobs, hosts and nodes act on: how to read it, how to describe it, and what counts as a change (confirm.js).
import { find, readCurrent } from "./api.js";
import { moment } from "./clock.js";
import { haveSameIdentity } from "./confirm.js";
import { problemText } from "./firings.js";
import { describeDrain, nameSome } from "./holders.js";
import { findJob, findJobOfMember, isRolling, JOB_STATES } from "./status.js";

/** @typedef {import("./confirm.js").Sight} Sight */
/** @typedef {import("./confirm.js").Subject<Sight>} Subject */
/** @typedef {import("./hosts.js").Host} Host */
/** @typedef {import("./status.js").Job} Job */

const READS_AT_ONCE = 20;

/** @param {Job} job */
const newestToken = ({ recent, holders }) => Math.max(0, ...[...recent, ...holders].map(({ token }) => token ?? 0));

/**
 * @template {Sight} S
 * @param {string} id
 * @param {(job: Job) => S | null} sightOf
 */
const lookAtJob = (id, sightOf) => () => findJob(id, readCurrent).then((job) => (job ? sightOf(job) : null));

// ---- jobs ----

/** @param {Job} job */
function workSight(job) {
    const { holders, recent, round } = job;
    const open = holders.length > 0 && !isRolling(job) ? [] : recent.filter((firing) => firing.state === "open" && !firing.ahead);
    const waiting = new Map([...open, ...(round?.waiting ? [round] : [])].map((firing) => [firing.occurrence, moment(firing.planned_at)]));
    return holders.length + waiting.size === 0 ? null : {
        identity: [holders.map(({ token }) => token).sort(), [...waiting.keys()].sort()],
        round: round?.occurrence,
        lines: [
            holders.length > 0 && `Running on ${nameSome(holders.map((run) => `${run.holder} since ${moment(run.started_at)}`))}.`,
            waiting.size > 0 && `Waiting: the ${isRolling(job) ? "round" : "firing"} of ${nameSome([...waiting.values()])}.`,
        ].filter((line) => line !== false),
    };
}

/**
 * The runs and firings that a stop ends. The turns of a round can change faster than anybody reads. So once the reader has been told
 * of a change, only another round counts.
 * @param {string} id
 * @returns {import("./confirm.js").Subject<NonNullable<ReturnType<typeof workSight>>>}
 */
export const workOf = (id) => ({
    look: lookAtJob(id, workSight),
    gone: "The job is no longer running or waiting, so there is nothing to stop.",
    isSame: (shown, current, isRepeated) => haveSameIdentity(shown, current) || (isRepeated && shown.round !== undefined && shown.round === current.round),
});

/** @param {Job} job */
function acknowledgementSight({ acknowledgement: ack }) {
    return ack ? { identity: [ack.actor, ack.reason, ack.at], lines: [`Acknowledged by ${ack.actor}: “${ack.reason}”.`] } : null;
}

/** @type {(job: Job) => Subject} */
export const acknowledgementOf = (job) => ({
    seen: acknowledgementSight(job), look: lookAtJob(job.id, acknowledgementSight), gone: "The acknowledgement has already ended.",
});

/** @param {Job} job */
function problemSight(job) {
    const { state, cause, failed_hosts: failed = [], problems = [] } = job;
    const hosts = [...new Set([cause?.holder ?? [], failed, ...problems.map((entry) => entry.hosts)].flat())].sort();
    const ack = acknowledgementSight(job);
    return JOB_STATES[state] === "bad" && cause ? {
        identity: [cause.code, hosts, ack?.identity],
        lines: [cause.text, ...(hosts.length > 1 ? [`Hosts: ${nameSome(hosts)}.`] : []), ...(ack?.lines ?? [])],
    } : null;
}

/** @type {(job: Job) => Subject} */
export const problemOf = (job) => ({
    seen: problemSight(job), look: lookAtJob(job.id, problemSight), gone: "The job has no problem any more, so there is nothing to acknowledge.",
});

/**
 * The failure of one host of a rolling job.
 * @param {string} id
 * @param {string} host "" for whichever host has failed
 * @returns {import("./confirm.js").Subject<Sight & {member: string}>}
 */
export function failureOf(id, host) {
    const look = async () => {
        const job = host ? undefined : await findJob(id, readCurrent);
        for (const name of [host, job?.halt?.host, job?.cause?.holder].filter(Boolean)) {
            const member = `${id}@${name}`;
            /** @type {Job | null} */
            const status = await find(`/status/${encodeURIComponent(member)}`);
            if (status?.host_failed) {
                const { last_problem: problem, holders: [retry] } = status;
                const failure = problem ? `${moment(problem.at)}: ${problemText({ ...problem, host: name ?? "" })}.` : `The job has failed on ${name}.`;
                return { member, identity: [member, newestToken(status)], lines: [failure, ...(retry ? [`${name} is running the job again.`] : [])] };
            }
        }
        return null;
    };
    return { look, gone: `The halt${host && ` by ${host}`} has already ended.` };
}

/**
 * Whether the job is still in use, which speaks against removing it.
 * @param {string} id
 * @returns {Subject}
 */
export const useOf = (id) => ({
    look: async () => {
        const job = await findJobOfMember(id) ? await find(`/status/${encodeURIComponent(id)}`) : await findJob(id, readCurrent);
        /** @type {Job} */
        const { hosts = [], recent } = job ?? { recent: [] };
        const agents = hosts.filter(({ state }) => state !== null).map(({ name, state }) => `${name} (${state})`);
        const run = recent.find((firing) => firing.started_at);
        return {
            identity: [agents, job && newestToken(job)],
            lines: [agents.length > 0 ? `Agents have ${id} on ${nameSome(agents)}.` : `No agent has ${id}.`,
                ...(run ? [`Its last run started on ${run.holder} at ${moment(run.started_at)}.`] : [])],
        };
    },
});

/** @type {(id: string, token: number) => Subject} */
export const grantOf = (id, token) => ({
    look: async () => {
        /** @type {{holders: import("./job.js").Lock[]}} */
        const { holders } = await readCurrent(`/locks/${encodeURIComponent(id)}`);
        const lock = holders.find((one) => one.token === token);
        return lock ? { identity: token, lines: [`Held by ${lock.holder} since ${moment(lock.acquired_at)}.`] } : null;
    },
    gone: "That lock has already ended, so there is nothing to revoke.",
});

// ---- hosts and nodes ----

/** @type {(name: string) => Promise<Host | null>} */
const findHost = (name) => find(`/hosts/${encodeURIComponent(name)}`);

/** @param {Host["drain"] | undefined} drain */
const drainSight = (drain) => (drain ? { identity: [drain.actor, drain.reason, drain.created_at], lines: [describeDrain(drain)] } : null);

/**
 * The drain that a new one would replace. The page offers a drain only for a host that has none.
 * @param {string} name
 * @returns {Subject}
 */
export function replacedDrainOf(name) {
    const none = { identity: null, lines: [] };
    const look = async () => {
        const old = drainSight((await findHost(name))?.drain);
        return old ? { ...old, lines: [...old.lines, "Your drain replaces that one."] } : none;
    };
    return { seen: none, look };
}

/** @type {(name: string, seen?: Host) => Subject} */
export const drainOf = (name, seen) => ({
    seen: seen && drainSight(seen.drain),
    look: async () => drainSight((await findHost(name))?.drain),
    gone: `The drain of ${name} has already ended.`,
});

/** @param {Host | null} host */
function absenceSight(host) {
    const agents = host?.agents.map(({ name, state }) => `${name} (${state})`) ?? [];
    const drain = drainSight(host?.drain);
    return { identity: [agents, drain?.identity], lines: [`Its agents: ${nameSome(agents) || "none"}.`, ...(drain?.lines ?? [])] };
}

/**
 * The agents and the drain of a host that is given up.
 * @type {(name: string) => Subject}
 */
export const absenceOf = (name) => ({ look: () => findHost(name).then(absenceSight) });

/**
 * The jobs that have no host left once this host is forgotten.
 * @param {Host | null} host
 */
async function readOrphans(host) {
    const ids = [...host?.jobs ?? []];
    const readJob = async (/** @type {string} */ id) => await findJob(id) ?? findJob(await findJobOfMember(id) ?? id);
    const jobs = [];
    while (ids.length > 0) {
        jobs.push(...await Promise.all(ids.splice(0, READS_AT_ONCE).map(readJob)));
    }
    return jobs.flatMap((job) => (job?.hosts?.every(({ name, state }) => name === host?.name && state !== "up") ? [job.id] : []));
}

/** @type {(name: string) => Subject} */
export const remainsOf = (name) => ({
    look: async () => {
        const host = await findHost(name);
        const { identity, lines } = absenceSight(host);
        const orphans = await readOrphans(host);
        const warning = `No other host has ${orphans.join(", ")}. Such a job stays a problem until another host has it, or you remove it on its page.`;
        return { identity: [identity, orphans], lines: orphans.length > 0 ? [...lines, warning] : lines };
    },
});

/** @type {(name: string) => Subject} */
export const nodeOf = (name) => ({
    look: async () => {
        /** @type {{nodes: {name: string, raft: string, reachable: boolean}[]}} */
        const { nodes } = await readCurrent("/cluster");
        const node = nodes.find((one) => one.name === name);
        return node ? { identity: [node.raft, node.reachable], lines: [`${name}, at ${node.raft}, is ${node.reachable ? "reachable" : "unreachable"}.`] } : null;
    },
    gone: `${name} has already left the cluster.`,
});
