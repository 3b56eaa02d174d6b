// What the conformance suite cannot express. test_node_package.py runs this with a real node at BATON_ENDPOINT.
const assert = require("node:assert/strict");
const { exec, execFileSync, spawn } = require("node:child_process");
const { once } = require("node:events");
const http = require("node:http");
const net = require("node:net");
const { PassThrough, Readable } = require("node:stream");
const { pipeline } = require("node:stream/promises");
const { describe, it } = require("node:test");
const { setTimeout: sleep } = require("node:timers/promises");
const { inspect } = require("node:util");
const { Worker } = require("node:worker_threads");
const cron = require("node-cron");
const { Baton, InvalidError, Locked, LockLostError, RunCoordinator, UnavailableError, currentLock } = require("baton-lock");
require("reflect-metadata");
const { Cron } = require("@nestjs/schedule");

const { BATON_ENDPOINT, JOB_PREFIX, DAILY, TLS_PORT, TLS_CA } = process.env;
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const baton = new Baton({ logger });
const api = async (path, method, body) => (await fetch(BATON_ENDPOINT + path, { method, body: JSON.stringify(body) })).json();
const runs = async (name) => (await api(`/schedules/${name}/runs`)).runs ?? [];
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
const never = () => assert.fail("the function ran");

async function until(condition) {
    while (!(await condition())) {
        await sleep(50);
    }
}

async function withPolicy(job, policy) {
    await api(`/schedules/${JOB_PREFIX}${job}`, "PUT", policy);
    return JOB_PREFIX + job;
}

it("keeps its locks while the event loop is blocked", async () => {
    const [outer, inner] = [await withPolicy("outer", { safety_margin_ms: 0 }), await withPolicy("inner", { safety_margin_ms: 0 })];
    let bystander;
    const result = await baton.withLock(outer, { ttlMs: 3000 }, () => baton.withLock(inner, { ttlMs: 3000 }, ({ signal }) => {
        bystander = new Baton({ logger, timeoutMs: 3000 }).withLock(`${JOB_PREFIX}bystander`, () => {});
        block(3500);
        return signal.aborted;
    }));
    assert.deepEqual(result.value, { ran: true, value: false });
    assert.equal((await bystander).ran, true, "a request does not time out while the loop is blocked");
});

it("notices a lost lock while the event loop is blocked", async () => {
    const name = `${JOB_PREFIX}taken`;
    await assert.rejects(baton.withLock(name, { ttlMs: 600_000 }, ({ signal, token }) => {
        execFileSync(process.execPath, ["-e", `fetch("${BATON_ENDPOINT}/locks/${name}?token=${token}", { method: "DELETE" })`]);
        for (;; block(10)) {
            signal.throwIfAborted();
        }
    }), (error) => error instanceof LockLostError && error.code === "lock_lost");
});

