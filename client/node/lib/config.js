"use strict";

const fs = require("node:fs");
const os = require("node:os");
const { debuglog } = require("node:util");
const { InvalidError, messageOf, withoutControls } = require("./errors.js");
const { proxyFor } = require("./proxy.js");

const OPTIONS = ["endpoints", "holder", "token", "tokenFile", "caFile", "timeoutMs", "logger"];
const MISTYPED_SCHEME = /^https?(:\/(?!\/)|\/\/)/i; // would be taken for a host named "http"
/** @type {Record<string, number>} */
const UNIT_MS = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
/** For so long, a file can change again without getting a new time. */
const FILE_TIME_RESOLUTION_MS = 2000;

const debug = debuglog("baton");
/** @type {import("../index").Logger} */
const defaultLogger = {
    debug: (line) => debug("%s", line),
    warn: (line) => console.warn("baton: %s", line),
    error: (line) => console.error("baton: %s", line),
};

/**
 * A misspelled `cron` or `ttlMs` would silently weaken the lock.
 * @param {object} options
 * @param {string[]} known
 */
function checkKeys(options, known) {
    if (typeof options !== "object" || options === null) {
        throw new InvalidError("options must be an object");
    }
    const unknown = Object.keys(options).find((key) => !known.includes(key));
    if (unknown !== undefined) {
        throw new InvalidError(`unknown option ${unknown}; the options are ${known.join(", ")}`);
    }
}

/**
 * @param {string} name
 * @param {number | undefined} value
 * @param {number} min
 * @param {number} max
 */
function checkInteger(name, value, min, max = Number.MAX_SAFE_INTEGER) {
    if (value !== undefined && !(Number.isInteger(value) && value >= min && value <= max)) {
        const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
        throw new InvalidError(`${name} must be an integer ${range}, not ${value}`);
    }
}

/** @param {string} name an environment variable, which an env file may have left with a BOM, blanks or a CR */
function variable(name) {
    return process.env[name]?.trim() || undefined;
}

/**
 * @param {string} text a URL, or a host with an optional port
 * @param {string} scheme for a text that has none
 */
