// Steps that the tests of jobs share: what a host does over HTTP, and what an admin does on the page.
import { equal, lookForBarriers, order, request, shoot } from "./world.mjs";

/** A cron expression whose only firing of the day was two hours ago, and that firing. */
export function daily() {
    const planned = new Date(Math.floor(Date.now() / 60000 - 120) * 60000);
    return { cron: `${planned.getUTCMinutes()} ${planned.getUTCHours()} * * *`, planned };
}

export const occurrenceOf = (date) => date.toISOString().replace(".000", "");

export async function declare(at, schedule, timetable) {
    const { status, json } = await request("PUT", `${at}/schedules/${schedule}/timetable`, timetable);
    equal(status, 200, JSON.stringify(json));
    return json;
}

export async function run(at, schedule, holder, occurrence, result, fields = {}) {
    const { json: lock } = await request("POST", `${at}/locks/${schedule}`, { holder, ttl_ms: 600000, occurrence, ...fields });
    const query = new URLSearchParams({ token: lock.token, ...result });
    equal((await request("DELETE", `${at}/locks/${schedule}?${query}`)).status, 200, `the release of ${schedule}`);
}

export const firingsOf = async (at, id) => (await request("GET", `${at}/schedules/${id}/firings`)).json.firings;
export const acquire = (at, host, occurrence, fields = {}) => request("POST", `${at}/locks/compact@${host}`, { holder: host, ttl_ms: 600000, occurrence, ...fields });
export const trigger = async (at, id) => (await request("POST", `${at}/schedules/${id}/trigger`, { actor: "ops", reason: "test" })).json.occurrence;

/** Starts a node with the rolling job `compact`, and returns its address. */
export async function rollingJob(hosts, cron, constraints = {}) {
    const { nodes: { n1: at } } = await order("single");
    for (let first = 0; first < hosts.length; first += 50) {
        await Promise.all(hosts.slice(first, first + 50).map((holder) =>
            declare(at, `compact@${holder}`, { cron, holder, max_attempts: 1, constraints: { job: "compact", ...constraints } })));
    }
    return at;
}

/** Presses a button, and then the one in its dialog. */
export async function act(page, button, verb, within = page) {
    await within.getByRole("button", { name: button, exact: true }).click();
    const dialog = page.locator("dialog");
    if (await dialog.getByLabel("Your name").count() > 0) {
        await dialog.getByLabel("Your name").fill("ops");
        await dialog.getByLabel("Reason", { exact: true }).fill("maintenance");
    }
    await dialog.getByRole("button", { name: verb, exact: true }).click();
    await dialog.waitFor({ state: "detached" });
}

export async function enter(page, token) {
    await page.locator("dialog").getByLabel("Token", { exact: true }).fill(token);
    await page.locator("dialog").getByRole("button", { name: "Sign in" }).click();
}

/** Checks the view on a light desktop and then on a dark phone, where it stays. `sample` selects the parts whose contrast is measured. */
export async function lookEverywhere(page, name, sample) {
    for (const [size, width, colorScheme] of [["wide", 1280, "light"], ["phone", 390, "dark"]]) {
        await page.setViewportSize({ width, height: 844 });
        await page.emulateMedia({ colorScheme });
        await shoot(page, `${name}-${size}-${colorScheme}`);
        await lookForBarriers(page, `${name}, ${size}`, sample);
        equal(await page.evaluate("document.documentElement.scrollWidth"), width, `the width of ${name}`);
    }
}

export const go = (page, name) => page.getByRole("navigation", { name: "Page", exact: true }).getByRole("link", { name }).click();
export const row = (page, schedule) => page.locator(`#jobs li[data-id="${schedule}"]`);
export const pageState = (page, state) => page.locator("#job header .state", { hasText: state }).waitFor();
