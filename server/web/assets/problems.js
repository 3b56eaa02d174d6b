// The problems and notes of GET /status, as items of the banner.
import { advice } from "./advice.js";
import { el } from "./dom.js";
import { jobLink, readLocal } from "./status.js";

/**
 * @typedef {object} Entry
 * @property {string} kind
 * @property {string | null} name
 * @property {string} code
 * @property {string} text
 * @property {string[]} jobs
 * @property {string[]} hosts
 * @property {string[]} next
 * @property {string} [alternative]
 * @property {import("./verbs.js").AdvisedAction[]} actions one for each of `next`
 * @property {import("./verbs.js").AdvisedAction} [alternative_action]
 * @property {boolean} acknowledged
 */

/** @typedef {{problems: Entry[], notes: Entry[], truncated: boolean, restored: boolean}} Problems */

const JOBS_READ = 100;
const SHOWN = 8; // of each list, and of the jobs of one entry

/** @returns {Promise<Problems>} */
export async function readProblems() {
    const page = await readLocal("/status", { state: "no_host,stuck,failing", limit: JOBS_READ });
    return { problems: page.problems, notes: page.notes, truncated: page.truncated === true, restored: page.restored };
}

/** @param {Entry} entry */
function subject({ kind, name, text }) {
    if (name === null || (kind === "cluster" && text.startsWith(`${name} `))) {
        return [];
    }
    if (kind === "job") {
        return [name.endsWith("*") ? name : jobLink(name), ": "];
    }
    return kind === "host" ? [el("a", { href: "#hosts" }, `Host ${name}`), ": "] : [`${name}: `];
}

/** @param {Entry} entry */
function describe(entry) {
    const others = entry.jobs.filter((id) => entry.kind !== "job" || id !== entry.name);
    return [
        ...subject(entry),
        entry.text,
        ...others.slice(0, SHOWN).flatMap((id, position) => [position === 0 ? " Affects " : ", ", jobLink(id)]),
        others.length > SHOWN && ` and ${others.length - SHOWN} more`,
        others.length > 0 && ".",
    ];
}

/**
 * Each item is a CSS class, and then its content.
 * @param {Problems} status
 * @param {(entry: Entry) => boolean} isWanted
 * @param {() => void} done called after an action
 */
export function problemItems({ problems, notes, truncated }, isWanted, done) {
    const open = problems.filter((entry) => isWanted(entry) && !entry.acknowledged);
    /** @type {[Entry[], string, string][]} */
    const lists = [
        [open.filter((entry) => entry.kind !== "job"), "bad", ""],
        [open.filter((entry) => entry.kind === "job"), "bad", ""],
        [problems.filter((entry) => isWanted(entry) && entry.acknowledged), "warn", "Acknowledged: "],
        [notes.filter(isWanted), "warn", "Note: "],
    ];
    const items = lists.flatMap(([entries, style, lead]) => entries.slice(0, SHOWN).map((entry) => [style, lead, ...describe(entry), " ", advice(entry, done)]));
    const hasMore = lists.some(([entries]) => entries.length > SHOWN) || (truncated && items.length > 0);
    return hasMore ? [...items, ["warn", "There is more: see ", el("code", {}, "baton status --all"), "."]] : items;
}
