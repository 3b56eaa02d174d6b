"use strict";

const { Baton } = require("./client.js");
const { BatonError, DeniedError, InvalidError, LockLostError, UnavailableError } = require("./errors.js");
const { Locked, watchScheduler } = require("./nestjs.js");
const { RunCoordinator } = require("./node-cron.js");
const { escapeName } = require("./request.js");
const { currentLock } = require("./run.js");

// Node.js derives the named exports for `import` from this literal.
module.exports = {
    Baton, BatonError, DeniedError, InvalidError, Locked, LockLostError, RunCoordinator, UnavailableError, currentLock, escapeName,
    watchScheduler,
};

/** @satisfies {typeof import("../index")} tsc compares the exports with their declarations */ (module.exports);
