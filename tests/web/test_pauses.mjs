// The dialogs that set, plan, cancel and end a pause, and what they refuse.
import { shared, unique } from "./shared.mjs";
import { act, daily, declare, go, lookEverywhere, occurrenceOf } from "./steps.mjs";
import { check, close, equal, live, open, request, shoot } from "./world.mjs";

/** @typedef {import("playwright-core").Page} Page */

const DAY_MS = 86400000;
const START = { local: "2099-12-24T18:00", utc: "2099-12-24T17:00:00.000Z" };

/** Declares a job, and opens its page in Berlin. */
async function openJob() {
    const { at } = await shared();
    const job = unique("pausable");
    await declare(at, job, { cron: "@manual" });
    const page = await open(`${at}/#/jobs/${job}`, { timezoneId: "Europe/Berlin" });
    await live(page);
    /** @type {(isPlanned: boolean) => Promise<{scope: string, actor: string, ttl_ms: number, starts_at?: string}[]>} */
    const pauses = async (isPlanned) => (await request("GET", `${at}/freezes?prefix=${job}&planned=${isPlanned}`)).json.freezes;
    return { at, job, page, pauses };
}

/**
 * Fills in the open dialog, and presses "Pause".
 * @param {Page} page
 * @param {Record<string, string>} fields
 */
async function submit(page, { Duration = "1 hour", ...fields }) {
    const dialog = page.locator("dialog");
    for (const [label, value] of Object.entries({ "Your name": "bob", Reason: "deploy", ...fields })) {
        await dialog.getByLabel(label, { exact: true }).fill(value);
    }
    await dialog.getByLabel("Duration").selectOption({ label: Duration });
    await dialog.getByRole("button", { name: "Pause", exact: true }).click();
}

/** @type {(page: Page, hasText: string | RegExp) => Promise<void>} */
const refusal = (page, hasText) => page.locator("dialog").getByRole("alert").filter({ hasText }).waitFor();

/** @param {Page} page */
const accepted = (page) => page.locator("dialog").waitFor({ state: "detached" });

export async function the_pause_dialog_refuses_a_misspelt_job() {
    const { at, job, page, pauses } = await openJob();
    await page.locator("#freeze").click();
    await page.getByLabel("Scope").fill(`${job}x*`);
    await page.locator("dialog").getByText(`${job}x* matches no job.`).waitFor();
    await submit(page, { Scope: `${job}x` });
    await refusal(page, `There is no job ${job}x.`);
    page.faults = page.faults.filter((/** @type {string} */ fault) => !fault.includes("404"));
    await submit(page, { Scope: job });
    await accepted(page);
    equal((await pauses(false)).map(({ scope }) => scope), [job], "what is paused");
    await request("DELETE", `${at}/freezes/${job}`);
    await close(page);
}

export async function the_pause_dialog_refuses_to_shorten_a_pause_or_a_plan() {
    const { at, job, page, pauses } = await openJob();
    const scope = `${job}*`;
    for (const isPlanned of [false, true]) {
        const longer = { actor: "alice", reason: "schema change", ttl_ms: DAY_MS, starts_at: isPlanned ? START.utc : null };
        const stored = async () => (await pauses(isPlanned)).map(({ actor, ttl_ms }) => [actor, ttl_ms]);
        await request("PUT", `${at}/freezes/${scope}`, longer);
        await page.locator("#freeze").click();
        await submit(page, { Scope: scope, Start: isPlanned ? START.local : "" });
        await refusal(page, new RegExp(`until .*, by alice: schema change.* You can ${isPlanned ? "cancel" : "end"} the longer pause under`));
        equal(await stored(), [["alice", DAY_MS]], "after the refusal");
        if (isPlanned) {
            await lookEverywhere(page, "pause-refused", "dialog");
        }
        await submit(page, { Duration: "2 days" });
        await accepted(page);
        equal(await stored(), [["bob", 2 * DAY_MS]], "after a longer pause");
    }
    await request("DELETE", `${at}/freezes/${scope}`);
    await request("DELETE", `${at}/freezes/${scope}?starts_at=${START.utc}`);
    await close(page);
}

