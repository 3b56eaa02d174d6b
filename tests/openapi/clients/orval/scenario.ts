// The scenario of ../scenario.py.
import assert from "node:assert";
import * as api from "./baton.js";

process.env.BATON_URL = process.argv[2]; // see orval.config.mjs

const grant = await api.acquireLock("backup", { holder: "a", ttl_ms: 60000 });
assert(grant.status === 201);
const token = grant.data.token;
console.log(`acquired ${grant.data.holder} ${token}`);

const refusal = await api.acquireLock("backup", { holder: "b", ttl_ms: 60000 });
assert(refusal.status === 409);
console.log(`refused ${refusal.data.code} ${refusal.data.holder}`);

const renewed = await api.renewLock("backup", { token, ttl_ms: 120000 });
assert(renewed.status === 200);
console.log(`renewed ${renewed.data.token} ${renewed.data.ttl_ms}`);

const lock = await api.getLock("backup");
assert(lock.status === 200);
console.log(`read ${lock.data.holders[0].holder} ${lock.data.holders[0].token}`);

const run = await api.releaseLock("backup", { token, exit_code: 3 });
assert(run.status === 200);
console.log(`released ${run.data.outcome} ${run.data.exit_code}`);

const firing = await api.acquireLock("report", { holder: "a", ttl_ms: 600000, occurrence: "@firing", timetable: { cron: "0 0 * * *" } });
assert(firing.status === 201);
console.log(`firing ${firing.data.occurrence} ${firing.data.timetable?.status}`);

const health = await api.getHealth();
assert(health.status === 200);
console.log(`health ${health.data.status} ${health.data.role} ${health.data.node}`);

const status = await api.listJobs();
assert(status.status === 200 && status.data.problems);
for (const job of status.data.jobs) console.log(`job ${job.id} ${job.state} ${job.every_ms ?? 0}`);
for (const problem of status.data.problems) console.log(`problem ${problem.kind} ${problem.name} ${problem.code}`);

const page = await api.listLocks();
assert(page.status === 200);
for (const held of page.data.locks) console.log(`lock ${held.schedule_id} ${held.holder} ${held.token}`);
