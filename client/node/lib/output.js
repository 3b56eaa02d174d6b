"use strict";

// The end of an error's stack, as `reportOutput` sends it: masked, harmless as text, and within the limit of a message.

const { messageOf, typeOf } = require("./errors.js");

const MAX_MESSAGE_BYTES = 1024;
const MAX_CAUSES = 4;
/** Shorter values, such as "1" or "no", occur in any text. */
const MIN_SECRET_LENGTH = 4;
const SECRET_NAME = /PASS|PWD|SECRET|TOKEN|KEY/i;
const SHELL_NAMES = ["PWD", "OLDPWD"];
const LABEL = /([\w-]{0,3}(?:PASS|PWD|SECRET|TOKEN|KEY)[\w-]{0,64})(=| = |::|[\\"']* *: *)|Bearer +/gi;
const QUOTED = /^(?:"(?:\\.|[^"\\\n])*|'(?:\\.|[^'\\\n])*)/;
/** A password may hold an unescaped @ or /, unless what precedes the / is a port. */
const URL_PASSWORD = /(:\/\/[^\s/:]*:)(?:(?:\d*[^\s\d/@]|\/)[^\s@]{0,256})?[^\s/]*@/g;
/** MySQL's user:password@tcp(host)/database */
const DSN_PASSWORD = /(?<!\S)([^\s:]*:)\S+(@(?:[\w-]*\(|(?:tcp)?\/))/g;
// eslint-disable-next-line no-control-regex
const ESCAPE_SEQUENCE = /\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\))/g;
const CONTROL = /(?!\n)[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

/**
 * @param {string} text
 * @returns {string}
 */
function plain(text) {
    return text.replace(/\r\n?/g, "\n").replace(ESCAPE_SEQUENCE, "").replace(CONTROL, " ").trim();
}

/**
 * PWD is the shell's directory, but also an ODBC password. Colons also follow the names of errors, as in TokenExpiredError: and PKey::Error.
 * @param {string[]} label
 * @param {string} value
 * @returns {boolean}
 */
function isHarmless([, name = "", separator = ""], value) {
    return SHELL_NAMES.includes(name) ? /^["']?\//.test(value) : separator === "::" || (separator.includes(":") && /(Error|Exception)$/.test(name));
}

/**
 * A value ends at white space outside its opening quotes. It may hold the next label, so values can overlap.
 * @param {string} text
 * @returns {string}
 */
function maskedValues(text) {
    let kept = "";
    let end = 0;
    for (const label of text.matchAll(LABEL)) {
        const start = (label.index ?? 0) + label[0].length;
        const value = text.slice(start);
        const rest = start + (QUOTED.exec(value)?.[0].length ?? 0);
        if (rest >= end && /^\S/.test(value) && !isHarmless(label, value)) {
            kept += start > end ? `${text.slice(end, start)}***` : "";
            end = rest + text.slice(rest).search(/\s|$/);
        }
    }
    return kept + text.slice(end);
}

/**
 * @param {string} text
 * @returns {string}
 */
function masked(text) {
    const secrets = Object.entries(process.env)
        .filter(([name]) => SECRET_NAME.test(name) && !SHELL_NAMES.includes(name))
        .map(([, value]) => plain(value ?? ""));
    const withoutVariables = secrets
        .flatMap((secret) => [secret, ...secret.split("\n")])
        .filter((secret) => secret.length >= MIN_SECRET_LENGTH)
        .sort((a, b) => b.length - a.length)
        .reduce((rest, secret) => rest.replaceAll(secret, "***"), text);
    return maskedValues(withoutVariables.replace(URL_PASSWORD, "$1***@").replace(DSN_PASSWORD, "$1***$2"));
}

/**
 * The frames, outermost first, then the messages of the error and its causes. In V8's order, a cut would drop the message.
 * @param {any} error anything that was thrown
 * @returns {string}
 */
function traceOf(error) {
    try {
        const lines = typeof error?.stack === "string" ? error.stack.split("\n") : [];
        const trace = lines.slice(lines.findLastIndex((/** @type {string} */ line) => !line.startsWith("    at ")) + 1).reverse();
        for (let depth = 0, link = error; depth === 0 || (link && depth <= MAX_CAUSES); depth++, link = link?.cause) {
            trace.push(`${depth > 0 ? "caused by " : ""}${link?.name ? `${typeOf(link)}: ` : ""}${messageOf(link)}`);
        }
        return trace.map((/** @type {string} */ line) => line.replace(/^ {4}at /, "at ")).join("\n");
    } catch {
        return messageOf(error);
    }
}

/**
 * The last lines that fit; only a long one is cut. Masking comes first, because a cut could split a secret.
 * @param {unknown} error
 * @returns {string}
 */
function lastLines(error) {
    const bytes = Buffer.from(masked(plain(traceOf(error))));
    let start = Math.max(0, bytes.length - MAX_MESSAGE_BYTES);
    if (start > 0) {
        const boundary = bytes.indexOf("\n", start - 1) + 1;
        start = boundary > 0 && bytes.length - boundary >= MAX_MESSAGE_BYTES / 2 ? boundary : start;
    }
    while ((bytes[start] & 0xc0) === 0x80) {
        start++;
    }
    return bytes.toString("utf8", start);
}

module.exports = { MAX_MESSAGE_BYTES, lastLines };
