// The page at /docs, with a keyboard and on a phone. What keeps people out is looked for in test_views.mjs.
import { shared } from "./shared.mjs";
import { check, close, equal, open } from "./world.mjs";

export async function the_api_page_opens_with_a_request_to_its_own_node() {
    const { at } = await shared();
    const page = await open(`${at}/docs`, { width: 360 });
    const [request, response] = await page.locator("pre").all();
    check((await request.textContent()).startsWith(`curl '${at}/locks/`), await request.textContent());
    const { y, height } = await response.boundingBox();
    check(y + height / 2 < 900, `the response is on a phone's first screen: it begins at ${y}`);
    await close(page);
}

export async function a_request_is_found_in_the_api_by_keyboard() {
    const { at } = await shared();
    const page = await open(`${at}/docs`, { width: 360 });
    equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, "nothing is wider than the page");
    await page.keyboard.press("Tab");
    equal(await page.evaluate(() => document.activeElement.textContent), "Skip the contents", "the first stop");
    const contents = page.locator(".menu summary");
    await contents.focus();
    await page.keyboard.press("Enter");
    await page.locator(".menu").getByRole("link", { name: "Acquire a lock" }).focus();
    await page.keyboard.press("Enter");
    await page.waitForURL(/#acquireLock$/);
    const top = await page.locator("#acquireLock h3").evaluate((heading) => heading.getBoundingClientRect().top);
    const menu = await contents.evaluate((summary) => summary.getBoundingClientRect().bottom);
    check(top >= menu && top < 900, `the heading can be seen: it is at ${top}, below ${menu}`);
    await close(page);
}
