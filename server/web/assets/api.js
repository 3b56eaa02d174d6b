// Requests to the node that this page came from. The token is gone with the page, unless the reader has it remembered.
import { noteDate } from "./clock.js";
import { forgetToken, rememberedToken, rememberToken } from "./remembered.js";

const TIMEOUT_MS = 12000;

/** Where the API is, without a trailing slash. Behind a proxy it may have a path. */
export const ROOT = location.origin + new URL("..", import.meta.url).pathname.slice(0, -1);

/** Shows batond that a request is the page's own, even if a proxy replaces the Host header. */
export const OWN_ORIGIN = { "Baton-Origin": location.origin };

let secret = rememberedToken();
let tell = () => {};
let role; // of the token; unknown if the node wants none, or is too old to say

function describe({ code, field, detail }) {
    if (code === "unknown_field") { // behind a load balancer, the page can be newer than the node that responds
        return `The node does not know the field "${field}", and may need an upgrade.`;
    }
    return detail ?? "No response.";
}

/** What the node refused, or that nobody answered (status 0). */
class Problem extends Error {
    constructor(status, body) {
        super(describe(body));
        this.status = status;
        this.code = body.code ?? "unreachable";
        this.wantsToken = status === 401 || status === 429; // none, an unknown one, or too many unknown ones
    }
}

export const silence = () => new Problem(0, { detail: `${location.host} is not responding.` });

/** A node may apply a write after the page, a proxy or the node itself has given up waiting for the result. */
const uncertainty = (status) => new Problem(status, {
    detail: `No result came from ${location.host}, but the action may have taken effect, or still may. Check that before you try again.`,
});

const unexpected = (response) => ({ detail: `Unexpected response: HTTP ${response.status}.` });

export function hasToken() {
    return secret !== "";
}

export function noteRole(given) {
    role = given;
}

export const mayAct = () => role === undefined || role === "admin";

export function useToken(token, remember) {
    if (remember) {
        rememberToken(token.trim());
    } else {
        forgetToken();
    }
    secret = token.trim();
}

export const isInUse = (token) => token === secret;

/** A remembered token stays in the storage. */
export function dropToken() {
    secret = "";
}

/** `listener(problem)` hears that this node wants another token. */
export function onToken(listener) {
    tell = listener;
}

export function headers(more = {}) {
    return secret === "" ? more : { ...more, Authorization: `Bearer ${secret}` };
}

/** Path and query; what is "" or null is left out. */
export function where(path, query = {}) {
    const given = Object.entries(query).filter(([, value]) => value !== "" && value !== null);
    return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`;
}

export async function refusal(response) {
    const body = await response.json().catch(() => unexpected(response));
    const problem = new Problem(response.status, body);
    if (response.status === 401 && secret === rememberedToken()) {
        forgetToken(); // or every load would count as a failed authentication
    }
    if (problem.wantsToken) {
        tell(problem);
    }
    return problem;
}

/**
 * The answer's body; `began` is when it was asked for, by this machine's monotonic clock.
 * @param {object | null} body
 */
export async function ask(method, path, body = null, more = method === "GET" ? {} : OWN_ORIGIN) {
    const began = performance.now();
    const lost = () => Promise.reject(method === "GET" ? silence() : uncertainty(0));
    const response = await fetch(ROOT + path, {
        method,
        headers: headers(body === null ? more : { ...more, "Content-Type": "application/json" }),
        body: body === null ? null : JSON.stringify(body),
        signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch(lost);
    noteDate(response.headers.get("Date"));
    const kind = response.headers.get("Content-Type") ?? "";
    if (method !== "GET" && (response.status === 504 || (response.status >= 500 && !kind.includes("json")))) {
        throw uncertainty(response.status);
    }
    if (!response.ok && !(path === "/health" && response.status === 503 && kind === "application/json")) {
        throw await refusal(response); // 503 with plain JSON is the health of a node that can't serve
    }
    if (method === "GET" && !kind.includes("json")) { // such as a proxy's login page
        throw new Problem(response.status, unexpected(response));
    }
    return { began, value: await (kind.includes("json") ? response.json() : response.text()).catch(lost) };
}

/** A read that reflects every write before it, and so fails without a leader. */
export const readCurrent = async (path, query = {}) => (await ask("GET", where(path, query))).value;

/** Like readCurrent(), but null if there is no such thing. */
export const find = (path) => readCurrent(path).catch((problem) => (problem.code === "not_found" ? null : Promise.reject(problem)));

/** A read that is also answered without a leader: then by what this node knows, and `isOld` is true. */
export async function read(path, query) {
    try {
        return { ...(await ask("GET", where(path, query))), isOld: false };
    } catch (problem) {
        if (problem.code !== "no_leader" && problem.code !== "not_ready") {
            throw problem;
        }
        return { ...(await ask("GET", where(path, { ...query, consistency: "stale" }))), isOld: true };
    }
}
