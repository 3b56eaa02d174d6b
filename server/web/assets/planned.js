// The pauses that are planned and have not begun, earliest first.
import { bounded, el, patch, put, Rows } from "./dom.js";
import { describePlan, readPauses } from "./pausing.js";
import { cancelButton } from "./unpausing.js";

/** @typedef {import("./pausing.js").PlannedPause} PlannedPause */

/** @param {PlannedPause} pause */
const keyOf = (pause) => `${pause.scope} ${pause.starts_at}`;

/** @param {() => void} changed */
function makeRow(changed) {
    const element = el("li");
    return {
        element,
        /** @param {PlannedPause} pause */
        fill: (pause) => patch(element,
            el("span", { class: "scope" }, pause.scope), cancelButton(pause, changed), el("span", { class: "why" }, bounded(describePlan(pause)))),
    };
}

export class PlannedPauses {
    /**
     * @param {HTMLElement} place
     * @param {{changed: () => void}} listeners
     */
    constructor(place, { changed }) {
        const list = el("ul", { class: "freezes" });
        this.place = place;
        this.rows = new Rows(list, () => makeRow(changed));
        put(place, el("h3", {}, "Planned"), list);
    }

    async load() {
        const pauses = await readPauses({ planned: true });
        this.rows.show(pauses, keyOf);
        this.place.hidden = pauses.length === 0;
    }
}
