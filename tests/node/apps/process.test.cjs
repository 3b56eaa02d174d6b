// What needs a process of its own. test_node_package.py runs this with a real node at BATON_ENDPOINT.
const assert = require("node:assert/strict");
const { execFile } = require("node:child_process");
const { describe, it } = require("node:test");
const { buildSync } = require("esbuild");

const { BATON_ENDPOINT, JOB_PREFIX } = process.env;
const HEADER = `
    const baton = new (require("baton-lock").Baton)();
    const job = (name, fn, options) => baton.withLock(process.env.JOB_PREFIX + name, { cron: "@yearly", ...options }, fn);
    const forever = () => new Promise(() => {});`;

/**
 * @param {string[]} args
 * @returns {Promise<{status: number | string, stderr: string}>}
 */
function node(...args) {
    return new Promise((resolve) => execFile(process.execPath, args, (error, _, stderr) => resolve({ status: error?.code ?? error?.signal ?? 0, stderr })));
}

/** @param {string} name */
async function result(name) {
    const read = async (/** @type {string} */ list) => (await (await fetch(`${BATON_ENDPOINT}/schedules/${JOB_PREFIX}${name}/${list}`)).json())[list];
    const [[run], firings] = [await read("runs"), await read("firings")];
    return [run.outcome, run.exit_code ?? firings[0].reason].join(" ").trim();
}

/** @param {string} name */
async function allowShortTtl(name) {
    await fetch(`${BATON_ENDPOINT}/schedules/${JOB_PREFIX}${name}`, { method: "PUT", body: '{"safety_margin_ms": 0}' });
}

describe("a process", { concurrency: 3 }, () => {
    it("reports its exit code for the jobs that called process.exit, and interrupts the others", async () => {
        await node("-e", `${HEADER}
            new Promise((started) => job("other", () => forever(started())))
                .then(() => job("outer", () => job("inner", () => forever(setTimeout(() => process.exit(0))))));`);
        assert.deepEqual(await Promise.all(["inner", "outer", "other"].map(result)), ["succeeded 0", "succeeded 0", "failed interrupted"]);
    });

    it("fails the job that changes process.exitCode to a failure, and leaves the code alone", async () => {
        const { status } = await node("-e", `${HEADER} (async () => {
            for (const [name, code] of [["zero", 0], ["set", 3], ["cleared", 0], ["text", "4"]]) {
                await job(name, async () => (process.exitCode = code));
            }
            await job("later", () => {});
        })();`);
        const results = await Promise.all(["zero", "set", "cleared", "text", "later"].map(result));
        assert.deepEqual([status, ...results], [4, "succeeded", "failed 3", "succeeded", "failed 4", "succeeded"]);
    });

    it("ignores process.exitCode for jobs that overlap", async () => {
        const { status } = await node("-e", `${HEADER} job("first", () => job("second", () => (process.exitCode = 1)));`);
        assert.deepEqual([status, await result("first"), await result("second")], [1, "succeeded", "succeeded"]);
    });

    it("ignores the process.exitCode of a signal handler or a crash handler", async () => {
        const causes = { SIGTERM: "process.kill(process.pid)", uncaughtException: "setImmediate(() => null.x)", unhandledRejection: "Promise.reject(new Error())" };
        for (const [event, cause] of Object.entries(causes)) {
            const { status } = await node("-e", `${HEADER}
                job("handled-${event}", () => new Promise((done) => { process.on("${event}", () => done(process.exitCode = 1)); ${cause}; }));`);
            assert.deepEqual([status, await result(`handled-${event}`)], [1, "succeeded"]);
        }
    });

    it("reports the exit code of a node-cron task", async () => {
        const { status } = await node("-e", `${HEADER}
            const cron = require("node-cron");
            cron.setRunCoordinator(new (require("baton-lock").RunCoordinator)(baton, cron));
            cron.schedule("* * * * * *", () => process.exit(3), { name: process.env.JOB_PREFIX + "task", distributed: true });`);
        assert.deepEqual([status, await result("task")], [3, "failed 3"]);
    });

    it("interrupts a job whose own signal handler exits", async () => {
        for (const signal of ["SIGINT", "SIGHUP"]) {
            await node("-e", `${HEADER} job("${signal}", () => forever(process.on("${signal}", () => process.exit(0)).kill(process.pid, "${signal}")));`);
            assert.equal(await result(signal), "failed interrupted");
        }
    });

    it("fails a job whose error makes a crash handler exit with 0", async () => {
        for (const [event, fail] of [["uncaughtException", "setImmediate(() => null.x)"], ["unhandledRejection", "Promise.reject(new Error())"]]) {
            const { status } = await node("-e", `${HEADER} process.on("${event}", () => process.exit()); job("${event}", () => forever(${fail}));`);
            assert.deepEqual([status, await result(event)], [0, "failed interrupted"]);
        }
    });

    it("still crashes of a rejection that it no longer handles", async () => {
        const script = `${HEADER} job("crashed", () => forever(process.on("unhandledRejection", forever).off("unhandledRejection", forever), Promise.reject(new Error())));`;
        assert.deepEqual([(await node("-e", script)).status, await result("crashed")], [1, "failed 1"]);
    });

    it("reports the result of a job that may finish after a SIGTERM", async () => {
        await node("-e", `${HEADER} const alive = setInterval(forever, 1000);
            job("drained", () => new Promise((done) => process.on("SIGTERM", done).kill(process.pid))).finally(() => clearInterval(alive));`);
        assert.equal(await result("drained"), "succeeded");
    });

    it("reports the exit code of a job that has outlived a SIGHUP", async () => {
        await node("-e", `${HEADER} job("reloaded", () => new Promise((done) => process.on("SIGHUP", done).kill(process.pid, "SIGHUP")).then(() => process.exit(0)));`);
        assert.equal(await result("reloaded"), "succeeded 0");
    });

    it("interrupts a job if the signal handler sends its signal again, as that of NestJS does", async () => {
        const script = `${HEADER} job("resent", () => forever(process.once("SIGTERM", (signal) => process.kill(process.pid, signal)).kill(process.pid)));`;
        assert.deepEqual([(await node("-e", script)).status, await result("resent")], ["SIGTERM", "failed interrupted"]);
    });

    it("still dies of a signal that it no longer handles", async () => {
        const script = `${HEADER} process.on("SIGTERM", forever); job("killed", () => forever(process.off("SIGTERM", forever).kill(process.pid)));`;
        assert.equal((await node("-e", script)).status, "SIGTERM");
    });

    it("renews in the worker thread when it is bundled", async () => {
        await allowShortTtl("bundled");
        const contents = `${HEADER} job("bundled", () => require("node:child_process").execSync("sleep 3.5"), { ttlMs: 3000 });`;
        buildSync({ stdin: { contents, resolveDir: __dirname }, bundle: true, minify: true, keepNames: true, platform: "node", outfile: "out/bundle.cjs" });
        assert.deepEqual(await node("out/bundle.cjs"), { status: 0, stderr: "" });
        assert.equal(await result("bundled"), "succeeded");
    });

    it("renews on the event loop if it may not start a thread", async () => {
        await allowShortTtl("confined");
        const script = `${HEADER} job("confined", () => new Promise((done) => setTimeout(done, 3500)), { ttlMs: 3000 });`;
        const { status, stderr } = await node("--permission", "--allow-fs-read=*", "--allow-net", "-e", script);
        assert.match(stderr, /locks are renewed on the event loop/);
        assert.deepEqual([status, await result("confined")], [0, "succeeded"]);
    });
});
