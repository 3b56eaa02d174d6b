/* libbaton: the C client of the baton lock service. Acquire a job's lock before the job starts, renew the lock while
 * the job runs, and release it with the job's outcome:
 *
 *     struct baton *client;
 *     struct baton_lock *lock;
 *     struct baton_result result;
 *     struct baton_options options = {.endpoints = "http://10.0.0.1:7420,http://10.0.0.2:7420", .holder = "node-a"};
 *     struct baton_request request = {.schedule = "compaction", .ttl_ms = 900000};
 *     if (baton_open(&options, &client, &result) != BATON_OK) …
 *     if (baton_acquire(client, &request, &lock, &result) == BATON_OK) {
 *         baton_keep(lock, NULL, NULL);                         // renews in the background
 *         … run the job; a long job checks baton_lock_left_ms(lock) between its steps …
 *         baton_release(lock, has_succeeded ? BATON_SUCCEEDED : BATON_FAILED, &result);
 *     }
 *     baton_close(client);
 *
 * The library fails closed: if it can't know whether a lock was granted, the call returns BATON_UNAVAILABLE, and the
 * job must not run. It never prints anything; its messages go to the callback `baton_options.log`.
 *
 * Terms:
 * - The service is a cluster of `batond` servers, its nodes. An endpoint is a URL at which the service is reached.
 * - A host is a machine that runs jobs. It holds locks under a name, its holder.
 * - A schedule id is the name of a job and of its lock. It need not be created first.
 * - A grant is one holder's possession of a lock. It expires after its TTL (time to live) unless it is renewed.
 * - The deadline of a lock is the time until which the job may rely on it. The library sets it a little earlier than
 *   the service can let the lock expire.
 * - A timetable says when a job is due. Each such time is a firing, and an occurrence is the name of a firing. Each
 *   start of a firing is an attempt.
 * - A rolling job runs on every host instead of on one. A round is one firing of it, and a turn is one host's part of
 *   a round. Each running host occupies one of the job's slots, so their number limits how many run at a time. After a
 *   failure, a halt keeps the other hosts from starting.
 *
 * Structs: zero-initialize every struct that you pass in, and leave its `reserved` words zero.
 *
 * Time: durations are in milliseconds. Deadlines use CLOCK_BOOTTIME, which keeps counting while the machine is
 * suspended. No call blocks for longer than its options and its request allow, except that before libcurl 7.87 an
 * unresponsive DNS server can delay it.
 *
 * Threads: only one thread at a time may use a client and its locks, unless a function's comment says otherwise. So
 * open one client for each thread. The library uses no signals.
 *
 * fork: a child process may call the baton_lock_* functions on an inherited lock, and the deadline that it sees follows
 * the parent's renewals and release. It may also open a client of its own. Except for baton_holder, any other operation
 * on an inherited client or lock does nothing, and returns BATON_INVALID if it returns a status. Connections are closed
 * on exec.
 *
 * Failover: a call tries the endpoints in turn. It begins with the cluster's leader if an earlier response has named
 * one of the endpoints as the leader, and otherwise with the endpoint that responded last. If a request gets no
 * response within a second, it is also sent to the next endpoint or address over a new connection, and the first
 * response that settles the request counts. Redirects are not followed. The environment variables http_proxy,
 * https_proxy and no_proxy apply, except to loopback addresses. */
#ifndef BATON_H
#define BATON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Marks the functions that the shared library exports. */
#if defined(__GNUC__)
#define BATON_PUBLIC __attribute__((visibility("default")))
#else
#define BATON_PUBLIC
#endif

#ifdef __cplusplus
/* In C++, `baton` is a namespace (see baton.hpp), so the client's type is called `struct baton_client` there. */
#define baton baton_client
#endif

/* The maximum length of a schedule id or a holder in bytes, without the terminating NUL. */
#define BATON_NAME_MAX 256

struct baton;      /* a client: its settings, its connections and the locks that it holds */
struct baton_lock; /* a lock that was granted to a client */

