// Asks for the token, when the node wants one.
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
        pattern: "\\s*[!-~]+\\s*", title: "Printable ASCII without spaces",
    });
    const { dialog } = question("This cluster requires an API token", {
        content: [
            why !== null && el("p", { class: "error" }, why),
            el("p", {}, "Viewing requires the read role. Actions such as pausing and revoking require the admin role."),
            field("Token", "secret", secret),
            el("div", { class: "choice" }, el("input", { type: "checkbox", name: "remember", id: "remember", "aria-describedby": "hint-remember" }),
                el("label", { for: "remember" }, "Remember on this device")),
            el("small", { id: "hint-remember" }, "Anyone who uses this browser then has the token, until you sign out."),
        ].filter(Boolean),
        verb: "Sign in",
        act: async ({ secret: given, remember }) => {
            useToken(given, remember !== undefined);
            dialog.addEventListener("close", entered); // a refusal that came before that would open no new dialog
        },
    });
    dialog.addEventListener("close", () => {
        isOpen = false;
    });
}
