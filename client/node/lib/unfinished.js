"use strict";

// Finds the unfinished work in a function's result, so that the run doesn't succeed before that work is done.

const { EventEmitter, once } = require("node:events");
const { Stream } = require("node:stream");
const { types } = require("node:util");
const { Worker } = require("node:worker_threads");
const { BatonError, InvalidError } = require("./errors.js");

// The search ends after this many values, so that a large result stays cheap. Promises don't count.
const MOST_VALUES = 10_000;

function generatorError() {
    return new InvalidError("a generator would run after the lock is released; guard a function that iterates over it");
}

/**
 * @param {import("node:child_process").ChildProcess | Worker} child
 * @param {string} kind
 * @param {string} lastEvent
 */
async function succeeded(child, kind, lastEvent) {
    [child.stdout, child.stderr].forEach((pipe) => pipe?.readableFlowing === null && pipe.resume()); // a full pipe would block the child
    const [code, signal] = await once(child, lastEvent);
    if (code !== 0) {
        throw new BatonError(`the ${kind} that the function returned exited with ${code ?? signal}`);
    }
}

/**
 * Waits for a value that is unfinished work, or refuses it if waiting could hang or repeat the work.
 * @param {any} value an object, but not a promise
 * @returns {Promise<void> | undefined}
 */
function workOf(value) {
    // Each call of `then` may run a query again. A proxy may claim to have any method, but `in` isn't fooled.
    if ("then" in value && typeof value.then === "function") {
        return Promise.reject(new InvalidError("the result holds a query or another thenable; await it in the function, as with Promise.all"));
    }
    if (types.isProxy(value)) {
        return undefined;
    }
    // By its methods, because a compiler may have replaced the generator.
    if ((value[Symbol.iterator] ?? value[Symbol.asyncIterator]) && typeof value.next === "function" && typeof value.throw === "function") {
        return Promise.reject(generatorError());
    }
    if (isBeingPiped(value)) {
        return Promise.reject(new InvalidError("a pipe would go on after the lock is released; await pipeline() of node:stream/promises"));
    }
    if (value instanceof Worker) {
        return value.threadId === -1 ? undefined : succeeded(value, "worker", "exit");
    }
    const isChild = value instanceof EventEmitter && value instanceof require("node:child_process").ChildProcess;
    return isChild && value.exitCode === null && value.signalCode === null ? succeeded(value, "child process", "close") : undefined;
}

/**
 * The end of a pipe never learns that its source has failed. One that nobody reads yet is a result for the caller to read.
 * @param {any} value
 */
function isBeingPiped(value) {
    return value.readableFlowing !== null && value instanceof Stream && value.listenerCount("unpipe") > 0;
}

/**
 * Calls no getter, and doesn't look into other instances of classes, whose promises are their own business.
 * @param {any} value
 * @returns {Iterable<unknown>}
 */
function* partsOf(value) {
    if (Array.isArray(value) || types.isMap(value) || types.isSet(value)) {
        yield* value.values();
    } else if (!types.isProxy(value) && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null) {
        for (const key of Object.keys(value)) {
            yield Object.getOwnPropertyDescriptor(value, key)?.value;
        }
    }
}

/**
 * Resolves to `result` once all work in it has ended, or then rejects with the first failure.
 * @param {any} result
 * @param {{seen: Set<object>, valuesLeft: number}} search shared with the searches in what its promises resolve to
 */
async function finished(result, search = { seen: new Set(), valuesLeft: MOST_VALUES }) {
    /** @type {Promise<unknown>[]} */
    const work = [];
    /** @type {object[]} */
    const objects = [];
    const visit = (/** @type {unknown} */ value) => {
        if (typeof value !== "object" || value === null || search.seen.has(value)) {
            return;
        }
        search.seen.add(value);
        if (types.isPromise(value)) {
            work.push(value.then((resolved) => finished(resolved, search)));
        } else {
            objects.push(value);
        }
    };
    visit(result);
    if (Array.isArray(result)) {
        result.filter(types.isPromise).forEach(visit); // as from items.map(async ...), however long
    }
    for (const object of objects) {
        const own = workOf(object);
        if (own) {
            work.push(own);
            continue;
        }
        for (const part of partsOf(object)) {
            if (!types.isPromise(part) && search.valuesLeft-- <= 0) {
                break;
            }
            visit(part);
        }
    }
    await Promise.allSettled(work);
    await Promise.all(work);
    return result;
}

module.exports = { finished, generatorError };
