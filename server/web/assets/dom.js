// Elements are made here and nowhere else. What servers and jobs say becomes text, never markup.

const LONG = 200; // characters, or about five lines on a phone

/** el("p", {class: "x", title: "y", on: {click: f}}, "text", element, null) */
export function el(tag, attributes = {}, ...children) {
    const element = document.createElement(tag);
    for (const [name, value] of Object.entries(attributes)) {
        if (name === "on") {
            for (const [kind, listener] of Object.entries(value)) {
                element.addEventListener(kind, listener);
            }
        } else if (value !== null && value !== undefined && value !== false) {
            element.setAttribute(name, value === true ? "" : value);
        }
    }
    put(element, ...children);
    return element;
}

/** Replaces what is in `parent`; null and false are left out. */
export function put(parent, ...children) {
    parent.replaceChildren(...children.flat().filter((child) => child !== null && child !== undefined && child !== false));
}

/** `open` is the reader's to set, on a <details>. */
const sameAttributes = (a, b) =>
    [...a.getAttributeNames(), ...b.getAttributeNames()].every((name) => name === "open" || a.getAttribute(name) === b.getAttribute(name));

function patchNodes(parent, nodes) {
    const old = [...parent.childNodes];
    old.slice(nodes.length).forEach((node) => node.remove());
    nodes.forEach((node, i) => {
        if (i >= old.length) {
            parent.append(node);
        } else if (node instanceof Element && node.nodeName === old[i].nodeName && sameAttributes(node, old[i])) {
            patchNodes(old[i], [...node.childNodes]);
        } else if (!node.isEqualNode(old[i])) {
            old[i].replaceWith(node);
        }
    });
}

/**
 * Like put(), but an element whose tag and attributes are unchanged stays, with its focus, selection, scroll position and listeners.
 * So buttons that do different things must differ in an attribute.
 */
export function patch(parent, ...children) {
    patchNodes(parent, [...el("div", {}, ...children).childNodes]);
}

export function table(columns, rows, caption = "") {
    return el("table", {}, caption !== "" && el("caption", {}, caption),
        el("thead", {}, el("tr", {}, ...columns.map((name) => el("th", { scope: "col" }, name)))), el("tbody", {}, ...rows));
}

/** For text with a reason or a message in it. If it is long, it scrolls in a box of a few lines. */
export function bounded(...children) {
    const element = el("span", {}, ...children);
    if (element.textContent.length > LONG) {
        Object.assign(element, { className: "long", tabIndex: 0 });
    }
    return element;
}

/** Stands in for a view until its data is there. */
export const loading = () => el("span", { class: "quiet loading" }, "Loading…");

/** For names, which a phone must not correct. */
export const searchField = (label, placeholder, input) => el("input", {
    type: "search", "aria-label": label, placeholder, autocomplete: "off", autocapitalize: "off", spellcheck: "false", maxlength: 256, on: { input },
});

export function setText(element, text) {
    if (element.textContent !== text) {
        element.textContent = text;
    }
}

/**
 * One child for each item, in their order. A child is kept as long as its key is there, so that the focus, and what a screen
 * reader is at, stay where they are. `make(item)` gives {element, fill(item)}.
 */
export class Rows {
    constructor(parent, make) {
        this.parent = parent;
        this.make = make;
        this.rows = new Map();
    }

    show(items, keyOf) {
        const before = this.rows;
        const wanted = new Set(items.map(keyOf));
        this.rows = new Map();
        for (const [key, row] of before) { // first, so that what stays needn't move
            if (!wanted.has(key)) {
                row.element.remove();
            }
        }
        let place = this.parent.firstElementChild;
        for (const item of items) {
            const key = keyOf(item);
            const row = before.get(key) ?? this.make(item);
            row.fill(item);
            this.rows.set(key, row);
            if (row.element === place) {
                place = place.nextElementSibling;
            } else {
                this.parent.insertBefore(row.element, place);
            }
        }
    }
}
