// One line of counts by state. Each count is a button that filters the list below it.
import { el, patch } from "./dom.js";

export class Totals {
    /**
     * @param {string} noun what is counted, in the singular
     * @param {Record<string, string>} states each with its CSS class
     * @param {() => void} changed called when another filter is selected
     */
    constructor(noun, states, changed) {
        this.noun = noun;
        this.states = states;
        this.changed = changed;
        this.selected = ""; // a state, or "" for all
        this.element = el("div", { class: "totals", role: "group", "aria-label": `Filter ${noun}s by state` });
    }

    /**
     * @param {Record<string, number>} counts
     * @param {number} total
     */
    show(counts, total) {
        const states = Object.keys(this.states).filter((state) => counts[state] > 0 || state === this.selected);
        patch(this.element, this.button("", total, total === 1 ? this.noun : `${this.noun}s`),
            ...states.map((state) => this.button(state, counts[state], state.replace("_", " "))));
    }

    /**
     * @param {string} state
     * @param {number} count
     * @param {string} label
     */
    button(state, count, label) {
        const click = () => {
            this.selected = this.selected === state ? "" : state;
            for (const button of this.element.children) {
                button.setAttribute("aria-pressed", String(button.value === this.selected));
            }
            this.changed();
        };
        return el("button", {
            type: "button", value: state, class: this.states[state] ?? "plain", "aria-pressed": String(state === this.selected), on: { click },
        }, el("strong", {}, count.toLocaleString()), ` ${label}`);
    }
}
