// Tokens: asked for once, and kept only in the page's memory unless the reader has them remembered.
import { enter, lookEverywhere } from "./steps.mjs";
import { check, equal, live, open, order, request, shoot, until } from "./world.mjs";

export async function a_token_is_asked_for_and_kept_nowhere() {
    const { nodes, reader, admin } = await order("guarded");
    const page = await open(`${nodes.n1}/#cluster`);
    await page.locator("dialog", { hasText: "requires an API token" }).waitFor();
    await lookEverywhere(page, "sign-in", "dialog");
    await page.keyboard.press("Escape"); // later, then
    await page.locator("#token").click();
    await enter(page, "wrong");
    await page.locator("dialog", { hasText: "Unknown API token" }).waitFor();
    check(await page.locator("#sign-out").isHidden(), "nobody is signed in");
    await enter(page, reader);
    await live(page);
    await page.locator(".nodes li").first().waitFor();
    await page.getByRole("button", { name: "Sign out" }).click();
    await enter(page, admin);
    await live(page);
    check(await page.locator("#freeze").isEnabled(), "an admin may act");
    const kept = await page.evaluate(async () => JSON.stringify([
        { ...localStorage }, { ...sessionStorage }, document.cookie, location.href, history.state, await indexedDB.databases(),
        await caches?.keys(), document.documentElement.outerHTML,
    ]));
    check(!kept.includes(reader) && !kept.includes(admin), "no trace of a token");
    check(page.asked.every((path) => !path.includes(reader) && !path.includes(admin)), "nor in an address");
    await page.reload();
    await page.locator("dialog", { hasText: "requires an API token" }).waitFor();
    const others = page.faults.filter((fault) => !/status of (401|403)/.test(fault));
    equal(others, [], "faults of the page, but for what was refused");
}

export async function a_token_that_is_refused_at_once_is_asked_for_again() {
    const { nodes: { n1: at } } = await order("guarded");
    const page = await open(at);
    await page.locator("dialog").waitFor();
    await page.evaluate(() => {
        window.fetch = async () => ({ ok: false, status: 401, headers: new Headers(), json: async () => ({ detail: "Refused at once." }) });
    });
    await enter(page, "wrong");
    await page.locator("dialog", { hasText: "Refused at once." }).waitFor();
}

export async function a_rejected_token_takes_its_data_off_the_page() {
    const { cluster, nodes: { n1: at }, reader, team, admin } = await order("guarded");
    for (const id of ["web.job", "db.secret"]) {
        await request("POST", `${at}/locks/${id}`, { holder: "h", ttl_ms: 600000 }, { Authorization: `Bearer ${admin}` });
    }
    const page = await open(at);
    const hasSecret = async () => (await page.content()).includes("db.secret");
    await enter(page, reader);
    await page.locator("#jobs").getByText("db.secret").waitFor();
    await page.goto(`${at}/#locks`);
    await page.getByRole("button", { name: "Revoke db.secret", disabled: true }).waitFor();
    await order("promote_token", { cluster, name: "reader" });
    for (const name of ["Revoke db.secret", "Pause jobs…"]) {
        await page.getByRole("button", { name, disabled: false }).waitFor();
    }
    await order("remove_token", { cluster, name: "reader" });
    await page.locator("dialog", { hasText: "Unknown API token" }).waitFor();
    equal([await hasSecret(), page.url()], [false, `${at}/#locks`], "the old data, and the address");
    await shoot(page, "token-rejected");
    await enter(page, team);
    await page.locator("#locks").getByText("web.job").waitFor();
    check(!await hasSecret(), "the narrower token sees nothing of the old data");
}

export async function a_token_that_loses_a_prefix_takes_its_data_off_the_page() {
    const { cluster, nodes: { n1: at }, reader, admin } = await order("guarded");
    for (const id of ["web.job", "db.secret"]) {
        await request("POST", `${at}/locks/${id}`, { holder: `host-of-${id}`, ttl_ms: 600000 }, { Authorization: `Bearer ${admin}` });
    }
    const page = await open(`${at}/#locks`);
    await enter(page, reader);
    await page.locator(".activity").getByRole("link", { name: "db.secret" }).click();
    const holder = page.locator("#job dl").getByText("host-of-db.secret");
    await holder.waitFor();
    await order("narrow_token", { cluster, name: "reader", prefixes: "web.*" });
    await holder.waitFor({ state: "detached" });
    await page.goBack();
    await until(async () => String(await page.locator("#service .name").allInnerTexts()) === "web.job,web.job", "one lock and one event are left");
}

