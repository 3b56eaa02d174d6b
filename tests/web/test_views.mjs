// What is seen: on every size and in both schemes, by everybody, and as text whatever it says.
import { shared } from "./shared.mjs";
import { go, lookEverywhere } from "./steps.mjs";
import { check, close, equal, live, lookForBarriers, open, shoot, until } from "./world.mjs";

const SIZES = { wide: [1280, 900], phone: [360, 740] };

async function settled(page) {
    await live(page);
    await page.locator("#window").selectOption({ label: "1 hour" }); // the scene may be many minutes old
    await page.locator(".lanes li .run").first().waitFor();
    await page.locator("#hosts tbody tr").first().waitFor();
}

async function showLocks(page) {
    await go(page, "Cluster and locks");
    for (const part of [".nodes li", ".locks .token", ".freezes li", ".activity li"]) {
        await page.locator(part).first().waitFor();
    }
}

const DIALOGS = {
    drain: (page) => page.getByRole("button", { name: "Drain db-8" }),
    revoke: (page) => page.locator(".locks").getByRole("button", { name: /^Revoke vacuum/ }),
    freeze: (page) => page.locator("#freeze"),
    unfreeze: (page) => page.getByRole("button", { name: "End the pause of db-*" }),
};

async function lookAt(page, name) {
    await lookForBarriers(page, name);
    await shoot(page, name);
    const tooWide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    check(tooWide <= 0, `${name} is ${tooWide} pixels too wide`);
}

export async function every_view_is_open_to_everybody_in_light_and_dark_wide_and_narrow() {
    const { at } = await shared();
    const page = await open(at);
    await settled(page);
    for (const [size, [width, height]] of Object.entries(SIZES)) {
        await page.setViewportSize({ width, height });
        for (const colorScheme of ["light", "dark"]) {
            await page.emulateMedia({ colorScheme });
            await lookAt(page, `${size}-${colorScheme}`);
        }
    }
    for (const [name, opener] of Object.entries(DIALOGS)) {
        await go(page, name === "drain" ? "Hosts" : "Cluster");
        await opener(page).click();
        await page.locator("dialog").waitFor();
        await lookAt(page, `phone-dark-${name}`);
        await page.emulateMedia({ colorScheme: "light" });
        await page.setViewportSize({ width: 1280, height: 900 });
        await lookAt(page, `wide-light-${name}`);
        await page.keyboard.press("Escape");
        await page.locator("dialog").waitFor({ state: "detached" });
        await page.emulateMedia({ colorScheme: "dark" });
        await page.setViewportSize({ width: 360, height: 740 });
    }
    await go(page, "Jobs");
    await page.locator("#jobs .name", { hasText: "compaction" }).click();
    await page.getByRole("region", { name: "History" }).waitFor();
    await lookAt(page, "phone-dark-job");
    await close(page);
}

export async function locks_and_events_have_their_own_page_and_old_bookmarks_lead_there() {
    const { at } = await shared();
    const page = await open(`${at}/#hosts`, { width: 390, height: 500 });
    const titles = () => page.locator("main h2:visible:not(.hidden)").allInnerTexts();
    const isInSight = (name) => page.locator(`#${name}-title`).evaluate((title) => {
        const { bottom } = title.getBoundingClientRect();
        return bottom > 0 && bottom < innerHeight;
    });
    await page.locator("#jobs li").first().waitFor();
    await until(() => isInSight("hosts"), "the hosts are in sight after the jobs have loaded");
    equal(await titles(), ["Jobs", "Hosts"], "the front page");
    for (const name of ["activity", "freezes", "locks"]) {
        await page.goto(`${at}/#${name}`);
        await until(() => isInSight(name), `#${name} is in sight`);
    }
    await page.goto(`${at}/#cluster`); // below the banner, which fills the screen if the nodes report stalls
    await until(() => page.evaluate("scrollY === 0"), "#cluster leads to the top");
    await page.locator("#cluster-title").waitFor();
    await showLocks(page);
    equal(await titles(), ["Cluster", "Held locks", "Pauses", "Events"], "the other page");
    await lookEverywhere(page, "locks", "#service");
    await close(page);
}

export async function what_operators_need_is_there() {
    const { at, leader } = await shared();
    const page = await open(at);
    await settled(page);
    await showLocks(page);
    equal(await page.locator(".nodes li").count(), 3, "nodes");
    equal(await page.locator(".nodes li", { hasText: /Leader/ }).locator("strong").innerText(), leader, "who leads");
    equal(await page.locator(".nodes li", { hasText: "In sync" }).count(), 2, "who is in step");
    await go(page, "Jobs");
    const row = (name) => page.locator(`#jobs li[data-id="${name}"]`);
    await row("reports").locator(".state", { hasText: "failing" }).waitFor();
    await row("cleanup").locator(".state", { hasText: "failing" }).waitFor();
    equal(await row("compaction").locator(".run.failed").count(), 3, "failed runs");
    await row("rotate-certs").locator(".run.failed").waitFor();
    const lane = await row("rotate-certs").locator(".lane").getAttribute("aria-label");
    check(/missed: .*could_not_start/.test(lane) && /failed on host-b/.test(lane), `the lane in words: ${lane}`);
    equal(await page.locator("#jobs li:has(.state.warn) .name").allInnerTexts(), ["db-dump"], "paused jobs");
    await row("ship-logs").locator(".forgotten").waitFor();
    equal(await page.locator(".lane .forgotten").count(), 1, "lanes that don't know everything");
    await page.goto(`${at}/#/jobs/compaction`);
    await page.locator("#job .chip", { hasText: "too short" }).waitFor();
    await page.locator("#job dd", { hasText: "heavy-io" }).waitFor();
    await close(page);
}

