"use strict";

// Writes lib/worker-sources.json: the text of lib/worker.js and of the modules that it needs. A bundler moves and rewrites code, but it leaves
// strings alone. Run `node client/node/embed-worker.js` after a change in lib. With --check, it only fails if the file is out of date.

const fs = require("node:fs");
const path = require("node:path");

const target = path.join(__dirname, "lib", "worker-sources.json");
const sources = new Map([["./worker.js", ""]]);
for (const name of sources.keys()) {
    const source = fs.readFileSync(path.join(__dirname, "lib", name), "utf8");
    sources.set(name, source);
    for (const [, needed] of source.matchAll(/require\("(\.\/[^"]+)"\)/g)) {
        sources.set(needed, sources.get(needed) ?? "");
    }
}
const text = `${JSON.stringify(Object.fromEntries(sources), null, 2)}\n`;
if (!process.argv.includes("--check")) {
    fs.writeFileSync(target, text);
} else if (fs.readFileSync(target, "utf8") !== text) {
    console.error(`${target} is out of date: run node ${__filename}`);
    process.exitCode = 1;
}
