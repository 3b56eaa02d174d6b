// GET /events, read with fetch: an EventSource can't send a token. It comes back by itself, later and later. Each connection starts
// with the recent events instead of resuming, because the token may no longer be allowed to see those that the page has.
import { headers, refusal, ROOT, where } from "./api.js";

const RECENT = 2000; // events of the past, so that a page that was just opened knows what happened
const SILENCE_MS = 40000; // the node says something each 15 s
const FIRST_DELIVERY_MS = 3000; // the node starts every stream with a comment
const NEXT_DELIVERY_MS = 20000;
const FIRST_PAUSE_MS = 400;
const LONGEST_PAUSE_MS = 5000;
const SILENT = "silent"; // why a connection was aborted

/** Cuts text/event-stream into events, whatever pieces it arrives in. */
class Parser {
    constructor(tell) {
        this.tell = tell;
        this.rest = "";
        this.event = {};
    }

    /** False if the text so far stops inside an event, as it does when a proxy passes on only full buffers. */
    get isBetweenEvents() {
        return this.rest === "" && Object.keys(this.event).length === 0;
    }

    feed(text) {
        const lines = (this.rest + text).split("\n");
        this.rest = lines.pop();
        for (const line of lines) {
            if (line === "") {
                if (this.event.data !== undefined) {
                    this.tell(this.event);
                }
                this.event = {};
            } else if (!line.startsWith(":")) {
                const colon = line.indexOf(": ");
                this.event[line.slice(0, colon)] = line.slice(colon + 2);
            }
        }
    }
}

/**
 * `began()` before the events of each connection, `heard(kind, data)` for each event, `changed(isLive, problem)` when the
 * connection is there or gone, `stalled()` when an open connection does not deliver in time.
 */
export class Stream {
    constructor({ began, heard, changed, stalled }) {
        Object.assign(this, { began, heard, changed, stalled, isLive: false, attempt: 0, cut: null, timer: null });
    }

    /** At once, also when it runs or waits: the token is another one. */
    start() {
        this.stop();
        this.attempt = 0;
        this.run();
    }

    /** Nothing more is heard or told until it is started again. */
    stop() {
        this.cut?.abort();
        this.cut = null;
        clearTimeout(this.timer);
    }

    get isOn() {
        return this.cut !== null;
    }

    async run() {
        const cut = new AbortController();
        this.cut = cut;
        let problem = null;
        try {
            await this.follow(cut);
        } catch (error) {
            problem = error;
        }
        cut.abort();
        if (this.cut !== cut) {
            return; // it was stopped, and perhaps started again
        }
        if (cut.signal.reason !== SILENT) { // silence was reported as a stall
            this.changed(false, problem);
        }
        if (!problem?.wantsToken) {
            const pause = Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** this.attempt++);
            this.timer = setTimeout(() => this.run(), pause * (0.5 + Math.random() / 2));
        }
    }

    async follow(cut) {
        const stall = () => {
            this.isLive = false;
            this.stalled();
        };
        this.isLive = false;
        let watch = setTimeout(() => cut.abort(SILENT), SILENCE_MS);
        let overdue = setTimeout(stall, FIRST_DELIVERY_MS);
        try {
            const response = await fetch(ROOT + where("/events", { recent: RECENT }), { headers: headers(), signal: cut.signal });
            if (!response.ok) {
                throw await refusal(response);
            }
            this.attempt = 0;
            this.began();
            const parser = new Parser(({ event, data }) => this.heard(event, JSON.parse(data)));
            const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
            for (let part = await reader.read(); !part.done; part = await reader.read()) {
                clearTimeout(watch);
                watch = setTimeout(() => cut.abort(SILENT), SILENCE_MS);
                parser.feed(part.value);
                if (parser.isBetweenEvents) {
                    clearTimeout(overdue);
                    overdue = setTimeout(stall, NEXT_DELIVERY_MS);
                    this.noteDelivery();
                }
            }
        } finally {
            clearTimeout(watch);
            clearTimeout(overdue);
        }
    }

    noteDelivery() {
        if (!this.isLive) {
            this.isLive = true;
            this.changed(true, null);
        }
    }
}
