// For tests/bench/views.py: opens the dashboard in a new browser, and prints what one step has cost, as JSON.
//
//   timing.mjs URL                    the first page, until it shows problems, jobs, hosts and the report
//   timing.mjs URL jobs|locks NAME    a search in that list, from the input to the row. Only one row may match NAME
//
// CPU time and memory are those of the page's main thread.
import { check, open, until } from "./world.mjs";

const PARTS = ["#attention li", "#jobs .name", "#hosts [data-host]", "#report [data-host]"];

const [url, list, name] = process.argv.slice(2);
const page = await open("about:blank");
const session = await page.context().newCDPSession(page);
await session.send("Performance.enable", { timeDomain: "threadTicks" });

async function readMetrics() {
    /** @type {{metrics: {name: string, value: number}[]}} */
    const { metrics } = await session.send("Performance.getMetrics");
    return Object.fromEntries(metrics.map((metric) => [metric.name, metric.value]));
}

async function timeFirstPage() {
    await page.goto(url);
    const isComplete = `${JSON.stringify(PARTS)}.every((part) => document.querySelector(part))`;
    await until(() => page.evaluate(isComplete), "the page is complete", 120);
    return { elapsedMs: await page.evaluate("performance.now()"), earlierCpuS: 0 };
}

async function timeSearch() {
    const rows = `document.querySelectorAll("#${list} a[href^='#/jobs/']")`;
    await page.goto(`${url}#${list}`);
    await until(() => page.evaluate(`${rows}.length > 1`), "the list has rows", 120);
    await page.waitForTimeout(1500); // the other views load meanwhile
    const earlierCpuS = (await readMetrics()).TaskDuration;
    const elapsedMs = await page.evaluate(`new Promise((resolve) => {
        const [field, began] = [document.querySelector("#${list} input[type=search]"), performance.now()];
        new MutationObserver(() => ${rows}.length === 1 && resolve(performance.now() - began)).observe(document.body, { childList: true, subtree: true });
        field.value = ${JSON.stringify(name)};
        field.dispatchEvent(new Event("input"));
        setTimeout(resolve, 20000, null);
    })`);
    check(elapsedMs !== null, `the search for ${name} shows one row`);
    return { elapsedMs, earlierCpuS };
}

const { elapsedMs, earlierCpuS } = await (list === undefined ? timeFirstPage() : timeSearch());
const metric = await readMetrics();
console.log(JSON.stringify({ elapsed_ms: elapsedMs, cpu_ms: (metric.TaskDuration - earlierCpuS) * 1000, peak_mib: metric.JSHeapTotalSize / 2 ** 20 }));
await page.context().browser().close();
