// Questions to the reader: a title, fields, and a button that does something. What the node refuses stands above the button,
// and the dialog stays open.
import { mayAct } from "./api.js";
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

/** The browser shows what `faultOf(value)` returns, and sends the form only if that is "". */
function checked(input, faultOf) {
    input.addEventListener("input", () => input.setCustomValidity(faultOf(input.value)));
    return input;
}

function faultOfName(name) {
    const [bad] = /[^!-~]/u.exec(name.trim()) ?? [];
    return bad ? `The name can’t contain ${bad === " " ? "a space" : `“${bad}”`}. Use only ASCII letters, digits and punctuation.` : "";
}

export function whoAndWhy(required = true) {
    const faultOfBlank = (text) => (required && text.trim() === "" ? "Enter some text. Spaces alone don’t count." : "");
    const name = el("input", { required, maxlength: 256, value: actor, autocomplete: "username" });
    const reason = el("input", { required, maxlength: 256, autocomplete: "off" });
    return [
        field("Your name", "actor", checked(name, (text) => faultOfBlank(text) || faultOfName(text)),
            `${required ? "" : "Optional. "}ASCII only, without spaces or accents. Recorded with the action.`),
        field("Reason", "reason", checked(reason, faultOfBlank),
            required ? "Shown to rejected clients and in the history." : "Optional. Shown in the history."),
    ];
}

/** The attributes that disable a button whose action the token doesn't allow. */
export const adminOnly = () => (mayAct() ? {} : { disabled: true, title: "This needs an API token with the role admin." });

/** An action often removes its own button, at the next refresh. If the button still has the focus then, the page's heading gets it. */
function keepFocus(opener) {
    const check = () => {
        if (document.activeElement !== opener) {
            observer.disconnect();
        }
        if (document.activeElement === document.body && !opener.isConnected) {
            document.querySelector("main > :not([hidden]) h2[tabindex]")?.focus({ preventScroll: true });
        }
    };
    const observer = new MutationObserver(check);
    observer.observe(document.body, { childList: true, subtree: true });
    check();
}

/** Shows `content` until it is closed; the focus then goes back to where it was. */
function show(title, ...content) {
    const opener = document.activeElement;
    const heading = el("h2", { id: "dialog-title" }, title);
    const close = el("button", { type: "button", class: "close", "aria-label": "Close", on: { click: () => dialog.close() } }, "×");
    const dialog = el("dialog", { "aria-labelledby": "dialog-title" }, el("header", {}, heading, close), ...content);
    dialog.addEventListener("close", () => {
        dialog.remove();
        keepFocus(opener);
    });
    document.body.append(dialog);
    dialog.showModal();
    return dialog;
}

/**
 * `act(values)` does it and may throw. If there was nothing to do, it returns a sentence that says why, which replaces the question.
 * `verb` is what the button says, and `dismissal` what the other one says.
 */
export function question(title, { content, verb, dismissal = "Cancel", isDanger = false, act }) {
    const error = el("p", { class: "error", role: "alert" });
    const click = (event) => event.detail > 1 && event.preventDefault(); // a double click must not confirm a question that is asked again
    const button = el("button", { class: isDanger ? "danger" : "primary", on: { click } }, verb);
    const cancel = el("button", { type: "button", on: { click: () => dialog.close() } }, dismissal);
    const form = el("form", { method: "dialog" }, ...content, error, el("footer", {}, cancel, button));
    form.addEventListener("submit", async (event) => {
        event.preventDefault();
        const values = Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, value.trim()]));
        actor = values.actor ?? actor;
        button.disabled = true;
        put(error);
        try {
            const remark = await act(values);
            if (typeof remark === "string") {
                put(cancel, "OK");
                put(form, el("p", { role: "alert" }, remark), el("footer", {}, cancel));
                cancel.focus();
            } else {
                dialog.close();
            }
        } catch (problem) {
            put(error, problem.message);
        }
        button.disabled = false;
    });
    const dialog = show(title, form);
    ([...form.querySelectorAll("input")].find((input) => input.required && input.value === "") ?? cancel).focus();
    return { dialog, button };
}
