// The dialogs that end a pause or cancel a plan.
import { remove } from "./actions.js";
import { find, where } from "./api.js";
import { zonedMoment } from "./clock.js";
import { confirmAction } from "./confirm.js";
import { adminOnly, whoAndWhy } from "./dialog.js";
import { el } from "./dom.js";
import { describePause, describePlan, findPause, identityOf } from "./pausing.js";

/** @typedef {import("./pausing.js").PlannedPause} PlannedPause */
/** @typedef {import("./pausing.js").ListedPause & {begun_plans?: PlannedPause[]}} Freeze */

/**
 * A scope has one freeze, so a plan that begins during a pause merges with it, and the freeze names only one of the two.
 * @param {Freeze} freeze
 */
function sightOf(freeze) {
    const { scope, actor, reason, begun_plans: plans = [] } = freeze;
    const isOfRestore = scope === "*" && actor === "batond";
    const lead = isOfRestore ? "A planned pause has begun, and stays in force." : "Resuming also ends a planned pause that has begun.";
    return {
        identity: [identityOf(freeze), plans],
        lines: [
            describePause(freeze),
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
    const look = () => find(path).then((freeze) => freeze && sightOf(freeze));
    confirmAction(`Resume ${scope}`, { look, gone: `The pause of ${scope} has already ended.` }, {
        content: [isPrefix && el("p", { class: "warning" }, `This ends the pause of ${scope}, so it resumes every job in that scope.`), ...whoAndWhy(false)],
        verb: isPrefix ? `Resume all of ${scope}` : "Resume",
        act: (who) => remove(path, who),
    }, done);
}

/**
 * @param {PlannedPause} pause
 * @param {() => void} done
 */
function askCancel({ scope, starts_at }, done) {
    const look = async () => {
        const plan = await findPause(scope, starts_at);
        return plan ? { identity: identityOf(plan), lines: [describePlan(plan)] } : null;
    };
    confirmAction(`Cancel the planned pause of ${scope}`, { look, gone: "This pause is no longer planned. It has begun, or somebody has cancelled it." }, {
        content: [scope.endsWith("*") && el("p", { class: "warning" }, `This cancels the pause for every job in ${scope}.`), ...whoAndWhy(false)],
        verb: "Cancel the pause",
        dismissal: "Keep it",
        act: (who) => remove(where(`/freezes/${encodeURIComponent(scope)}`, { starts_at }), who),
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

/**
 * @param {string} scope
 * @param {() => void} done
 */
export const resumeButton = (scope, done) => el("button", {
    type: "button", "aria-label": `Resume ${scope}`, ...adminOnly(), on: { click: () => askResume(scope, done) },
}, "Resume…");
