// A copy of GET /report. That of a large fleet has megabytes, so an event reloads only its job, and the whole is read rarely.
import { readLocal } from "./status.js";

/**
 * @typedef {object} ReportRow
 * @property {string} job
 * @property {string} host
 * @property {string | null} last_success_at
 * @property {{state: import("./rounds.js").Result, at: string, reason: string | null, progress?: string, released?: boolean} | null} last_result
 * @property {string | null} last_reboot_at
 * @property {string | null} agent
 * @property {boolean} rebooting
 * @property {boolean} drained
 * @property {boolean} paused
 * @property {boolean} halts
 */

const PAGE = 1000;
const REST_PER_ROW_MS = 8; // two minutes for 30 jobs on 500 hosts

/** @param {string | null} job null for all */
export async function readRows(job) {
    const rows = [];
    let after = null;
    do {
        /** @type {{rows: ReportRow[], next: string | null}} */
        const page = await readLocal("/report", { schedule: job, after, limit: PAGE });
        rows.push(...page.rows);
        after = page.next;
    } while (after !== null);
    return rows;
}

export class Report {
    /** @type {ReportRow[]} */
    rows = [];
    /** @type {Set<string | null>} null stands for all jobs */
    changed = new Set();
    /** When to read everything again, by the monotonic clock. */
    dueMs = 0;

    /** @param {string | null} job null for all */
    invalidate(job) {
        this.changed.add(job);
    }

    async refresh() {
        const { changed } = this;
        this.changed = new Set();
        try {
            if (changed.has(null) || performance.now() >= this.dueMs) {
                this.rows = await readRows(null);
                this.dueMs = performance.now() + REST_PER_ROW_MS * this.rows.length;
                return;
            }
            for (const job of changed) {
                this.rows = [...this.rows.filter((row) => row.job !== job), ...await readRows(job)];
            }
        } catch (problem) {
            this.invalidate(null);
            throw problem;
        }
    }
}
