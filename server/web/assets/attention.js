// The banner above the jobs: what is wrong with the connection, and the problems and notes of GET /status; or that there are none.
import { pageOf } from "./cluster.js";
import { bounded, el, patch } from "./dom.js";
import { problemItems } from "./problems.js";
import { reasonSuffix } from "./reasons.js";

const NO_LOCKS = ["no_leader", "leader_disk"]; // reasons for which nobody gets one
const OUTAGE = "bad outage"; // stays in sight when the page is scrolled
const LAST_KNOWN = " Jobs and hosts are shown as this node last knew them.";

export class Attention {
    constructor(place, { changed }) {
        Object.assign(this, { place, changed, shown: "" });
        this.facts = { link: null, isCutOff: false, readOnly: null, others: [], problem: null, reasons: [], freezes: [], status: null,
            isKnown: false, job: null, isOverview: true };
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
        const { link, isCutOff, readOnly, others, problem, reasons, freezes, status, isKnown, job, isOverview } = this.facts;
        const isUrgent = ({ code }) => NO_LOCKS.includes(code);
        const isShownAbove = (entry) => isUrgent(entry) && reasons.some(({ code }) => code === entry.code);
        const isOfPage = ({ kind, code, name }) => isOverview || kind === "cluster" || (code === "job_removed" && name === job);
        const all = freezes.find((freeze) => freeze.scope === "*");
        const items = [
            link !== null && [isCutOff ? OUTAGE : "bad", link, ...others.flatMap((node) => [" ", pageOf(node)])],
            problem !== null && [OUTAGE, problem],
            readOnly !== null && ["warn", readOnly],
            ...reasons.filter((reason) => isUrgent(reason) || !status)
                .map((reason) => [isUrgent(reason) ? OUTAGE : "warn", reason.text, reason.code === "no_leader" && LAST_KNOWN]),
            all !== undefined && !status?.restored && ["warn", bounded(`All jobs are paused${reasonSuffix(all.reason)} (${all.actor}).`)],
            ...(status ? problemItems(status, (entry) => !isShownAbove(entry) && isOfPage(entry), this.changed) : []),
        ].filter(Boolean);
        const isBad = items.some(([kind]) => kind !== "warn");
        document.title = `${isBad ? "✕ " : items.length > 0 ? "! " : ""}${job === null ? "" : `${job} · `}baton`;
        patch(this.place, items.length > 0 ? el("ul", {}, ...items.map(([kind, ...content]) => el("li", { class: kind }, ...content)))
            : isOverview && el("p", { class: isKnown ? "good" : "quiet" }, isKnown ? "No problems." : "Loading…"));
    }
}
