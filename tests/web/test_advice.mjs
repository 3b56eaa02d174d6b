// A problem's buttons: which there are, in what order, and what each sends.
import fs from "node:fs";
import { acquire, act, declare, firingsOf, lookEverywhere, rollingJob, run, trigger } from "./steps.mjs";
import { close, equal, live, open, order, request, shoot, until } from "./world.mjs";

const offers = (place, wanted) =>
    until(async () => String(await place.locator(".advice :is(button, a, code)").allInnerTexts()) === String(wanted), `the advice ${wanted}`);
const heartbeat = (at, host, fields = {}) => request("POST", `${at}/heartbeats`, { host, agent: "main", jobs: [`compact@${host}`], ...fields });

export async function a_halt_advises_the_retry_first_and_a_lost_host_can_be_left_out() {
    const at = await rollingJob(["db-1", "db-2", "db-3"], "@manual");
    await heartbeat(at, "db-2");
    const agent = setInterval(() => heartbeat(at, "db-2"), 2000);
    const round = await trigger(at, "compact");
    await run(at, "compact@db-1", "db-1", round, { outcome: "succeeded" });
    await run(at, "compact@db-2", "db-2", round, { outcome: "failed", exit_code: 100, message: "E: dpkg was interrupted" });
    const page = await open(at);
    try {
        const wanted = ["Rerun compact on db-2…", "End the halt of compact…"];
        await offers(page.locator("#attention li", { hasText: "compact" }), wanted);
        await lookEverywhere(page, "halt-front", "#attention");
        await page.goto(`${at}/#/jobs/compact`);
        await offers(page.locator("#job"), wanted);
        await lookEverywhere(page, "halt-job", ".callout");
        await page.locator("#job .advice .primary").click();
        await shoot(page, "halt-dialog-phone-dark");
        await page.locator("dialog .primary").click(); // without typing anything
        await page.locator("dialog").waitFor({ state: "detached" });
    } finally {
        clearInterval(agent);
    }
    equal([(await firingsOf(at, "compact@db-2")).length, (await firingsOf(at, "compact@db-1")).length], [2, 1], "the firings of db-2 and db-1");
    equal((await acquire(at, "db-3", round)).json.blocked_by, "halt", "the next host");

    await heartbeat(at, "db-2", { stopping: true });
    await page.getByRole("button", { name: "Resume compact without db-2…" }).click();
    await page.getByRole("button", { name: "Drain and resume" }).click();
    await page.locator(".halt").waitFor({ state: "detached" });
    equal((await acquire(at, "db-3", round)).status, 201, "the next host");
    await close(page);
}

export async function an_advised_rerun_says_so_if_a_colleague_was_faster() {
    const at = await rollingJob(["db-1"], "@manual");
    await heartbeat(at, "db-1");
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), { outcome: "failed" });
    const page = await open(`${at}/#/jobs/compact`);
    await page.getByRole("button", { name: "Rerun compact on db-1…" }).click();
    const retry = await trigger(at, "compact@db-1");
    await page.locator("dialog .primary").click();
    await page.locator("dialog").getByText(`Nothing was triggered, because the firing ${retry} is already waiting.`).waitFor();
    await shoot(page, "rerun-not-needed");
    await page.getByRole("button", { name: "OK" }).click();
    await close(page);
}

export async function the_page_of_a_removed_job_has_its_note_and_its_history() {
    const at = await rollingJob(["db-1"], "@manual");
    await heartbeat(at, "db-1");
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), { outcome: "succeeded" });
    await heartbeat(at, "db-1", { jobs: [] });
    await request("DELETE", `${at}/schedules/compact@db-1/timetable?holder=db-1&agent=main`);
    const page = await open(`${at}/#/jobs/compact`, { width: 390, scheme: "dark" });
    await page.getByRole("region", { name: "History" }).getByRole("row", { name: /db-1 succeeded/ }).waitFor();
    await shoot(page, "job-removed-phone-dark");
    await act(page, "Remove compact…", "Remove");
    await page.getByText("No host has this job any more.").waitFor({ state: "detached" });
    await close(page);
}

