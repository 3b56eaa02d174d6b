// The scenario of ../scenario.py.
import assert from "node:assert";
import { client } from "./baton/client.gen.js";
import * as api from "./baton/index.js";

client.setConfig({ baseUrl: process.argv[2] });
const path = { schedule_id: "backup" };

const { data: grant } = await api.acquireLock({ path, body: { holder: "a", ttl_ms: 60000 } });
assert(grant);
const token = grant.token;
console.log(`acquired ${grant.holder} ${token}`);

const { error, response } = await api.acquireLock({ path, body: { holder: "b", ttl_ms: 60000 } });
assert(error && response?.status === 409);
console.log(`refused ${error.code} ${error.holder}`);

const { data: renewed } = await api.renewLock({ path, body: { token, ttl_ms: 120000 } });
assert(renewed);
console.log(`renewed ${renewed.token} ${renewed.ttl_ms}`);

const { data: lock } = await api.getLock({ path });
assert(lock);
console.log(`read ${lock.holders[0].holder} ${lock.holders[0].token}`);

const { data: run } = await api.releaseLock({ path, query: { token, exit_code: 3 } });
assert(run);
console.log(`released ${run.outcome} ${run.exit_code}`);

const { data: firing } = await api.acquireLock({
    path: { schedule_id: "report" },
    body: { holder: "a", ttl_ms: 600000, occurrence: "@firing", timetable: { cron: "0 0 * * *" } },
});
assert(firing);
console.log(`firing ${firing.occurrence} ${firing.timetable?.status}`);

const { data: health } = await api.getHealth();
assert(health);
console.log(`health ${health.status} ${health.role} ${health.node}`);

const { data: status } = await api.listJobs();
assert(status?.problems);
for (const job of status.jobs) console.log(`job ${job.id} ${job.state} ${job.every_ms ?? 0}`);
for (const problem of status.problems) console.log(`problem ${problem.kind} ${problem.name} ${problem.code}`);

const { data: page } = await api.listLocks();
assert(page);
for (const held of page.locks) console.log(`lock ${held.schedule_id} ${held.holder} ${held.token}`);
