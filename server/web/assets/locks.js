// Who holds a lock now, and how long it lasts if nobody renews it.
import { askRevoke } from "./actions.js";
import { hasToken, read, ROOT } from "./api.js";
import { countdown, endOf, moment } from "./clock.js";
import { adminOnly } from "./dialog.js";
import { el, loading, patch, put, Rows, searchField, setText } from "./dom.js";
import { holderName } from "./holders.js";
import { Pager } from "./pager.js";
import { canBeInId, jobLink } from "./status.js";

const PAGE = 50;
const SEARCHED = 1000; // the most that the node lists at once
const SOON = 0.2; // of its length: a job that lives renews before

const PARTLY_SEARCHED = `There are more than ${SEARCHED.toLocaleString()} locks. To find one of the later ones, enter the exact beginning of its name.`;

/** The node finds a lock only by the beginning of its name, so the page looks through the first locks itself. */
async function searchLocks(text) {
    const { value: first, ...rest } = await read("/locks", { limit: SEARCHED });
    const hasMore = first.next !== null;
    const later = hasMore && canBeInId(text) ? (await read("/locks", { prefix: text, after: first.next, limit: SEARCHED })).value.locks : [];
    const matches = ({ schedule_id: id, holder }) => [id, holder].some((name) => name.toLowerCase().includes(text.toLowerCase()));
    return { ...rest, hasMore, value: { locks: [...first.locks.filter(matches), ...later] } };
}

export class Locks {
    /** `wanted()` has the list loaded again at once. `changed()` is called after something was done here. */
    constructor(place, { wanted, changed }) {
        Object.assign(this, { changed, locks: [], isOld: false });
        this.pager = new Pager(wanted, "Pages of locks");
        this.search = searchField("Search locks", "Name or host", () => {
            this.pager.reset();
            wanted();
        });
        this.note = el("p", { class: "quiet", role: "status" }, loading());
        this.body = el("div", { role: "rowgroup" });
        this.table = el("div", { class: "table locks", role: "table", "aria-labelledby": "locks-title", hidden: true },
            el("div", { role: "rowgroup", class: "head" }, el("div", { role: "row" },
                ...["Job", "Host", "Fencing token", "Remaining", "Since", ""].map((name) =>
                    el("span", { role: "columnheader" }, name === "" ? el("span", { class: "hidden" }, "Action") : name)))),
            this.body);
        this.rows = new Rows(this.body, (lock) => this.makeRow(lock));
        put(place, el("div", { class: "controls" }, this.search), this.note, this.table, this.pager.element);
        setInterval(() => this.tick(), 250);
    }

    get query() {
        return { text: this.search.value.trim(), after: this.pager.after };
    }

    async load() {
        const { query } = this;
        const { text, after } = query;
        const { value, began, isOld, hasMore } = text === "" ? await read("/locks", { after, limit: PAGE }) : await searchLocks(text);
        if (JSON.stringify(query) !== JSON.stringify(this.query) || this.pager.backsOutOfEmpty(value.locks)) {
            return; // the next load is already wanted
        }
        if (text === "") {
            this.pager.found(value.next);
        }
        this.locks = (text === "" ? value.locks : this.pager.slice(value.locks, PAGE)).map((lock) => ({ ...lock, deadline: endOf(lock, began) }));
        this.rows.show(this.locks, (lock) => lock.token);
        this.table.hidden = this.locks.length === 0;
        const empty = text === "" ? this.nothing() : "No held lock matches. ";
        put(this.note, this.locks.length === 0 ? empty : isOld && "There is no leader: this is the node’s last known state. ", hasMore && PARTLY_SEARCHED);
        this.tick();
    }

    nothing() {
        const curl = hasToken() ? "sed 's/^/Authorization: Bearer /' TOKEN_FILE | curl -H @-" : "curl";
        return ["No lock is held. To acquire one for a minute:",
            el("code", { class: "block" }, `${curl} -d '{"holder": "host-a", "ttl_ms": 60000}' ${ROOT}/locks/first`)];
    }

    makeRow(first) {
        let lock = first;
        const left = el("span", { class: "left" });
        const bar = el("span", { class: "bar", "aria-hidden": "true" }, el("span", {}));
        const since = el("span", { role: "cell", class: "since" });
        const state = el("span", { class: "chip warn" }, "revoked, not yet free");
        const action = el("span", { role: "cell", class: "do" });
        const revoke = () => el("button", {
            type: "button", "aria-label": `Revoke ${lock.schedule_id}, held by ${lock.holder}`, ...adminOnly(),
            on: { click: () => askRevoke(lock, lock.deadline - performance.now(), this.changed) },
        }, "Revoke…");
        const element = el("div", { role: "row" },
            el("span", { role: "cell" }, jobLink(lock.schedule_id), state),
            el("span", { role: "cell" }, holderName(lock.holder)),
            el("span", { role: "cell", class: "token" }, String(lock.token)),
            el("span", { role: "cell", class: "remaining" }, left, bar),
            since, action);
        const tick = (now) => {
            const remaining = lock.deadline - now;
            setText(left, countdown(remaining));
            bar.hidden = remaining === Infinity;
            bar.firstElementChild.style.width = `${Math.min(100, Math.max(0, (100 * remaining) / lock.ttl_ms))}%`;
            element.classList.toggle("late", remaining < SOON * lock.ttl_ms);
        };
        const fill = (newer) => {
            lock = newer;
            patch(action, revoke());
            state.hidden = !lock.revoking;
            setText(since, moment(lock.acquired_at));
            since.title = lock.occurrence === null ? "" : `Occurrence ${lock.occurrence}`;
        };
        return { element, fill, tick };
    }

    tick() {
        const now = performance.now();
        let isOver = false;
        for (const row of this.rows.rows.values()) {
            row.tick(now);
        }
        for (const lock of this.locks) {
            isOver ||= !lock.isTold && lock.deadline < now;
            lock.isTold ||= lock.deadline < now;
        }
        if (isOver) {
            this.changed(); // renewed, or gone
        }
    }
}
