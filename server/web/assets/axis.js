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
const LABEL_PX = 52;
const NARROW_PX = 300; // assumed while the axis is hidden
const HOUR_FORMAT = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };
const DAY_FORMAT = { month: "short", day: "numeric" };

/** Every `step`th local midnight between the two. A day may have 23 or 25 hours. */
function midnights(from, to, step) {
    const found = [];
    const day = new Date(from);
    for (day.setHours(24, 0, 0, 0); day.getTime() <= to; day.setHours(24 * step, 0, 0, 0)) {
        found.push(day.getTime());
    }
    return found;
}

export class Axis {
    constructor(changed, id = "window") {
        this.isChosen = false;
        this.select = el("select", { id }, ...WINDOWS.map(([name, ms]) => el("option", { value: ms }, name)));
        this.select.value = DAY_MS;
        this.select.addEventListener("change", () => {
            this.isChosen = true;
            changed();
        });
        addEventListener("resize", changed); // the width decides how many labels fit
        this.control = el("span", { class: "control" }, el("label", { for: id }, "Last"), this.select);
        this.track = el("div");
        this.labels = el("div", { class: "axis", "aria-hidden": "true" }, this.track);
    }

    get length() {
        return Number(this.select.value);
    }

    /** {from, now, to} and the width in pixels, for the lanes; the labels follow. */
    move() {
        const now = nodeNow();
        const at = (part) => now + ((part - PAST) * this.length) / PAST;
        const [from, to] = [at(0), at(PARTS)];
        const label = (ms, text, kind) => {
            const span = el("span", { class: kind }, text);
            span.style.left = `${(100 * (ms - from)) / (to - from)}%`;
            return span;
        };
        const hour = (part) => label(at(part), new Date(at(part)).toLocaleString([], HOUR_FORMAT), part === 0 ? "first" : part === PARTS ? "last" : null);
        const width = this.track.clientWidth || NARROW_PX;
        const labelMs = ((to - from) * LABEL_PX) / width;
        const days = () => midnights(from, to - labelMs, Math.ceil(labelMs / DAY_MS)).filter((ms) => ms < now - 1.3 * labelMs || ms > now + 0.3 * labelMs)
            .map((ms) => label(ms, new Date(ms).toLocaleString([], DAY_FORMAT), "day"));
        put(this.track, ...(this.length > DAY_MS ? days() : [0, 1, 2, PARTS].map(hour)), label(now, "now", "now"));
        return { from, now, to, width };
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
