// Takes the manual's screenshots of a running quickstart, and writes them below the given folder. Start it with screenshots.sh.
import { row } from "./steps.mjs";
import { check, live, open, request } from "./world.mjs";

const AT = "http://127.0.0.1:7420";
const WIDTH = 1200;
const MARGIN = 12;
const folder = process.argv[2];

/** Saves the page's full width, from the top of one element to the bottom of another. */
async function save(page, file, first, last) {
    const top = Math.max((await first.boundingBox()).y - MARGIN, 0);
    const { y, height } = await last.boundingBox();
    const clip = { x: 0, y: top, width: page.viewportSize().width, height: y + height + MARGIN - top };
    await page.screenshot({ path: `${folder}/${file}`, fullPage: true, clip });
}

const page = await open("about:blank", { width: WIDTH });
page.setDefaultTimeout(120000);
// The path of the job file would show where this checkout is.
await page.route(/\/status\b/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replaceAll(process.cwd(), "/srv/baton") });
});
await page.goto(AT);
await live(page);
await page.locator("#jobs").getByLabel("Last").selectOption({ label: "5 minutes" });
await row(page, "compact").getByText("3 of 3").waitFor();
const header = page.locator("header.top");
// The restart of the killed leader, or a busy machine, can leave a warning about the cluster for a minute.
await page.locator("#attention").getByText(/degraded|stall/).first().waitFor({ state: "hidden" });
await save(page, "docs/quickstart.png", header, page.locator("#jobs"));

const started = await request("POST", `${AT}/schedules/compact/trigger`, { actor: "ops", reason: "screenshot" });
check(started.status < 300, `the trigger: ${JSON.stringify(started.json)}`);
const [host] = /web-\d/.exec(await row(page, "compact").getByText(/1 of 3; web-\d running/).innerText());
await page.locator(`.grid [data-host="${host}"] .busy`).waitFor(); // each part refreshes at its own pace
await page.locator("#hosts").getByText(`compact@${host}`).waitFor();
await save(page, "docs/operations/dashboard.png", header, page.locator("#hosts"));

await page.setViewportSize({ width: 900, height: 900 });
await row(page, "compact").getByRole("link", { name: "compact" }).click();
const round = page.getByRole("region", { name: "Round", exact: true });
await round.locator(".turns").getByText("running").waitFor();
await save(page, "docs/guides/rolling.png", page.locator("#job"), round);
await page.context().browser().close();
process.exit(0); // world.mjs keeps the standard input open
