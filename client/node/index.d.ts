/** `console`, pino, winston and NestJS's `Logger` all fit. */
export interface Logger {
    debug(message: string): void;
    warn(message: string): void;
    error(message: string): void;
}

export interface ClientOptions {
    /** URLs, as an array or comma-separated. Default: `BATON_ENDPOINT`, or `http://127.0.0.1:7420`. */
    endpoints?: string | readonly string[];
    /** The name that peers see. Only `eachHost` needs a unique one. Default: `BATON_HOLDER`, or the host name. */
    holder?: string;
    /** The API token. */
    token?: string;
    /** A file with the API token, read for each request. Default: `BATON_TOKEN_FILE`. */
    tokenFile?: string;
    /** A PEM file that replaces the program's default CAs. Default: `BATON_CA_FILE`. */
    caFile?: string;
    /** Time limit of one request, over all endpoints and retries. Default: `BATON_TIMEOUT`, or 10 s. */
    timeoutMs?: number;
    /** Default: warnings and errors go to stderr, and so do debug lines with `NODE_DEBUG=baton`. */
    logger?: Logger;
}

/** How the hosts of a rolling job take turns. */
export interface EachHost {
    /** Hosts at a time. Default: 1. */
    parallel?: number | "all";
    /** Time for a host to settle before its slot goes to the next. Default: 0. */
    pauseMs?: number;
    /** With `stop`, a failed or lost attempt halts the other hosts. That is the default unless `parallel` is `all`. */
    onError?: "stop" | "continue";
    /** Jobs of one group share its slots, pause and halt. It is escaped like a job's name. */
    group?: string;
}

export interface LockOptions {
    /**
     * The lock is renewed, so this is how long it outlives a dead holder. Default: 60 s, or what the policy requires.
     * The service refuses less than 30 s, unless the schedule's policy has a smaller `safety_margin_ms`.
     */
    ttlMs?: number;
    /** Wait up to this long (at most an hour) instead of skipping. */
    waitMs?: number;
    /** When the job fires: an expression, or up to 8 separated by `;`. Each firing then succeeds at most once, and the service records missed ones. */
    cron?: string;
    /** IANA time zone of `cron`. Default: the host's. */
    timezone?: string;
    /** Starts per firing of `cron`, on any host. Default: 1. */
    attempts?: number;
    /** How long after its planned instant a firing may start. Default: until the next one. */
    windowMs?: number;
    /** Minimum time between two attempts. */
    retryDelayMs?: number;
    /**
     * Wait for another host's attempt, for up to `windowMs` or an hour, and take over if it fails. Default: if `attempts` is above 1.
     * Such a firing also waits for an earlier run's lock, until 60 s after its planned instant.
     */
    standby?: boolean;
    /** Identifies the firing, preferably by its planned instant. Default: the current firing of `cron`, if given. */
    occurrence?: string | Date;
    /** Report an error's text, stack and causes, with secrets masked. Default: false, which reports only the name of its type. */
    reportOutput?: boolean;
    /**
     * Run each firing on every host in turn, under the schedule `NAME@HOLDER`. A host waits for its turn until the firing's window ends,
     * or without `cron` for `waitMs`, which then defaults to an hour. Its holder name must be unique and stable.
     */
    eachHost?: boolean | EachHost;
    /** Cancels the acquire, and is forwarded to `Lock.signal`. */
    signal?: AbortSignal;
}

export interface Lock {
    /** The escaped name. */
    readonly scheduleId: string;
    /** The fencing token. */
    readonly token: number;
    readonly occurrence: string | null;
    readonly attempt: number | null;
    /**
     * Aborts when the function must stop, with a `LockLostError` or the reason of the caller's signal. `aborted` and
     * `throwIfAborted()` are accurate even while the event loop is blocked.
     */
    readonly signal: AbortSignal;
}

export interface Skipped {
    ran: false;
    /** `lock_held`, `occurrence_done`, `attempts_exhausted`, `outside_window`, `frozen`, `group_full` or `cooling_down`. */
    code: string;
    /** The peer, for `lock_held`. */
    holder: string | null;
    detail: string;
    /** What kept a host from its turn: `parallel`, `pause`, `stage`, `order`, `reboot`, `halt` or `host_down`. */
    blockedBy?: string;
}

