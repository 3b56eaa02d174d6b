// The grid of hosts and rolling jobs, and how a reboot shows there and on the job's page.
import { acquire, declare, lookEverywhere, rollingJob, run, trigger } from "./steps.mjs";
import { check, close, equal, live, open, request, shoot, until } from "./world.mjs";

const SUCCEEDED = { outcome: "succeeded" };
const WHO = { actor: "ops", reason: "maintenance", ttl_ms: 600000 };

const lists = (page, wanted) => until(async () => String(await page.locator(".grid tbody th").allInnerTexts()) === String(wanted), `the hosts ${wanted}`);
const cell = (page, host, hasText) => page.locator(`.grid tr[data-host="${host}"] td`, { hasText });

export async function the_grid_shows_results_reboots_and_the_host_that_halts_a_job() {
    const at = await rollingJob(["db-1", "db-2", "db-3", "db-4"], "@manual");
    await declare(at, "audit@db-1", { cron: "@manual", holder: "db-1", constraints: { job: "audit" } });
    await request("PUT", `${at}/hosts/db-4/drain`, WHO);
    const round = await trigger(at, "compact");
    const { json: { token } } = await acquire(at, "db-1", round);
    const renew = (phase) => request("POST", `${at}/locks/compact@db-1/renew`, { token, phase });
    await request("PUT", `${at}/freezes/compact@db-1`, WHO);
    await renew("rebooting");
    const page = await open(`${at}/#/jobs/compact`);
    await page.locator(".turns").getByText(/waiting to reboot since .*: .*pause/).waitFor();
    await request("DELETE", `${at}/freezes/compact@db-1`);
    await renew("rebooting");
    await renew("verifying");
    await request("DELETE", `${at}/locks/compact@db-1?token=${token}&outcome=succeeded`);
    await page.locator(".turns tr", { hasText: "succeeded" }).getByText("rebooted").waitFor();

    await page.getByRole("link", { name: "All jobs" }).click();
    await cell(page, "db-1", /✓ succeeded.*rebooted/).waitFor();
    await run(at, "compact@db-3", "db-3", round, { outcome: "failed", exit_code: 3 });
    await cell(page, "db-3", /halts the job.*✕ failed.*no success yet/).waitFor();
    await cell(page, "db-4", "drained").waitFor();
    await cell(page, "db-1", "never ran").waitFor();
    equal(await page.locator(".grid th").allInnerTexts(), ["Host", "compact", "audit", "db-3", "db-1", "db-2", "db-4"], "jobs and hosts, the worst first");
    await lookEverywhere(page, "grid", "#report");
    await page.getByLabel("Filter the report").selectOption("Rebooted in 24 hours");
    await lists(page, ["db-1"]);
    await page.getByLabel("Filter the report").selectOption("No success in 30 days");
    await page.getByLabel("Search the report").fill("Compact");
    await lists(page, ["db-3", "db-2", "db-4"]);

    await request("POST", `${at}/schedules/compact/stop`);
    await trigger(at, "compact");
    await page.locator(".grid").getByRole("link", { name: "compact" }).click();
    await page.getByRole("region", { name: "History" }).getByRole("row", { name: /db-1 succeeded.*rebooted/ }).waitFor();
    await shoot(page, "job-rebooted-phone-dark");
    await close(page);
}

/** The report is made up, because declaring its members would take longer than the rest of the test. */
export async function the_grid_stays_usable_with_500_hosts_and_30_jobs() {
    const at = await rollingJob(["db-1"], "@manual");
    const daysAgo = (days) => new Date(Date.now() - days * 86400000).toISOString();
    const hosts = Array.from({ length: 500 }, (_, number) => `db-${number + 1}`);
    const jobs = ["compact", ...Array.from({ length: 29 }, (_, number) => `task-${number + 1}`)];
    const rows = jobs.flatMap((job) => hosts.map((host) => ({
        job, host, last_success_at: daysAgo(3), last_result: { state: "succeeded", at: daysAgo(3) }, last_reboot_at: job === "compact" ? daysAgo(9) : null,
    })));
    Object.assign(rows.at(-1), { halts: true, agent: "down", last_success_at: daysAgo(45), last_result: { state: "failed", at: daysAgo(3) } });
    const page = await open(`${at}/#cluster`);
    await live(page);
    await page.route(/\/report\?/, (route) => {
        const { schedule, after = 0, limit } = Object.fromEntries(new URL(route.request().url()).searchParams);
        const found = rows.filter(({ job }) => job === (schedule ?? job));
        const end = Number(after) + Number(limit);
        return route.fulfill({ json: { rows: found.slice(after, end), next: end < found.length ? String(end) : null } });
    });
    await page.goto(`${at}/#report`);
    await lists(page, ["db-500", ...hosts.slice(0, 9)]);
    await cell(page, "db-500", /last success 45 d ago.*agent down/).waitFor();
    await lookEverywhere(page, "grid-large", ".grid tr:first-child > :nth-child(-n+2)");
    const { x, width } = await page.locator(".grid .halts").boundingBox();
    check(x + width <= 390, "a phone shows the halt without scrolling sideways");
    await page.locator("#report").getByRole("button", { name: "Next page" }).click();
    await lists(page, hosts.slice(9, 19));
    await page.getByLabel("Filter the report").selectOption("No success in 30 days");
    await lists(page, ["db-500"]);

    rows[0].last_success_at = null;
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), SUCCEEDED);
    await lists(page, ["db-500", "db-1"]);
    check(page.asked.some((path) => path.startsWith("/report?schedule=compact&")), "an event reloads its own job");
    await close(page);
}