export async function a_job_that_only_a_forgotten_host_had_is_named_and_can_be_removed() {
    const at = await rollingJob(["db-1", "db-2", "db-3"], "@manual");
    await declare(at, "dump", { cron: "@manual", holder: "db-1" });
    for (const stopping of [false, true]) {
        await heartbeat(at, "db-1", { jobs: ["compact@db-1", "dump"], stopping });
    }
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), { outcome: "succeeded" });
    await request("PUT", `${at}/freezes/compact@db-2`, { actor: "alice", reason: "audit", ttl_ms: 600000 });
    const page = await open(`${at}/#hosts`);
    await page.getByRole("button", { name: "Forget db-1" }).click();
    await page.locator("dialog").getByText("No other host has dump.").waitFor();
    await shoot(page, "forget");
    await page.getByRole("button", { name: "Forget", exact: true }).click();
    await page.locator("#jobs-title:focus").waitFor();

    await page.goto(`${at}/#/jobs/compact`);
    await page.getByText(/^compact@db-2: Paused until .*, by alice: audit/).waitFor();
    await page.locator("#job tbody tr", { hasText: "db-1" }).getByText("succeeded").first().waitFor();
    equal(await page.getByRole("button", { name: /^Rerun the firing .* on db-1/ }).count(), 0, "reruns on the forgotten host");
    await shoot(page, "host-paused");
    await act(page, "Resume compact@db-2", "Resume");
    await page.locator("#job-title:focus").waitFor();

    await page.goto(`${at}/#/jobs/dump`);
    await act(page, "Remove…", "Remove");
    await page.getByText("There is no job with this name.").waitFor();
    await close(page);
}

export async function a_forgotten_host_that_still_halts_its_job_has_no_rerun() {
    const at = await rollingJob(["db-1", "db-2"], "@manual");
    await run(at, "compact@db-1", "db-1", await trigger(at, "compact"), { outcome: "failed", exit_code: 3 });
    const page = await open(`${at}/#/jobs/compact`);
    const reruns = page.getByRole("button", { name: /^Rerun .* on db-1/ });
    await until(async () => await reruns.count() === 2, "the advice and the host's turn offer a rerun");
    await request("DELETE", `${at}/hosts/db-1`);
    await until(async () => await reruns.count() === 0, "nothing offers a rerun");
    await act(page, "End the halt of compact…", "End the halt");
    await close(page);
}

const COMMAND = "the command";
const INSTANT = "2026-03-01T02:00:00Z";

/** Verb, arguments and options; then the link's address, or the button that confirms and the requests without actor and reason. */
const CASES = [
    ["trigger", { job: "j", firing: INSTANT }, "Rerun", `POST /schedules/j/trigger {"rerun_of":"${INSTANT}","remaining":false}`],
    ["trigger", { job: "j", remaining: null, wait: null }, "Rerun", 'POST /schedules/j/trigger {"remaining":true}'],
    ["trigger", { job: "j", force: null }, "Rerun", 'POST /schedules/j/trigger {"remaining":false,"force":true}'],
    ["trigger", { job: "j", seen: "0" }, "Rerun", 'POST /schedules/j/trigger {"remaining":false,"seen_token":0}'],
    ["resume", { job: "j" }, "Resume", "DELETE /freezes/j {}"],
    ["resume", { job: "compact", host: "h", halt: null }, "End the halt", "DELETE /schedules/compact%40h/halt {}"],
    ["resume", { job: "j", without: "h" }, "Drain and resume", "PUT /hosts/h/drain {}", "DELETE /schedules/j/halt?holder=h {}"],
    ["resume", { job: "j*" }, "Resume all of j*", "DELETE /freezes/j* {}"],
    ["unfreeze", { job: "*" }, "Resume all of *", "DELETE /freezes/* {}"],
    ["revoke", { job: "j", token: "1", reason: "stuck" }, "Revoke", 'POST /locks/j/revoke {"token":1,"force":false}'],
    ["revoke", { job: "j", token: "1", force: null }, "Revoke", 'POST /locks/j/revoke {"token":1,"force":true}'],
    ["drain", { host: "h" }, "Drain", "PUT /hosts/h/drain {}"],
    ["undrain", { host: "d" }, "Undrain", "DELETE /hosts/d/drain {}"],
    ["host rm", { host: "h" }, "Forget", "DELETE /hosts/h {}"],
    ["schedule rm", { job: "j", purge: null }, "Remove", "DELETE /schedules/j?purge=true {}"],
    ["schedule rm", { job: "j", host: "h", timetable: null }, "Remove", "DELETE /schedules/j%40h/timetable {}"],
    ["schedule rm", { job: "j" }, "Remove", "DELETE /schedules/j {}"],
    ["member rm", { node: "n1" }, "Remove", "DELETE /cluster/members/n1 {}"],
    ["cluster", {}, "#cluster"],
    ["freezes", { job: "j" }, "#cluster"],
    ["hosts", { prefix: "j" }, "#hosts"],
    ...["firings", "history", "runs", "schedule get", "show"].map((verb) => [verb, { job: "j", host: "h" }, "#/jobs/j"]),
    ["status", { job: "j" }, "#/jobs/j"],
    ["status", {}, "#"],
    ["start node", { node: "n9" }, COMMAND],
    ["group get", { group: "g" }, COMMAND],
    ["schedule list", {}, COMMAND],
    ["status", { all: null }, COMMAND],
    ["trigger", { job: "j", "newer-option": null }, COMMAND],
    ["newer verb", {}, COMMAND],
];