export async function signing_out_does_not_wait_for_a_node_that_hangs() {
    const { cluster, nodes: { n1: at }, admin } = await order("guarded");
    await request("POST", `${at}/locks/db.secret`, { holder: "h", ttl_ms: 600000 }, { Authorization: `Bearer ${admin}` });
    const page = await open(at);
    await enter(page, admin);
    await page.locator("#jobs").getByText("db.secret").waitFor();
    await order("signal", { cluster, name: "n1", which: "SIGSTOP" });
    try {
        const left = await page.evaluate(async () => { // in one step, because the debugger cannot reach a page that is being reloaded
            const api = await import("/assets/api.js");
            document.getElementById("sign-out").click();
            window.stop();
            return [api.hasToken(), document.documentElement.outerHTML.includes("db.secret"), document.querySelectorAll("button").length];
        });
        equal(left, [false, false, 0], "the token, the data and the buttons that are left");
        await shoot(page, "signed-out");
    } finally {
        await order("signal", { cluster, name: "n1", which: "SIGCONT" });
    }
    equal(page.faults.filter((fault) => !fault.includes("status of 401")), [], "faults of the page, but for the missing token");
}

export async function a_remembered_token_opens_an_alerts_link_until_the_sign_out() {
    const { nodes: { n1: at }, reader, admin } = await order("guarded");
    await request("PUT", `${at}/schedules/team:backup`, {}, { Authorization: `Bearer ${admin}` });
    const link = `${at}/#/jobs/team%3Abackup`;
    const page = await open(link, { width: 390, scheme: "dark" });
    const box = page.getByLabel("Remember on this device");
    const stored = () => page.evaluate(() => Object.values(localStorage));
    await box.check();
    await enter(page, "wrong");
    await page.locator("dialog", { hasText: "Unknown API token" }).waitFor();
    equal(await stored(), [], "what is stored after a refusal");
    await box.check();
    await enter(page, reader);
    await page.locator("#job header .state").waitFor();
    await shoot(page, "signed-in-phone-dark");

    const tab = await page.context().newPage();
    await tab.goto(link);
    await tab.locator("#job header .state").waitFor();
    await tab.getByRole("button", { name: "Sign out" }).click();
    for (const one of [tab, page]) {
        await one.locator("dialog", { hasText: "requires an API token" }).waitFor();
        equal([one.url(), await one.locator("#job .state").count()], [link, 0], "the address, and the data that is left");
    }
    equal(await stored(), [], "what is stored after the sign-out");

    await page.addInitScript(() => Object.defineProperty(window, "localStorage", { get: () => { throw new DOMException("blocked"); } }));
    await page.reload();
    await box.check();
    await enter(page, reader);
    await page.locator("dialog .error", { hasText: "does not let the page store" }).waitFor();
    await box.uncheck();
    await enter(page, reader);
    await live(page);
}

export async function a_reader_with_prefixes_sees_its_jobs_and_their_hosts() {
    const { nodes: { n1: at }, team, admin } = await order("guarded");
    const send = (method, path, body) => request(method, at + path, body, { Authorization: `Bearer ${admin}` });
    for (const name of ["web", "db"]) {
        await send("POST", "/heartbeats", { host: `${name}-1`, agent: "main", version: "0.9.9", jobs: [`${name}.job`] });
        await send("PUT", `/schedules/${name}.job/timetable`, { cron: "0 0 29 2 *", holder: `${name}-1` });
    }
    const page = await open(`${at}/#/jobs/web.job`); // as from a notification
    await enter(page, team);
    await page.getByRole("button", { name: "Pause…", disabled: true }).waitFor();
    await shoot(page, "job-read-only");
    await page.goto(`${at}/#/jobs/db.job`);
    await page.locator("#attention li", { hasText: "prefixes" }).waitFor();
    await shoot(page, "foreign-job");
    await page.getByRole("link", { name: "All jobs" }).click();
    await page.locator("#hosts tbody th").first().waitFor();
    await page.locator("#jobs .name").first().waitFor();
    equal(await page.locator("#jobs .name, #hosts tbody th").allInnerTexts(), ["web.job", "web-1"], "jobs and hosts");
    equal(await page.locator("button:enabled:visible", { hasText: /…$/ }).allInnerTexts(), [], "the actions that a reader is offered");
    equal(page.faults.filter((fault) => !/status of (401|403)/.test(fault)), [], "faults of the page, but for what was refused");
}
