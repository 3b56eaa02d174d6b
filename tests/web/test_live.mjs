// What is shown while things happen, and when nothing is heard any more.
import { shared, unique } from "./shared.mjs";
import { go } from "./steps.mjs";
import { check, close, equal, live, noProblems, open, order, request, shoot, until } from "./world.mjs";

const row = (page, schedule) => page.locator(".locks [role=rowgroup]:not(.head) [role=row]", { hasText: schedule });

function seconds(text) {
    return text.split(":").reduce((sum, part) => sum * 60 + Number(part), 0);
}

/** Checks that this line of the banner is in sight at the end of the page, on a small phone. */
async function showsWhenScrolled(page, text) {
    await page.setViewportSize({ width: 360, height: 300 });
    await page.evaluate("scrollTo(0, document.body.scrollHeight)");
    equal((await page.locator("#attention li", { hasText: text }).first().boundingBox()).y, 0, `the top of "${text}"`);
}

export async function a_lock_appears_counts_down_truly_and_goes() {
    const { at } = await shared();
    const schedule = unique("appears");
    const page = await open(`${at}/#locks`);
    await live(page);
    const { json: lock } = await request("POST", `${at}/locks/${schedule}`, { holder: "host-live", ttl_ms: 600000 });
    await row(page, schedule).waitFor();
    const left = row(page, schedule).locator(".left");
    const first = seconds(await left.innerText());
    await until(async () => seconds(await left.innerText()) < first, "it goes down");
    const shown = seconds(await left.innerText());
    const { json: status } = await request("GET", `${at}/locks/${schedule}`);
    const really = status.holders[0].remaining_ms / 1000;
    check(shown > really - 10, `${shown} s are shown, ${really} s are left`);
    await page.locator(".activity li", { hasText: schedule }).waitFor();
    equal(await row(page, schedule).locator(".token").innerText(), String(lock.token), "the fencing token");
    await go(page, "Jobs");
    const lane = page.locator("#jobs li", { hasText: schedule });
    await lane.locator(".run.running").waitFor(); // it has no policy, and a lane
    await go(page, "Cluster");
    await request("POST", `${at}/locks/${schedule}/renew`, { token: lock.token, ttl_ms: 7200000 });
    await until(async () => seconds(await left.innerText()) > 7000, "a renewal is seen");
    await row(page, schedule).getByRole("link").click();
    await page.locator("#job dt:text-is('Lock expires') + dd", { hasText: "(in 2 h)" }).waitFor();
    await shoot(page, "lock");
    await page.goBack();
    await request("DELETE", `${at}/locks/${schedule}?token=${lock.token}&outcome=failed`);
    await row(page, schedule).waitFor({ state: "detached" });
    await go(page, "Jobs");
    await lane.locator(".run.failed").waitFor();
    await lane.locator(".state", { hasText: "failing" }).waitFor();
    await close(page);
}

export async function an_empty_cluster_says_what_to_do_next() {
    const { nodes, leader } = await order("cluster", { plays: false });
    const page = await open(nodes[leader]);
    await live(page);
    await noProblems(page);
    await go(page, "Cluster");
    const command = await page.locator("#locks code").innerText();
    await shoot(page, "empty");
    const body = /-d '([^']*)' (\S+)$/.exec(command);
    check(body !== null, `a command with curl: ${command}`);
    equal((await request("POST", body[2], JSON.parse(body[1]))).status, 201, "it makes the first lock");
    await row(page, "first").waitFor();
    await close(page);
}

export async function a_node_that_dies_is_missed_and_its_return_seen() {
    const { cluster, nodes, leader } = await order("cluster", { plays: true });
    const follower = Object.keys(nodes).find((name) => name !== leader);
    const page = await open(`${nodes[follower]}/#cluster`);
    const other = await open(nodes[leader]);
    await live(page);
    await live(other);
    await page.locator(".nodes a", { hasText: leader }).or(page.locator("#cluster a", { hasText: leader })).waitFor();
    await row(page, "vacuum").waitFor();
    await order("kill", { cluster, name: follower });
    await page.locator("#attention", { hasText: "is not responding: the data shown is stale" }).waitFor();
    await page.locator("#attention").getByRole("link", { name: `${leader}’s page` }).waitFor(); // where to look instead
    await row(page, "vacuum").waitFor(); // what was known stays
    await shoot(page, "gone");
    await other.locator("#attention", { hasText: `${follower} can't be reached` }).waitFor();
    const schedule = unique("meanwhile");
    const acquire = () => request("POST", `${nodes[leader]}/locks/${schedule}`, { holder: "h", ttl_ms: 600000 }, { "Idempotency-Key": schedule });
    await until(async () => (await acquire()).status === 201, "the other two grant a lock"); // a stall of either costs the quorum
    await order("start", { cluster, name: follower });
    await live(page);
    await row(page, schedule).waitFor();
    const others = page.faults.filter((fault) => !/ERR_CONNECTION|ERR_INCOMPLETE_CHUNKED|ERR_EMPTY_RESPONSE|503/.test(fault));
    equal(others, [], "faults of the page, but for the connection");
    await close(other);
}

