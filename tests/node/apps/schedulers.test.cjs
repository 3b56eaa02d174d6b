// Schedules that a framework accepts and the service does not, and the removal of jobs. Run like api.test.cjs.
const assert = require("node:assert/strict");
const { describe, it } = require("node:test");
const { setImmediate: nextIteration, setTimeout: sleep } = require("node:timers/promises");
require("reflect-metadata");
const { Module } = require("@nestjs/common");
const { NestFactory } = require("@nestjs/core");
const { Cron, Interval, ScheduleModule, SchedulerRegistry } = require("@nestjs/schedule");
const { CronTime } = require("cron");
const cron = require("node-cron");
const { Baton, Locked, RunCoordinator, currentLock, watchScheduler } = require("baton-lock");

const { BATON_ENDPOINT, JOB_PREFIX } = process.env;
const logger = { debug() {}, warn() {}, error() {} };
const baton = new Baton({ logger });
const api = async (path, method, body) => (await fetch(BATON_ENDPOINT + path, { method, body: JSON.stringify(body) })).json();
const timetable = (name) => api(`/schedules/${name}/timetable`);
const ttlOf = async (name) => (await api(`/locks/${name}`)).holders[0].ttl_ms;
let jobs = 0;
const newName = () => `${JOB_PREFIX}scheduled-${jobs++}`;

async function untilWithdrawn(name) {
    while ((await timetable(name)).code !== "not_found") {
        await sleep(50);
    }
}

/** Knows at once what was withdrawn, so that a test need not wait for a request that must not come. */
class RecordingBaton extends Baton {
    withdrawn = [];

    withdraw(name, options) {
        this.withdrawn.push(name);
        return super.withdraw(name, options);
    }
}

function decorate(target, key, decorators, value = () => currentLock().occurrence) {
    Object.defineProperty(target, key, Reflect.decorate(decorators, target, key, { value, configurable: true }));
    return target;
}

describe("NestJS", () => {
    const method = (name, schedule, options, body) => decorate({ baton }, "run", [schedule, Locked(name, options)], body);

    it("declares what cron means", async () => {
        for (const [expression, options, declared, zone] of [
            ["*/90 */48 * * *", { timeZone: "UTC+2" }, "*/60 */24 * * *", "Etc/GMT-2"],
            ["0 003 * * 1/2", { utcOffset: 330 }, "0 3 * * 1-7/2", "Asia/Kolkata"],
            ["0 3 1-31 * mon", { timeZone: "utc" }, "0 3 * * mon", "UTC"],
            ["*/5 0-6 * * *", { timeZone: "Europe/Berlin" }, "DST=cron */5 0-6 * * *", "Europe/Berlin"],
            ["*/5 0-2 * * *", { timeZone: "Europe/Berlin" }, "*/5 0-2 * * *", "Europe/Berlin"],
        ]) {
            const name = newName();
            assert.ok(await method(name, Cron(expression, options)).run(), expression);
            const stored = await timetable(name);
            assert.deepEqual([stored.cron, stored.timezone], [declared, zone]);
        }
    });

    it("names a firing itself if no timetable can", async () => {
        const year = new Date().getUTCFullYear() - 1;
        for (const [options, time] of [[{ utcOffset: -210 }, "06:30"], [{ timeZone: "JST" }, "18:00"]]) {
            const job = method(newName(), Cron("0 3 29 2 *", options), { attempts: 2 });
            const [, firedIn, firedAt] = /^(\d+)-02-2\dT(\d\d:\d\d):00Z$/.exec(await job.run());
            assert.deepEqual([firedIn % 4, firedIn >= year - 3, firedAt, await job.run()], [0, true, time, undefined]);
        }
        assert.equal(Date.parse(await method(newName(), Interval(1500)).run()) % 1500, 0);
        assert.equal(await method(newName(), Cron(new Date("2026-01-01T00:00:00Z")), { attempts: 2 }).run(), "2026-01-01T00:00:00Z");
    });

    it("gives a repeated time one name without a timetable", () => {
        const { CronExpression } = require("./node_modules/baton-lock/lib/dialect.js");
        const berlin = require("./node_modules/baton-lock/lib/zone.js").zoneOf("Europe/Berlin");
        const hourOf = (expression) => new CronExpression(expression).lastFiring(berlin, Date.parse("2025-10-26T01:30:00Z")).getUTCHours();
        assert.deepEqual(["30 2 * * *", "30 * * * *", "*/30 0-6 * * *"].map(hourOf), [0, 1, 1]);
    });

    it("runs a tick whose firing the late tick before it has taken", async (t) => {
        const job = method(newName(), Interval(1001));
        const ticker = setInterval(() => {}, 1001); // keeps the process alive, as that of NestJS does
        t.after(() => clearInterval(ticker));
        let now = 1001 * 1_700_000_000 + 50;
        t.mock.method(Date, "now", () => now);
        const late = Date.parse(await job.run());
        now = late + 800;
        const punctual = job.run();
        now = late + 1001;
        assert.equal(Date.parse(await punctual), late + 1001);
    });

    it("runs an interval at any phase, and with a TTL that the policy refuses", async () => {
        const name = newName();
        await api(`/schedules/${name}`, "PUT", { estimated_duration_ms: 300_000 });
        assert.equal(await method(name, Interval(86_400_000), { windowMs: 1000, ttlMs: 20_000 }, () => ttlOf(name)).run(), 330_000);
    });

    it("keeps eachHost for a job without a timetable", async () => {
        const [name, options] = [newName(), { eachHost: true, baton: new Baton({ logger, holder: "db-1" }) }];
        assert.equal(await method(name, Interval(1500), options, () => currentLock().scheduleId).run(), `${name}@db-1`);
    });

    it("follows the registry, but not through a shutdown", async () => {
        const [kept, removed, interval, client] = [newName(), newName(), newName(), new RecordingBaton({ logger })];
        class Jobs {
            baton = client;
        }
        decorate(Jobs.prototype, "kept", [Cron("@yearly", { name: "kept" }), Locked(kept)]);
        decorate(Jobs.prototype, "removed", [Locked(removed), Cron("@yearly", { name: "removed" })]);
        decorate(Jobs.prototype, "interval", [Locked(interval), Interval("interval", 86_400_000)]);
        class App {}
        Module({ imports: [ScheduleModule.forRoot()], providers: [Jobs, watchScheduler(SchedulerRegistry)] })(App);
        const app = await NestFactory.createApplicationContext(App, { logger: false });
        try {
            const [registry, service] = [app.get(SchedulerRegistry), app.get(Jobs)];
            registry.getCronJob("kept").setTime(new CronTime("0 3 1 7 *", "Asia/Tokyo"));
            assert.ok((await Promise.all([service.kept(), service.removed(), service.interval()])).every(Boolean));
            registry.deleteCronJob("removed");
            registry.deleteInterval("interval");
            await Promise.all([removed, interval].map(untilWithdrawn));
        } finally {
            await app.close();
        }
        const stored = await timetable(kept);
        assert.deepEqual([stored.cron, stored.timezone, client.withdrawn], ["0 3 1 7 *", "Asia/Tokyo", [removed, interval]]);
    });
});

