// Asks for the token, when the node wants one. It is never written anywhere.
import { useToken } from "./api.js";
import { field, question } from "./dialog.js";
import { el } from "./dom.js";

let isOpen = false;

/** `why` the last one was refused, or null; `entered()` is called with the new one in use. */
export function askToken(why, entered) {
    if (isOpen) {
        return;
    }
    isOpen = true;
    const secret = el("input", {
        required: true, type: "text", class: "secret", autocomplete: "off", autocapitalize: "off", spellcheck: "false",
    });
    const { dialog } = question("This cluster wants a token", {
        content: [
            why !== null && el("p", { class: "error" }, why),
            el("p", {}, "A token of the role read shows all that it covers; freezing and revoking take an admin’s."),
            field("Token", "secret", secret, "It stays in the memory of this page, and is gone when you close or reload it."),
        ].filter(Boolean),
        verb: "Use it",
        act: async ({ secret: given }) => {
            useToken(given);
            entered();
        },
    });
    dialog.addEventListener("close", () => {
        isOpen = false;
    });
}