/* The result of a call. `struct baton_result` has the details. */
enum baton_status {
    BATON_OK = 0,   /* the call succeeded */
    BATON_HELD = 1, /* the lock is already held; `holder` in the result names the holder */
    /* The service refused the request. `code` in the result is the reason, such as "occurrence_done" (this firing has
     * already succeeded) or "frozen" (an operator has paused the job or drained this host, or the constraint in
     * `blocked_by` holds the job back). */
    BATON_REFUSED = 2,
    /* No node responded in time, or no response settled the request; `text` in the result says why. If an acquire
     * returns this, the job must not run. */
    BATON_UNAVAILABLE = 3,
    /* The call failed locally: an argument, an option or the token file is invalid, or memory ran out. The caller gets
     * no lock. */
    BATON_INVALID = 4,
};

/* Bits of `baton_result.facts`: details from the response to an acquire. Ignore any bits that are not listed here. */
enum baton_fact {
    /* With BATON_HELD: the holder is running the same occurrence that the request named. */
    BATON_SAME_OCCURRENCE = 1 << 0,
    /* With the code "cooling_down": the cause is the timetable's `retry_delay_ms`. The next attempt may start in
     * `remaining_ms`. */
    BATON_RETRY_DELAY = 1 << 1,
    /* `attempts_left` is valid. The service sends it only for a request with an occurrence. */
    BATON_ATTEMPTS_KNOWN = 1 << 2,
    /* A request with BATON_STANDBY did not wait, because enough other hosts already wait as standbys. */
    BATON_ENOUGH_STANDBYS = 1 << 3,
    /* With the code "occurrence_done": the occurrence is older than the history that the service keeps. It is refused
     * although it may never have run. */
    BATON_BELOW_FLOOR = 1 << 4,
    /* The occurrence is more than an hour ahead of the service's clock. */
    BATON_AHEAD = 1 << 5,
    /* The occurrence is an instant at which the schedule's timetable does not fire. */
    BATON_UNPLANNED = 1 << 6,
    /* The timetable that the request declared is in effect. */
    BATON_DECLARED = 1 << 7,
};

/* The details of a call's result. A function with a `result` parameter fills it in, and accepts NULL for it. */
struct baton_result {
    enum baton_status status;        /* the same as the call's return value */
    int http_status;                 /* the response's HTTP status; 0 if there was no response */
    char code[64];                   /* the HTTP API's error code, such as "lock_held", or "" */
    char holder[BATON_NAME_MAX + 1]; /* with BATON_HELD: the holder of the lock */
    char text[1024];                 /* an error message for people; always set unless the status is BATON_OK */
    uint64_t minimum_ms;             /* with the code "ttl_too_short": the smallest TTL that is accepted */
    /* How long the cause of the refusal still lasts: the other holder's lock, an operator's pause, a cool-down (the
     * minimum time between two starts, or the delay before a retry), or the delay in a Retry-After header. 0 if
     * unknown. Ignore it if `code` is "frozen" and `blocked_by` is set. */
    uint64_t remaining_ms;
    uint64_t facts;         /* bits of `enum baton_fact` */
    uint64_t attempts_left; /* with BATON_ATTEMPTS_KNOWN: the attempts that remain if the current one fails */
    uint64_t maximum_ms;    /* with the code "ttl_too_long": the largest TTL that is accepted */
    /* With BATON_UNAVAILABLE: "" for an ordinary outage. If every endpoint appears to be misconfigured, the fault of
     * the first one:
     * - "certificate": its TLS certificate was rejected.
     * - "unknown_host": its host name does not exist.
     * - "wrong_scheme": the URL has http:// for a TLS port, or https:// for a plain one.
     * - "not_baton": some other server responded, or the URL's path is wrong. */
    char endpoint_error[16];
    /* The constraint that caused the refusal (see `struct baton_constraints`), or "":
     * - "parallel": as many hosts as allowed are running the rolling job.
     * - "pause": `pause_ms` has not passed since the last run.
     * - "halt", "host_down": the rolling job is halted, because a host has failed or is absent.
     * - "dependency", "parent_skipped", "parent_frozen": a job in `after` has not succeeded, was skipped, or was
     *   paused.
     * - "declined": the request had `decline`.
     * - "rerun": the firing is a rerun, and the request lacks BATON_RERUNS.
     * - "stage": a host with a lower stage has not finished, or some host has yet to report its stage.
     * - "stage_report": the service needs this host's current stage; see BATON_REPORTED_STAGE.
     * - "order": the free slot is kept for a few seconds for a host whose last start is older.
     * - "reboot": this host, or another host of the rolling job, is rebooting. */
    char blocked_by[16];
    uint64_t reserved[1];
};

