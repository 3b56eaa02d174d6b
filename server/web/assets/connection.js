// Whether the node is there, and lets this page in.
import { ask, dropToken, hasToken, isInUse, noteRole, onToken, OWN_ORIGIN } from "./api.js";
import { el } from "./dom.js";
import { forgetToken, onForgotten } from "./remembered.js";
import { Stream } from "./stream.js";
import { askToken } from "./token.js";

const AGAIN_MS = 2000;
const REST_MS = 30000;
const POLL_MS = 5000;
const BUFFERED = "The event stream delivers nothing, so this page polls every 5 s. A proxy is probably buffering /events: "
    + "turn that off (nginx: proxy_buffering off).";

export const unreachable = () => `${location.host} is not responding: the data shown is stale. Retrying…`;

export class Connection {
    /**
     * `began()` and `heard(kind, data)` are the stream's. `changed(why)`: why nothing is heard, or null when it is from now on.
     * `readOnly(why)`: the node will refuse this page's actions.
     */
    constructor({ began, heard, changed, readOnly }) {
        this.isIn = false; // the node answers, and wants no other token: it may be asked for things
        this.hasBeenIn = false;
        this.wantsToken = false;
        this.isResting = false;
        this.isReloading = false;
        this.poller = null; // identifies the polling loop that runs while the stream is stalled
        this.changed = changed;
        this.readOnly = readOnly;
        this.stream = new Stream({
            began, heard, changed: (isLive, problem) => this.note(isLive, problem), stalled: () => this.poll(),
        });
        onToken((problem) => this.isReloading || this.shutOut(hasToken() ? problem.message : null));
        onForgotten((token) => isInUse(token) && this.reload());
        document.addEventListener("visibilitychange", () => this.rest());
        const before = history.state;
        if (before?.isShutOut) { // asks the node nothing, so that a refusal cannot reload the page again and again
            history.replaceState(null, "");
            queueMicrotask(() => this.shutOut(before.why));
        } else {
            this.enter();
        }
    }

    /** Asks for a token. A page that has data is reloaded first, because the next token may not be allowed to see that data. */
    shutOut(why) {
        this.wantsToken = true;
        if (this.hasBeenIn) {
            history.replaceState({ isShutOut: true, why }, "");
            this.reload();
        } else {
            this.changed("An API token is required.");
            this.askToken(why);
        }
    }

    signOut() {
        forgetToken();
        this.reload();
    }

    /** The token and all that was read with it go first: if the node hangs, the browser keeps showing the old page. */
    reload() {
        this.isReloading = true;
        this.isIn = false;
        this.poller = null;
        this.stream.stop();
        dropToken();
        document.body = el("body", {}, el("p", { class: "notice", role: "status" }, "You are signed out. To sign in, reload this page."));
        location.reload();
    }

    /** One request finds out whether a token is wanted; only then come the others. */
    async enter() {
        try {
            noteRole((await ask("GET", "/cluster")).value.token_role);
            this.isIn = this.hasBeenIn = true;
            this.wantsToken = false;
            this.stream.start();
            this.checkOrigin();
        } catch (problem) {
            if (!problem.wantsToken) {
                this.changed(`${problem.message} Retrying…`);
                setTimeout(() => this.enter(), AGAIN_MS);
            }
        }
    }

    /** Behind a proxy that replaces Host, reads may pass while actions are refused. Says so before one is tried. */
    async checkOrigin() {
        try {
            await ask("GET", "/cluster", null, OWN_ORIGIN); // on /health, the node may not recognize a browser
        } catch (problem) {
            if (problem.code === "forbidden") {
                this.readOnly(`Admin actions are rejected from ${location.hostname}. ${problem.message}`);
            }
        }
    }

    get isPolling() {
        return this.poller !== null && this.isIn;
    }

    /** Has the views reload until the stream delivers or fails. A node that has stopped also stalls its stream. */
    async poll() {
        const poller = Symbol();
        this.poller = poller;
        while (this.poller === poller) {
            const responds = await ask("GET", "/health/live").then(() => true, () => false);
            if (this.poller === poller) {
                this.isIn = responds;
                this.changed(responds ? BUFFERED : unreachable());
            }
            await new Promise((resolve) => setTimeout(resolve, POLL_MS));
        }
    }

    /** `why` the last one was refused, if it was. */
    askToken(why = null) {
        askToken(why, () => this.enter());
    }

    note(isLive, problem) {
        this.poller = null;
        if (problem?.wantsToken) {
            return; // it is asked for
        }
        this.isIn = isLive || problem?.status === 503; // then the node answers, and what it knows may be asked for
        this.changed(isLive ? null
            : this.isIn ? "This node’s event stream is not ready. Retrying…"
                : unreachable());
    }

    /** A browser has six connections for a node, over all its tabs: one that nobody looks at gives its own back. */
    rest() {
        clearTimeout(this.resting);
        if (document.hidden) {
            this.resting = setTimeout(() => {
                this.isResting = this.stream.isOn;
                this.poller = null;
                this.stream.stop();
            }, REST_MS);
        } else if (this.isResting) {
            this.isResting = false;
            this.stream.start();
        }
    }
}