export async function colour_means_result_and_is_never_the_only_sign() {
    const { at } = await shared();
    const page = await open(at, { width: 390 });
    await settled(page);
    const looks = (selector) => page.evaluate((wanted) => [...new Set([...document.querySelectorAll(wanted)].map((one) => {
        const channels = getComputedStyle(one).backgroundColor.match(/\d+/g).map(Number);
        const hue = channels[3] === 0 ? "none" : ["red", "green", "blue"][channels.indexOf(Math.max(...channels))];
        return hue + (one.querySelector(".mark")?.textContent ?? "");
    }))], selector); // in one step, because a refresh replaces the bars
    for (const colorScheme of ["light", "dark"]) {
        await page.emulateMedia({ colorScheme });
        equal(await Promise.all([".run.succeeded", ".run:is(.failed, .expired)", ".run.running", ".holder"].map(looks)),
            [["green"], ["red✕"], ["blue▸"], ["none"]], `the runs and names of all hosts, ${colorScheme}`);
    }
    await close(page);
}

/** Names and addresses of nodes may be good only where they run: in a network of containers, or behind a forwarded port. */
export async function other_nodes_are_linked_only_where_the_links_lead_there() {
    const { nodes, leader } = await shared();
    const at = nodes[Object.keys(nodes).find((name) => name !== leader)];
    for (const [address, links] of [[at, 1], [at.replace("127.0.0.1", "localhost"), 0]]) {
        const page = await open(`${address}/#cluster`);
        await live(page);
        await page.locator("#cluster", { hasText: "Only the leader reports replication lag" }).waitFor();
        equal(await page.locator("#cluster a").count(), links, `links at ${address}`);
        await close(page);
    }
}

export async function hostile_names_stay_text() {
    const { at } = await shared();
    const page = await open(at);
    await settled(page);
    await showLocks(page);
    await page.locator(".locks", { hasText: "<img/src=x/onerror=document.title='hit'>" }).waitFor();
    await page.locator(".freezes", { hasText: "</li><script>document.title = 'hit'</script><b>bold</b>" }).waitFor();
    await go(page, "Jobs");
    for (const name of ["mirror", "reports"]) {
        await page.locator("#jobs .name", { hasText: name }).click();
        await page.locator("#job", { hasText: name === "mirror" ? "<i>1</i>" : "</li><script>" }).waitFor();
        const made = page.locator("main :is(b, i, script, img)");
        equal(await made.count(), 0, "elements made of text");
        await page.goBack();
    }
    check(!(await page.title()).includes("hit"), "no script ran");
    await close(page);
}

async function tabThroughPage(page) {
    const wanted = "a[href], button:enabled, input, select";
    // The page is live: elements may come and go meanwhile, so they are known by identity, and those count that stay.
    const total = await page.locator(wanted).evaluateAll((found) => {
        window.missed = new Set(found.filter((one) => one.checkVisibility()));
        return window.missed.size;
    });
    await page.locator("body").evaluate((body) => body.ownerDocument.activeElement.blur());
    let missed = [];
    for (let i = 0; i < 2 * total && (i === 0 || missed.length > 0); i++) {
        await page.keyboard.press("Tab");
        missed = await page.evaluate(() => {
            if (getComputedStyle(document.activeElement).outlineStyle !== "none") {
                window.missed.delete(document.activeElement);
            }
            return [...window.missed].filter((one) => one.checkVisibility()).map((one) => one.outerHTML.slice(0, 80));
        });
    }
    check(total >= 20, `only ${total} elements can have the focus`);
    equal(missed, [], "what wasn't reached, or doesn't show that it has the focus");
}

export async function the_keyboard_alone_reaches_everything() {
    const { at } = await shared();
    const page = await open(at);
    await showLocks(page);
    await tabThroughPage(page);
    await go(page, "Jobs");
    await settled(page);
    await until(async () => (await page.locator(".lanes li").count()) >= 7, "all schedules are there");
    await tabThroughPage(page);
    await page.locator("#jobs .name", { hasText: "vacuum" }).focus();
    await page.keyboard.press("Enter");
    const pause = page.getByRole("button", { name: "Pause…" });
    await pause.waitFor();
    await page.keyboard.press("Tab"); // from the heading
    await page.keyboard.press("Enter");
    await page.locator("dialog", { hasText: "Pause vacuum" }).waitFor();
    await page.keyboard.press("Escape");
    await page.locator("dialog").waitFor({ state: "detached" });
    check(await pause.evaluate((one) => one === document.activeElement), "the focus is back where it was");
    await close(page);
}

export async function the_api_is_there_to_read() {
    const { at } = await shared();
    const page = await open(at, { scheme: "dark" });
    await page.getByRole("link", { name: "API", exact: true }).click();
    await page.getByRole("heading", { level: 1 }).waitFor();
    await lookForBarriers(page, "the API", "#acquireLock, nav, h1, h2"); // one look takes seconds: it is long
    await close(page);
}
