// The conformance driver of client/node. ../README.md describes the protocol.
import net from "node:net";
import { createInterface } from "node:readline";
import { Baton, DeniedError, InvalidError, LockLostError, UnavailableError } from "../../../client/node/lib/index.js";

if (process.env.ONLY_FIRST_ADDRESS) {
    net.setDefaultAutoSelectFamily(false); // A program may do so, and the package must still try each address.
}

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const read = async () => JSON.parse((await lines.next()).value);
const print = (event, fields) => console.log(JSON.stringify({ event, ...fields }));
const log = (level) => (line) => print("log", { level, line });

class JobError extends Error {}

async function job({ token, occurrence, signal }) {
    signal.addEventListener("abort", () => print("cancelled"));
    print("started", { token, occurrence });
    const command = await read();
    if (command.do === "fail") {
        throw new JobError(command.message);
    }
}

async function runBatch(baton, { name, batch }) {
    const results = await Promise.allSettled(Array.from({ length: batch }, (_, number) => baton.withLock(`${name}.${number}`, () => {})));
    print("batch", { ran: results.filter((result) => result.value?.ran).length });
    await read();
}

async function run(call) {
    const baton = new Baton({
        endpoints: call.endpoints,
        holder: call.holder,
        tokenFile: call.token_file,
        caFile: call.ca_file,
        timeoutMs: call.timeout_ms,
        logger: { debug: log("debug"), warn: log("warning"), error: log("error") },
    });
    if (call.batch) {
        await runBatch(baton, call);
    }
    const { ttl_ms: ttlMs, wait_ms: waitMs, window_ms: windowMs, occurrence, cron, timezone, attempts, standby, report_output: reportOutput } = call;
    const { pause_ms: pauseMs, on_error: onError, ...each } = call.each_host ?? {};
    const eachHost = call.each_host && (Object.keys(call.each_host).length === 0 || { ...each, pauseMs, onError });
    const result = await baton.withLock(call.name, { ttlMs, waitMs, windowMs, occurrence, cron, timezone, attempts, standby, reportOutput, eachHost }, job);
    return result.ran ? { result: "ran" } : { result: "skipped", code: result.code, holder: result.holder, blocked_by: result.blockedBy };
}

function classify(error) {
    const types = { failed: JobError, lost: LockLostError, invalid: InvalidError, denied: DeniedError, unavailable: UnavailableError };
    const result = Object.keys(types).filter((name) => error instanceof types[name]).join();
    if (!result) {
        throw error;
    }
    return { result: result === "invalid,unavailable" ? "endpoint" : result, message: error.message, endpoint_error: error.endpointError };
}

print("result", await run(await read()).catch(classify));
process.stdin.destroy();
