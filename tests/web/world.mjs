// What the tests have at hand: clusters (by main.py), a browser whose every page is watched, and conditions to wait for.
import fs from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import readline from "node:readline";
import { fileURLToPath } from "node:url";

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), "../..");
const packages = createRequire(`${root}/build/web/`);
const { chromium } = packages("playwright-core");
const axe = fs.readFileSync(packages.resolve("axe-core/axe.min.js"), "utf8");
const shots = `${root}/build/tests/web`;

export class Failure extends Error {}
class Skip extends Error {}

export function check(condition, message) {
    if (!condition) {
        throw new Failure(message);
    }
}

export function equal(got, wanted, what) {
    check(JSON.stringify(got) === JSON.stringify(wanted), `${what}: ${JSON.stringify(got)} instead of ${JSON.stringify(wanted)}`);
}

/** Polls until `condition()` is true; its value. */
export async function until(condition, what, seconds = 20) {
    const end = performance.now() + seconds * 1000;
    for (;;) {
        const value = await condition();
        if (value) {
            return value;
        }
        check(performance.now() < end, `after ${seconds} s still not so: ${what}`);
        await new Promise((resolve) => setTimeout(resolve, 50));
    }
}

const answers = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();

export async function order(name, named = {}) {
    process.stdout.write(`> ${name} ${JSON.stringify(named)}\n`);
    const answer = JSON.parse((await answers.next()).value);
    if (answer?.skip) {
        throw new Skip(answer.skip);
    }
    return answer;
}

/** A request of no browser's. */
export async function request(method, url, body, headers = {}) {
    const response = await fetch(url, { method, headers, body: body === undefined ? undefined : JSON.stringify(body) });
    return { status: response.status, json: await response.json() };
}

const FLAGS = ["--no-sandbox", "--disable-gpu", "--disable-software-rasterizer", "--no-proxy-server", "--host-resolver-rules=MAP baton.test 127.0.0.1"];
let browser = null;

/**
 * A page in a profile of its own. `page.faults` are errors of the console and of scripts, and requests to anywhere else;
 * `page.asked` the paths that it asked for.
 */
export async function open(url, { width = 1280, height = 900, scheme = "light", ...options } = {}) {
    browser ??= await chromium.launch({ executablePath: "/usr/bin/chromium", args: FLAGS });
    const context = await browser.newContext({ viewport: { width, height }, colorScheme: scheme, reducedMotion: "reduce", ...options });
    context.setDefaultNavigationTimeout(120000); // beside the sanitized tests, /docs can take longer than Playwright's 30 s
    const page = await context.newPage();
    page.faults = [];
    page.asked = [];
    page.on("console", (message) => ["error", "warning"].includes(message.type()) && page.faults.push(message.text()));
    page.on("pageerror", (error) => page.faults.push(String(error.stack)));
    page.on("request", (asked) => {
        const { origin, pathname, search } = new URL(asked.url());
        page.asked.push(pathname + search);
        if (origin !== new URL(url).origin) {
            page.faults.push(`a request to ${asked.url()}`);
        }
    });
    await page.goto(url);
    return page;
}

export async function close(page) {
    equal(page.faults, [], "faults of the page");
    await page.context().close();
}

export async function live(page) {
    await page.locator("#link", { hasText: /^Live$/ }).waitFor();
}

/** A node reports a stall for a minute, which is longer than Playwright waits by default. */
export async function noProblems(page) {
    await page.locator("#attention").getByText("No problems.").waitFor({ timeout: 120000 });
}

async function screenshot(page, name) {
    fs.mkdirSync(shots, { recursive: true });
    await page.screenshot({ path: `${shots}/${name}.png`, fullPage: true });
}

/** For people to look at, so only on request: it takes longer than the checks do. */
export async function shoot(page, name) {
    if (process.env.BATON_WEB_SCREENSHOTS) {
        await screenshot(page, name);
    }
}

/**
 * Nothing that WCAG 2.2 AA, or good practice, forbids. Contrast takes by far the longest: of a page that is long and made of
 * parts that are alike, `sample` names some.
 */
export async function lookForBarriers(page, what, sample = "html") {
    if (!(await page.evaluate(() => "axe" in window))) {
        await page.evaluate(`${axe}; 0`); // by the debugger: the page's policy would refuse a script
    }
    const violations = await page.evaluate(async (parts) => {
        const contrast = "color-contrast";
        const all = await window.axe.run(document, { resultTypes: ["violations"], rules: { [contrast]: { enabled: false } } });
        const some = await window.axe.run(parts, { resultTypes: ["violations"], runOnly: [contrast] });
        return [...all.violations, ...some.violations];
    }, sample);
    const found = violations.flatMap(({ id, nodes }) => nodes.slice(0, 3).map((node) => `${id}: ${node.html} ${node.failureSummary}`));
    equal(found, [], `barriers in ${what}`);
}

/** Runs what `tests` exports, and ends with the usual line. */
export async function runAll(tests) {
    fs.rmSync(shots, { recursive: true, force: true });
    const wanted = process.argv.slice(2);
    const counts = { ok: 0, FAILED: 0, skip: 0 };
    for (const [name, test] of Object.entries(tests)) {
        const text = name.replaceAll("_", " ");
        if (wanted.length > 0 && !wanted.some((part) => name.includes(part))) {
            continue;
        }
        const began = performance.now();
        let verdict = "ok";
        let why = "";
        try {
            await test();
        } catch (error) {
            verdict = error instanceof Skip ? "skip" : "FAILED";
            why = `: ${error instanceof Failure || error instanceof Skip ? error.message : error.stack}`;
            for (const [number, page] of (browser?.contexts() ?? []).flatMap((context) => context.pages()).entries()) {
                await screenshot(page, `FAILED ${text} ${number}`).catch(() => {});
            }
        }
        await Promise.all((browser?.contexts() ?? []).map((context) => context.close()));
        counts[verdict]++;
        console.log(`${verdict.padEnd(6)} web: ${text} (${((performance.now() - began) / 1000).toFixed(1)} s)${why}`);
    }
    await browser?.close();
    console.log(`${counts.ok} passed, ${counts.FAILED} failed${counts.skip > 0 ? `, ${counts.skip} skipped` : ""}`);
    process.exit(counts.FAILED === 0 && counts.ok + counts.skip > 0 ? 0 : 1);
}