/** Runs in the page. */
async function showAdvice(entry) {
    const { advice } = await import("/assets/advice.js");
    document.querySelector("#sample").replaceChildren(advice(entry, () => {}));
}

export async function every_advised_verb_is_a_button_a_link_or_a_command() {
    const source = fs.readFileSync(new URL("../../server/problems/advice.c", import.meta.url), "utf8");
    const verbs = [...source.matchAll(/\[ADVISE_\w+\] = "(.+?)"/g)].map(([, verb]) => verb);
    equal([...new Set(CASES.map(([verb]) => verb))].sort(), [...verbs, "newer verb"].sort(), "the verbs with a case");
    const at = await rollingJob(["h"], "@manual"); // a dialog sends nothing unless its subject exists
    await request("POST", `${at}/locks/j`, { holder: "h", ttl_ms: 600000 });
    await run(at, "compact@h", "h", await trigger(at, "compact"), { outcome: "failed" });
    await heartbeat(at, "h", { stopping: true });
    await request("PUT", `${at}/hosts/d/drain`);
    const page = await open(at);
    await live(page);
    for (const scope of ["j", "j*", "*"]) {
        await request("PUT", `${at}/freezes/${scope}`, { actor: "ops", reason: "test", ttl_ms: 600000 });
    }
    const sent = [];
    await page.route("**", (route) => {
        const asked = route.request();
        if (asked.method() === "GET") {
            return route.continue();
        }
        sent.push(`${asked.method()} ${asked.url().slice(at.length)} ${JSON.stringify({ ...asked.postDataJSON(), actor: undefined, reason: undefined })}`);
        return route.fulfill({ json: {} });
    });
    await page.evaluate(() => document.body.prepend(Object.assign(document.createElement("div"), { id: "sample" })));
    const sample = page.locator("#sample");
    for (const [verb, { job, host, ...options }, wanted, ...requests] of CASES) {
        const action = { verb, job, host, options: Object.entries(options).map(([name, value]) => ({ name, value })) };
        await page.evaluate(showAdvice, { next: [COMMAND], actions: [action] });
        if (requests.length > 0) {
            await act(page, /…$/, wanted, sample);
            equal(sent.splice(0), requests, verb);
        } else {
            equal(await sample.locator("a, code").evaluate((one) => one.getAttribute("href") ?? one.textContent), wanted, verb);
        }
    }
    const unknown = { verb: "unknown", options: [] };
    await page.evaluate(showAdvice, { next: ["first", "second"], actions: [unknown, unknown], alternative: "Or: third", alternative_action: unknown });
    equal((await sample.innerText()).split("\n"), ["first", "then second", "Or: third"], "advice that the page cannot take");
    await close(page);
}

/** Runs in the page. */
async function describeFiring(firing) {
    const { notesOf, problemText } = await import("/assets/firings.js");
    return [problemText(firing), ...notesOf(firing).filter(Boolean)];
}

export async function a_result_that_a_restore_has_lost_is_not_blamed_on_an_outage() {
    const source = fs.readFileSync(new URL("../../server/core/ledger/lost_periods.c", import.meta.url), "utf8");
    const [, message] = source.match(/view->message = slice_of\("(.+)"\)/);
    const { nodes: { n1: at } } = await order("single");
    const page = await open(at);
    const miss = { state: "missed", reason: "service_down", count: 1, message: null };
    const outage = "the lock service was down (service_down)";
    equal(await page.evaluate(describeFiring, miss), [`missed: ${outage}`, outage], "an outage");
    equal(await page.evaluate(describeFiring, { ...miss, message }), ["missed: the result is unknown after a restore"], "a restore");
    await close(page);
}