/* The severity of a log line. */
enum baton_level { BATON_DEBUG, BATON_INFO, BATON_WARNING, BATON_ERROR };

/* Receives one log line, without a newline. `context` is `baton_options.log_context`. The function is called on the
 * thread that called the library, or on the background thread of baton_keep or baton_observe. */
typedef void baton_log(void *context, enum baton_level level, const char *line);

/* The settings of a client. A field that is zero or NULL gets its default. baton_open copies all strings. */
struct baton_options {
    /* The URLs of the service's nodes, separated by commas; at most 32. Default: "http://127.0.0.1:7420". An entry
     * without a scheme (HOST or HOST:PORT) uses https if `ca_file` is set and otherwise http, and port 7420 unless it
     * names another. */
    const char *endpoints;
    /* The name under which this client holds locks: printable ASCII without spaces, and different on each host.
     * Default: the host name. */
    const char *holder;
    /* The path of a file with the API token, which is sent as "Authorization: Bearer". The file is read again for each
     * request. Default: no API token is sent. */
    const char *token_file;
    /* The path of a PEM file with the only CAs to trust for https. Default: the system's CAs. */
    const char *ca_file;
    /* The time limit for one call, including all endpoints and retries. Default: 10,000. baton_acquire can take longer:
     * `wait_ms` is added to the limit, and the renewal that confirms the grant gets a limit of its own. */
    uint64_t timeout_ms;
    baton_log *log;    /* receives the log lines of all levels; default: they are discarded */
    void *log_context; /* passed to `log` */
    uint64_t reserved[8];
};

/* Creates a client, without connecting to the service yet. `options` may be NULL for all defaults.
 *
 * On BATON_OK, the caller must free `*client` with baton_close. On BATON_INVALID, `*client` is NULL and `result` says
 * what is wrong, for example a malformed URL or an unreadable token file. */
BATON_PUBLIC enum baton_status baton_open(const struct baton_options *options, struct baton **client,
                                          struct baton_result *result);

/* Frees the client, which may be NULL. Any lock that it still holds is freed as by baton_forget: its renewals stop, and
 * it expires on the service. */
BATON_PUBLIC void baton_close(struct baton *client);

/* Converts an arbitrary job name into a valid schedule id, and writes that to `id`. baton.hpp and the packages for
 * other languages use the same encoding:
 * - Each byte outside A-Z a-z 0-9 . _ : @ - becomes ~XX in hexadecimal, so "nightly backup" is "nightly~20backup".
 * - "x~~" is prepended unless the name begins with a letter or digit.
 *
 * Returns BATON_INVALID if the name is empty, or if the id would be longer than BATON_NAME_MAX. */
BATON_PUBLIC enum baton_status baton_escape_name(const char *name, char id[BATON_NAME_MAX + 1],
                                                 struct baton_result *result);

/* The times at which a job is due. Once a timetable is declared, the service records the result of each firing,
 * including firings that no host started. Set either `cron` or `every_ms`. Any other field that is zero or NULL gets
 * its default. */
struct baton_timetable {
    const char *cron;        /* a cron expression, such as "0 3 * * *", or up to 8 separated by ";" */
    const char *timezone;    /* the IANA time zone in which `cron` is evaluated; default: UTC */
    uint64_t every_ms;       /* a fixed period of whole seconds, counted from the Unix epoch */
    uint64_t window_ms;      /* how long after its planned time a firing may start; default: until the next firing */
    uint64_t max_attempts;   /* how often one firing may be started, if earlier attempts fail; default: 1 */
    uint64_t retry_delay_ms; /* the minimum time from the end of one attempt to the start of the next */
    uint64_t reserved[8];
};

/* A value for `baton_constraints.parallel`: all hosts may run at the same time. */
#define BATON_PARALLEL_ALL    UINT64_MAX
/* A value for `parallel` or `max_failures` in `struct baton_constraints`: `number` percent of the job's hosts, rounded
 * down. Hosts that an operator has drained (taken out of service) don't count. `parallel` is never less than 1. */
