// A host's look follows from its name alone, so it is the same on every page and node: one of ten colours, with one of three
// patterns. Any thirty hosts that are numbered in a row look different.
import { el } from "./dom.js";

const COLOURS = 10;
const PATTERNS = 3; // the first is none

/** FNV-1a. */
function hash(text) {
    let value = 0x811c9dc5;
    for (const character of text) {
        value = Math.imul(value ^ character.codePointAt(0), 0x01000193) >>> 0;
    }
    return value;
}

/** Classes of timeline.css. */
export function holderClass(holder) {
    const [, before, number, after] = /^(.*?)(\d{0,9})(\D*)$/s.exec(holder);
    const look = hash(before + after) + Number(number);
    return `holder-${look % COLOURS} pattern-${Math.floor(look / COLOURS) % PATTERNS}`;
}

export function holderName(holder) {
    return el("span", { class: `holder ${holderClass(holder)}`, title: holder }, holder);
}