export async function the_pause_dialog_plans_a_pause_and_a_button_cancels_it() {
    const { at, job, page, pauses } = await openJob();
    const plans = async () => (await pauses(true)).map(({ starts_at, ttl_ms }) => [starts_at, ttl_ms / 3600000]);
    await page.getByRole("button", { name: "Pause…" }).click();
    await submit(page, { Start: "2020-01-01T00:00" });
    await refusal(page, "The start is in the past.");
    await submit(page, { Start: "2032-03-27T18:00", Duration: "1 day" }); // the clocks go forward in that night
    await accepted(page);
    await page.locator("#freeze").click();
    await submit(page, { Scope: job, Start: START.local });
    await accepted(page);
    equal([await plans(), await pauses(false)], [[["2032-03-27T17:00:00.000Z", 23], [START.utc, 1]], []], "planned and active pauses");

    const cancel = (/** @type {number} */ year) => page.getByRole("button", { name: new RegExp(`^Cancel the pause of ${job} from .*${year}`) });
    await cancel(2099).waitFor();
    await lookEverywhere(page, "pause-planned-job", "#job");
    await act(page, await cancel(2032).getAttribute("aria-label"), "Cancel the pause");
    await cancel(2032).waitFor({ state: "detached" });
    equal(await plans(), [[START.utc, 1]], "after cancelling on the job's page");

    await go(page, "Cluster and locks");
    await page.locator("#planned li", { hasText: job }).waitFor();
    await lookEverywhere(page, "pause-planned-list", "#planned");
    await cancel(2099).click();
    await page.locator("dialog").getByText("by bob: deploy").waitFor();
    await request("PUT", `${at}/freezes/${job}`, { actor: "carol", reason: "audit", ttl_ms: DAY_MS, starts_at: START.utc });
    await page.getByRole("button", { name: "Cancel the pause", exact: true }).click();
    await refusal(page, "Nothing was done");
    await page.getByRole("button", { name: "Cancel the pause", exact: true }).click();
    await cancel(2099).waitFor({ state: "detached" });
    equal(await plans(), [], "after cancelling in the list");
    await close(page);
}

export async function resume_ends_only_the_pauses_that_its_dialog_has_shown() {
    const { at, job, page, pauses } = await openJob();
    const pause = (/** @type {object} */ fields) => request("PUT", `${at}/freezes/${job}`, { reason: "audit", ttl_ms: DAY_MS, ...fields });
    const dialog = page.locator("dialog");
    const resume = dialog.getByRole("button", { name: "Resume" });
    await pause({ actor: "alice" });
    await pause({ actor: "later", starts_at: START.utc });
    await page.getByRole("button", { name: "Resume…" }).waitFor();
    await page.getByRole("button", { name: "Pause…" }).click();
    await dialog.getByText("replaces the one by alice: audit").waitFor();
    await shoot(page, "pause-again");
    await page.keyboard.press("Escape");

    await page.getByRole("button", { name: "Resume…" }).click();
    await dialog.getByText("by alice: audit").waitFor();
    const begun = { actor: "carol", ttl_ms: DAY_MS / 2, starts_at: occurrenceOf(daily().planned) }; // ends first, so the freeze stays bob's
    for (const colleague of [{ actor: "bob" }, begun]) {
        await pause(colleague);
        await resume.dblclick({ delay: 100 });
        await dialog.getByText(`by ${colleague.actor}: audit`).waitFor();
        await refusal(page, "Nothing was done");
        equal((await pauses(false)).map(({ actor }) => actor), ["bob"], "who has paused the job");
    }
    equal(await dialog.getByText("by later").count(), 0, "plans that have not begun");
    await lookEverywhere(page, "resume-changed", "dialog");
    await resume.click();
    await accepted(page);
    equal(await pauses(false), [], "after the second confirmation");
    await request("DELETE", `${at}/freezes/${job}?starts_at=${START.utc}`);
    await close(page);
}

export async function a_pause_behind_a_longer_one_is_shown_and_resumed() {
    const { at, job, page, pauses } = await openJob();
    await request("PUT", `${at}/freezes/${job}*`, { actor: "bob", reason: "move", ttl_ms: DAY_MS });
    await request("PUT", `${at}/freezes/${job}`, { actor: "alice", reason: "audit", ttl_ms: DAY_MS / 2 });
    await page.locator("#job").getByRole("region", { name: "Pauses" }).getByText("by alice: audit").waitFor();
    await act(page, `Resume ${job}`, "Resume");
    equal((await pauses(false)).map(({ actor }) => actor), ["bob"], "whose pause is left");
    await request("DELETE", `${at}/freezes/${job}*`);
    await close(page);
}

export async function the_pause_dialog_explains_a_bad_name_a_blank_reason_and_a_lost_response() {
    const { job, page } = await openJob();
    const fault = (/** @type {string} */ label) => page.getByLabel(label, { exact: true }).evaluate((input) => input.validationMessage);
    await page.getByRole("button", { name: "Pause…" }).click();
    await submit(page, { "Your name": "Jürgen", Reason: "  " });
    check((await fault("Your name")).includes("can’t contain “ü”"), "the name's fault");
    check((await fault("Reason")).includes("Spaces alone"), "the reason's fault");
    for (const lose of [(route) => route.abort(), (route) => route.fulfill({ status: 502, body: "Bad Gateway" })]) {
        await page.route(`**/freezes/${job}`, lose, { times: 1 });
        await Promise.all([page.waitForRequest(`**/freezes/${job}`), submit(page, {})]);
        await refusal(page, "may have taken effect, or still may");
    }
    await shoot(page, "pause-no-response");
    await page.context().close();
}
