// Which schedules are overdue, of all that have a policy.
import { ask, where } from "./api.js";

const PAGES = 20; // of a thousand; past them somebody looks at the alerts

export async function findOverdue() {
    const found = [];
    let after = "";
    for (let page = 0; page < PAGES && after !== null; page++) {
        const { value } = await ask("GET", where("/schedules", { overdue: true, after, consistency: "stale" }));
        found.push(...value.schedules.map((schedule) => schedule.schedule_id));
        after = value.next;
    }
    return found;
}
