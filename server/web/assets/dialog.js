// Questions to the reader: a title, fields, and a button that does something. What the node refuses stands above the button,
// and the dialog stays open.
import { el, put } from "./dom.js";

let actor = ""; // who the reader said they are; kept with the page

/** A field of a form: `input` is sent under `name`. */
export function field(label, name, input, hint = "") {
    input.name = name;
    input.id = `field-${name}`;
    const about = hint === "" ? null : el("small", { id: `hint-${name}` }, hint);
    if (about !== null) {
        input.setAttribute("aria-describedby", about.id);
    }
    return el("div", { class: "field" }, el("label", { for: input.id }, label), input, about);
}

export function whoAndWhy(required = true) {
    return [
        field("Your name", "actor", el("input", {
            required, maxlength: 256, pattern: "[!-~]+", value: actor, autocomplete: "username",
            title: "Printable ASCII without spaces",
        }), `${required ? "" : "Optional. "}Without spaces. Recorded with the action.`),
        field("Reason", "reason", el("input", { required, maxlength: 256, autocomplete: "off" }),
            required ? "Shown to rejected clients and in the history." : "Optional. Shown in the history."),
    ];
}

/** Shows `content` until it is closed; the focus then goes back to where it was. */
function show(title, ...content) {
    const heading = el("h2", { id: "dialog-title" }, title);
    const close = el("button", { type: "button", class: "close", "aria-label": "Close", on: { click: () => dialog.close() } }, "×");
    const dialog = el("dialog", { "aria-labelledby": "dialog-title" }, el("header", {}, heading, close), ...content);
    dialog.addEventListener("close", () => dialog.remove());
    document.body.append(dialog);
    dialog.showModal();
    return dialog;
}

/** `act(values)` does it and may throw; `verb` is what the button says, and `dismissal` what the other one says. */
export function question(title, { content, verb, dismissal = "Cancel", isDanger = false, act }) {
    const error = el("p", { class: "error", role: "alert" });
    const button = el("button", { class: isDanger ? "danger" : "primary" }, verb);
    const cancel = el("button", { type: "button", on: { click: () => dialog.close() } }, dismissal);
    const form = el("form", { method: "dialog" }, ...content, error, el("footer", {}, cancel, button));
    form.addEventListener("submit", async (event) => {
        event.preventDefault();
        const values = Object.fromEntries(new FormData(form));
        actor = values.actor ?? actor;
        button.disabled = true;
        put(error);
        try {
            await act(values);
            dialog.close();
        } catch (problem) {
            put(error, problem.message);
        }
        button.disabled = false;
    });
    const dialog = show(title, form);
    ([...form.querySelectorAll("input")].find((input) => input.required && input.value === "") ?? cancel).focus();
    return { dialog, button };
}