export async function a_node_that_hangs_never_looks_healthy() {
    const { cluster, nodes: { n1: at } } = await order("single");
    await request("PUT", `${at}/schedules/backup`, {});
    const page = await open(at);
    await live(page);
    await noProblems(page);
    await order("signal", { cluster, name: "n1", which: "SIGSTOP" });
    try {
        await page.locator("#attention li.bad", { hasText: "is not responding" }).waitFor();
        await shoot(page, "hung");
        await showsWhenScrolled(page, "is not responding");
        const timedOut = page.waitForEvent("requestfailed", (asked) => asked.url().includes("/status?state=no_host"));
        for (const hash of ["#cluster", "#/jobs/backup", "#jobs"]) {
            await page.goto(`${at}/${hash}`);
            equal(await page.locator("#link").innerText(), "Not live", `the link of ${hash}`);
            equal(await page.locator(".gone #attention li.bad").count(), 1, `red banners above the grey ${hash}`);
        }
        await timedOut;
        equal(await page.locator(":is(.top, #attention) .good").count(), 0, "green marks after a timeout");
    } finally {
        await order("signal", { cluster, name: "n1", which: "SIGCONT" });
    }
    await live(page);
    await page.locator("body:not(.gone)").waitFor();
}

export async function a_failed_read_never_looks_healthy() {
    const { nodes: { n1: at } } = await order("single");
    const page = await open(at);
    const failures = [
        ["is not responding", (route) => route.abort()],
        ["HTTP 200", (route) => route.fulfill({ contentType: "text/html", body: "A proxy's login page" })],
        ["is not responding", (route) => route.fulfill({ contentType: "application/json", body: "{" })], // as if a timeout had cut it off
        ["Overloaded.", (route) => route.fulfill({ status: 503, json: { detail: "Overloaded." } })],
    ];
    for (const [text, fail] of failures) {
        await noProblems(page);
        await page.route("**/status?state=no_host*", fail);
        await go(page, "Hosts");
        await page.locator(".gone #attention li.bad", { hasText: text }).waitFor();
        await go(page, "Jobs");
        equal(await page.locator("#attention .good").count(), 0, `green banners after "${text}"`);
        await page.unrouteAll();
        await go(page, "Cluster");
        await go(page, "Jobs");
    }
    await noProblems(page);
}

export async function a_page_that_is_still_loading_says_so() {
    const { at } = await shared();
    const page = await open(at);
    const { promise: isReleased, resolve: release } = Promise.withResolvers();
    await page.route("**/locks/slow", (/** @type {import("playwright-core").Route} */ route) => isReleased.then(() => route.continue()));
    await page.goto(`${at}/#/jobs/slow`);
    const loading = page.locator("#job").getByText("Loading…");
    await loading.waitFor({ state: "attached" }); // hidden if the read has timed out
    release(null);
    await page.getByText("There is no job with this name.").waitFor();
    equal(await loading.count(), 0, "notes that the page is loading");
}

async function look(page, isLooking) {
    await page.evaluate((hidden) => {
        Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
    }, !isLooking);
}

/** A browser has few connections for one node, and each open page has one for itself. */
export async function a_page_that_nobody_looks_at_rests() {
    const { at } = await shared();
    const readers = async () => Number(/^baton_event_readers (\d+)$/m.exec(await (await fetch(`${at}/metrics`)).text())[1]);
    const page = await open(`${at}/#locks`);
    await page.clock.install();
    await page.reload();
    await live(page);
    await until(async () => (await readers()) === 1, "it listens");
    await look(page, false);
    await page.clock.fastForward(31000);
    await until(async () => (await readers()) === 0, "it doesn't listen any more");
    const asked = page.asked.length;
    const schedule = unique("unseen");
    await request("POST", `${at}/locks/${schedule}`, { holder: "h", ttl_ms: 600000 });
    await page.clock.fastForward(60000);
    equal(page.asked.length, asked, "requests while nobody looks");
    await look(page, true);
    await row(page, schedule).waitFor();
    await until(async () => (await readers()) === 1, "it listens again");
    await close(page);
}

export async function without_a_leader_it_shows_what_was_known_last() {
    const { cluster, nodes, leader } = await order("cluster", { plays: true });
    const [left, other] = Object.keys(nodes).filter((name) => name !== leader);
    await order("kill", { cluster, name: other });
    await order("kill", { cluster, name: leader });
    const page = await open(nodes[left]); // it is opened only now
    await page.locator("#attention li", { hasText: "No leader is known" }).waitFor();
    await page.locator(".lanes .run").first().waitFor();
    await go(page, "Cluster");
    await row(page, "vacuum").waitFor();
    await page.locator("#locks", { hasText: "There is no leader: this is the node’s last known state." }).waitFor();
    await page.locator(".freezes li", { hasText: "db-*" }).waitFor();
    await shoot(page, "no-leader");
    await showsWhenScrolled(page, "No leader is known");
    equal(page.faults.filter((fault) => !fault.includes("503")), [], "faults of the page, but for refusals");
}

/** Whichever node's page it is. */
export async function a_full_disk_of_the_leader_is_told_first_and_in_red() {
    const { cluster, nodes, leader } = await order("small_disk");
    const at = nodes[Object.keys(nodes).find((name) => name !== leader)];
    const page = await open(at);
    await live(page);
    const attention = page.locator("#attention");
    await noProblems(page);
    await order("fill_disk", { cluster });
    await attention.locator("li.bad:first-child", { hasText: `${leader} has exhausted its disk reserve` }).waitFor();
    const acquire = () => request("POST", `${at}/locks/nightly`, { holder: "h", ttl_ms: 60000 });
    equal((await acquire()).status, 507, "a lock");
    await shoot(page, "full-disk");
    await order("free_disk", { cluster });
    await attention.locator("li", { hasText: "exhausted its disk reserve" }).waitFor({ state: "detached" });
    equal((await acquire()).status, 201, "a lock");
    await noProblems(page);
    await close(page);
}
