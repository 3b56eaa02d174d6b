// The check that an action applies to what the reader saw. Most requests act on whatever is there when they arrive. So a dialog
// shows its subject, reads the subject again just before the request, and sends nothing if the two differ.
import { question } from "./dialog.js";
import { bounded, el, loading, put } from "./dom.js";

/**
 * The subject of an action, at one time.
 * @typedef {object} Sight
 * @property {unknown} identity changes if the subject does. It has no computed instant, because those drift with the cluster's clock.
 * @property {string[]} lines describe the subject
 * @property {string | false} [refusal] why the action must not be taken at all
 */

/**
 * @template {Sight} S
 * @typedef {object} Subject
 * @property {(values: any) => Promise<S | null>} look reads the subject, given the form's values; null if there is nothing to act on
 * @property {string} [gone] what to say then
 * @property {S | null} [seen] the subject as the page shows it; without this, the dialog reads it on opening
 * @property {(shown: S, current: S, isRepeated: boolean) => boolean} [isSame] `isRepeated`: the dialog has already refused once
 */

const CHANGED = "Nothing was done, because you have not seen the current state. Read it above, and confirm again to go on.";

/** @type {(a: Sight, b: Sight) => boolean} */
export const haveSameIdentity = (a, b) => JSON.stringify(a.identity) === JSON.stringify(b.identity);

/**
 * @template {Sight} S
 * @param {string} title
 * @param {Subject<S>} subject
 * @param {{content: unknown[], verb: string, dismissal?: string, isDanger?: boolean, act: (values: any, shown: S) => Promise<unknown>}} dialog
 *     as for `question`
 * @param {() => void} done
 */
export function confirmAction(title, { look, gone, seen, isSame = haveSameIdentity }, dialog, done) {
    const place = el("div", { class: "sight", "aria-live": "polite" }, loading());
    /** @type {S | null} */
    let shown = null;
    let isRepeated = false;
    const show = (/** @type {S | null} */ sight) => {
        shown = sight;
        put(place, ...(sight?.lines ?? [gone]).map((line) => el("p", {}, bounded(line))));
    };
    const act = async (/** @type {object} */ values) => {
        const current = await look(values);
        if (current === null) {
            return gone;
        }
        if (current.refusal || shown === null || !isSame(shown, current, isRepeated)) {
            isRepeated = true;
            show(current);
            throw new Error(current.refusal || CHANGED);
        }
        return dialog.act(values, shown);
    };
    const { button } = question(title, { ...dialog, content: [place, ...dialog.content], act: (/** @type {object} */ values) => act(values).finally(done) });
    if (seen !== undefined) {
        show(seen);
        return;
    }
    button.disabled = true;
    look({}).then(show, (problem) => put(place, el("p", { class: "error" }, problem.message))).finally(() => {
        button.disabled = false;
    });
}
