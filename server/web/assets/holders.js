// Hosts as text. A name has no colour, because colour means a result.
import { moment } from "./clock.js";
import { el } from "./dom.js";

const NAMED = 8;

export function holderName(holder) {
    return el("span", { class: "holder" }, holder);
}

export const nameSome = (names) => names.slice(0, NAMED).join(", ") + (names.length > NAMED ? ` and ${names.length - NAMED} more` : "");

export const describeDrain = ({ actor, reason, expires_at: end }) =>
    ["Drained", actor && ` by ${actor}`, end && ` until ${moment(end)}`, reason && `: ${reason}`].filter(Boolean).join("");
