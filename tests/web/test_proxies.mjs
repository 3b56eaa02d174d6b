// The dashboard behind real nginx and haproxy. The browser resolves baton.test to 127.0.0.1.
import { enter } from "./steps.mjs";
import { check, close, equal, live, open, order, request } from "./world.mjs";

async function freeze(page, scope) {
    const dialog = page.locator("dialog");
    await page.locator("#freeze").click();
    for (const [label, value] of Object.entries({ Scope: scope, "Your name": "bob", Reason: `freezing ${scope}` })) {
        await dialog.getByLabel(label, { exact: true }).fill(value);
    }
    await dialog.getByRole("button", { name: "Pause", exact: true }).click();
}

const frozen = (page, scope) => page.locator(".freezes li", { hasText: `freezing ${scope}` }).waitFor();

async function worksUnconfigured(port) {
    const page = await open(`http://127.0.0.1:${port}/#locks`);
    await live(page);
    await freeze(page, "bare*");
    await frozen(page, "bare*");
    await close(page);
}

/** The name could be an attacker's, rebound to the proxy. */
async function namesWhatToSet(port, at) {
    const page = await open(`http://baton.test:${port}/`);
    await live(page);
    const notice = await page.locator("#attention li", { hasText: "--allow-host" }).innerText();
    check(notice.includes("baton.test") && notice.includes(`Host: ${new URL(at).host}`), notice);
    await freeze(page, "rebound*");
    await page.locator("dialog .error", { hasText: "--allow-host" }).waitFor();
    equal((await request("GET", `${at}/freezes/rebound*`)).status, 404, "the freeze");
    equal((await page.goto(`http://baton.test:${new URL(at).port}/locks`)).status(), 403, "the node itself by that name");
    await page.context().close();
}

async function pollsWhenBuffered(port, at) {
    const page = await open(`http://127.0.0.1:${port}/#locks`);
    await page.locator("#link", { hasText: "Polling" }).waitFor();
    await page.locator("#attention li", { hasText: "proxy_buffering off" }).waitFor();
    await request("POST", `${at}/locks/polled`, { holder: "h", ttl_ms: 600000 });
    await page.getByRole("button", { name: "Revoke polled, held by h" }).waitFor();
    await close(page);
}

async function worksUnderSubPath(port) {
    const page = await open(`http://127.0.0.1:${port}/baton/#freezes`);
    await live(page);
    await freeze(page, "below*");
    await frozen(page, "below*");
    await page.getByRole("link", { name: "API" }).click();
    await page.waitForURL(/\/baton\/docs$/);
    const addresses = (await page.locator("main").textContent()).match(/http:\/\/127\.0\.0\.1:\d+\/(baton\/)?/g);
    equal([...new Set(addresses)], [`http://127.0.0.1:${port}/baton/`], "the address in the commands of /docs");
    equal([page.faults, page.asked.filter((path) => !path.startsWith("/baton/"))], [[], []], "faults and requests outside the path");
    await page.goto(`http://127.0.0.1:${port}/baton`, { waitUntil: "commit" });
    await page.waitForURL(/\/baton\/$/);
    await live(page);
}

export async function the_dashboard_works_behind_proxies() {
    const { at, bare, buffering, subPath } = await order("proxied");
    await worksUnconfigured(bare);
    await namesWhatToSet(bare, at);
    await pollsWhenBuffered(buffering, at);
    await worksUnderSubPath(subPath);
}

export async function the_dashboard_works_over_tls_behind_nginx() {
    const { cluster, admin } = await order("guarded");
    const port = await order("tls_proxy", { cluster });
    const page = await open(`https://baton.test:${port}/#locks`, { ignoreHTTPSErrors: true }); // the browser does not know the test's CA
    await enter(page, admin);
    await live(page);
    await page.locator("#locks code", { hasText: `https://baton.test:${port}/locks/first` }).waitFor();
    await freeze(page, "secure*");
    await frozen(page, "secure*");
    await page.locator(".activity li", { hasText: "secure* is paused" }).waitFor();
    equal(page.faults.filter((fault) => !fault.includes("status of 401")), [], "faults of the page, but for the missing token");
}
