// Guards a command with a generated client. Schedule this program on every host at 03:00 UTC. One host gets status 201, runs the
// command in the program's arguments, and reports the exit code. Build and run it in a folder that has openapi/baton-client.yaml:
//
//     npm init -y && npm pkg set type=module
//     npm install openapi-fetch openapi-typescript typescript@5 @types/node
//     npx openapi-typescript baton-client.yaml --output baton.ts
//     npx tsc --strict --module nodenext job.ts
//     node job.js /usr/local/bin/backup
import { spawnSync } from "node:child_process";
import { hostname } from "node:os";
import createClient from "openapi-fetch";
import type { paths } from "./baton.js";

const baseUrl = process.env.BATON_URL ?? "http://127.0.0.1:7420";
const baton = createClient<paths>({ baseUrl, fetch: (request) => fetch(request, { signal: AbortSignal.timeout(10_000) }) });
const path = { schedule_id: "backup" };
const body = { holder: hostname(), ttl_ms: 3_600_000, occurrence: "@firing", timetable: { cron: "0 3 * * *", timezone: "UTC" } };

const { data: grant, error, response } = await baton.POST("/locks/{schedule_id}", { params: { path }, body });
if (grant && response.status === 201) {
    // Nothing renews the lock, so `timeout` kills the command and its children before the lock can expire.
    const run = spawnSync("timeout", ["--verbose", "--signal=KILL", "3500", ...process.argv.slice(2)], { stdio: "inherit" });
    const query = { token: grant.token, exit_code: run.status ?? 1 };
    const release = await baton.DELETE("/locks/{schedule_id}", { params: { path, query } }).catch((error) => ({ error }));
    if (release.error) console.error("The job ran, but its result was not recorded:", release.error);
    process.exitCode = query.exit_code;
} else if (response.status !== 409) {
    throw new Error(`The job did not run: ${response.status} ${error?.detail}`);
}
