// Which part of time the lanes show, with its hours above them.
import { nodeNow } from "./clock.js";
import { el, put } from "./dom.js";

const MINUTE_MS = 60000;
const WINDOWS = [
    ["5 minutes", 5 * MINUTE_MS], ["15 minutes", 15 * MINUTE_MS], ["1 hour", 60 * MINUTE_MS], ["6 hours", 360 * MINUTE_MS],
    ["24 hours", 1440 * MINUTE_MS], ["7 days", 10080 * MINUTE_MS], ["30 days", 43200 * MINUTE_MS],
];
const DAY_MS = 1440 * MINUTE_MS;
const PARTS = 4;
const PAST = 3; // parts; the last one is the future

export class Axis {
    constructor(changed, id = "window") {
        this.isChosen = false;
        this.select = el("select", { id }, ...WINDOWS.map(([name, ms]) => el("option", { value: ms }, name)));
        this.select.value = DAY_MS;
        this.select.addEventListener("change", () => {
            this.isChosen = true;
            changed();
        });
        this.control = el("span", { class: "control" }, el("label", { for: id }, "Last"), this.select);
        this.labels = el("div", { class: "axis", "aria-hidden": "true" });
    }

    get length() {
        return Number(this.select.value);
    }

    /** {from, now, to} for the lanes; the labels follow. */
    move() {
        const now = nodeNow();
        const at = (part) => now + ((part - PAST) * this.length) / PAST;
        const isLong = this.length > DAY_MS;
        const format = isLong ? { month: "short", day: "numeric" } : { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };
        const label = (part) => (part === PAST ? "now" : new Date(at(part)).toLocaleString([], format));
        put(this.labels, ...Array.from({ length: PARTS + 1 }, (_, part) => el("span", {}, label(part))));
        return { from: at(0), now, to: at(PARTS) };
    }

    /** Until the reader chooses: the shortest window in which half of `jobs` show their next firing or, without one, their last run. */
    fit(jobs) {
        const needed = jobs.map(({ upcoming, recent }) => (upcoming.length > 1 ? PAST * (Date.parse(upcoming[1]) - Date.parse(upcoming[0]))
            : upcoming.length === 1 ? PAST * (Date.parse(upcoming[0]) - nodeNow())
                : nodeNow() - Date.parse(recent[0]?.started_at))).filter(Number.isFinite).sort((a, b) => a - b);
        if (!this.isChosen && needed.length > 0) {
            this.select.value = (WINDOWS.find(([, ms]) => ms >= needed[Math.floor(needed.length / 2)]) ?? WINDOWS.at(-1))[1];
        }
    }
}
