// One schedule in the list: its name, what is wrong with it, and its lane.
import { ask, where } from "./api.js";
import { el, put } from "./dom.js";
import { Lane } from "./lane.js";

const stale = { consistency: "stale" }; // of this node's own copy: history needs no barrier in the log

function chips(runs, details) {
    const running = runs.filter((run) => run.outcome === "running");
    const last = runs.find((run) => run.outcome !== "running");
    return [
        details?.overdue && el("span", { class: "chip bad" }, "overdue"),
        running.length > 0 && el("span", { class: "chip" }, running.length === 1 ? "running" : `${running.length} running`),
        ["failed", "expired"].includes(last?.outcome) && el("span", { class: "chip bad" }, `last ${last.outcome}`),
        details?.estimate_risky && el("span", {
            class: "chip warn", title: "Runs take longer than the estimate allows: raise estimated_duration_ms.",
        }, "short estimate"),
    ];
}

export class ScheduleRow {
    /** `open(id)` shows all of it. */
    constructor(id, open) {
        Object.assign(this, { id, lane: new Lane(), runs: [], policy: null, isOld: true, isSeen: false });
        const name = el("button", { type: "button", class: "name", on: { click: () => open(id) } }, id);
        this.chips = el("span", { class: "chips" });
        this.frozen = el("span", { class: "chip warn", hidden: true }, "frozen");
        this.lane.element.addEventListener("click", () => open(id));
        this.element = el("li", { "data-id": id }, el("span", { class: "what" }, name, this.frozen, this.chips), this.lane.element);
    }

    fill({ policy }) {
        if (JSON.stringify(policy) !== JSON.stringify(this.policy)) {
            this.policy = policy;
            this.isOld = true;
        }
    }

    /** `scopes` are those of the freezes in force. */
    showFreezes(scopes) {
        const covers = (scope) => (scope.endsWith("*") ? this.id.startsWith(scope.slice(0, -1)) : this.id === scope);
        this.frozen.hidden = !scopes.some(covers);
    }

    async load() {
        this.isOld = false;
        const path = `/schedules/${encodeURIComponent(this.id)}`;
        const [runs, details] = await Promise.all([
            ask("GET", where(`${path}/runs`, stale)),
            this.policy === null ? null : ask("GET", where(path, stale)),
        ]);
        this.runs = runs.value.runs;
        put(this.chips, ...chips(this.runs, details?.value ?? null));
    }
}
