// Rolling jobs, halts, stops, reruns and skipped firings. Each test has its own node.
import { acquire, act, daily, declare, firingsOf, go, lookEverywhere, occurrenceOf, rollingJob, row, run, trigger } from "./steps.mjs";
import { check, close, equal, live, lookForBarriers, open, order, request, shoot, until } from "./world.mjs";

const SUCCEEDED = { outcome: "succeeded" };
const RERUN = /^Rerun the firing of/;

const region = (page, name) => page.getByRole("region", { name, exact: true });
const turn = (page, host) => page.locator(`.turns tr[data-host="${host}"]`);
const turns = (page) => page.locator(".turns tbody tr").evaluateAll((rows) => rows.map((one) => `${one.dataset.host} ${one.cells[1].textContent}`));
const showsTurns = (page, wanted) => until(async () => String(await turns(page)) === String(wanted), `the hosts ${wanted}`);

export async function a_rebooting_host_and_a_waiting_stage_are_shown() {
    const at = await rollingJob(["db-1"], "@manual", { stage: 1, max_failures: 1 });
    await declare(at, "compact@db-2", { cron: "@manual", holder: "db-2", constraints: { job: "compact", stage: 2, max_failures: 1 } });
    const { json: { token } } = await acquire(at, "db-1", await trigger(at, "compact"));
    await request("POST", `${at}/locks/compact@db-1/renew`, { token, phase: "rebooting" });
    await request("POST", `${at}/heartbeats`, { host: "db-1", agent: "main", jobs: ["compact@db-1"] });
    const page = await open(at);
    await live(page);
    await page.locator('.hosts tr[data-host="db-1"]').getByText("Rebooting since").waitFor();
    await row(page, "compact").getByText("db-1 rebooting since").waitFor();
    await row(page, "compact").getByRole("link", { name: "compact" }).click();
    await turn(page, "db-2").getByText("waits for stage 1; in stage 2").waitFor();
    await region(page, "Details").getByText("1 of the hosts may fail").waitFor();
    await close(page);
}

