// The token of "Remember on this device". It is in local storage: a cookie would go to every port of the host, and with other sites' requests.

/** A proxy can serve several clusters under one origin. */
const KEY = `baton-token:${new URL("..", import.meta.url).pathname}`;

/** Empty if there is none, or the browser blocks storage. */
export function rememberedToken() {
    try {
        return localStorage.getItem(KEY) ?? "";
    } catch {
        return "";
    }
}

/** @param {string} token */
export function rememberToken(token) {
    try {
        localStorage.setItem(KEY, token);
    } catch (cause) {
        throw new Error("This browser does not let the page store the token. Sign in without “Remember on this device”.", { cause });
    }
}

export function forgetToken() {
    if (rememberedToken() !== "") {
        localStorage.removeItem(KEY);
    }
}

/** @param {(token: string) => void} listener called when another tab has forgotten or replaced that token */
export function onForgotten(listener) {
    addEventListener("storage", ({ key, oldValue }) => {
        if (key === KEY && oldValue !== null) {
            listener(oldValue);
        }
    });
}
