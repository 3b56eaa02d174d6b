"use strict";

// Makes guarded calls for ../package_calls.py, which describes the protocol.

const { createInterface } = require("node:readline");
const { Baton } = require("../../../client/node");

async function main() {
    const baton = new Baton();
    for await (const line of createInterface({ input: process.stdin })) {
        const [prefix, calls, atOnce] = line.split(" ");
        let ran = 0;
        await Promise.all(Array.from({ length: Number(atOnce) }, async (_, first) => {
            for (let number = first; number < Number(calls); number += Number(atOnce)) {
                await baton.withLock(`${prefix}.${number}`, { cron: process.env.CRON }, () => ran++);
            }
        }));
        console.log(String(ran));
    }
}

void main();
