// A dialog stays open while its subject changes. The action must then do nothing until the reader has seen the change.
import { acquire, act, daily, declare, firingsOf, occurrenceOf, rollingJob, run, trigger } from "./steps.mjs";
import { close, equal, open, order, request, shoot, until } from "./world.mjs";

/** @typedef {import("playwright-core").Page} Page */

const CHANGED = "Nothing was done";
const SUCCEEDED = { outcome: "succeeded" };

/** @type {(page: Page, text: string | RegExp) => Promise<void>} */
const says = (page, text) => page.locator("dialog").getByText(text).first().waitFor();

/** @param {Page} page */
const confirm = (page) => page.locator("dialog footer :is(.primary, .danger)").click();

/** @param {Page} page */
const closed = (page) => page.locator("dialog").waitFor({ state: "detached" });

/**
 * Opens a dialog and fills it in.
 * @param {Page} page
 * @param {string} button
 */
async function begin(page, button) {
    await page.getByRole("button", { name: button, exact: true }).click();
    await page.getByLabel("Your name").fill("bob");
    await page.getByLabel("Reason", { exact: true }).fill("mine");
}

/**
 * Confirms, and waits until the dialog says all of `texts`.
 * @param {Page} page
 * @param {...(string | RegExp)} texts
 */
async function refused(page, ...texts) {
    await confirm(page);
    for (const text of texts) {
        await says(page, text);
    }
}

/** @param {Page} page */
async function accepted(page) {
    await confirm(page);
    await closed(page);
}

export async function a_race_ends_no_halt_of_another_host_and_stops_no_other_turn() {
    const at = await rollingJob(["db-1", "db-2", "db-3", "db-4", "db-5"], "@manual");
    const round = await trigger(at, "compact");
    await run(at, "compact@db-1", "db-1", round, { outcome: "failed", exit_code: 3 });
    const page = await open(`${at}/#/jobs/compact`);
    await begin(page, "End the halt of compact…");
    await says(page, "failed on db-1: exit code 3");
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact@db-1"), SUCCEEDED);
    await run(at, "compact@db-2", "db-2", round, { outcome: "failed", exit_code: 3 });
    await refused(page, CHANGED, "failed on db-2");
    await run(at, "compact@db-2", "db-2", await trigger(at, "compact@db-2"), { outcome: "failed", exit_code: 4 });
    await refused(page, "failed on db-2: exit code 4", CHANGED);
    await shoot(page, "race-halt");
    equal((await acquire(at, "db-3", round)).json.blocked_by, "halt", "the next host");
    await accepted(page);

    let { json: { token } } = await acquire(at, "db-3", round);
    const passTurn = async (/** @type {string} */ from, /** @type {string} */ to) => {
        const { json: ended } = await request("DELETE", `${at}/locks/compact@${from}?token=${token}&outcome=succeeded`);
        equal(ended.outcome, "succeeded", `the turn of ${from}`);
        ({ json: { token } } = await acquire(at, to, round));
    };
    await begin(page, "Stop…");
    await says(page, "Running on db-3");
    await says(page, "stopped on whichever hosts are running");
    await passTurn("db-3", "db-4");
    await refused(page, CHANGED, "Running on db-4");
    await shoot(page, "race-stop");
    await passTurn("db-4", "db-5");
    await accepted(page); // or a fast round could never be stopped
    equal((await request("GET", `${at}/locks/compact@db-5`)).json.holders[0].revoking, true, "the lock of db-5 is revoked");
    await close(page);
}

export async function a_race_replaces_no_pause_or_drain_of_a_colleague() {
    const { nodes: { n1: at } } = await order("single");
    await declare(at, "backup", { cron: "@manual" });
    await request("POST", `${at}/heartbeats`, { host: "db-1", agent: "main", jobs: [], stopping: true });
    const page = await open(`${at}/#/jobs/backup`);
    const pause = (/** @type {string} */ actor) => request("PUT", `${at}/freezes/backup`, { actor, reason: "audit", ttl_ms: 1800000 });
    const pausedBy = async () => (await request("GET", `${at}/freezes/backup`)).json.actor;
    await begin(page, "Pause…");
    await pause("alice");
    await refused(page, CHANGED, "replaces the one by alice: audit");
    equal(await pausedBy(), "alice", "who has paused the job");
    await page.keyboard.press("Escape");
    await begin(page, "Pause jobs…");
    await page.getByLabel("Scope").fill("backup");
    await refused(page, CHANGED, "replaces the one by alice: audit");
    await shoot(page, "race-pause");
    await accepted(page);
    equal(await pausedBy(), "bob", "who has paused the job");

    await page.goto(`${at}/#hosts`);
    const drain = (/** @type {string} */ actor) => request("PUT", `${at}/hosts/db-1/drain`, { actor, reason: "new disk" });
    for (const [button, colleague] of [["Drain db-1", "alice"], ["Undrain db-1", "carol"]]) {
        await begin(page, button);
        await drain(colleague);
        await refused(page, CHANGED, `Drained by ${colleague}: new disk`);
        equal((await request("GET", `${at}/hosts/db-1`)).json.drain.actor, colleague, `the drain after ${button}`);
        await page.keyboard.press("Escape");
    }
    await close(page);
}

