// Long texts, long lists, and the browser's Back button.
import { go, lookEverywhere, rollingJob, row, run, trigger } from "./steps.mjs";
import { check, close, equal, open, order, request, shoot, until } from "./world.mjs";

const WIDTHS = [1280, 900, 390];

/**
 * The texts of the visible elements whose content is wider than they are.
 * @param {import("playwright-core").Page} page
 * @param {string} selector
 */
const overflowing = (page, selector) => page.locator(`${selector}:visible`).evaluateAll(
    (elements) => elements.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.textContent));

export async function long_host_names_are_shown_whole() {
    const hosts = ["01", "02", "03"].map((number) => `postgres-eu-central-1-production-orders-replica-${number}`);
    const at = await rollingJob(hosts, "@manual");
    for (const host of hosts) {
        await request("POST", `${at}/heartbeats`, { host, agent: "main", version: "1.0.0", jobs: [`compact@${host}`] });
    }
    await run(at, `compact@${hosts[0]}`, hosts[0], await trigger(at, "compact"), { outcome: "succeeded" });
    await request("POST", `${at}/locks/dump`, { holder: hosts[1], ttl_ms: 600000 });
    const page = await open(at);
    await page.route("**/cluster", async (route) => { // a node reports the name of its machine
        const json = await (await route.fetch()).json();
        await route.fulfill({ json: { ...json, nodes: [{ ...json.nodes[0], host: "x".repeat(63) }] } });
    });
    await page.reload();
    for (const [hash, part] of [["#jobs", "hosts"], ["#/jobs/compact", "turns"], ["#cluster", "locks"]]) {
        await page.goto(`${at}/${hash}`);
        await page.locator(`.${part} .holder`).first().waitFor();
        for (const width of WIDTHS) {
            await page.setViewportSize({ width, height: 800 });
            await shoot(page, `long-names-${part}-${width}`);
            equal(await overflowing(page, ":is(html, .holder, .nodes li)"), [], `what is cut in ${hash}, ${width} pixels wide`);
        }
    }
    await close(page);
}

export async function long_output_and_reasons_leave_room_on_a_phone() {
    const { nodes: { n1: at } } = await order("single");
    const why = { actor: "ops", reason: "The storage array is being replaced. ".repeat(27), ttl_ms: 600000 };
    await run(at, "lines", "h", undefined, { outcome: "failed", message: `${"at frame\n".repeat(100)}the last line` });
    await run(at, "words", "h", undefined, { outcome: "failed", message: "No space is left. ".repeat(56) });
    await request("POST", `${at}/heartbeats`, { host: "h", agent: "main", version: "1.0.0", jobs: [] });
    for (const path of ["/schedules/words/ack", "/hosts/h/drain", "/freezes/*"]) {
        const { status, json } = await request("PUT", at + path, why);
        check(status < 300, `${path}: ${json.detail}`);
    }
    const page = await open(at);
    for (const [name, hash, last] of [
        ["jobs", "#jobs", ".hosts .holder"], ["lines", "#/jobs/lines", ".output"], ["words", "#/jobs/words", ".output"], ["service", "#cluster", ".why"],
    ]) {
        await page.goto(`${at}/${hash}`);
        await page.locator(`${last}:visible`).first().waitFor();
        await lookEverywhere(page, `long-texts-${name}`);
        const tall = await page.locator("main :is(li, tr, .callout, .output):visible").evaluateAll(
            (elements) => elements.filter((one) => one.offsetHeight > innerHeight / 2.5).map((one) => one.outerHTML.slice(0, 80)));
        equal(tall, [], `what takes more than 40% of the screen in ${hash}`);
    }
    await request("PUT", `${at}/freezes/words`, why);
    await page.goto(`${at}/#/jobs/words`);
    await page.reload();
    for (const name of ["Resume…", "Pause…"]) {
        await page.getByRole("button", { name, exact: true }).click();
        const { height } = await page.locator("dialog p", { hasText: "The storage array" }).boundingBox();
        check(height < page.viewportSize().height / 2.5, `the reason is ${height} pixels tall in ${name}`);
        await page.keyboard.press("Escape");
    }
    await close(page);
}

export async function the_next_page_is_shown_from_its_top() {
    const { cluster, nodes: { n1: at } } = await order("single");
    await order("many", { cluster, count: 120 });
    const page = await open(at, { height: 600 });
    for (const [button, first] of [["Next page", "many.00050"], ["Previous page", "many.00000"]]) {
        await page.locator("#jobs").getByRole("button", { name: button }).click();
        await row(page, first).waitFor();
        await until(async () => (await row(page, first).boundingBox()).y >= 0, `${first} is in sight`, 5);
    }
    await close(page);
}

export async function a_dialog_wraps_a_long_reason_and_closes_on_back() {
    const { nodes: { n1: at } } = await order("single");
    const scope = `${"a".repeat(80)}*`;
    await request("PUT", `${at}/freezes/${scope}`, { actor: "ops", reason: `https://tickets.example.org/${"x".repeat(200)}`, ttl_ms: 600000 });
    const page = await open(at);
    await go(page, "Cluster");
    await page.getByRole("button", { name: `End the pause of ${scope}` }).click();
    for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 800 });
        await shoot(page, `long-reason-${width}`);
        equal(await overflowing(page, ":is(dialog, dialog p, dialog button)"), [], `what overflows, ${width} pixels wide`);
    }
    await page.goBack();
    await page.locator("dialog").waitFor({ state: "detached" });
    await close(page);
}
