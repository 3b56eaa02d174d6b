// When things are asked for: never twice at once, not too often, and not while nobody looks.

const REST = 4; // times the duration of a run

/**
 * Runs `job` each `every` ms while the page is visible, and `least` ms after the last run if `soon()` was called. However many ask
 * for it meanwhile, it runs once more. A slow run lengthens the pause, so that a flood of events cannot keep node or page busy.
 */
export class Refresher {
    constructor(job, { every, least }) {
        Object.assign(this, { job, every, least, timer: null, isBusy: false, pause: every, took: 0, ended: -Infinity });
        document.addEventListener("visibilitychange", () => document.hidden || this.now());
    }

    soon() {
        this.want(Math.max(this.least, REST * this.took));
    }

    /** For what the reader did. */
    now() {
        this.want(0);
    }

    want(pause) {
        if (pause < this.pause || this.timer === null) {
            this.pause = Math.min(pause, this.pause);
            this.wait();
        }
    }

    wait() {
        if (!this.isBusy) {
            clearTimeout(this.timer);
            this.timer = setTimeout(() => this.run(), Math.max(0, this.ended + this.pause - performance.now()));
        }
    }

    async run() {
        this.timer = null;
        if (document.hidden) {
            return; // becoming visible wakes it
        }
        const began = performance.now();
        this.isBusy = true;
        this.pause = this.every;
        try {
            await this.job();
        } finally {
            this.isBusy = false;
            this.ended = performance.now();
            this.took = this.ended - began;
            this.wait();
        }
    }
}
