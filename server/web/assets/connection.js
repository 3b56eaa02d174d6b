// Whether the node is there, and lets this page in.
import { ask, hasToken, onToken } from "./api.js";
import { Stream } from "./stream.js";
import { askToken } from "./token.js";

const AGAIN_MS = 2000;
const REST_MS = 30000;

export class Connection {
    /** `heard(kind, data)` for each event. `changed(why)`: why nothing is heard, or null when it is from now on. */
    constructor({ heard, changed }) {
        this.isIn = false; // the node answers, and wants no other token: it may be asked for things
        this.hasTokens = false; // the node wanted one
        this.isResting = false;
        this.changed = changed;
        this.stream = new Stream({ heard, changed: (isLive, problem) => this.note(isLive, problem) });
        onToken((problem) => {
            this.isIn = false;
            this.hasTokens = true;
            changed("A token is wanted.");
            this.askToken(hasToken() ? problem.message : null);
        });
        document.addEventListener("visibilitychange", () => this.rest());
        this.enter();
    }

    /** One request finds out whether a token is wanted; only then come the others. */
    async enter() {
        try {
            await ask("GET", "/cluster");
            this.isIn = true;
            this.stream.start();
        } catch (problem) {
            if (!problem.wantsToken) {
                this.changed(`${problem.message} Trying again…`);
                setTimeout(() => this.enter(), AGAIN_MS);
            }
        }
    }

    /** `why` the last one was refused, if it was. */
    askToken(why = null) {
        askToken(why, () => this.enter());
    }

    note(isLive, problem) {
        if (problem?.wantsToken) {
            return; // it is asked for
        }
        this.isIn = isLive || problem?.status === 503; // then the node answers, and what it knows may be asked for
        this.changed(isLive ? null
            : this.isIn ? "This node can’t tell yet what happens. Trying again…"
                : `${location.host} doesn’t answer: what you see is old. Trying again…`);
    }

    /** A browser has six connections for a node, over all its tabs: one that nobody looks at gives its own back. */
    rest() {
        clearTimeout(this.resting);
        if (document.hidden) {
            this.resting = setTimeout(() => {
                this.isResting = this.stream.isOn;
                this.stream.stop();
            }, REST_MS);
        } else if (this.isResting) {
            this.isResting = false;
            this.stream.start();
        }
    }
}
