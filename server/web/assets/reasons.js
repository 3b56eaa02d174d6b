// The reason that an operator gave for an action.

/** What `baton pause` and `baton stop` send without --reason. */
const DEFAULTS = ["paused", "stopped"];

/**
 * ": REASON", or nothing if it would only repeat the action.
 * @param {string | null | undefined} reason
 */
export const reasonSuffix = (reason) => (reason && !DEFAULTS.includes(reason) ? `: ${reason}` : "");