#define BATON_PERCENT(number) (UINT64_C(1) << 32 | (number))
/* A value for `baton_constraints.stage`, with BATON_REPORTED_STAGE: the request reports no stage. */
#define BATON_NO_STAGE        UINT64_MAX

/* Bits of `baton_constraints.flags`. They all need a rolling job. */
enum baton_constraint_flag {
    BATON_FIXED_STAGE = 1 << 0, /* `stage` is this host's stage in every round */
    /* This host's stage can change. `stage` is its current value, or BATON_NO_STAGE to report none. Determine the stage
     * before each baton_acquire, and again before the job starts. If `blocked_by` in the result is "stage_report",
     * determine it again and repeat the acquire at once. */
    BATON_REPORTED_STAGE = 1 << 1,
    BATON_REBOOTS = 1 << 2, /* the job may reboot this host during its turn */
};

/* Conditions for starting a job that depend on other hosts or other jobs. The service stores them with the schedule and
 * enforces them.
 *
 * All fields except `group` and `after` need a rolling job (see BATON_EACH_HOST). A field that is zero or NULL gets its
 * default. A struct that is all zero withdraws the `group` and `after` that this holder has declared before. */
struct baton_constraints {
    /* The rolling job that this host takes part in. The request's schedule id must then be JOB@HOLDER. BATON_EACH_HOST
     * sets both, so most callers leave this NULL. */
    const char *job;
    /* How many hosts may run the job at a time: a number, BATON_PERCENT(n) or BATON_PARALLEL_ALL. Default: 1. */
    uint64_t parallel;
    /* How long a slot stays unused after one host's run, before the next host may start. */
    uint64_t pause_ms;
    /* What happens when a host's run fails, or a host is absent (its `baton agent` is down or stopped): "stop" halts
     * the other hosts, and "continue" lets them run. Default: "stop". With BATON_PARALLEL_ALL the default is
     * "continue", unless `max_failures` or `flags` is set. */
    const char *on_error;
    /* The name of a group of jobs. The jobs of a group share its slots and `pause_ms`, and a halt stops them all. */
    const char *group;
    /* A NULL-terminated array with the ids of up to 8 jobs that must have succeeded before this one may start. */
    const char *const *after;
    /* How many hosts may have failed or be absent without halting the others: a number or BATON_PERCENT(n). */
    uint64_t max_failures;
    /* This host's stage, a number that orders the hosts: in each round, a host normally waits until the hosts with a
     * lower stage have finished. See docs/reference/edge-cases.md for the exceptions. Needs BATON_FIXED_STAGE or
     * BATON_REPORTED_STAGE in `flags`, and a timetable. */
    uint64_t stage;
    uint64_t flags; /* bits of `enum baton_constraint_flag` */
    uint64_t reserved[5];
};

/* Bits of `baton_request.flags`. */
enum baton_flag {
    /* With `wait_ms`: wait as a standby, to take over if the host that runs this occurrence fails. The service lets at
     * most 8 standbys wait for one firing, and refuses further ones at once unless the lock is available (see
     * BATON_ENOUGH_STANDBYS). */
    BATON_STANDBY = 1 << 0,
    /* If the schedule's timetable has the same times but another window, attempts or retry delay, keep it. Other times
     * normally come into force even with this flag. */
    BATON_KEEP_TIMETABLE = 1 << 1,
    /* Make the job a rolling job, which runs on every host, by default on one at a time. The request's `schedule` names
     * the job, and this host's lock gets the id SCHEDULE@HOLDER. */
    BATON_EACH_HOST = 1 << 2,
    /* The caller can repeat a past firing: it reads that firing's time from baton_lock_planned_at. The service grants
     * such a repeat (a rerun, which an operator orders) only to a request with this flag. */
    BATON_RERUNS = 1 << 3,
    /* The lock may be granted while other grants with this flag are active, so runs may overlap. */
    BATON_OVERLAP = 1 << 4,
    /* For a rolling job, in a request without `wait_ms`: the caller will wait for its turn if it is refused. The
     * service then leaves a free slot to hosts whose last start is older, as it does for a request that waits. */
    BATON_KEEP_ORDER = 1 << 5,
};

