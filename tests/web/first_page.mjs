// For tests/bench/views.py: opens the dashboard at the given URL in a new browser, and prints what its first page has cost, as JSON.
// The page counts as complete when it shows problems, jobs, hosts and the report. CPU time and memory are those of the page's main thread.
import { open, until } from "./world.mjs";

const PARTS = ["#attention li", "#jobs .name", "#hosts [data-host]", "#report [data-host]"];

const page = await open("about:blank");
const session = await page.context().newCDPSession(page);
await session.send("Performance.enable", { timeDomain: "threadTicks" });
await page.goto(process.argv[2]);
const isComplete = `${JSON.stringify(PARTS)}.every((part) => document.querySelector(part))`;
await until(() => page.evaluate(isComplete), "the page is complete", 120);
const elapsedMs = await page.evaluate("performance.now()");
/** @type {{metrics: {name: string, value: number}[]}} */
const { metrics } = await session.send("Performance.getMetrics");
const metric = Object.fromEntries(metrics.map(({ name, value }) => [name, value]));
console.log(JSON.stringify({ elapsed_ms: elapsedMs, cpu_ms: metric.TaskDuration * 1000, peak_mib: metric.JSHeapTotalSize / 2 ** 20 }));
await page.context().browser().close();