export async function a_round_is_one_job_that_is_halted_resumed_and_stopped() {
    const at = await rollingJob(["db-1", "db-2", "db-3", "db-4", "db-5"], "@manual", { group: "ring" });
    const page = await open(at);
    await live(page);
    const round = await trigger(at, "compact");
    await run(at, "compact@db-1", "db-1", round, SUCCEEDED);
    await acquire(at, "db-5", round, { decline: "skipped", message: "<b>primary</b>" });
    const { json: { token } } = await acquire(at, "db-2", round);
    await row(page, "compact").getByText("1 of 5; db-2 running").waitFor();
    equal(await page.locator("#jobs :is(.name, .timetable)").allInnerTexts(), ["compact", "@manual"], "the only row");
    equal(await row(page, "compact").locator(".run .who").allTextContents(), ["db-1", "db-2"], "the timeline");
    await go(page, "Cluster");
    await page.locator("#locks").getByRole("link", { name: "compact@db-2" }).click();
    await page.waitForURL(/#\/jobs\/compact$/);
    await showsTurns(page, ["db-2 running", "db-3 waiting", "db-4 waiting", "db-1 succeeded", "db-5 skipped"]);
    await turn(page, "db-5").getByText("<b>primary</b>").waitFor();
    const details = await region(page, "Details").innerText();
    check(/only a trigger.*each host, 1 at a time.*stop:.*ring/s.test(details), `the constraints: ${details}`);

    await request("DELETE", `${at}/locks/compact@db-2?token=${token}&outcome=failed&exit_code=3`);
    await page.locator(".halt").getByText("The other hosts wait until db-2 succeeds").waitFor();
    equal((await acquire(at, "db-3", round)).json.blocked_by, "halt", "the next host");
    await turn(page, "db-3").getByText("halted by db-2", { exact: true }).waitFor();
    await lookForBarriers(page, "a halted round", "#job");
    await shoot(page, "round-halted");
    await page.setViewportSize({ width: 360, height: 700 });
    equal(await page.evaluate("document.documentElement.scrollWidth"), 360, "the width on a phone");
    await shoot(page, "round-halted-phone");
    await declare(at, "repair", { cron: "@manual", constraints: { group: "ring" } });
    const other = await open(`${at}/#/jobs/repair`);
    await other.locator(".halt").getByText("by db-2 in compact of the group ring").waitFor();
    await close(other);
    await request("PUT", `${at}/hosts/db-2/drain`);
    await region(page, "Hosts").getByText("drained").waitFor();
    await act(page, "End the halt of compact…", "End the halt");
    await page.locator(".halt").waitFor({ state: "detached" });
    equal((await acquire(at, "db-3", round)).status, 201, "the next host");

    await act(page, "Stop…", "Stop");
    await turn(page, "db-4").getByText("an admin stopped it before it started").waitFor();
    check((await request("GET", `${at}/locks/compact@db-3`)).json.holders[0].revoking, "the running host's lock is revoked");
    await page.goBack();
    await page.locator(".activity li.bad", { hasText: "compact is halted by db-2, with the group ring" }).waitFor();
    await page.locator(".activity li", { hasText: "compact is no longer halted by db-2" }).getByRole("link").click();
    await region(page, "Round").waitFor();
    await close(page);
}

export async function a_round_is_rerun_on_one_host_or_on_all() {
    const { cron, planned } = daily();
    const at = await rollingJob(["db-1", "db-2"], cron);
    await run(at, "compact@db-1", "db-1", occurrenceOf(planned), SUCCEEDED);
    await run(at, "compact@db-2", "db-2", occurrenceOf(planned), { outcome: "failed" });
    const page = await open(`${at}/#/jobs/compact`);
    const lastSuccess = region(page, "Details").getByText("Last success");
    await region(page, "Details").waitFor();
    equal(await lastSuccess.count(), 0, "successes of a job whose only round has failed");
    await act(page, RERUN, "Rerun", turn(page, "db-2"));
    const [rerun] = await firingsOf(at, "compact@db-2");
    equal([Date.parse(rerun.rerun_of), (await firingsOf(at, "compact@db-1")).length], [planned.getTime(), 1], "the rerun, and db-1's firings");
    await run(at, "compact@db-2", "db-2", rerun.occurrence, SUCCEEDED, { reruns: true });
    await showsTurns(page, ["db-1 succeeded", "db-2 succeeded"]);
    await lastSuccess.waitFor();
    await region(page, "Rounds").getByRole("button", { name: /^rerun of/ }).click();
    await page.getByRole("button", { name: "Show the current round" }).waitFor();
    await showsTurns(page, ["db-1 succeeded", "db-2 succeeded"]);
    await shoot(page, "round-rerun");
    await act(page, RERUN, "Rerun", region(page, "Rounds").locator("tr[aria-current]"));
    await page.getByRole("button", { name: "Show the current round" }).click();
    await showsTurns(page, ["db-1 waiting", "db-2 waiting"]);
    await close(page);
}

export async function a_rolling_job_without_rounds_has_a_last_success() {
    const { nodes: { n1: at } } = await order("single");
    await run(at, "compact@db-1", "db-1", undefined, SUCCEEDED, { constraints: { job: "compact" } });
    const page = await open(`${at}/#/jobs/compact`);
    const details = await region(page, "Details").innerText();
    check(/each host.*Last success\s+(?!never)\S/s.test(details), `the details: ${details}`);
    await close(page);
}

export async function a_halted_round_is_rerun_on_its_failed_hosts_by_default() {
    const hosts = ["db-1", "db-2", "db-3", "db-4"];
    const at = await rollingJob(hosts, "@manual");
    const round = await trigger(at, "compact");
    await run(at, "compact@db-1", "db-1", round, SUCCEEDED);
    await run(at, "compact@db-2", "db-2", round, { outcome: "failed" });
    const page = await open(`${at}/#/jobs/compact`);
    await page.getByRole("button", { name: "Rerun…", exact: true }).click();
    await page.getByText("Still waiting for their turn: db-3, db-4. They follow").waitFor();
    await lookEverywhere(page, "rerun-halted", "dialog");
    await page.getByLabel("Every host").check();
    await page.locator("dialog .warning", { hasText: "db-3, db-4. Each can run twice" }).waitFor();
    await shoot(page, "rerun-halted-all");
    await page.keyboard.press("Escape");
    await act(page, "Rerun…", "Rerun");
    await showsTurns(page, ["db-2 waiting", "db-3 waiting", "db-4 waiting", "db-1 succeeded"]);
    await page.getByRole("button", { name: "Rerun…", exact: true }).click(); // as a colleague would, before db-2 has started
    await page.getByLabel("Reason", { exact: true }).fill("again");
    await page.getByRole("button", { name: "Rerun", exact: true }).click();
    await until(() => page.evaluate(() => document.querySelector("dialog .error")?.textContent !== ""), "a response");
    const firings = await Promise.all(hosts.map((host) => firingsOf(at, `compact@${host}`)));
    equal(firings.map(({ length }) => length), [1, 2, 1, 1], "the firings of each host");
    await run(at, "compact@db-2", "db-2", firings[1][0].occurrence, SUCCEEDED);
    equal((await acquire(at, "db-3", round)).status, 201, "the next host");
    await shoot(page, "rerun-halted-again");
    await page.context().close();
}

export async function rounds_of_a_thousand_hosts_are_paged_and_searched() {
    const at = await rollingJob(Array.from({ length: 1000 }, (_, number) => `db-${number + 1}`), "@manual", { on_error: "continue" });
    await run(at, "compact@db-777", "db-777", await trigger(at, "compact"), { outcome: "failed" });
    let round;
    for (let count = 0; count < 3; count++) { // more rounds than the page reads at once
        await request("POST", `${at}/schedules/compact/stop`);
        round = await trigger(at, "compact");
    }
    await acquire(at, "db-900", round);
    const page = await open(`${at}/#/jobs/compact`);
    const waiting = (first, length) => Array.from({ length }, (_, number) => `db-${first + number} waiting`);
    await showsTurns(page, ["db-900 running", ...waiting(1, 19)]);
    await shoot(page, "round-many");
    await region(page, "Round").getByRole("button", { name: "Next page" }).click();
    await showsTurns(page, waiting(20, 20));
    await page.getByRole("button", { name: "1 running" }).click();
    await showsTurns(page, ["db-900 running"]);
    await region(page, "Rounds").locator("tr", { hasText: "Select the round" }).last().locator(".jump").click();
    await page.getByLabel("Search hosts").fill("B-777");
    await showsTurns(page, ["db-777 failed"]);
    await act(page, RERUN, "Rerun", turn(page, "db-777"));
    await region(page, "Rounds").getByText("0 of 1", { exact: true }).waitFor();
    await close(page);
}

export async function a_skipped_rerun_is_no_problem_and_is_linked_to_its_original() {
    const { nodes: { n1: at } } = await order("single");
    const { planned } = daily();
    const timetable = { cron: `@at ${planned.toISOString().slice(0, 16).replace("T", " ")}`, window_ms: 8000 };
    await declare(at, "report", timetable);
    await run(at, "report", "h", occurrenceOf(planned), SUCCEEDED);
    await declare(at, "report", { ...timetable, constraints: { after: ["backup"] } });
    const page = await open(`${at}/#/jobs/report`);
    const skip = async () => { // beside the browser, whose speed must not decide whether this is within the window
        const { occurrence } = await until(async () => (await firingsOf(at, "report")).find((firing) => firing.rerun_of), "a rerun");
        await request("POST", `${at}/locks/report`, { holder: "h", ttl_ms: 60000, occurrence, reruns: true, decline: "skipped" });
    };
    await Promise.all([act(page, RERUN, "Rerun"), skip()]);
    await region(page, "Details").getByText("its only firing has passed").waitFor();
    await region(page, "Details").getByRole("link", { name: "backup" }).waitFor();
    await page.getByRole("button", { name: /^rerun of/ }).click();
    await page.locator("tr:focus", { hasText: "succeeded" }).getByRole("button", { name: /^rerun at/ }).click();
    await page.locator("tr:focus .state", { hasText: "skipped" }).waitFor();
    await page.locator("#job .firing.excused").waitFor();
    await page.locator(".activity li", { hasText: "report skipped: a condition left it out" }).waitFor({ state: "attached" });
    equal(await page.locator(":is(#job, #activity) :is(.bad, .missed)").count(), 0, "red marks");
    await shoot(page, "job-rerun");
    await close(page);
}

export async function a_repair_is_counted_in_the_round_that_it_repairs() {
    const at = await rollingJob(["db-1", "db-2"], "@manual");
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), { outcome: "failed", exit_code: 3 });
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact@db-1"), SUCCEEDED);
    const page = await open(at);
    await live(page);
    await row(page, "compact").getByText("1 of 2").waitFor();
    await row(page, "compact").getByRole("link", { name: "compact" }).click();
    await showsTurns(page, ["db-2 waiting", "db-1 succeeded"]);
    equal(await page.locator("#job tbody .state:is(.good, .bad)").allInnerTexts(), ["succeeded", "failed"], "the runs in all tables");
    await close(page);
}

