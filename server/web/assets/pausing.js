// The dialogs that set a pause or plan one. They refuse the same mistakes as `baton pause`.
import { lengthField, putFreeze } from "./actions.js";
import { ask, read, readCurrent } from "./api.js";
import { nodeNow, zonedMoment } from "./clock.js";
import { confirmAction, haveSameIdentity } from "./confirm.js";
import { field, whoAndWhy } from "./dialog.js";
import { el, setText } from "./dom.js";
import { reasonSuffix } from "./reasons.js";

/** @typedef {{scope: string, actor: string, reason: string, starts_at: string, expires_at: string}} PlannedPause */
/** @typedef {PlannedPause & {ttl_ms: number, remaining_ms: number, created_at: string}} ListedPause an active one has no `starts_at` */
/** @typedef {{ttl_ms: number, starts_at?: string}} Period */
/** @typedef {{scope: string, start: string, ttl_ms: string, actor: string, reason: string}} Fields */

const DAY_MS = 86400000;

/**
 * Reads every page of the active or the planned pauses.
 * @param {{planned: boolean, prefix?: string}} query
 * @param {(path: string, query: object) => Promise<{freezes: ListedPause[], next: string | null}>} reader
 */
export async function readPauses(query, reader = (path, page) => read(path, page).then(({ value }) => value)) {
    const pauses = [];
    let after = null;
    do {
        const page = await reader("/freezes", { ...query, limit: 1000, after });
        pauses.push(...page.freezes);
        after = page.next;
    } while (after !== null);
    return pauses;
}

/**
 * @param {string} scope
 * @param {string | undefined} start of a plan; undefined for the active pause
 */
export async function findPause(scope, start) {
    const pauses = await readPauses({ planned: start !== undefined, prefix: scope.replace("*", "") }, readCurrent);
    return pauses.find((pause) => pause.scope === scope && pause.starts_at === start);
}

/** @param {ListedPause} pause */
export const identityOf = ({ actor, reason, created_at, ttl_ms }) => [actor, reason, created_at, ttl_ms];

/** @param {ListedPause} pause */
export const describePause = (pause) => `Paused until ${zonedMoment(pause.expires_at)}, by ${pause.actor}${reasonSuffix(pause.reason)}`;

/** @param {PlannedPause} pause */
export const describePlan = (pause) =>
    `From ${zonedMoment(pause.starts_at)} until ${zonedMoment(pause.expires_at)}, by ${pause.actor}${reasonSuffix(pause.reason)}`;

/**
 * A plan of whole days ends at the time of day at which it starts, even if the clocks change in between.
 * @param {Fields} fields
 * @returns {Period}
 */
function periodOf({ start, ttl_ms }) {
    const length = Number(ttl_ms);
    if (start === "") {
        return { ttl_ms: length };
    }
    const from = new Date(start);
    if (from.getTime() <= nodeNow()) {
        throw new Error("The start is in the past. Choose a later time, or clear the start to pause now.");
    }
    const days = length / DAY_MS;
    return {
        ttl_ms: Number.isInteger(days) ? new Date(from).setDate(from.getDate() + days) - from.getTime() : length,
        starts_at: from.toISOString(),
    };
}

/**
 * A prefix always passes, because it also covers jobs that are added later.
 * @param {string} scope
 */
async function requireJob(scope) {
    if (!scope.endsWith("*")) {
        await ask("GET", `/status/${encodeURIComponent(scope)}`).catch((problem) => {
            throw problem.status === 404 ? new Error(`There is no job ${scope}. Check the spelling, or end a prefix with *.`) : problem;
        });
    }
}

/**
 * Whether the scope is a prefix that no job has. Only /timetables lists the single hosts of a rolling job.
 * @param {string} scope
 */
async function isUnmatchedPrefix(scope) {
    if (!/.\*$/.test(scope)) {
        return false;
    }
    const query = { prefix: scope.slice(0, -1), limit: 1 };
    const pages = await Promise.all([read("/status", query), read("/timetables", query)]);
    return pages.every(({ value }) => (value.jobs ?? value.timetables).length === 0 && value.next === null);
}