/* A value for `baton_request.occurrence`: the current firing of the schedule's timetable, as the service determines
 * it. */
#define BATON_FIRING "@firing"

/* The arguments of baton_acquire. Set `schedule`, and normally `ttl_ms`; the other fields are optional. */
struct baton_request {
    /* Required: the schedule id, which names the job and its lock. It consists of A-Z a-z 0-9 . _ : @ ~ - and begins
     * with a letter or digit. baton_escape_name makes one from any name. */
    const char *schedule;
    /* How long the lock lasts unless it is renewed. 0 selects the estimated duration plus the service's safety margin
     * (30 s by default), and is refused if there is no estimate. */
    uint64_t ttl_ms;
    /* How long the job is expected to run, or 0. If the job's policy, which an admin sets on the service, has a larger
     * estimate, the service lengthens the TTL for it. `ttl_ms` must cover your own estimate plus the safety margin. */
    uint64_t estimated_duration_ms;
    /* The firing that this run is for: usually its planned time in RFC 3339 format, or BATON_FIRING. An occurrence that
     * has succeeded is not granted again. NULL requests a plain lock, which only keeps runs from overlapping. But with
     * `timetable`, or if an admin has enforced a timetable for the schedule, NULL acts like BATON_FIRING. */
    const char *occurrence;
    /* How long to wait for the lock if it is not available; at most an hour. 0: don't wait. */
    uint64_t wait_ms;
    /* The text of a JSON object of at most 1 KiB, which the service shows with the lock, or NULL. */
    const char *metadata;
    /* Identifies the request, so that a retry gets the same grant and not a second one. NULL: the library generates a
     * random key, and uses it for its own retries within this call. */
    const char *idempotency_key;
    /* How long the job needs to stop. The lock's deadline is moved earlier by this much. */
    uint64_t grace_ms;
    uint64_t flags; /* bits of `enum baton_flag` */
    /* The job's timetable, to declare to the service with this request, or NULL. If the service rejects the timetable,
     * a warning is logged and the acquire goes on. */
    const struct baton_timetable *timetable;
    uint64_t reserved[3]; /* not the last field, but its position is part of the ABI */
    /* The job's constraints. With NULL, the ones that the service has stored stay in effect. */
    const struct baton_constraints *constraints;
    /* If not NULL, the call requests no lock, and only records why this host does not run the firing: "declined" (a
     * precondition is not met), "skipped" (the skip is intended) or "hosts_busy" (the host runs too many jobs). The
     * call then normally returns BATON_REFUSED, with "declined" in `blocked_by`. */
    const char *decline;
    const char *message; /* with `decline`: a text of at most 1 KiB to show with the firing, or NULL */
};

/* Acquires the lock of `request->schedule`. Run the job only on BATON_OK. `*lock` is then the granted lock, which the
 * caller passes to baton_release, baton_report or baton_forget when the job has ended. On any other status, `*lock` is
 * NULL.
 *
 * A grant is provisional until this function confirms it with a renewal. So the deadline counts from that renewal, even
 * after a long wait. If the response with the grant is lost, the grant ends within seconds and uses none of the
 * firing's attempts.
 *
 * The function logs at these levels:
 * - BATON_DEBUG: an ordinary skip (HTTP status 409), such as "schedule ID skipped — lock held by peer HOLDER".
 * - BATON_WARNING: an outage, or a likely mistake such as a wrong clock.
 * - BATON_ERROR: any other refusal, and a result with an `endpoint_error`. */
BATON_PUBLIC enum baton_status baton_acquire(struct baton *client, const struct baton_request *request,
                                             struct baton_lock **lock, struct baton_result *result);

/* Renews the lock for `ttl_ms` from now. 0 means the TTL with which the lock was granted. If `ttl_ms` is less than the
 * time that is left, the deadline moves earlier, although the service keeps the later expiry.
 * - BATON_REFUSED with the code "lock_lost": the job must stop at once. baton_lock_left_ms then returns 0, unless the
 *   lock was revoked without force and is still reserved for this holder.
 * - BATON_UNAVAILABLE: the deadline is not extended. The renewal may still have reached the service, so a short
 *   `ttl_ms` moves the deadline earlier in this case too.
 * - BATON_INVALID: for example, baton_keep or baton_observe was called for this lock. */