describe("node-cron", () => {
    const client = new RecordingBaton({ logger });
    const runCoordinator = new RunCoordinator(client, cron);
    const create = (pattern, name = newName()) => cron.createTask(pattern, () => {}, { name, distributed: true, runCoordinator, timezone: "Europe/Berlin" });

    /** Asks as node-cron does, and returns what `whileHeld` does. */
    async function fire(task, whileHeld = () => {}, date = task.getNextRuns(1)[0], leaseMs = 30_000) {
        const key = `${task.name}:${date.toISOString()}`;
        assert.equal(await runCoordinator.shouldRun(key, leaseMs), true);
        const result = await whileHeld(runCoordinator.lock({ date, task }));
        await runCoordinator.onComplete(key);
        return result;
    }

    it("adapts the lease to the policy", async () => {
        const task = create("0 3 * * *");
        const dates = task.getNextRuns(3);
        const ttl = () => ttlOf(task.name);
        assert.deepEqual([await fire(task, ttl, dates[0]), await fire(task, ttl, dates[1], 500)], [30_000, 60_000]);
        await api(`/schedules/${task.name}`, "PUT", { estimated_duration_ms: 300_000 });
        assert.equal(await fire(task, ttl, dates[2]), 330_000);
    });

    it("declares what node-cron means", async () => {
        const task = create("*/90 22-1 * * sat-mon");
        await fire(task);
        assert.equal((await timetable(task.name)).cron, "*/60 22,23,0,1 * * 6,0,1");
    });

    it("names a repeated time as the timetable does", async () => {
        const task = create("30 2 * * *");
        const planned = task.timeMatcher.getNextMatch(new Date("2025-10-25T12:00:00Z"));
        assert.equal(await fire(task, (lock) => lock.occurrence, planned), "2025-10-26T00:30:00Z");
    });

    it("joins and leaves a rolling job", async () => {
        const [name, each] = [newName(), new RunCoordinator(new Baton({ logger, holder: "db-1" }), cron, { eachHost: true })];
        const task = cron.schedule("@yearly", () => {}, { name, distributed: true, runCoordinator: each });
        const key = `${name}:${task.getNextRuns(1)[0].toISOString()}`;
        try {
            assert.equal(await each.shouldRun(key, 30_000), true);
            await each.onComplete(key);
            assert.equal((await timetable(`${name}@db-1`)).constraints.job, name);
        } finally {
            task.destroy();
        }
        await untilWithdrawn(`${name}@db-1`);
    });

    it("withdraws a destroyed task, unless it is replaced or shut down", async () => {
        const [removed, replaced, kept] = ["@yearly", "@yearly", "@yearly"].map((pattern) => create(pattern));
        for (const task of [removed, replaced, kept]) {
            task.start();
            await fire(task);
        }
        const programsListener = () => {};
        removed.on("execution:finished", programsListener);
        removed.on("execution:failed", programsListener);
        await nextIteration();
        replaced.destroy();
        create("@yearly", replaced.name);
        removed.stop();
        removed.destroy();
        await untilWithdrawn(removed.name).finally(() => cron.shutdown());
        assert.deepEqual([(await timetable(kept.name)).cron, client.withdrawn], ["@yearly", [removed.name]]);
        await baton.withdraw(removed.name); // Nothing is left, which is no error.
    });
});
