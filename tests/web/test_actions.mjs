// What admins do with the page, and what the cluster makes of it.
import { shared, unique } from "./shared.mjs";
import { check, close, equal, live, open, request } from "./world.mjs";

async function fill(page, values) {
    for (const [label, value] of Object.entries(values)) {
        await page.locator("dialog").getByLabel(label, { exact: true }).fill(value);
    }
}

const done = (page) => page.locator("dialog").waitFor({ state: "detached" });

export async function freezing_and_ending_it_work() {
    const { at } = await shared();
    const schedule = unique("frozen");
    const page = await open(`${at}/#locks`);
    await live(page);
    await page.locator("#freeze").click();
    await fill(page, { Scope: `${schedule}*`, "Your name": "bob" });
    await page.locator("dialog").getByRole("button", { name: "Pause", exact: true }).click();
    equal((await request("GET", `${at}/freezes?prefix=${schedule}`)).json.freezes, [], "without a reason nothing is done");
    await fill(page, { Reason: "release night" });
    await page.locator("dialog").getByRole("button", { name: "Pause", exact: true }).click();
    await done(page);
    await page.locator(".freezes li", { hasText: "release night (bob)" }).waitFor();
    const lock = { holder: "h", ttl_ms: 60000 };
    equal((await request("POST", `${at}/locks/${schedule}`, lock)).json.code, "frozen", "no lock is granted");
    await page.getByRole("button", { name: `End the pause of ${schedule}*` }).click();
    await page.locator("dialog").getByRole("button", { name: "Resume all of" }).click();
    await done(page);
    await page.locator(".freezes li", { hasText: schedule }).waitFor({ state: "detached" });
    equal((await request("POST", `${at}/locks/${schedule}`, lock)).status, 201, "a lock is granted again");
    await close(page);
}

export async function planned_pauses_are_listed_with_their_year_and_zone() {
    const { at } = await shared();
    const scope = `${unique("holiday")}*`;
    const starts = ["2099-12-24T12:00:00Z", "2098-12-24T12:00:00Z"];
    for (const start of starts) {
        await request("PUT", `${at}/freezes/${scope}`, { actor: "ops", reason: "holidays", ttl_ms: 86400000, starts_at: start });
    }
    const page = await open(`${at}/#freezes`);
    const rows = page.locator("#planned li", { hasText: scope });
    await rows.first().waitFor();
    const shown = (await rows.allInnerTexts()).map((text) => /From .*(\d{4}).* [A-Z]{3}\S* until .*, by ops: holidays/.exec(text)?.[1]);
    equal(shown, ["2098", "2099"], "the plans, earliest first");
    await close(page);
}

async function revoke(page, schedule, isForced) {
    await page.getByRole("button", { name: `Revoke ${schedule}, held by h` }).click();
    await fill(page, { "Your name": "carol", Reason: "the disk is being moved" });
    const warning = page.locator("dialog .warning");
    check(!(await warning.isVisible()), "no warning where none is due");
    if (isForced) {
        await page.locator("dialog").getByLabel(/^Force/).check();
        check(/a second one can run concurrently/.test(await warning.innerText()), "it says what force means");
    }
    await page.locator("dialog").getByRole("button", { name: /^Revoke/ }).click();
    await done(page);
}

export async function revoking_waits_for_the_job_unless_it_is_forced() {
    const { at } = await shared();
    const page = await open(`${at}/#locks`);
    await live(page);
    for (const isForced of [false, true]) {
        const schedule = unique("revoked");
        await request("POST", `${at}/locks/${schedule}`, { holder: "h", ttl_ms: 600000 });
        await revoke(page, schedule, isForced);
        const { json: status } = await request("GET", `${at}/locks/${schedule}`);
        equal(status.held, !isForced, "the slot stays taken unless it is forced");
        const { outcome, actor, reason } = status.last_run;
        equal([outcome, actor, reason], ["revoked", "carol", "the disk is being moved"], "what is kept of it");
        const row = page.locator(".locks [role=row]", { hasText: schedule });
        await (isForced ? row.waitFor({ state: "detached" }) : row.locator(".chip", { hasText: "revoked" }).waitFor());
    }
    await close(page);
}

export async function revoking_a_lock_without_an_end_says_that_it_is_free_at_once() {
    const { at } = await shared();
    const machine = { client_params: { group: unique("g"), id: "h" } };
    const schedule = `reboot.${machine.client_params.group}`;
    const page = await open(`${at}/#locks`);
    await live(page);
    await fetch(`${at}/v1/pre-reboot`, { method: "POST", headers: { "fleet-lock-protocol": "true" }, body: JSON.stringify(machine) });
    await page.getByRole("button", { name: `Revoke ${schedule}, held by h` }).click();
    const dialog = page.locator("dialog");
    await dialog.locator(".warning", { hasText: "The lock is freed immediately. It never expires" }).waitFor();
    check(!/stays held/.test(await dialog.innerText()), "nothing is said to wait for the job");
    equal(await dialog.getByRole("checkbox").count(), 0, "choices");
    await fill(page, { "Your name": "carol", Reason: "the machine is dead" });
    await dialog.getByRole("button", { name: "Revoke and free it now" }).click();
    await done(page);
    equal((await request("GET", `${at}/locks/${schedule}`)).json.held, false, "held");
    await close(page);
}