BATON_PUBLIC enum baton_status baton_renew(struct baton_lock *lock, uint64_t ttl_ms, struct baton_result *result);

/* How a job ended. */
enum baton_outcome {
    BATON_SUCCEEDED, /* the job succeeded; the occurrence is not granted again */
    BATON_FAILED,    /* the job failed; the occurrence is granted again only if it has attempts left */
    BATON_ABANDONED, /* the job never started; this does not count as an attempt */
    BATON_ENDED,     /* the job ran, but its result is unknown; the occurrence is not granted again */
};

/* Releases the lock, and reports how the job ended. `lock` is freed whatever the status, and must not be used again.
 * - BATON_REFUSED with the code "lock_lost": the lock had already ended. A reported success still counts. If the run
 *   has dropped out of the service's history, the success counts only if the service still remembers the occurrence and
 *   has not granted it again.
 * - BATON_UNAVAILABLE: the release may not have arrived, in which case the lock expires at the end of its TTL. */
BATON_PUBLIC enum baton_status baton_release(struct baton_lock *lock, enum baton_outcome outcome,
                                             struct baton_result *result);

/* How a job ended, for baton_report. A detail that is zero or NULL is not sent. */
struct baton_ending {
    enum baton_outcome outcome;
    bool has_exit_code; /* whether to send `exit_code` */
    int exit_code;      /* the job's exit code, which is shown with the run; may be 0 */
    /* Why the job failed or did not start. A reason that doesn't fit the outcome is not sent.
     * - With BATON_FAILED: "exit_code", "interrupted" (it was told to stop), "max_runtime" (it ran too long),
     *   "unverified" (a check after the job did not pass) or "holder_lost" (its process or host died).
     * - With BATON_ABANDONED: "declined" or "skipped", as in `baton_request.decline`, or "returned" if the caller gives
     *   the lock back and will request it again. */
    const char *reason;
    const char *message; /* a text that is shown with the run; truncated to 1 KiB */
    /* How long to keep retrying the report after the lock has expired. That is useful because even a late success keeps
     * other hosts from running the firing again. */
    uint64_t overtime_ms;
    /* Lets the caller stop the retries; may be NULL. It is called on the caller's thread between retries, so up to the
     * client's `timeout_ms` can pass between two calls. If it returns true, baton_report returns BATON_UNAVAILABLE. */
    bool (*gives_up)(const void *context);
    const void *context; /* passed to `gives_up` */
    uint64_t reserved[8];
};

/* Like baton_release, but sends the details in `ending`, and retries for longer. While the service is unavailable, the
 * call blocks until the lock expires (its deadline plus the request's `grace_ms`) and then for `overtime_ms`. If that
 * is shorter than the client's timeout, the timeout applies. `gives_up` can end the retries earlier. */
BATON_PUBLIC enum baton_status baton_report(struct baton_lock *lock, const struct baton_ending *ending,
                                            struct baton_result *result);

/* Stops the lock's background thread, if any, and frees `lock`, which may be NULL. The service is not contacted, so the
 * lock stays held until it expires or is revoked. */
BATON_PUBLIC void baton_forget(struct baton_lock *lock);

/* What baton_keep and baton_observe report about a lock. */
enum baton_event {
    /* The lock is no longer held: stop the job at once. No event follows. */
    BATON_LOST,
    /* An operator has revoked the lock: stop the job by the deadline, which is not extended any more. BATON_OVER
     * follows if the deadline is reached. After a revocation by force, the deadline is 0 and no event follows;
     * baton_observe reports that case as BATON_LOST. */
    BATON_REVOKED,
    /* The deadline is near, so the job should stop: three quarters of the time until the deadline have passed without a
     * successful renewal. That time counts from the last successful renewal, or else from baton_keep or
     * baton_observe. */
    BATON_NEAR,
    /* The deadline has passed: stop the job at once. No event follows. */
    BATON_OVER,
    /* A renewal has succeeded, and has extended the deadline. */
    BATON_RENEWED,
};

