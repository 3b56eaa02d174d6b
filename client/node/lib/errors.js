"use strict";

class BatonError extends Error {
    /**
     * @param {string} message
     * @param {string} [code]
     * @param {{cause?: unknown, endpointError?: import("../index").EndpointError}} [options]
     */
    constructor(message, code, options) {
        super(message, options);
        this.name = new.target.name;
        this.code = code;
        this.endpointError = options?.endpointError;
    }
}

class InvalidError extends BatonError {}
class DeniedError extends BatonError {}
class LockLostError extends BatonError {}

class UnavailableError extends BatonError {
    /**
     * An endpoint error may be a mistake or an outage, so it is an instance of InvalidError and of this class.
     * @param {unknown} value
     * @returns {boolean}
     */
    static [Symbol.hasInstance](value) {
        const isEndpointError = this === UnavailableError && value instanceof InvalidError && value.endpointError !== undefined;
        return isEndpointError || Function.prototype[Symbol.hasInstance].call(this, value);
    }
}

/** Thrown by an adapter whose framework never started the job, so that no attempt is used. */
class NotStarted extends Error {}

/** @param {any} error anything that was thrown */
function messageOf(error) {
    try {
        return String(error?.message || error?.code || error);
    } catch {
        return "unprintable error";
    }
}

/**
 * The name of an error's type. A subclass that sets no `name` inherits "Error", so its class says more.
 * @param {any} error anything that was thrown
 * @returns {string}
 */
function typeOf(error) {
    try {
        const names = error instanceof Object || error?.stack ? [error.stack && error.name !== "Error" && error.name, error.constructor?.name] : [];
        return names.find((name) => typeof name === "string" && /^[\w$]+$/.test(name)) ?? typeof error;
    } catch {
        return typeof error;
    }
}

/** @param {string} text */
function withoutControls(text) {
    return text.replace(/\p{Cc}/gu, " ");
}

exports.BatonError = BatonError;
exports.DeniedError = DeniedError;
exports.InvalidError = InvalidError;
exports.LockLostError = LockLostError;
exports.NotStarted = NotStarted;
exports.UnavailableError = UnavailableError;
exports.messageOf = messageOf;
exports.typeOf = typeOf;
exports.withoutControls = withoutControls;
