// What is paused, by whom, why, and for how much longer.
import { read } from "./api.js";
import { countdown } from "./clock.js";
import { adminOnly } from "./dialog.js";
import { bounded, el, loading, patch, put, Rows, setText } from "./dom.js";
import { askResume } from "./unpausing.js";

export class Freezes {
    constructor(place, { changed }) {
        this.changed = changed;
        this.note = el("p", { class: "quiet" }, loading());
        this.list = el("ul", { class: "freezes" });
        this.rows = new Rows(this.list, (freeze) => this.makeRow(freeze));
        put(place, this.note, this.list);
        setInterval(() => this.tick(), 1000);
    }

    async load() {
        const { value, began } = await read("/freezes", { limit: 100 });
        const freezes = value.freezes.map((freeze) => ({ ...freeze, deadline: began + freeze.remaining_ms }));
        this.rows.show(freezes, (freeze) => freeze.scope);
        setText(this.note, freezes.length === 0 ? "No pause is active now."
            : value.next === null ? "" : "Showing the first 100.");
        this.note.hidden = this.note.textContent === "";
        this.tick();
        return freezes;
    }

    makeRow(first) {
        let freeze = first;
        const element = el("li");
        const fill = (newer) => {
            freeze = newer;
            patch(element, el("span", { class: "scope" }, freeze.scope), el("span", { class: "left" }),
                el("button", {
                    type: "button", "aria-label": `End the pause of ${freeze.scope}`, ...adminOnly(),
                    on: { click: () => askResume(freeze.scope, this.changed) },
                }, "End…"),
                el("span", { class: "why" }, bounded(`${freeze.reason} (${freeze.actor})`)));
        };
        return { element, fill, tick: (now) => setText(element.querySelector(".left"), `${countdown(freeze.deadline - now)} left`) };
    }

    tick() {
        const now = performance.now();
        for (const row of this.rows.rows.values()) {
            row.tick(now);
        }
    }
}