/* Receives the events of a lock, on the library's background thread. `result` is the result of the last renewal.
 *
 * The callback must return quickly, because no renewal is sent while it runs. It may call the baton_lock_* functions.
 * It may also release or forget the lock, provided that no other thread is using the lock's client at that time. */
typedef void baton_watch(void *context, struct baton_lock *lock, enum baton_event event,
                         const struct baton_result *result);

/* Starts a background thread that renews the lock until it is released or forgotten. The thread has its own
 * connections. It renews after about a third of the TTL, with jitter, and retries soon after a failure. While the
 * service is reachable, it normally notices within a second if an operator revokes the lock. `watch` receives the
 * lock's events together with `context`, and may be NULL.
 *
 * While the thread exists, baton_renew returns BATON_INVALID. baton_keep itself returns BATON_INVALID if the lock
 * already has such a thread, or if the process has run out of memory, threads or file descriptors. */
BATON_PUBLIC enum baton_status baton_keep(struct baton_lock *lock, baton_watch *watch, void *context);

/* Like baton_keep, but only reports events and never renews. The lock ends with its TTL, or earlier if it is
 * revoked. */
BATON_PUBLIC enum baton_status baton_observe(struct baton_lock *lock, baton_watch *watch, void *context);

/* Any thread may call the baton_lock_* functions, as long as the lock has not been freed. */

/* Returns the time until the lock's deadline, or 0 if that has passed. By then the job must have stopped, or, if the
 * request had `grace_ms`, must begin to stop. */
BATON_PUBLIC uint64_t baton_lock_left_ms(const struct baton_lock *lock);
/* Returns the lock's deadline as a time on CLOCK_BOOTTIME, in nanoseconds. */
BATON_PUBLIC uint64_t baton_lock_deadline_ns(const struct baton_lock *lock);
/* Returns the fencing token, a number that grows with every grant. Pass it to the storage that the job writes to, so
 * that the storage can reject late writes of an earlier holder. */
BATON_PUBLIC uint64_t baton_lock_token(const struct baton_lock *lock);
/* Returns the occurrence that the service granted, or NULL if there is none. For BATON_FIRING, that is the firing which
 * the service chose. The string is valid as long as the lock. */
BATON_PUBLIC const char *baton_lock_occurrence(const struct baton_lock *lock);
/* If the lock is for a trigger (an extra firing that an operator ordered), returns a time in RFC 3339 format: the
 * planned time of the firing that the trigger reruns, or else the time of the trigger. Otherwise returns NULL. The
 * string is valid as long as the lock. */
BATON_PUBLIC const char *baton_lock_planned_at(const struct baton_lock *lock);

/* One holder of a lock, as baton_show and baton_list report it. The strings are valid until the callback returns. */
struct baton_held {
    const char *schedule; /* the schedule id */
    const char *holder;
    const char *occurrence; /* NULL if the grant has none */
    uint64_t token;         /* the fencing token */
    uint64_t ttl_ms;        /* 0 for a lock that never expires */
    uint64_t remaining_ms;  /* the time until the lock expires; 0 if it never does */
};

/* The callback of baton_show and baton_list. It runs on the calling thread, and gets the `context` of that call. */
typedef void baton_each(void *context, const struct baton_held *held);

/* Calls `each` for every current holder of the schedule's lock. If the lock is free, `each` is not called. */
BATON_PUBLIC enum baton_status baton_show(struct baton *client, const char *schedule, baton_each *each, void *context,
                                          struct baton_result *result);

/* Like baton_show, but for all held locks whose schedule id begins with `prefix` (NULL: all locks), in order of id. A
 * long list takes several requests, so the call can fail after `each` has received part of it. */
BATON_PUBLIC enum baton_status baton_list(struct baton *client, const char *prefix, baton_each *each, void *context,
                                          struct baton_result *result);

/* Returns the client's holder: `baton_options.holder`, or the host name. The string is valid as long as the client. */
BATON_PUBLIC const char *baton_holder(const struct baton *client);
/* Returns the version of the library as a static string, such as "1.3.0". */
BATON_PUBLIC const char *baton_version(void);

#ifdef __cplusplus
}
#undef baton
#endif

#endif
