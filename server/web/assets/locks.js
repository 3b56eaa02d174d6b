// Who holds a lock now, and how long it lasts if nobody renews it.
import { askRevoke } from "./actions.js";
import { hasToken, read, ROOT } from "./api.js";
import { countdown, endOf, moment } from "./clock.js";
import { adminOnly } from "./dialog.js";
import { el, put, Rows, searchField, setText } from "./dom.js";
import { holderName } from "./holders.js";
import { Pager } from "./pager.js";
import { canBeInId, jobLink } from "./status.js";

const PAGE = 50;
const SOON = 0.2; // of its length: a job that lives renews before

export class Locks {
    /** `wanted()` has the list loaded again at once. `changed()` is called after something was done here. */
    constructor(place, { wanted, changed }) {
        Object.assign(this, { changed, locks: [], isOld: false });
        this.pager = new Pager(wanted, "Pages of locks");
        this.search = searchField("Search locks", "Name starts with", () => {
            this.pager.reset();
            wanted();
        });
        this.note = el("p", { class: "quiet", role: "status" });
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
        return { prefix: this.search.value.trim(), after: this.pager.after, limit: PAGE };
    }

    async load() {
        const { query } = this;
        const { value, began, isOld } = canBeInId(query.prefix) ? await read("/locks", query) : { value: { locks: [], next: null } };
        if (JSON.stringify(query) !== JSON.stringify(this.query) || this.pager.backsOutOfEmpty(value.locks)) {
            return; // the next load is already wanted
        }
        this.locks = value.locks.map((lock) => ({ ...lock, deadline: endOf(lock, began) }));
        this.pager.found(value.next);
        this.rows.show(this.locks, (lock) => lock.token);
        this.table.hidden = this.locks.length === 0;
        if (this.locks.length === 0) {
            put(this.note, query.prefix === "" ? this.nothing() : "No held lock’s name starts like that.");
        } else {
            put(this.note, isOld && "There is no leader: this is the node’s last known state.");
        }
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
        const revoke = el("button", {
            type: "button", "aria-label": `Revoke ${lock.schedule_id}, held by ${lock.holder}`, ...adminOnly(),
            on: { click: () => askRevoke(lock, lock.deadline - performance.now(), this.changed) },
        }, "Revoke…");
        const element = el("div", { role: "row" },
            el("span", { role: "cell" }, jobLink(lock.schedule_id), state),
            el("span", { role: "cell" }, holderName(lock.holder)),
            el("span", { role: "cell", class: "token" }, String(lock.token)),
            el("span", { role: "cell", class: "remaining" }, left, bar),
            since, el("span", { role: "cell", class: "do" }, revoke));
        const tick = (now) => {
            const remaining = lock.deadline - now;
            setText(left, countdown(remaining));
            bar.hidden = remaining === Infinity;
            bar.firstElementChild.style.width = `${Math.min(100, Math.max(0, (100 * remaining) / lock.ttl_ms))}%`;
            element.classList.toggle("late", remaining < SOON * lock.ttl_ms);
        };
        const fill = (newer) => {
            lock = newer;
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
