// The list of jobs and a job's own page: states, order, search, and what an admin does there.
import { shared, unique } from "./shared.mjs";
import { act, daily, declare, lookEverywhere, occurrenceOf, pageState, row, run } from "./steps.mjs";
import { check, close, equal, live, lookForBarriers, noProblems, open, order, request, shoot, until } from "./world.mjs";

const OUTPUT = "dumping orders\n<b>disk full</b><script>document.title = 'hit'</script>";

async function search(at, text) {
    const page = await open(at);
    await live(page);
    await page.getByLabel("Search jobs").fill(text);
    return page;
}

const purge = (at, schedules) => Promise.all(schedules.map((schedule) => request("DELETE", `${at}/schedules/${schedule}?purge=true`)));
const names = (page) => page.locator("#jobs .name").allInnerTexts();
const shows = (page, wanted) => until(async () => String(await names(page)) === String(wanted), `the jobs ${wanted}`);

export async function problems_come_first_and_end_with_a_success_or_a_purge() {
    const { nodes: { n1: at } } = await order("single");
    const { cron, planned } = daily();
    const page = await open(at);
    await live(page);
    await run(at, "a-fine", "host-a", undefined, { outcome: "succeeded" });
    await declare(at, "backup", { cron, source: "/etc/crontab:7", description: "Dump" });
    await run(at, "backup", "host-a", occurrenceOf(planned), { outcome: "failed", exit_code: 3, message: OUTPUT });
    await run(at, "export", "host-b", undefined, { outcome: "failed" });
    await shows(page, ["backup", "export", "a-fine"]);
    equal(await page.locator("#jobs .totals button").allInnerTexts(), ["3 jobs", "2 failing", "1 ok"], "totals");
    const { json: { cause } } = await request("GET", `${at}/status/backup`);
    equal(await row(page, "backup").locator(".cause > *").allTextContents(), [cause.text, OUTPUT.split("\n")[1], "Defined in /etc/crontab:7: Dump"], "the cause");
    await page.locator("#attention li.bad").getByRole("link", { name: "Show the history of export" }).waitFor();
    equal(await page.title(), "✕ baton", "the title");
    await page.getByRole("button", { name: "1 ok" }).click();
    await shows(page, ["a-fine"]);
    await page.getByRole("button", { name: "3 jobs" }).click();

    await row(page, "backup").getByRole("link").click();
    await page.waitForURL(/#\/jobs\/backup$/);
    await page.reload();
    const error = page.getByRole("region", { name: "Last error" });
    await error.getByText("failed on host-a: exit code 3").waitFor();
    equal(await error.locator("pre").textContent(), OUTPUT, "the reported output");
    equal(await page.locator("main :is(b, script)").count(), 0, "elements made of a message");
    await page.getByRole("region", { name: "History" }).getByText("exit code 3").waitFor();
    equal([await page.locator("#job tbody tr", { hasText: "host-a" }).count(), await page.locator("#job .run").count()], [1, 1], "the rows and bars of one run");
    await lookEverywhere(page, "job-failing", "#job");
    await act(page, "Rerun…", "Rerun");
    const { firings } = (await request("GET", `${at}/schedules/backup/firings`)).json;
    await run(at, "backup", "host-b", firings.find(({ trigger }) => trigger).occurrence, { outcome: "succeeded" });
    await pageState(page, "ok");

    const reruns = page.getByRole("button", { name: /^Rerun the firing of/ });
    await reruns.first().waitFor();
    await declare(at, "by-curl", { cron });
    await run(at, "by-curl", "host-c", "@firing", { outcome: "succeeded" });
    await page.goto(`${at}/#/jobs/by-curl`);
    await page.locator("#job tbody tr", { hasText: "host-c" }).waitFor();
    equal(await reruns.count(), 0, "reruns that a script would not take");
    await purge(at, ["by-curl"]);

    await page.goto(`${at}/#/jobs/export`);
    await error.getByText("Any output is on host-b.", { exact: true }).waitFor();
    await purge(at, ["export"]);
    await page.getByText("There is no job with this name.").waitFor();
    await page.getByRole("link", { name: "All jobs" }).click();
    await shows(page, ["a-fine", "backup"]);
    await noProblems(page);
    equal(await page.title(), "baton", "the title");
    await close(page);
}

export async function a_rerun_of_a_job_without_an_agent_says_how_to_start_it() {
    const { nodes: { n1: at } } = await order("single");
    const { cron, planned } = daily();
    const rerun = async (id, button, advice) => {
        const page = await open(`${at}/#/jobs/${id}`);
        await page.getByRole("button", { name: button, exact: true }).click();
        await page.locator("dialog .warning", { hasText: advice }).waitFor();
        await page.getByRole("button", { name: "Cancel" }).click();
        await act(page, button, "Rerun");
        return page;
    };
    await run(at, "by-curl", "host-a", "@firing", { outcome: "failed" }, { timetable: { cron } });
    await close(await rerun("by-curl", "Rerun…", "start its script on one host"));
    await run(at, "by-curl", "host-a", "@firing", { outcome: "succeeded" }, { timetable: { cron } });

    await run(at, "wrapped", "host-a", occurrenceOf(planned), { outcome: "failed" }, { timetable: { cron } });
    const page = await rerun("wrapped", /^Rerun the firing of/, "with --occurrence and the trigger’s name");
    const [name] = (await page.locator("#job td.details", { hasText: "trigger-" }).innerText()).match(/trigger-\d+/);
    await run(at, "wrapped", "host-a", name, { outcome: "succeeded" }, { timetable: { cron }, reruns: true });
    await pageState(page, "ok");
    await close(page);
}

export async function each_attempt_of_a_firing_is_listed_once() {
    const { nodes: { n1: at } } = await order("single");
    const { cron, planned } = daily();
    await declare(at, "backup", { cron, max_attempts: 3, retry_delay_ms: 0 });
    const page = await open(`${at}/#/jobs/backup`);
    const results = page.locator("#job tbody .state", { hasNotText: "timetable set" });
    const lists = (wanted) => until(async () => String(await results.allInnerTexts()) === String(wanted), `the rows ${wanted}`);
    await run(at, "backup", "host-a", occurrenceOf(planned), { outcome: "failed", exit_code: 3 });
    await lists(["failed", "open"]);
    await run(at, "backup", "host-b", occurrenceOf(planned), { outcome: "succeeded" });
    await lists(["succeeded", "failed"]);
    check(!/token/i.test(await page.locator("#job").innerText()), "a job's page has no fencing tokens");
    await close(page);
}

export async function a_lock_that_is_left_to_expire_is_a_success_until_a_failure_is_reported() {
    const { at } = await shared();
    const id = unique("unreported");
    await request("PUT", `${at}/schedules/${id}`, { safety_margin_ms: 0 });
    const acquire = async (holder, ttl) => (await request("POST", `${at}/locks/${id}`, { holder, ttl_ms: ttl, release: false })).json.token;
    const first = await acquire("host-b", 600000);
    const page = await open(`${at}/#/jobs/${id}`);
    const runRow = page.getByRole("region", { name: "History" }).locator("tbody tr", { hasText: "host-a" });
    await live(page);
    await page.locator("#job .chip", { hasText: "held until it expires" }).waitFor();
    await request("DELETE", `${at}/locks/${id}?token=${first}&outcome=abandoned`);

    const token = await acquire("host-a", 100);
    await runRow.getByText("result not reported").waitFor();
    equal(await runRow.locator(".state").innerText(), "succeeded", "the presumed result");
    await page.locator("#job dd", { hasText: "result not reported" }).waitFor();
    await page.locator("#job .run.succeeded[title*='result not reported']").waitFor();
    await page.locator(".activity li", { hasText: `${id} was left to expire by host-a` }).waitFor({ state: "attached" });
    const list = await search(at, id);
    await row(list, id).locator(".chip", { hasText: "result not reported" }).waitFor();
    await close(list);

    await request("DELETE", `${at}/locks/${id}?token=${token}&exit_code=3`);
    await pageState(page, "failing");
    await runRow.locator(".state", { hasText: "failed" }).waitFor();
    await page.locator("#job .run.failed").waitFor();
    await purge(at, [id]);
    await close(page);
}

export async function the_timeline_shows_missed_and_planned_firings() {
    const { at } = await shared();
    const prefix = unique("firings");
    const [idle, split] = ["idle", "split"].map((name) => `${prefix}.${name}`);
    const { cron, planned } = daily();
    const page = await search(at, prefix.slice(2).toUpperCase());

    await declare(at, idle, { every_ms: 1000 });
    await row(page, idle).locator(".state", { hasText: "failing" }).waitFor();
    const { next_at: next } = await declare(at, idle, { cron });
    await row(page, idle).locator(".timetable", { hasText: `${cron} (UTC)` }).waitFor();
    await row(page, idle).locator(`.next time[datetime="${next}"]`).waitFor();
    await page.locator("#window").selectOption({ label: "7 days" });
    await row(page, idle).locator(".firing.missed[title*=nobody_asked]").first().waitFor();
    check(/missed.*: no host requested it/.test(await row(page, idle).locator(".lane").getAttribute("aria-label")), "the lane in words");
    const lefts = await row(page, idle).locator(".planned").evaluateAll((found) => found.map((one) => parseFloat(one.style.left)));
    check(lefts.length === 2 && lefts.every((left) => left > 75), `the firings of the next 56 hours are right of now: ${lefts}`);

    await declare(at, split, { cron, holder: "host-b" });
    await declare(at, split, { every_ms: 5400000, holder: "host-a", replace: false });
    await run(at, split, "host-c", occurrenceOf(new Date(planned.getTime() + 7000)), { outcome: "succeeded" });
    await page.locator(".activity li", { hasText: `${split} was requested for an unplanned time by host-c` }).waitFor({ state: "attached" });
    await row(page, split).locator(".chip", { hasText: "conflict" }).waitFor();
    await row(page, split).getByRole("link").click();
    await page.locator("#job", { hasText: "A different timetable is declared by host-a." }).getByText("host-c requested").waitFor();
    await purge(at, [idle, split]);
    await close(page);
}

export async function a_job_is_paused_resumed_and_stopped_on_its_page() {
    const { at } = await shared();
    const id = unique("team:job@eu");
    const { json: lock } = await request("POST", `${at}/locks/${id}`, { holder: "h", ttl_ms: 600000 });
    const page = await open(`${at}/#/jobs/${encodeURIComponent(id)}`);
    await request("PUT", `${at}/freezes/${id}`, { actor: "ops", reason: "holidays", ttl_ms: 600000, starts_at: "2099-12-24T00:00:00Z" });
    await act(page, "Pause…", "Pause");
    await pageState(page, "paused");
    equal((await request("GET", `${at}/freezes/${id}`)).json.reason, "maintenance", "the freeze");
    await act(page, "Resume…", "Resume");
    await pageState(page, "new");
    await page.locator("#job", { hasText: "by ops: holidays" }).waitFor();
    await request("PUT", `${at}/freezes/team:*`, { actor: "ops", reason: "release", ttl_ms: 600000 });
    await act(page, "Resume…", "Resume all of team:*");
    await act(page, "Stop…", "Stop");
    equal((await request("POST", `${at}/locks/${id}/renew`, { token: lock.token })).json.code, "lock_lost", "a renewal");
    await page.locator("#job", { hasText: "revoked, not yet free" }).waitFor();
    check(await page.getByRole("button", { name: "Stop…" }).isDisabled(), "nothing is left to stop");
    await close(page);
}

/** In the shared cluster, db-9 sent its only heartbeat at the start, and db-8 has stopped. */
export async function hosts_are_listed_drained_and_forgotten() {
    const { at } = await shared();
    const page = await open(at);
    const host = (name) => page.locator(`#hosts tr[data-host="${name}"]`);
    await host("db-8").locator(".state", { hasText: "stopped" }).waitFor();
    await host("db-8").getByText("Cannot start db-dump: <b>pg_dump</b>: not found").waitFor();
    await host("db-9").locator(".state", { hasText: "down" }).waitFor({ timeout: 120000 });
    equal(await page.locator("#hosts tbody th").allInnerTexts(), ["db-9", "db-8"], "hosts, those that are down first");
    await host("db-9").getByText("0.9.9").waitFor();
    await host("db-9").getByRole("link", { name: "reindex" }).waitFor();
    await page.locator("#attention li", { hasText: "Host db-9: No heartbeat since" }).waitFor();
    await page.locator("#jobs li:first-child[data-id=reindex] .state", { hasText: "stuck" }).waitFor();

    await act(page, "Drain db-8", "Drain");
    await host("db-8").getByText("Drained by ops: maintenance").waitFor();
    equal((await request("POST", `${at}/locks/${unique("drained")}`, { holder: "db-8", ttl_ms: 60000 })).json.drained, true, "the refusal");
    await act(page, "Undrain db-8", "Undrain");
    await page.getByRole("button", { name: "Drain db-8", exact: true }).waitFor();
    await act(page, "Forget db-9", "Forget");
    await host("db-9").waitFor({ state: "detached" });
    await page.locator("#attention li", { hasText: "No heartbeat" }).waitFor({ state: "detached" });
    await close(page);
}

export async function a_field_that_the_node_does_not_know_is_named() {
    const { at } = await shared();
    const page = await open(at);
    await page.route(/\/hosts\?/, (route) => route.continue({ url: `${route.request().url()}&from_the_future=true` }));
    await page.reload();
    await page.locator("#attention li", { hasText: 'The node does not know the field "from_the_future", and may need an upgrade.' }).waitFor();
    page.faults = page.faults.filter((fault) => !/status of 400/.test(fault));
    await close(page);
}

export async function a_job_is_acknowledged_and_has_a_history_with_days_at_midnight() {
    const { at } = await shared();
    const job = unique("acked");
    await run(at, job, "host-a", undefined, { outcome: "succeeded" });
    await run(at, job, "host-a", undefined, { outcome: "failed", exit_code: 3 });
    const page = await open(at);
    await page.goto(`${at}/#/jobs/${job}`);
    await page.locator("#job dt:text-is('Slots') + dd:text-is('1')").waitFor();
    const [success, failure] = await page.locator("#job .run").evaluateAll((bars) => bars.map((bar) => parseFloat(bar.style.left)));
    check(success < failure, `the failure is drawn at ${failure} %, and the success before it at ${success} %`);
    await act(page, "Acknowledge…", "Acknowledge");
    await page.getByText("Acknowledged by ops: “maintenance”.").waitFor();
    await act(page, "End the acknowledgement…", "End the acknowledgement");
    const history = page.getByRole("region", { name: "History" });
    await history.getByRole("row", { name: /unacknowledged by ops: maintenance/ }).waitFor();
    equal(await history.locator(".state").allInnerTexts(), ["unacknowledged", "acknowledged", "failed", "succeeded"], "the history");
    equal(await page.locator(".durations span").count(), 2, "the bars");
    await page.locator("#job-window").selectOption({ label: "7 days" });
    const days = await page.locator("#job .axis .day").evaluateAll((labels) => labels.map((label) => {
        const weekMs = 7 * 86400000;
        const ms = Date.now() - weekMs + (parseFloat(label.style.left) / 100) * (weekMs * 4 / 3) + 300000;
        return [label.textContent === new Date(ms).toLocaleString([], { month: "short", day: "numeric" }), new Date(ms).getHours()].join();
    }));
    equal([...new Set(days)], ["true,0"], "each label stands at the start of its day");
    await lookForBarriers(page, "a job with a history", "#job");
    await shoot(page, "job-history");
    await purge(at, [job]);
    await close(page);
}