/**
 * @param {ListedPause} old
 * @param {Period} period of the pause that would replace it
 */
function refusalToShorten(old, { ttl_ms, starts_at }) {
    const [state, remedy] = starts_at ? ["already has a pause planned from that time", "cancel"] : ["is already paused", "end"];
    return (starts_at ? old.ttl_ms : old.remaining_ms) > ttl_ms
        && `${old.scope} ${state} until ${zonedMoment(old.expires_at)}, by ${old.actor}${reasonSuffix(old.reason)}. `
        + `Your pause would shorten that one, so nothing was changed. You can ${remedy} the longer pause under “Pauses” in “Cluster and locks”.`;
}

/**
 * A new pause replaces the scope's active pause, and a new plan replaces the scope's plan with the same start.
 * @param {ListedPause | undefined} old
 * @returns {import("./confirm.js").Sight}
 */
function replacementSight(old) {
    if (old === undefined) {
        return { identity: null, lines: [] };
    }
    const pause = old.starts_at ? "A plan with this start" : "A pause without a start";
    return {
        identity: [old.scope, identityOf(old)],
        lines: [`${pause} replaces the one by ${old.actor}${reasonSuffix(old.reason)}`, `That pause of ${old.scope} lasts until ${zonedMoment(old.expires_at)}.`],
    };
}

/**
 * @param {string} title
 * @param {{content: unknown[], scope?: string, old?: ListedPause}} dialog without `scope`, its content has a field for that
 * @param {() => void} done
 */
function askToSet(title, { content, scope: fixed, old }, done) {
    const look = async (/** @type {Fields} */ fields) => {
        const period = periodOf(fields);
        await requireJob(fixed ?? fields.scope);
        const current = await findPause(fixed ?? fields.scope, period.starts_at);
        return { ...replacementSight(current), refusal: current && refusalToShorten(current, period) };
    };
    confirmAction(title, { seen: replacementSight(old), look, isSame: (shown, current) => current.identity === null || haveSameIdentity(shown, current) }, {
        content: [...content, ...pauseFields()],
        verb: "Pause",
        act: (/** @type {Fields} */ fields) => putFreeze(fixed ?? fields.scope, { actor: fields.actor, reason: fields.reason, ...periodOf(fields) }),
    }, done);
}

const pauseFields = () => [
    field("Start", "start", el("input", { type: "datetime-local", max: "9999-01-01T00:00" }),
        `Leave it empty to pause now. The time zone is ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`),
    lengthField(),
    ...whoAndWhy(),
];

/** The field for the scope, which warns of a prefix that matches no job. */
function scopeField() {
    const input = el("input", {
        required: true, maxlength: 257, pattern: "\\*|[A-Za-z0-9][A-Za-z0-9._:@~\\-]*\\*?",
        autocomplete: "off", spellcheck: "false", title: "*, a job, or a prefix followed by *",
    });
    const warning = el("p", { class: "warning", role: "status" });
    input.addEventListener("input", async () => {
        const scope = input.value;
        const isUnmatched = input.validity.valid && await isUnmatchedPrefix(scope).catch(() => false);
        if (input.value === scope) {
            setText(warning, isUnmatched ? `${scope} matches no job. It would pause only jobs that are added later.` : "");
        }
    });
    return [field("Scope", "scope", input, "A job, a prefix such as db-*, or * for all jobs."), warning];
}

/** @param {() => void} done */
export function askFreeze(done) {
    askToSet("Pause jobs", { content: [el("p", {}, "No job in the scope starts during the pause. Running jobs continue."), ...scopeField()] }, done);
}

/**
 * @param {{id: string, pauses: ListedPause[]}} job with the active pauses that its page shows
 * @param {() => void} done
 */
export function askPause({ id, pauses }, done) {
    const content = [el("p", {}, "No host starts the job during the pause. A run that has started continues.")];
    askToSet(`Pause ${id}`, { content, scope: id, old: pauses.find(({ scope }) => scope === id) }, done);
}
