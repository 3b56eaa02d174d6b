// The banner above the jobs: what is wrong with the connection, the cluster or the hosts, worst first; or that nothing is.
import { pageOf } from "./cluster.js";
import { el, put } from "./dom.js";

const NAMES = 6;
const NO_LOCKS = ["no_leader", "leader_disk"]; // reasons for which nobody gets one
const LAST_KNOWN = " Jobs and hosts are shown as this node last knew them.";
const NO_STATUS = "Job states and hosts appear when all nodes are upgraded. Until then, the list has only schedules with a timetable or a "
    + "policy, and search matches the beginning of a name.";

const downText = (hosts) => `No heartbeat from ${hosts.slice(0, NAMES).join(", ")}${hosts.length > NAMES ? " and others" : ""}. `;

export class Attention {
    constructor(place) {
        Object.assign(this, { place, shown: "" });
        this.facts = { link: null, readOnly: null, others: [], problem: null, reasons: null, freezes: null, down: null, hasProblems: null,
            hasStatus: true, restored: false, job: null };
        this.draw();
    }

    /** What has become known; the rest stays. */
    know(facts) {
        Object.assign(this.facts, facts);
        const shown = JSON.stringify(this.facts);
        if (shown !== this.shown) { // else a screen reader would say it again
            this.shown = shown;
            this.draw();
        }
    }

    draw() {
        const { link, readOnly, others, problem, hasProblems, hasStatus, restored, job } = this.facts;
        const isKnown = ["reasons", "freezes", "down", "hasProblems"].every((name) => this.facts[name] !== null);
        const [reasons, down, freezes] = [this.facts.reasons ?? [], this.facts.down ?? [], this.facts.freezes ?? []];
        const all = freezes.find((freeze) => freeze.scope === "*");
        const items = [
            link !== null && ["bad", link, ...others.flatMap((node) => [" ", pageOf(node)])],
            problem !== null && ["bad", problem],
            readOnly !== null && ["warn", readOnly],
            ...reasons.map(({ code, text }) => [NO_LOCKS.includes(code) ? "bad" : "warn", text, code === "no_leader" && LAST_KNOWN]),
            all !== undefined && (restored ? ["bad", "The cluster was restored from a backup. No job starts until the freeze of * ends."]
                : ["warn", `All jobs are paused: ${all.reason} (${all.actor}).`]),
            job === null && down.length > 0 && ["bad", downText(down), el("a", { href: "#hosts" }, "Show hosts")],
            !hasStatus && ["warn", NO_STATUS],
        ].filter(Boolean);
        const isBad = items.some(([kind]) => kind === "bad") || (job === null && hasProblems);
        document.title = `${isBad ? "✕ " : items.length > 0 ? "! " : ""}${job === null ? "" : `${job} · `}baton`;
        put(this.place, items.length > 0 ? el("ul", {}, ...items.map(([kind, ...content]) => el("li", { class: kind }, ...content)))
            : job === null && !hasProblems && el("p", { class: isKnown ? "good" : "quiet" }, isKnown ? "No problems." : "Loading…"));
    }
}
