import { spawnSync } from "node:child_process";
import { hostname } from "node:os";
import createClient from "openapi-fetch";
import type { paths } from "./baton.js";

const baton = createClient<paths>({ baseUrl: process.env.BATON_URL ?? "http://127.0.0.1:7420" });
const path = { schedule_id: "backup" };
const { data: grant, error, response } = await baton.POST("/locks/{schedule_id}", {
    params: { path },
    body: { holder: hostname(), ttl_ms: 3_600_000, occurrence: "@firing", timetable: { cron: "0 3 * * *", timezone: "UTC" } },
    signal: AbortSignal.timeout(10_000),
});
if (grant && response.status === 201) {
    // Nothing renews the lock, so kill the command before the lock can expire.
    const run = spawnSync(process.argv[2], process.argv.slice(3), { stdio: "inherit", timeout: 3_500_000, killSignal: "SIGKILL" });
    const query = { token: grant.token, exit_code: run.status ?? 1 };
    const released = await baton.DELETE("/locks/{schedule_id}", { params: { path, query }, signal: AbortSignal.timeout(10_000) });
    if (!released.response.ok) throw new Error(`The result was not recorded: ${released.error?.detail}`);
    process.exitCode = query.exit_code;
} else if (response.status === 409) {
    console.debug(error?.detail);
} else {
    throw new Error(`The job did not run: ${response.status} ${error?.detail}`);
}