function parseEndpoint(text, scheme) {
    if (text.includes("@")) {
        throw new InvalidError("an endpoint must not contain credentials; use token or tokenFile");
    }
    const whole = text.includes("://") ? text : `${scheme}://${text.replace(/^(\[.*\]|[^:/]+)(?=\/|$)/, "$1:7420")}`;
    const url = /^https?:\/\/[^/\s?#][^\s?#]*$/i.test(whole) && !MISTYPED_SCHEME.test(text) ? URL.parse(whole) : null;
    if (url && url.port !== "0" && /^([\w.-]+|\[.*\])$/.test(url.hostname)) {
        return { url, proxy: proxyFor(url, process.env) };
    }
    throw new InvalidError(`endpoint "${text.split("?")[0]}" is not an http or https URL such as http://10.0.0.1:7420`);
}

/** @param {string | undefined} text such as "1m30s" */
function parseTimeout(text) {
    if (!text) {
        return 10_000;
    }
    if (!/^(\d+(\.\d+)?(ms|min|[smhdw]))+$/.test(text)) {
        throw new InvalidError(`BATON_TIMEOUT must be a duration such as 10s or 500ms, not "${text}"`);
    }
    return Math.round([...text.matchAll(/([\d.]+)([a-z]+)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * UNIT_MS[unit], 0));
}

/**
 * @param {string} what
 * @param {string} path
 */
function readFile(what, path) {
    try {
        return fs.readFileSync(path);
    } catch (error) {
        throw new InvalidError(`cannot read the ${what}: ${messageOf(error)}`);
    }
}

/**
 * @param {string} token
 * @param {string} source
 * @param {string} [advice] ends the error message
 */
function checkToken(token, source, advice = "") {
    if (typeof token !== "string" || !/^[!-~]{1,4096}$/.test(token.trim())) {
        throw new InvalidError(`${source} must be one word of 1 to 4096 printable ASCII characters${advice}`);
    }
    return token.trim();
}

/** @param {string} path */
function readToken(path) {
    return checkToken(readFile("token file", path).toString(), `the token in ${path}`, ": write only the secret, and save the file as UTF-8");
}

/** @param {string} path */
function readCa(path) {
    const pem = readFile("CA file", path).toString();
    if (!pem.includes("CERTIFICATE-----")) {
        throw new InvalidError(`the CA file ${path} contains no PEM certificate`);
    }
    return pem;
}

/**
 * Reads a file now and after each change, so that it can be rotated. A pipe or a half-written file yields the last good value.
 * @param {string | undefined} path
 * @param {(path: string) => string} read
 * @param {string} [known] the value, if it needs no file or the file has been read before
 * @returns {() => string | undefined}
 */
function reloading(path, read, known) {
    if (path === undefined) {
        return () => known;
    }
    let value = known ?? read(path);
    let versionRead = "";
    return () => {
        try {
            const file = fs.statSync(path);
            const version = `${file.ino} ${file.ctimeMs}`;
            if (file.isFile() && version !== versionRead) {
                value = read(path);
                versionRead = Date.now() - file.ctimeMs > FILE_TIME_RESOLUTION_MS ? version : "";
            }
        } catch {
            // Keep the last good value.
        }
        return value;
    };
}

/** @param {import("../index").ClientOptions} options */
function tokenSource({ token, tokenFile }) {
    if (token !== undefined && tokenFile !== undefined) {
        throw new InvalidError("set either token or tokenFile, not both");
    }
    const path = token === undefined ? (tokenFile ?? variable("BATON_TOKEN_FILE")) : undefined;
    return { tokenFile: path, token: reloading(path, readToken, token === undefined ? undefined : checkToken(token, "the token")) };
}

/** @param {import("../index").Logger} logger */
function safeLog(logger) {
    if (![logger.debug, logger.warn, logger.error].every((method) => typeof method === "function")) {
        throw new InvalidError("logger must have the methods debug, warn and error");
    }
    return (/** @type {"debug" | "warn" | "error"} */ level, /** @type {string} */ line) => {
        try {
            logger[level](withoutControls(line));
        } catch {
            // A failing logger must not stop renewal or cancellation.
        }
    };
}

/** @param {import("../index").ClientOptions} options */
function configure(options) {
    checkKeys(options, OPTIONS);
    const holder = options.holder ?? variable("BATON_HOLDER") ?? os.hostname();
    if (typeof holder !== "string" || !/^[!-~]{1,256}$/.test(holder)) {
        throw new InvalidError(`holder "${holder}" must be 1 to 256 printable ASCII characters without spaces`);
    }
    const timeoutMs = options.timeoutMs ?? parseTimeout(variable("BATON_TIMEOUT"));
    checkInteger("timeoutMs", timeoutMs, 1, 86_400_000);
    const endpoints = String(options.endpoints ?? variable("BATON_ENDPOINT") ?? "http://127.0.0.1:7420");
    const caFile = options.caFile ?? variable("BATON_CA_FILE");
    return {
        endpoints: endpoints.split(",").map((text) => parseEndpoint(text.trim(), caFile ? "https" : "http")),
        /** Index of the endpoint that responded last. */
        preferred: 0,
        hasReachedService: false,
        holder,
        timeoutMs,
        userAgent: `baton-node/${require("../package.json").version}`,
        ...tokenSource(options),
        caFile,
        ca: reloading(caFile, readCa),
        log: safeLog(options.logger ?? defaultLogger),
    };
}

/** @typedef {ReturnType<typeof configure>} Config */

/**
 * The configuration as plain data, which can be sent to another thread.
 * @param {Config} config
 */
function packConfig(config) {
    const endpoints = config.endpoints.map(({ url, proxy }) => ({ url: url.href, proxy: proxy?.href }));
    return { ...config, endpoints, token: config.token(), ca: config.ca(), log: undefined };
}

/**
 * @param {ReturnType<typeof packConfig>} packed
 * @param {Config["log"]} log
 * @returns {Config}
 */
function unpackConfig(packed, log) {
    const endpoints = packed.endpoints.map(({ url, proxy }) => ({ url: new URL(url), proxy: proxy === undefined ? undefined : new URL(proxy) }));
    return { ...packed, endpoints, token: reloading(packed.tokenFile, readToken, packed.token), ca: reloading(packed.caFile, readCa, packed.ca), log };
}

module.exports = { checkInteger, checkKeys, configure, packConfig, unpackConfig };