export type Result<T> = { ran: true; value: T } | Skipped;

export class Baton {
    /** Validates the options without connecting. Throws `InvalidError`. */
    constructor(options?: ClientOptions);

    /**
     * Runs `fn` if this process gets the lock, renews the lock meanwhile, and reports the outcome.
     * It awaits the promises and child processes in the result of `fn`, and refuses generators, running pipes and nested thenables.
     * If `fn` changes `process.exitCode` to a failure, the run fails but the call resolves. The code is ignored if another job
     * ran meanwhile, or if the process got SIGTERM, SIGINT or an uncaught error.
     * Rejects with the error of `fn`, the reason of `options.signal`, or a `BatonError`.
     */
    withLock<T>(name: string, options: LockOptions, fn: (lock: Lock) => T): Promise<Result<Awaited<T>>>;
    withLock<T>(name: string, fn: (lock: Lock) => T): Promise<Result<Awaited<T>>>;

    /**
     * Withdraws this holder's declaration of a job's timetable, if there is one. The last withdrawal deletes the timetable.
     * Call it when the job is removed, but not at a shutdown. With `eachHost`, this host leaves the rolling job. Rejects with a `BatonError`.
     */
    withdraw(name: string, options?: Pick<LockOptions, "eachHost">): Promise<void>;
}

/** The lock of the enclosing `withLock` call or `@Locked` method. Throws `InvalidError` outside of one. */
export function currentLock(): Lock;

/** The schedule id of a name, as the `baton` command and the dashboard show it. */
export function escapeName(name: string): string;

/** Why no endpoint led to the service. */
export type EndpointError = "certificate" | "unknown_host" | "wrong_scheme" | "not_baton";

export class BatonError extends Error {
    constructor(message: string, code?: string, options?: { cause?: unknown; endpointError?: EndpointError });
    /** The service's error code, if it sent one. */
    readonly code: string | undefined;
    /** Set if the cause may be a wrong endpoint or an outage. The error is then both an `InvalidError` and an `UnavailableError`. */
    readonly endpointError: EndpointError | undefined;
}
/** A bad argument or configuration. Retrying does not help, unless `endpointError` is set. */
export class InvalidError extends BatonError {}
/** The API token is missing, unknown or not allowed to take this lock. */
export class DeniedError extends BatonError {}
/** The service gave no decision in time, or `endpointError` is set. The function did not run. */
export class UnavailableError extends BatonError {}
/** The lock was lost while the function ran. `code` is `lock_lost`, `revoked` or `deadline`. With `deadline`, the message says why the last renewal failed. */
export class LockLostError extends BatonError {}

export type AdapterOptions = Omit<LockOptions, "occurrence">;

/** The part of the `node-cron` module that the coordinator uses. */
export interface NodeCron {
    getTasks(): Map<string, unknown>;
}

/** A run coordinator for node-cron 4.6 or later. `task.destroy()` withdraws a task's timetable, and `cron.shutdown()` does not. */
export class RunCoordinator {
    /** `options` apply to all tasks. The TTL defaults to a task's `distributedLease`, and yields to the schedule's policy. */
    constructor(baton: Baton, cron: NodeCron, options?: Omit<AdapterOptions, "cron" | "timezone">);
    shouldRun(key: string, ttlMs: number): Promise<boolean>;
    onComplete(key: string): Promise<void>;
    /** The lock of a running task, given the argument of the task's function. */
    lock(context: { date: Date; task?: { name?: string } }): Lock;
}

export interface LockedOptions extends AdapterOptions {
    /** Default: a `Baton` that is a property of the instance, or else one configured by the environment. */
    baton?: Baton;
}

/**
 * Guards a NestJS `@Cron` or `@Interval` method, in either decorator order. The method becomes asynchronous, and
 * resolves to `undefined` when it is skipped.
 */
export function Locked(name: string, options?: LockedOptions): MethodDecorator;

/**
 * A provider for the root module of a NestJS application, given the class `SchedulerRegistry`. For `@Locked` methods whose `@Cron` or
 * `@Interval` has a name, it withdraws the timetable when the job is deleted from the registry, and follows `CronJob.setTime`.
 */
export function watchScheduler(registryClass: abstract new (...args: any[]) => object): {
    provide: symbol;
    inject: any[];
    useFactory: (...args: any[]) => object;
};