describe("baton-lock", { concurrency: true }, () => {
    it("returns the value, and excludes a second call in the same process", async () => {
        const name = `${JOB_PREFIX}nested`;
        const result = await baton.withLock(name, async (lock) => {
            await sleep(1);
            assert.equal(currentLock(), lock);
            return (await baton.withLock(name, never)).code;
        });
        assert.deepEqual(result, { ran: true, value: "lock_held" });
        assert.throws(currentLock, InvalidError);
    });

    it("forwards the caller's signal to a running function and to a waiter", async () => {
        const name = `${JOB_PREFIX}cancelled`;
        const [running, waiting, reason] = [new AbortController(), new AbortController(), new Error("shutdown")];
        await assert.rejects(baton.withLock(name, { signal: running.signal, cron: DAILY, timezone: "UTC" }, async ({ signal }) => {
            const waiter = baton.withLock(name, { waitMs: 600_000, signal: waiting.signal }, never);
            await until(async () => (await api(`/locks/${name}`)).waiting === 1);
            waiting.abort();
            await assert.rejects(waiter, { name: "AbortError" });
            await until(async () => (await api(`/locks/${name}`)).waiting === 0);
            running.abort(reason);
            signal.throwIfAborted();
        }), reason);
        const [firing] = (await api(`/schedules/${name}/firings`)).firings;
        assert.deepEqual([firing.state, firing.reason, firing.message], ["failed", "interrupted", "Error"]);
    });

    it("stands by and takes over a failed attempt", async () => {
        const [name, options] = [`${JOB_PREFIX}standby`, { cron: DAILY, timezone: "UTC", attempts: 2, waitMs: 600_000 }];
        let standby;
        await assert.rejects(baton.withLock(name, options, async () => {
            standby = baton.withLock(name, options, (lock) => lock.attempt);
            await until(async () => (await api(`/locks/${name}`)).waiting === 1);
            throw new RangeError("first attempt");
        }), RangeError);
        assert.deepEqual(await standby, { ran: true, value: 2 });
    });

    it("records no success for work that the function only returns", async () => {
        const [generator, array] = [`${JOB_PREFIX}generator`, `${JOB_PREFIX}array`];
        await assert.rejects(baton.withLock(generator, () => (async function* () {})()), /generator/);
        await assert.rejects(baton.withLock(array, () => [sleep(1), sleep(20).then(() => Promise.reject(new RangeError("secret")))]), RangeError);
        const [[refused], [awaited]] = [await runs(generator), await runs(array)];
        assert.deepEqual([refused.outcome, awaited.outcome, awaited.message], ["failed", "failed", "RangeError"]);
        assert.match(refused.message, /^a generator would run/);
    });

    it("awaits or refuses unfinished work inside a result", async () => {
        const fails = () => sleep(20).then(() => Promise.reject(new RangeError()));
        const cases = [
            [() => ({ nested: [[1], new Map([[1, fails()]])] }), RangeError],
            [() => [...Array(20_000).keys(), fails()], RangeError],
            [() => exec("exit 3"), /exited with 3/],
            [() => [Promise.resolve(spawn("sh", ["-c", "seq 200000; exit 4"]))], /exited with 4/],
            [() => new Worker("console.log(1); process.exitCode = 5", { eval: true, stdout: true }), /exited with 5/],
            [() => new Worker("throw new RangeError()", { eval: true }), RangeError],
            [() => [{ then: never }], /Promise\.all/],
            [() => new PassThrough().pipe(new PassThrough()).resume(), /pipeline/],
        ];
        for (const [i, [fn, error]] of cases.entries()) {
            await assert.rejects(baton.withLock(`${JOB_PREFIX}unfinished${i}`, fn), error);
        }
    });

    it("returns an ordinary result as it is", async () => {
        const [exited, ended, written] = [exec("exit 3"), new Worker("process.exit(3)", { eval: true }), new PassThrough().resume()];
        await Promise.all([once(exited, "close"), once(ended, "exit"), pipeline(Readable.from("text"), written)]);
        const [logger, unread] = [new PassThrough().resume(), new PassThrough().pipe(new PassThrough())];
        const instance = Object.assign(new (class {})(), { closed: new Promise(() => {}) });
        const value = { exited, ended, written, logger, unread, instance, child: exec("true"), proxy: new Proxy({}, { get: () => never }), none: null };
        Object.defineProperty(Object.assign(value, { value, promised: Promise.resolve(value) }), "getter", { get: never, enumerable: true });
        assert.equal((await baton.withLock(`${JOB_PREFIX}ordinary`, () => value)).value, value);
    });

    it("takes the default TTL from a policy that needs more", async () => {
        const name = await withPolicy("estimated", { estimated_duration_ms: 600_000 });
        assert.equal((await baton.withLock(name, async () => (await api(`/locks/${name}`)).holders[0].ttl_ms)).value, 630_000);
    });

    it("rejects bad options and hides the token", async () => {
        for (const options of [{ ttl: 1 }, { ttlMs: "60s" }, { attempts: 2 }, { cron: "" }, { occurrence: new Date(NaN) }, { signal: {} }, null]) {
            await assert.rejects(baton.withLock("job", options, never), InvalidError);
        }
        assert.throws(() => new Baton({ endpoint: BATON_ENDPOINT }), /unknown option endpoint/);
        await assert.rejects(baton.withLock("job", async function* () {}), /generator/);
        assert.throws(() => Locked(""), InvalidError);
        assert.doesNotMatch(inspect(new Baton({ token: "hunter2" }), { showHidden: true, depth: null }), /hunter2/);
    });

    it("uses the proxy variables", async () => {
        // Only this proxy knows the host baton.test.
        const targets = new Set();
        const proxy = http.createServer((request, response) => {
            const url = new URL(request.url);
            targets.add(url.origin);
            request.pipe(http.request(BATON_ENDPOINT + url.pathname + url.search, { method: request.method, agent: false }, (upstream) =>
                upstream.pipe(response.writeHead(upstream.statusCode))));
        }).on("connect", (request, socket) => {
            targets.add(request.url);
            socket.write("HTTP/1.1 200 OK\r\n\r\n");
            socket.on("error", () => {}).pipe(net.connect(TLS_PORT, "127.0.0.1")).on("error", () => {}).pipe(socket);
        }).listen(0, "127.0.0.1").unref();
        await once(proxy, "listening");
        process.env.http_proxy = process.env.https_proxy = `127.0.0.1:${proxy.address().port}`;
        process.env.no_proxy = "other.test";
        for (const endpoints of ["http://baton.test:7420", "https://baton.test", BATON_ENDPOINT]) {
            assert.equal((await new Baton({ endpoints, caFile: TLS_CA }).withLock(`${JOB_PREFIX}proxied`, () => {})).ran, true);
        }
        assert.deepEqual([...targets], ["http://baton.test:7420", "baton.test:443"]);
    });

    it("says why the lock could not be renewed", async () => {
        const faults = { "HTTP 502": (response) => response.writeHead(502, { "retry-after": 60 }).end(), "no response": () => {} };
        for (const [cause, fault] of Object.entries(faults)) {
            const name = await withPolicy(cause.replace(" ", "-"), { safety_margin_ms: 0 });
            let isRunning = false;
            const proxy = http.createServer((request, response) => (isRunning && request.url.endsWith("/renew")
                ? fault(response)
                : request.pipe(http.request(BATON_ENDPOINT + request.url, { method: request.method, agent: false }, (upstream) =>
                    upstream.pipe(response.writeHead(upstream.statusCode)))))).listen(0, "127.0.0.1").unref();
            await once(proxy, "listening");
            const run = new Baton({ endpoints: `127.0.0.1:${proxy.address().port}`, logger }).withLock(name, { ttlMs: 4000 }, ({ signal }) => {
                isRunning = true;
                return once(signal, "abort");
            });
            await assert.rejects(run, { code: "deadline", message: new RegExp(`could not be renewed in time: .*${cause}`) });
        }
    });

    it("releases the lock when node-cron never completes an execution", async () => {
        const options = { distributed: true, runCoordinator: new RunCoordinator(baton, cron), logger, startTimeout: 60_000 };
        // One firing only: node-cron starts an execution that is granted after stop(), and its delay would keep this process alive.
        const soon = new Date(Date.now() + 2000);
        const delayed = cron.schedule(`${soon.getSeconds()} * * * * *`, never, {
            ...options, name: `${JOB_PREFIX}delayed`, maxRandomDelay: 2 ** 31 - 1, missedExecutionTolerance: 50_000,
        });
        delayed.on("execution:started", () => setImmediate(() => delayed.stop()));
        const dying = cron.schedule("* * * * * *", require.resolve("./background.cjs"), { ...options, name: `${JOB_PREFIX}dying` });
        await until(async () => (await runs(delayed.name)).some((run) => run.outcome === "abandoned"));
        await until(async () => (await runs(dying.name)).some((run) => run.message === "the task's process exited"));
    });

    it("stops asking for an execution of node-cron when the next one is due", { timeout: 60_000 }, async () => {
        const down = net.createServer((socket) => socket.destroy()).listen(0, "127.0.0.1").unref();
        await once(down, "listening");
        const coordinator = new RunCoordinator(new Baton({ endpoints: `127.0.0.1:${down.address().port}`, timeoutMs: 100_000, logger }), cron);
        const { name } = cron.createTask("* * * * * *", never, { name: `${JOB_PREFIX}outage` });
        const planned = new Date(Math.ceil(Date.now() / 1000) * 1000);
        const mayRun = await coordinator.shouldRun(`${name}:${planned.toISOString()}`, 60_000).catch((error) => !(error instanceof UnavailableError));
        assert.equal(mayRun, false);
    });

    it("translates the day fields of @Cron", async () => {
        const name = `${JOB_PREFIX}dialect`;
        const jobs = { baton, run: () => "ran" };
        Object.defineProperty(jobs, "run", Reflect.decorate([Locked(name), Cron("0 4 */2 * sat")], jobs, "run", { value: jobs.run }));
        assert.deepEqual([await jobs.run(), await jobs.run()], ["ran", undefined]);
        assert.equal((await api(`/schedules/${name}/timetable`)).cron, "0 4 1-31/2 * sat");
    });
});
