// The scenario of ../scenario.py.
import assert from "node:assert";
import createClient from "openapi-fetch";
import type { paths } from "./baton.js";

const api = createClient<paths>({ baseUrl: process.argv[2] });
const path = { schedule_id: "backup" };

const { data: grant } = await api.POST("/locks/{schedule_id}", { params: { path }, body: { holder: "a", ttl_ms: 60000 } });
assert(grant);
const token = grant.token;
console.log(`acquired ${grant.holder} ${token}`);

const { error, response } = await api.POST("/locks/{schedule_id}", { params: { path }, body: { holder: "b", ttl_ms: 60000 } });
assert(error && response.status === 409);
console.log(`refused ${error.code} ${error.holder}`);

const { data: renewed } = await api.POST("/locks/{schedule_id}/renew", { params: { path }, body: { token, ttl_ms: 120000 } });
assert(renewed);
console.log(`renewed ${renewed.token} ${renewed.ttl_ms}`);

const { data: lock } = await api.GET("/locks/{schedule_id}", { params: { path } });
assert(lock);
console.log(`read ${lock.holders[0].holder} ${lock.holders[0].token}`);

const { data: run } = await api.DELETE("/locks/{schedule_id}", { params: { path, query: { token, exit_code: 3 } } });
assert(run);
console.log(`released ${run.outcome} ${run.exit_code}`);

const { data: firing } = await api.POST("/locks/{schedule_id}", {
    params: { path: { schedule_id: "report" } },
    body: { holder: "a", ttl_ms: 600000, occurrence: "@firing", timetable: { cron: "0 0 * * *" } },
});
assert(firing);
console.log(`firing ${firing.occurrence} ${firing.timetable?.status}`);

const { data: health } = await api.GET("/health");
assert(health);
console.log(`health ${health.status} ${health.role} ${health.node}`);

const { data: status } = await api.GET("/status");
assert(status?.problems);
for (const job of status.jobs) console.log(`job ${job.id} ${job.state} ${job.every_ms ?? 0}`);
for (const problem of status.problems) console.log(`problem ${problem.kind} ${problem.name} ${problem.code}`);

const { data: page } = await api.GET("/locks");
assert(page);
for (const held of page.locks) console.log(`lock ${held.schedule_id} ${held.holder} ${held.token}`);
