// The dialogs that end a pause or cancel a plan. A DELETE removes whatever pause the scope has by then, so each of them reads
// the pause again just before, and goes on only if the reader has seen that one.
import { remove } from "./actions.js";
import { ask, where } from "./api.js";
import { zonedMoment } from "./clock.js";
import { adminOnly, question, whoAndWhy } from "./dialog.js";
import { bounded, el, put } from "./dom.js";
import { describePlan, readPauses } from "./pausing.js";
import { reasonSuffix } from "./reasons.js";

/** @typedef {import("./pausing.js").PlannedPause} PlannedPause */
/** @typedef {import("./pausing.js").ListedPause & {created_at: string, begun_plans?: PlannedPause[]}} Freeze */
/** @typedef {{identity: string, lines: string[]}} Sight `identity` changes if the pause does, and `lines` describe it */

/**
 * @param {string} title
 * @param {object} dialog
 * @param {string} dialog.path of the DELETE
 * @param {() => Promise<Sight | null>} dialog.look null if there is no such pause
 * @param {string} dialog.gone what to say then
 * @param {string | false} dialog.warning
 * @param {string} dialog.verb
 * @param {string} [dialog.dismissal]
 * @param {() => void} done
 */
function askToEnd(title, { path, look, gone, warning, verb, dismissal }, done) {
    const place = el("div", { "aria-live": "polite" }, el("p", { class: "quiet" }, "Loading…"));
    /** @type {Sight | null} */
    let shown = null;
    const show = (/** @type {Sight | null} */ sight) => {
        shown = sight;
        put(place, ...(sight?.lines ?? [gone]).map((line) => el("p", {}, bounded(line))));
    };
    const act = async (/** @type {{actor: string, reason: string}} */ who) => {
        const sight = await look();
        if (sight !== null && sight.identity !== shown?.identity) {
            show(sight);
            throw new Error("Nothing was done, because the pause is not the one that you saw. Read it above, and confirm again if it should end.");
        }
        if (sight !== null) {
            await remove(path, who);
        }
        done();
        return sight === null && gone;
    };
    const { button } = question(title, { content: [place, warning && el("p", { class: "warning" }, warning), ...whoAndWhy(false)], verb, dismissal, act });
    button.disabled = true;
    look().then(show, (problem) => put(place, el("p", { class: "error" }, problem.message))).finally(() => {
        button.disabled = false;
    });
}

/**
 * A scope has one freeze, so a plan that begins during a pause merges with it, and the freeze names only one of the two.
 * @param {Freeze} freeze
 * @returns {Sight}
 */
function sightOf({ scope, actor, reason, created_at, ttl_ms, expires_at, begun_plans: plans = [] }) {
    const isOfRestore = scope === "*" && actor === "batond";
    const lead = isOfRestore ? "A planned pause has begun, and stays in force." : "Resuming also ends a planned pause that has begun.";
    return {
        identity: JSON.stringify([actor, reason, created_at, ttl_ms, plans]), // `expires_at` can drift with the cluster's clock
        lines: [
            `Paused until ${zonedMoment(expires_at)}, by ${actor}${reasonSuffix(reason)}`,
            ...plans.filter((plan) => plan.actor !== actor || plan.reason !== reason).map((plan) => `${lead} ${describePlan(plan)}`),
        ],
    };
}

/**
 * @param {string} scope
 * @param {() => void} done
 */
export function askResume(scope, done) {
    const path = `/freezes/${encodeURIComponent(scope)}`;
    const isPrefix = scope.endsWith("*");
    askToEnd(`Resume ${scope}`, {
        path,
        look: () => ask("GET", path).then(({ value }) => sightOf(value), (problem) => (problem.code === "not_found" ? null : Promise.reject(problem))),
        gone: `The pause of ${scope} has already ended.`,
        warning: isPrefix && `This ends the pause of ${scope}, so it resumes every job in that scope.`,
        verb: isPrefix ? `Resume all of ${scope}` : "Resume",
    }, done);
}

/**
 * @param {PlannedPause} pause
 * @param {() => void} done
 */
function askCancel({ scope, starts_at }, done) {
    const look = async () => {
        const plans = await readPauses({ planned: true, prefix: scope.replace("*", "") });
        const plan = plans.find((one) => one.scope === scope && one.starts_at === starts_at);
        return plan ? { identity: JSON.stringify([plan.actor, plan.reason, plan.ttl_ms]), lines: [describePlan(plan)] } : null;
    };
    askToEnd(`Cancel the planned pause of ${scope}`, {
        path: where(`/freezes/${encodeURIComponent(scope)}`, { starts_at }),
        look,
        gone: "This pause is no longer planned. It has begun, or somebody has cancelled it.",
        warning: scope.endsWith("*") && `This cancels the pause for every job in ${scope}.`,
        verb: "Cancel the pause",
        dismissal: "Keep it",
    }, done);
}

/**
 * @param {PlannedPause} pause
 * @param {() => void} done
 */
export const cancelButton = (pause, done) => el("button", {
    type: "button", value: pause.starts_at, "aria-label": `Cancel the pause of ${pause.scope} from ${zonedMoment(pause.starts_at)}`, ...adminOnly(),
    on: { click: () => askCancel(pause, done) },
}, "Cancel…");
