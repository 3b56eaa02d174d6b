// The hosts that run agents, a page at a time. Those with an agent that is down lead the first page.
import { askDrain, askForget, askUndrain } from "./actions.js";
import { moment } from "./clock.js";
import { adminOnly } from "./dialog.js";
import { bounded, el, loading, patch, put, Rows, setText, table } from "./dom.js";
import { describeDrain, holderName } from "./holders.js";
import { Pager } from "./pager.js";
import { jobLink, readLocal, stateChip } from "./status.js";
import { Totals } from "./totals.js";

/**
 * @typedef {object} Host
 * @property {string} name
 * @property {string} state
 * @property {string | null} since
 * @property {{actor: string | null, reason: string | null, created_at: string, expires_at: string | null} | null} drain
 * @property {string} [phase] while it reboots for a job
 * @property {string} [phase_since]
 * @property {string | null} version
 * @property {number} job_count
 * @property {string[]} jobs
 * @property {{schedule_id: string}[]} running
 * @property {{id: string, message: string}[]} cannot_start
 * @property {{name: string, state: string}[]} agents
 */

/** @type {Record<string, string>} */
export const HOST_STATES = { down: "bad", drained: "warn", stopped: "plain", up: "good" };

const PAGE = 20;
const SHOWN = 5; // of a host's running jobs

/** @param {Host} host */
function notes({ state, since, drain, agents, cannot_start: unstartable, phase, phase_since: phaseSince }) {
    return [
        phase && el("p", {}, `${phase === "rebooting" ? "Rebooting" : "Verifying"} since ${moment(phaseSince)}`),
        state !== "up" && !phase && since && el("p", {}, `${state === "down" ? "Down" : "Stopped"} since ${moment(since)}`),
        drain && el("p", {}, bounded(describeDrain(drain))),
        ...agents.filter((agent) => agent.state === "down" && state !== "down" && !phase).map(({ name }) => el("p", { class: "bad" }, `Agent ${name} is down`)),
        ...unstartable.map(({ id, message }) => el("p", { class: "bad" }, "Cannot start ", jobLink(id), `: ${message}`)),
    ];
}

export class Hosts {
    /**
     * @param {HTMLElement} place
     * @param {{wanted: () => void}} actions `wanted` has the list loaded again
     */
    constructor(place, { wanted }) {
        this.wanted = wanted;
        this.pager = new Pager(wanted, "Pages of hosts");
        this.totals = new Totals("host", HOST_STATES, () => {
            this.pager.reset();
            wanted();
        });
        this.note = el("p", { class: "quiet" }, loading());
        this.table = table(["Host", "State", "Version", "Jobs", "Running", "Notes", "Actions"], []);
        this.table.hidden = true;
        this.rows = new Rows(this.table.tBodies[0], (/** @type {Host} */ host) => this.makeRow(host));
        put(place, el("div", { class: "controls" }, this.totals.element), this.note, el("div", { class: "hosts stacked" }, this.table), this.pager.element);
    }

    async load() {
        const { after } = this.pager;
        const state = this.totals.selected;
        const page = await readLocal("/hosts", { state, after, limit: PAGE });
        const down = await this.list({ state: "agent_down", after: "" });
        const rest = await this.list({ state, after }, page);
        if (after !== this.pager.after || this.pager.backsOutOfEmpty(rest.hosts)) {
            return; // the next load is already wanted
        }
        const hosts = state === "" && after === "" ? [...down.hosts, ...rest.hosts] : rest.hosts;
        this.rows.show([...new Map(hosts.map((host) => [host.name, host])).values()], (/** @type {Host} */ host) => host.name);
        this.pager.found(rest.next);
        const total = page.counts.up + page.counts.stopped + page.counts.down;
        this.totals.show(page.counts, total);
        this.table.hidden = hosts.length === 0;
        setText(this.note, hosts.length > 0 ? "" : total > 0 ? "No host matches." : "No hosts yet. A host appears when baton agent runs on it.");
    }

    /**
     * A filtered page of the service can be short or empty although more follows, so this reads on until it is full.
     * @param {{state: string, after: string}} query
     * @param {{hosts: Host[], next: string | null}} begun what was already read
     */
    async list({ state, after }, begun = { hosts: [], next: after }) {
        let { hosts, next } = begun;
        while (next !== null && hosts.length < PAGE) {
            const found = await readLocal("/hosts", { state, after: next, limit: PAGE - hosts.length });
            hosts = [...hosts, ...found.hosts];
            next = found.next;
        }
        return { hosts, next };
    }

    /** @param {Host} first */
    makeRow(first) {
        const { name } = first;
        let shown = first; // a button outlives the data that it was drawn from
        const element = el("tr", { "data-host": name });
        const button = (/** @type {string} */ verb, /** @type {typeof askUndrain} */ act) => el("button", {
            type: "button", value: verb, "aria-label": `${verb} ${name}`, ...adminOnly(), on: { click: () => act(name, this.wanted, shown) },
        }, `${verb}…`);
        const draw = (/** @type {Host} */ host) => patch(element,
            el("th", { scope: "row" }, holderName(name)),
            el("td", {}, stateChip(host.phase ?? host.state, HOST_STATES), host.drain && stateChip("drained", HOST_STATES)),
            el("td", { class: "quiet" }, host.version),
            el("td", { class: "quiet" }, `${host.job_count.toLocaleString()} ${host.job_count === 1 ? "job" : "jobs"}`),
            el("td", { class: "details running" }, ...host.running.slice(0, SHOWN).flatMap((run) => [jobLink(run.schedule_id), " "]),
                host.running.length > SHOWN && `and ${host.running.length - SHOWN} more`),
            el("td", { class: "details" }, ...notes(host)),
            el("td", { class: "do" }, host.agents.some((agent) => agent.state !== "up") && button("Forget", askForget),
                host.drain === null ? button("Drain", askDrain) : button("Undrain", askUndrain)));
        const fill = (/** @type {Host} */ host) => {
            shown = host;
            draw(host);
        };
        return { element, fill };
    }
}