export async function a_repaired_round_stays_repaired_after_a_newer_one() {
    const hosts = ["db-1", "db-2", "db-3"];
    const at = await rollingJob(hosts, "@manual", { on_error: "continue" });
    const round = await trigger(at, "compact");
    for (const host of hosts) {
        await run(at, `compact@${host}`, host, round, host === "db-1" ? SUCCEEDED : { outcome: "failed" });
    }
    for (const host of hosts.slice(1)) {
        await run(at, `compact@${host}`, host, await trigger(at, `compact@${host}`), SUCCEEDED);
    }
    await trigger(at, "compact");
    const page = await open(`${at}/#/jobs/compact`);
    const rounds = region(page, "Rounds");
    await rounds.waitFor();
    equal(await rounds.locator(".round").allInnerTexts(), ["0 of 3", "1 of 1", "1 of 1", "3 of 3"], "the new round, two retries and the repaired round");
    await rounds.locator(".jump").last().click();
    await showsTurns(page, hosts.map((host) => `${host} succeeded`));
    equal(await page.locator("#job tbody .state.bad").allInnerTexts(), ["failed", "failed"], "the failures in the history");
    await shoot(page, "round-repaired");
    await close(page);
}

export async function a_rerun_of_an_older_firing_does_not_repair_an_error() {
    const { nodes: { n1: at } } = await order("single");
    const { cron, planned } = daily();
    await declare(at, "backup", { cron, max_attempts: 1 });
    await run(at, "backup", "db-1", occurrenceOf(planned), { outcome: "failed" });
    const yesterday = occurrenceOf(new Date(planned.getTime() - 86400000));
    const { json: rerun } = await request("POST", `${at}/schedules/backup/trigger`, { actor: "ops", reason: "test", rerun_of: yesterday });
    await run(at, "backup", "db-1", rerun.occurrence, SUCCEEDED, { reruns: true });
    const page = await open(`${at}/#/jobs/backup`);
    const error = region(page, "Last error");
    await error.waitFor();
    equal(await error.getByText("succeeded since").count(), 0, "claims of a recovery");
    await run(at, "backup", "db-1", await trigger(at, "backup"), SUCCEEDED);
    await error.getByText("The job has succeeded since.").waitFor();
    await close(page);
}

export async function a_repaired_error_is_not_shown_beside_a_host_that_is_down() {
    const at = await rollingJob(["db-1", "db-2"], "@manual");
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), { outcome: "failed", exit_code: 3 });
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact@db-1"), SUCCEEDED);
    const page = await open(`${at}/#/jobs/compact`);
    await region(page, "Last error").getByText("The job has succeeded since.").waitFor();
    for (const stopping of [false, true]) {
        await request("POST", `${at}/heartbeats`, { host: "db-2", agent: "main", jobs: ["compact@db-2"], stopping });
    }
    await page.locator("#job header .state", { hasText: "failing" }).waitFor({ timeout: 120000 });
    await shoot(page, "host-down");
    equal(await region(page, "Last error").count(), 0, "last errors");
    await close(page);
}
