// Through a list of the server's, a page at a time.
import { el } from "./dom.js";

export class Pager {
    constructor(changed, label = "Pages of jobs") {
        this.passed = []; // what each page before this one began behind
        this.after = "";
        this.next = null;
        this.back = el("button", { type: "button", on: { click: () => this.go(this.passed.pop() ?? "") } }, "Previous page");
        this.forth = el("button", { type: "button", on: { click: () => this.next === null || this.go(this.next, true) } }, "Next page");
        this.element = el("nav", { class: "pager", "aria-label": label, hidden: true }, this.back, this.forth);
        this.changed = changed;
    }

    go(after, isForth = false) {
        if (isForth) {
            this.passed.push(this.after);
        }
        this.turnTo(after);
        const section = this.element.closest("section");
        if (section.getBoundingClientRect().top < 0) {
            section.scrollIntoView();
        }
    }

    turnTo(after) {
        this.after = after;
        this.next = null; // until this page is there
        this.changed();
    }

    /** If the items of a later page are gone, asks for the page before it and returns true. */
    backsOutOfEmpty(items) {
        const isGone = items.length === 0 && this.passed.length > 0;
        if (isGone) {
            this.turnTo(this.passed.pop());
        }
        return isGone;
    }

    reset() {
        this.passed = [];
        this.after = "";
    }

    /** The current page of a list that the browser has whole. */
    slice(items, size) {
        if (Number(this.after) >= items.length) {
            this.reset();
        }
        const first = Number(this.after);
        this.found(first + size < items.length ? first + size : null);
        return items.slice(first, first + size);
    }

    /** The page is there; `next` is what the server says follows. */
    found(next) {
        this.next = next;
        this.back.disabled = this.passed.length === 0;
        this.forth.disabled = next === null;
        this.element.hidden = this.back.disabled && this.forth.disabled;
    }
}
