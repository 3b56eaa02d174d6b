// Ten thousand jobs: the page asks for one page of them, finds the rest by name, and does not follow every event with a request.
import { check, close, equal, live, open, order, request, shoot, until } from "./world.mjs";

const COUNT = 10000;

export async function thousands_of_jobs_stay_usable() {
    const { cluster, nodes: { n1: at } } = await order("single");
    await order("many", { cluster, count: COUNT });
    const fail = async (id) => {
        const { json: lock } = await request("POST", `${at}/locks/${id}`, { holder: "h", ttl_ms: 600000 });
        await request("DELETE", `${at}/locks/${id}?token=${lock.token}&outcome=failed`);
    };
    const ids = (first, count) => Array.from({ length: count }, (_, i) => `many.${String(first + i).padStart(5, "0")}`);
    const page = await open(at);
    const names = page.locator("#jobs .name");
    const shows = (wanted) => until(async () => String(await names.allInnerTexts()) === String(wanted), `the page from ${wanted[0]}`);
    await live(page);
    await shows(ids(0, 50));

    const [began, before] = [performance.now(), page.asked.length];
    for (const id of ids(9000, 70)) {
        await fail(id);
    }
    await page.getByRole("button", { name: "70 failing" }).waitFor();
    const loads = page.asked.slice(before).filter((path) => path.includes("state=stuck")).length;
    check(loads <= 3 + (performance.now() - began) / 1000, `140 events caused ${loads} loads, which is more than one a second`);
    await shows(ids(9000, 50));
    await shoot(page, "many");
    await page.setViewportSize({ width: 360, height: 740 });
    await page.locator("#jobs").getByRole("button", { name: "Next page" }).click();
    await shows([...ids(9050, 20), ...ids(0, 30)]);
    await shoot(page, "many-phone");
    await page.getByLabel("Search jobs").fill("Y.0777");
    await shows(ids(7770, 10));
    await names.last().click();
    await page.locator("#job .state", { hasText: "new" }).waitFor();
    await page.goBack();
    await until(() => names.last().evaluate((one) => one === document.activeElement), "the search is kept, with the focus on the job");
    await page.getByLabel("Search jobs").fill("no such job");
    await page.getByText("No job matches.").waitFor();
    equal(await names.count(), 0, "rows");
    await close(page);
}

export async function a_last_page_that_empties_gives_way_to_the_one_before() {
    const { nodes: { n1: at } } = await order("single");
    const names = (count) => Array.from({ length: count }, (_, i) => `n${100 + i}`);
    const locks = await Promise.all(names(51).map((id) => request("POST", `${at}/locks/${id}`, { holder: "h", ttl_ms: 600000 })));
    await Promise.all(names(21).map((host) => request("POST", `${at}/heartbeats`, { host, agent: "main", jobs: [], stopping: true })));
    const page = await open(at);
    const shows = (selector, wanted) => until(async () => String(await page.locator(selector).allInnerTexts()) === String(wanted), `${selector}: ${wanted}`);
    for (const [view, selector, size, removal] of [
        ["hosts", "#hosts tbody th", 20, "/hosts/n120"], ["locks", "#locks .name", 50, `/locks/n150?token=${locks[50].json.token}`],
    ]) {
        await page.goto(`${at}/#${view}`);
        await page.locator(`#${view}`).getByRole("button", { name: "Next page" }).click();
        await shows(selector, [`n${100 + size}`]);
        check((await fetch(at + removal, { method: "DELETE" })).ok, `DELETE ${removal}`);
        await shows(selector, names(size));
    }
    await page.getByLabel("Search locks").fill("n10");
    await shows("#locks .name", names(10));
    await request("POST", `${at}/locks/z-last`, { holder: "web-7", ttl_ms: 600000 });
    for (const [text, wanted] of [["WEB-", "z-last"], ["149", "n149"]]) {
        await page.getByLabel("Search locks").fill(text);
        await shows("#locks .name", [wanted]);
    }
    await request("POST", `${at}/acquisitions`, { locks: names(1000).map((id) => ({ schedule_id: `m${id}`, idempotency_key: id, holder: "h", ttl_ms: 600000 })) });
    await page.getByLabel("Search locks").fill("z-");
    await shows("#locks .name", ["z-last"]);
    await page.getByLabel("Search locks").fill("no such lock");
    await page.getByText("No held lock matches. There are more than 1,000 locks.").waitFor();
    await close(page);
}
