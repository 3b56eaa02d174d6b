// Tokens: asked for once, kept in the page's memory only.
import { check, equal, live, lookForBarriers, open, order, request, shoot } from "./world.mjs";

async function enter(page, token) {
    await page.locator("dialog").getByLabel("Token", { exact: true }).fill(token);
    await page.locator("dialog").getByRole("button", { name: "Use token" }).click();
}

export async function a_token_is_asked_for_and_kept_nowhere() {
    const { nodes, reader, admin } = await order("guarded");
    const page = await open(nodes.n1);
    await page.locator("dialog", { hasText: "requires an API token" }).waitFor();
    for (const colorScheme of ["light", "dark"]) {
        await page.emulateMedia({ colorScheme });
        await lookForBarriers(page, `the question for a token, ${colorScheme}`);
        await shoot(page, `token-${colorScheme}`);
    }
    await page.keyboard.press("Escape"); // later, then
    await page.locator("#token").click();
    await enter(page, "wrong");
    await page.locator("dialog", { hasText: "Unknown API token" }).waitFor();
    await enter(page, reader);
    await live(page);
    await page.locator(".nodes li").first().waitFor();
    await page.locator("#freeze").click();
    for (const [label, value] of [["Scope", "*"], ["Your name", "eve"], ["Reason", "why not"]]) {
        await page.locator("dialog").getByLabel(label, { exact: true }).fill(value);
    }
    await page.locator("dialog").getByRole("button", { name: "Freeze", exact: true }).click();
    await page.locator("dialog .error", { hasText: /./ }).waitFor(); // a reader may not, and is told so
    await page.keyboard.press("Escape");
    await page.locator("#token").click();
    await enter(page, admin);
    await live(page);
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

export async function a_reader_with_prefixes_sees_its_jobs_and_their_hosts() {
    const { nodes: { n1: at }, team, admin } = await order("guarded");
    const send = (method, path, body) => request(method, at + path, body, { Authorization: `Bearer ${admin}` });
    for (const name of ["web", "db"]) {
        await send("POST", "/heartbeats", { host: `${name}-1`, agent: "main", version: "0.9.9", jobs: [`${name}.job`] });
        await send("PUT", `/schedules/${name}.job/timetable`, { cron: "0 0 29 2 *", holder: `${name}-1` });
    }
    const page = await open(`${at}/#/jobs/web.job`); // as from a notification
    await enter(page, team);
    await page.getByRole("button", { name: "Pause…" }).click();
    await page.locator("dialog").getByLabel("Your name").fill("ops");
    await page.locator("dialog").getByLabel("Reason", { exact: true }).fill("maintenance");
    await page.keyboard.press("Enter");
    await page.locator("dialog .error", { hasText: "role" }).waitFor();
    await page.keyboard.press("Escape");
    await page.goto(`${at}/#/jobs/db.job`);
    await page.locator("#attention li", { hasText: "prefixes" }).waitFor();
    await shoot(page, "foreign-job");
    await page.getByRole("link", { name: "All jobs" }).click();
    await page.locator("#hosts tbody th").first().waitFor();
    await page.locator("#jobs .name").first().waitFor();
    equal(await page.locator("#jobs .name, #hosts tbody th").allInnerTexts(), ["web.job", "web-1"], "jobs and hosts");
    equal(page.faults.filter((fault) => !/status of (401|403)/.test(fault)), [], "faults of the page, but for what was refused");
}