export async function a_race_reruns_no_job_twice_but_a_deliberate_rerun_works() {
    const { nodes: { n1: at } } = await order("single");
    const { cron, planned } = daily();
    await declare(at, "backup", { cron, max_attempts: 1 });
    await run(at, "backup", "db-1", occurrenceOf(planned), { outcome: "failed" });
    const page = await open(`${at}/#/jobs/backup`);
    const count = async () => (await firingsOf(at, "backup")).length;
    await begin(page, "Rerun…");
    await run(at, "backup", "db-1", await trigger(at, "backup"), SUCCEEDED);
    await refused(page, CHANGED, /triggered .*: succeeded/);
    await shoot(page, "race-rerun");
    equal(await count(), 2, "the firings");

    await page.route("**/trigger", async (route) => { // between the dialog's last read and its request
        await run(at, "backup", "db-1", await trigger(at, "backup"), SUCCEEDED);
        await route.continue();
    }, { times: 1 });
    await refused(page, "has already succeeded");
    equal(await count(), 3, "the firings");
    await page.getByRole("button", { name: "OK" }).click();

    await until(async () => await page.locator("#job tbody .state.good").count() === 2, "the page shows both successes");
    await act(page, "Rerun…", "Rerun");
    equal(await count(), 4, "the firings");
    await close(page);
}

export async function a_race_is_noticed_across_a_change_of_leader_which_is_itself_no_change() {
    const { cluster, nodes, leader } = await order("cluster", { plays: false });
    const at = nodes[Object.keys(nodes).find((name) => name !== leader) ?? ""];
    /** Repeats a request that an election or a stall of one of the two nodes has cost. */
    const insist = (/** @type {Parameters<typeof request>} */ ...parts) =>
        until(() => request(...parts).then(({ status, json }) => status < 500 && json), `${parts[0]} ${parts[1]}`);
    const start = (/** @type {string} */ holder) => insist("POST", `${at}/locks/backup`, { holder, ttl_ms: 600000 }, { "Idempotency-Key": holder });
    const first = await start("db-1");
    await insist("PUT", `${at}/hosts/db-9/drain`, { actor: "alice", reason: "new disk", ttl_ms: 600000 });
    const [job, hosts] = [await open(`${at}/#/jobs/backup`), await open(`${at}/#hosts`)];
    await begin(job, "Stop…");
    await says(job, "Running on db-1");
    await begin(hosts, "Undrain db-9");

    await order("kill", { cluster, name: leader });
    await insist("DELETE", `${at}/locks/backup?token=${first.token}&outcome=succeeded`);
    await start("db-2");
    /** The error that ends up in the dialog, or "" once it has closed. */
    const outcome = async (/** @type {Page} */ page) => {
        await confirm(page);
        await page.locator("dialog footer :disabled").waitFor({ state: "detached" });
        return page.evaluate(() => document.querySelector("dialog[open] [role=alert]")?.textContent ?? "");
    };
    await until(async () => (await outcome(job)).includes(CHANGED), "the stop is refused");
    await says(job, "Running on db-2");
    equal((await insist("GET", `${at}/schedules/backup/runs`)).runs[0].outcome, "running", "the run on db-2");
    await until(async () => {
        const error = await outcome(hosts);
        equal(error.includes(CHANGED), false, "the unchanged drain counts as changed");
        return (await insist("GET", `${at}/hosts`)).hosts.length === 0;
    }, "the drain ends");
    await hosts.locator("#attention li", { hasText: new RegExp(`^${leader} can't be reached`) }).waitFor();
}
