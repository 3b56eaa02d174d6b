// One look a holder, for as long as the page is open: ten colours, and when they are used up the same with a pattern. The first
// thirty differ, and so do any twenty that came one after the other.
import { el } from "./dom.js";

const COLOURS = 10;
const PATTERNS = 3; // the first is none
const looks = new Map();
const look = (colour, pattern) => `holder-${colour} pattern-${pattern}`;

function hash(text) {
    let value = 0;
    for (const character of text) {
        value = (value * 31 + character.codePointAt(0)) >>> 0;
    }
    return value;
}

/** Classes of timeline.css. The same holder begins at the same colour each time, and moves on when that is taken. */
export function holderClass(holder) {
    if (!looks.has(holder)) {
        const pattern = Math.floor(looks.size / COLOURS) % PATTERNS;
        const taken = [...looks.values()].slice(looks.size - (looks.size % COLOURS)); // with this pattern, in this round
        let colour = hash(holder) % COLOURS;
        while (taken.includes(look(colour, pattern))) {
            colour = (colour + 1) % COLOURS;
        }
        looks.set(holder, look(colour, pattern));
    }
    return looks.get(holder);
}

export function holderName(holder) {
    return el("span", { class: `holder ${holderClass(holder)}`, title: holder }, holder);
}
