// The pauses that are planned and have not begun, earliest first.
import { read } from "./api.js";
import { zonedMoment } from "./clock.js";
import { el, put, Rows, setText } from "./dom.js";
import { reasonSuffix } from "./reasons.js";

/** @typedef {{scope: string, actor: string, reason: string, starts_at: string, expires_at: string}} PlannedPause */

/** @returns {Promise<PlannedPause[]>} */
async function readAll() {
    const pauses = [];
    let after = null;
    do {
        const { value } = await read("/freezes", { planned: true, after });
        pauses.push(...value.freezes);
        after = value.next;
    } while (after !== null);
    return pauses;
}

/** @param {PlannedPause} pause */
const keyOf = (pause) => `${pause.scope} ${pause.starts_at}`;

/** @param {PlannedPause} first */
function makeRow({ scope }) {
    const details = el("span", { class: "why" });
    return {
        element: el("li", {}, el("span", { class: "scope" }, scope), details),
        /** @param {PlannedPause} pause */
        fill: (pause) => setText(details,
            `From ${zonedMoment(pause.starts_at)} until ${zonedMoment(pause.expires_at)}, by ${pause.actor}${reasonSuffix(pause.reason)}`),
    };
}

export class PlannedPauses {
    /** @param {HTMLElement} place */
    constructor(place) {
        const list = el("ul", { class: "freezes" });
        this.place = place;
        this.rows = new Rows(list, makeRow);
        put(place, el("h3", {}, "Planned"), list);
    }

    async load() {
        const pauses = await readAll();
        this.rows.show(pauses, keyOf);
        this.place.hidden = pauses.length === 0;
    }
}
