// When things are asked for: never twice at once, not too often, and not while nobody looks.

/**
 * Runs `job` each `every` ms while the page is visible, and within `least` ms after `soon()`. However many ask for it
 * meanwhile, it runs once more.
 */
export class Refresher {
    constructor(job, { every, least }) {
        Object.assign(this, { job, every, least, timer: null, isBusy: false, isWanted: false, ended: -Infinity });
        document.addEventListener("visibilitychange", () => document.hidden || this.soon());
    }

    soon() {
        this.isWanted = true;
        if (!this.isBusy) {
            this.wait(Math.max(0, this.ended + this.least - performance.now()));
        }
    }

    wait(ms) {
        clearTimeout(this.timer);
        this.timer = setTimeout(() => this.run(), ms);
    }

    async run() {
        if (document.hidden) {
            return; // becoming visible wakes it
        }
        this.isBusy = true;
        this.isWanted = false;
        try {
            await this.job();
        } finally {
            this.isBusy = false;
            this.ended = performance.now();
            this.wait(this.isWanted ? this.least : this.every);
        }
    }
}

/** At most `n` jobs at once, the newest first: that is what is looked at now. */
export class Queue {
    constructor(n) {
        this.free = n;
        this.jobs = new Map();
    }

    /** One job for each key; a newer one takes the place of one that waits. */
    add(key, job) {
        this.jobs.delete(key);
        this.jobs.set(key, job);
        this.next();
    }

    drop(key) {
        this.jobs.delete(key);
    }

    next() {
        if (this.free === 0 || this.jobs.size === 0) {
            return;
        }
        const [key, job] = [...this.jobs].at(-1);
        this.jobs.delete(key);
        this.free--;
        job().catch(() => {}).then(() => {
            this.free++;
            this.next();
        });
    }
}
