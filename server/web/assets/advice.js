// A problem's advised actions in the service's order, and below them the alternative. What the page cannot do is shown as a command.
import { adminOnly } from "./dialog.js";
import { el } from "./dom.js";
import { offerFor } from "./verbs.js";

/** @typedef {import("./verbs.js").AdvisedAction} AdvisedAction */

const STEPS = 4; // the later ones move up as these are done

/** @param {import("./verbs.js").Link} link */
function linkTo({ label, href, part }) {
    const click = (/** @type {Event} */ event) => {
        if (part && location.hash === href) {
            event.preventDefault();
            document.querySelector(part)?.scrollIntoView({ block: "center" });
        }
    };
    return el("a", { href, "data-part": part, on: { click } }, label);
}

/**
 * @param {AdvisedAction} action
 * @param {{command: string, isFirst: boolean, done: () => void}} step
 */
function control(action, { command, isFirst, done }) {
    const offer = offerFor(action);
    if (!offer) {
        return null;
    }
    if ("href" in offer) {
        return linkTo(offer);
    }
    const click = () => /** @type {typeof offer} */ (offerFor(action)).open(done); // a new offer, since a trigger's key serves one dialog
    return el("button", { type: "button", class: isFirst && !offer.isRisky && "primary", title: command, ...adminOnly(), on: { click } }, `${offer.label}…`);
}

/**
 * @param {import("./problems.js").Entry} entry
 * @param {() => void} done called after an action
 */
export function advice({ next, actions, alternative, alternative_action: other }, done) {
    const steps = next.slice(0, STEPS).map((command, position) => el("span", {}, position > 0 && "then ",
        control(actions[position], { command, isFirst: position === 0, done }) ?? el("code", {}, command)));
    const otherControl = alternative && other && control(other, { command: alternative, isFirst: false, done });
    return (steps.length > 0 || alternative) && el("div", { class: "advice" },
        steps.length > 0 && el("div", {}, ...steps, next.length > STEPS && `and ${next.length - STEPS} more`),
        alternative && el("div", {}, otherControl ? [el("span", {}, `${other.purpose}:`), otherControl] : alternative));
}
