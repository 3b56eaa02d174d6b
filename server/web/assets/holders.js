// A host's name. It has no colour, because colour means a result.
import { el } from "./dom.js";

export function holderName(holder) {
    return el("span", { class: "holder" }, holder);
}
