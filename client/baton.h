/* libbaton: ask baton for a lock before a job, keep it while the job runs, and say how it ended.
 *
 *     struct baton *client;
 *     struct baton_lock *lock;
 *     struct baton_result result;
 *     struct baton_options options = {.endpoints = "http://10.0.0.1:7420,http://10.0.0.2:7420", .holder = "node-a"};
 *     struct baton_request request = {.schedule = "compaction", .ttl_ms = 900000};
 *     if (baton_open(&options, &client, &result) != BATON_OK) …
 *     if (baton_acquire(client, &request, &lock, &result) == BATON_OK) {
 *         baton_keep(lock, NULL, NULL);                         // renews in the background
 *         … the job, which asks baton_lock_left_ms(lock) when it takes long …
 *         baton_release(lock, BATON_SUCCEEDED, &result);
 *     }
 *     baton_close(client);
 *
 * The library never prints; what it has to say goes to `log`. It never decides that a lock is held when it can't know: a
 * call that got no answer is BATON_UNAVAILABLE, and the job doesn't run.
 *
 * Threads: a client and its locks belong to one thread at a time; open one for each thread. The exceptions are named.
 * Nothing here blocks longer than the options and the request say, and nothing uses signals. Times are milliseconds; what is
 * left of a lock counts on CLOCK_BOOTTIME, so that it goes on while the machine sleeps.
 *
 * fork: the child may ask a lock for token and deadline, which follows the parent's renewals and release, and open a client
 * of its own. Other calls on what was opened before do nothing there: they are BATON_INVALID. A command that is started
 * inherits no connection.
 *
 * Endpoints are asked in turn, beginning with the one that answered last. The leader that the service names is asked first
 * when it is one of them. Redirects aren't followed. http_proxy, https_proxy and no_proxy of the environment count, but not
 * for loopback addresses. A request without a response after a second is sent again on a new connection, to the next endpoint
 * or address, and the first decisive response counts. */
#ifndef BATON_H
#define BATON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define BATON_PUBLIC __attribute__((visibility("default")))
#else
#define BATON_PUBLIC
#endif

#ifdef __cplusplus
#define baton baton_client /* in C++ `baton` is a namespace (baton.hpp), so there it is struct baton_client */
#endif

#define BATON_NAME_MAX 256 /* bytes of a schedule id, a holder; without the zero at the end */

struct baton;      /* a client: endpoints, who asks, one connection */
struct baton_lock; /* a lock that was granted */

/* What became of a call. */
enum baton_status {
    BATON_OK = 0,          /* granted, renewed, released, shown */
    BATON_HELD = 1,        /* the lock is taken: by `holder` */
    BATON_REFUSED = 2,     /* the service says no: `code` is one of its API's ("occurrence_done", "frozen") */
    BATON_UNAVAILABLE = 3, /* no answer, or none that decides: `text` says why. Nothing may run. */
    BATON_INVALID = 4,     /* the call is wrong, whatever the server; no lock was granted */
};

/* Bits of baton_result.facts: what the response to an acquire said beyond its code. Ignore any others. */
enum baton_fact {
    BATON_SAME_OCCURRENCE = 1 << 0, /* BATON_HELD: the holder runs the occurrence that was asked for */
    BATON_RETRY_DELAY = 1 << 1,     /* "cooling_down": the next attempt is due in `remaining_ms` */
    BATON_ATTEMPTS_KNOWN = 1 << 2,  /* `attempts_left` is set; 0.3.0 servers don't send it */
    BATON_ENOUGH_STANDBYS = 1 << 3, /* the request didn't wait, because enough others stand by */
    BATON_BELOW_FLOOR = 1 << 4,     /* "occurrence_done": too old to be remembered, so it may not have run */
    BATON_AHEAD = 1 << 5,           /* the occurrence is more than an hour ahead of the service's clock */
    BATON_UNPLANNED = 1 << 6,       /* the occurrence isn't a firing of the schedule's timetable */
    BATON_DECLARED = 1 << 7,        /* the request's timetable is the one in force */
};

/* Filled by every call that takes one; may be NULL. */
struct baton_result {
    enum baton_status status;
    int http_status;                 /* 0: there was no answer */
    char code[64];                   /* the contract's, or "" */
    char holder[BATON_NAME_MAX + 1]; /* BATON_HELD: who has the lock */
    char text[1024];                 /* a sentence for people, always there unless BATON_OK */
    uint64_t minimum_ms;             /* "ttl_too_short": the smallest TTL that would do */
    uint64_t remaining_ms;  /* of what refuses: the lock, the freeze, the cool-down, a Retry-After; 0: unknown */
    uint64_t facts;         /* enum baton_fact */
    uint64_t attempts_left; /* starts that remain for the occurrence if the current attempt fails */
    uint64_t maximum_ms;    /* "ttl_too_long": the largest TTL that would do */
    /* BATON_UNAVAILABLE: "" for a plain outage. If every endpoint is wrong, the cause at the first one: "certificate",
     * "unknown_host", "wrong_scheme" or "not_baton". */
    char endpoint_error[16];
    /* The constraint behind `code`, or "": "parallel", "pause", "halt", "host_down", "dependency", "parent_skipped",
     * "parent_frozen", "declined", "rerun", "stage", "stage_report", "order" or "reboot". */
    char blocked_by[16];
    uint64_t reserved[1];
};

enum baton_level { BATON_DEBUG, BATON_INFO, BATON_WARNING, BATON_ERROR };

/* One line without its end. Called on the caller's thread, or on that of baton_keep. */
typedef void baton_log(void *context, enum baton_level level, const char *line);

/* Zero, or NULL, is the default of each. All strings are copied. */
struct baton_options {
    /* URLs, comma-separated, at most 32; default: "http://127.0.0.1:7420". A mere HOST or HOST:PORT is http, at 7420. */
    const char *endpoints;
    const char *holder;     /* who asks, unique among the nodes; default: the host's name */
    const char *token_file; /* holds the secret for "Authorization: Bearer"; read at each request */
    const char *ca_file;    /* PEM: the only CAs trusted for https; default: the system's */
    /* Of a call in all, over every endpoint and retry; default: 10,000. A wait comes on top, and after it a renewal with a
     * time of its own. */
    uint64_t timeout_ms;
    baton_log *log;
    void *log_context;
    uint64_t reserved[8];
};

/* BATON_OK: *client is to be closed. No connection is made yet. BATON_INVALID: what is wrong is in `result`. */
BATON_PUBLIC enum baton_status baton_open(const struct baton_options *options, struct baton **client,
                                          struct baton_result *result);

/* Locks of this client that were not released end: their keeping stops, the service lets them expire. NULL is allowed. */
BATON_PUBLIC void baton_close(struct baton *client);

/* Writes the schedule ID for any job name, the same as in baton.hpp and the language packages: each byte outside
 * A-Z a-z 0-9 . _ : @ - becomes ~XX ("nightly backup" is "nightly~20backup"), and "x~~" is prepended unless the first byte is a
 * letter or digit. BATON_INVALID: the name is empty, or the ID would be too long. */
BATON_PUBLIC enum baton_status baton_escape_name(const char *name, char id[BATON_NAME_MAX + 1],
                                                 struct baton_result *result);

/* When a schedule fires. The service keeps a ledger of the firings of a declared timetable. Zero is the default of each. */
struct baton_timetable {
    const char *cron;        /* either a cron expression */
    const char *timezone;    /* of `cron`: an IANA name; default: UTC */
    uint64_t every_ms;       /* or a period in whole seconds, aligned to the epoch */
    uint64_t window_ms;      /* how long after its planned instant a firing may start; default: until the next one */
    uint64_t max_attempts;   /* starts of one firing; default: 1 */
    uint64_t retry_delay_ms; /* the least time between two attempts */
    uint64_t reserved[8];
};

#define BATON_PARALLEL_ALL    UINT64_MAX
#define BATON_PERCENT(number) (UINT64_C(1) << 32 | (number)) /* of the job's undrained hosts, rounded down */
#define BATON_NO_STAGE        UINT64_MAX

/* Bits of baton_constraints.flags. */
enum baton_constraint_flag {
    BATON_FIXED_STAGE = 1 << 0, /* `stage` is this host's stage in every round */
    /* `stage` is its stage at present, or BATON_NO_STAGE. Determine it before each call, and again before the job starts. A
     * refusal with "stage_report" asks for a new one at once. */
    BATON_REPORTED_STAGE = 1 << 1,
    BATON_REBOOTS = 1 << 2, /* the host may reboot during its turn */
};

/* When a schedule may start. The service stores and enforces them; one that can't refuses the request. Zero, or NULL, is the
 * default of each. All zero withdraws the group and parents that this holder has stated before. */
struct baton_constraints {
    const char *job;          /* makes the schedule JOB@HOLDER a host of this rolling job; BATON_EACH_HOST sets it */
    uint64_t parallel;        /* hosts at a time: a number, BATON_PERCENT or BATON_PARALLEL_ALL; default: 1 */
    uint64_t pause_ms;        /* before a host's slot goes to the next */
    const char *on_error;     /* "stop" halts the other hosts; default, except "continue" with BATON_PARALLEL_ALL */
    const char *group;        /* its jobs share slots, pause and halt; needs no rolling job */
    const char *const *after; /* NULL-terminated: up to 8 jobs that must have succeeded; needs no rolling job */
    /* These and BATON_PERCENT need cluster feature version 6. With one of these, on_error defaults to "stop". */
    uint64_t
        max_failures; /* hosts that may have failed or be absent before the others halt: a number or BATON_PERCENT */
    uint64_t stage;   /* with a flag for it: the hosts of lower stages finish a round first. Needs a timetable. */
    uint64_t flags;   /* enum baton_constraint_flag */
    uint64_t reserved[5];
};

/* Bits of baton_request.flags. */
enum baton_flag {
    BATON_STANDBY = 1 << 0,        /* with wait_ms: wait only if few others wait for this occurrence */
    BATON_KEEP_TIMETABLE = 1 << 1, /* `timetable` doesn't replace a different one */
    BATON_EACH_HOST = 1 << 2,      /* the job runs on every host in turn; this host's lock is SCHEDULE@HOLDER */
    BATON_RERUNS = 1 << 3,         /* the caller reads baton_lock_planned_at, so it may be granted a rerun */
    BATON_OVERLAP = 1 << 4,        /* may run beside other grants with this flag; an older service ignores it */
    BATON_KEEP_ORDER =
        1 << 5, /* without wait_ms: hosts with an older last start go first, since the caller will wait */
};

#define BATON_FIRING "@firing" /* as an occurrence: the service names the current firing of the timetable */

struct baton_request {
    const char *schedule;           /* required */
    uint64_t ttl_ms;                /* 0: the estimate and its margin decide */
    uint64_t estimated_duration_ms; /* 0: the policy's */
    const char *occurrence; /* which firing this is: its planned instant in RFC 3339, or BATON_FIRING; NULL: none */
    uint64_t wait_ms;       /* 0: ask once. Else wait for the lock at most so long. */
    const char *metadata;   /* a JSON object, at most 1 KiB, or NULL */
    const char *idempotency_key; /* NULL: one is drawn for this call, and used for each of its attempts */
    uint64_t grace_ms;           /* what stopping the job takes: the deadline is so much earlier */
    uint64_t flags;              /* enum baton_flag */
    /* Declared with the request, or NULL. A declaration that the service refuses is logged, and doesn't fail the call. */
    const struct baton_timetable *timetable;
    uint64_t reserved[3]; /* first, so that no pointer lies in what a 32-bit caller of 0.4.0 left as padding */
    const struct baton_constraints *constraints; /* NULL: the stored ones stay */
    /* "declined", "skipped" or "hosts_busy": asks for no lock, and records why this host doesn't run the firing. */
    const char *decline;
    const char *message; /* with `decline`; at most 1 KiB */
};

/* BATON_OK: *lock is held, until baton_release or baton_forget. After a wait it was renewed before this returns, so that its
 * deadline counts from now. Else *lock is NULL. A skip (HTTP status 409) is logged at BATON_DEBUG: "schedule ID skipped —
 * lock held by peer HOLDER". Any other refusal, and a result with an `endpoint_error`, is logged at BATON_ERROR.
 *
 * The grant is provisional until this call confirms it, so one whose response was lost ends within seconds and uses no attempt.
 * A 0.3.0 server keeps such a grant for its TTL; a request with the same idempotency_key gets it. BATON_FIRING is refused with
 * "no_timetable" there. Likely mistakes, such as a wrong clock or conflicting timetables, are logged at BATON_WARNING. */
BATON_PUBLIC enum baton_status baton_acquire(struct baton *client, const struct baton_request *request,
                                             struct baton_lock **lock, struct baton_result *result);

/* Extends the lock. ttl_ms 0: by the TTL of the grant. BATON_REFUSED with "lock_lost": the job must stop now. No answer
 * leaves the deadline where it is, or earlier when a shorter TTL was asked for. */
BATON_PUBLIC enum baton_status baton_renew(struct baton_lock *lock, uint64_t ttl_ms, struct baton_result *result);

enum baton_outcome {
    BATON_SUCCEEDED,
    BATON_FAILED,
    BATON_ABANDONED, /* never started; doesn't count as an attempt */
    BATON_ENDED,     /* it ran, and the result is unknown: closes the occurrence as a success does */
};

/* Tells how the job ended, and frees the slot and the memory of `lock` whatever is returned. BATON_REFUSED with "lock_lost":
 * it had ended before, and a success is recorded all the same; BATON_UNAVAILABLE: it ends at its deadline. */
BATON_PUBLIC enum baton_status baton_release(struct baton_lock *lock, enum baton_outcome outcome,
                                             struct baton_result *result);

/* How a job ended. Zero, or NULL, leaves a detail out. 0.3.0 servers get the outcome only, and BATON_ENDED as a success. */
struct baton_ending {
    enum baton_outcome outcome;
    bool has_exit_code;
    int exit_code;
    /* Of BATON_FAILED: "exit_code", "interrupted", "max_runtime", "unverified" or "holder_lost". Of BATON_ABANDONED: "declined",
     * "skipped", or "returned" by a caller that asks again. */
    const char *reason;
    const char *message; /* shown with the run; cut to 1 KiB */
    /* How long to go on trying after the lock's deadline: a late success still prevents another attempt. */
    uint64_t overtime_ms;
    /* Asked on the caller's thread after each timeout of the client. True ends the report with BATON_UNAVAILABLE. */
    bool (*gives_up)(const void *context);
    const void *context;
    uint64_t reserved[8];
};

/* As baton_release, with details. While the service is unavailable it blocks until the lock's deadline plus `overtime_ms`, and
 * at least for the client's timeout. */
BATON_PUBLIC enum baton_status baton_report(struct baton_lock *lock, const struct baton_ending *ending,
                                            struct baton_result *result);

/* Frees the memory only; the service lets the lock expire. */
BATON_PUBLIC void baton_forget(struct baton_lock *lock);

enum baton_event {
    BATON_LOST,    /* not ours any more: stop the job at once. The last event. */
    BATON_REVOKED, /* an operator wants the job to stop, by the deadline, which is 0 when the slot was freed by force */
    BATON_NEAR,    /* less than a quarter of the time is left, and no renewal got through: the job should stop */
    BATON_OVER,    /* the deadline has passed. The last event. */
    BATON_RENEWED, /* the deadline is later than it was */
};

/* On a thread of the library, which must come back soon: renewals wait for it. It may ask for what is left, the deadline and
 * the token; and it may release or forget the lock when no other thread uses the lock's client meanwhile. `result` is the last
 * renewal's. */
typedef void baton_watch(void *context, struct baton_lock *lock, enum baton_event event,
                         const struct baton_result *result);

/* Renews in the background until the lock is released: at a third of the TTL, with jitter, over connections of its own, and
 * soon again when that fails. Revocation is noticed within a second. `watch` may be NULL. Meanwhile baton_renew is
 * BATON_INVALID, as is this: no memory, thread or file, or called twice. */
BATON_PUBLIC enum baton_status baton_keep(struct baton_lock *lock, baton_watch *watch, void *context);

/* Likewise, but never renews: the lock ends when its TTL is over, or earlier when it is revoked. */
BATON_PUBLIC enum baton_status baton_observe(struct baton_lock *lock, baton_watch *watch, void *context);

/* These may be called on any thread while the lock lives. */

/* Until the job must have stopped, or must begin to stop when the request had a grace; 0: over. */
BATON_PUBLIC uint64_t baton_lock_left_ms(const struct baton_lock *lock);
/* The same as an instant of CLOCK_BOOTTIME. */
BATON_PUBLIC uint64_t baton_lock_deadline_ns(const struct baton_lock *lock);
/* The fencing token: hand it to what the job writes to. */
BATON_PUBLIC uint64_t baton_lock_token(const struct baton_lock *lock);
/* The occurrence as the service named it, or NULL. Lives as long as the lock. */
BATON_PUBLIC const char *baton_lock_occurrence(const struct baton_lock *lock);
/* For a trigger: its instant in RFC 3339, or that of the firing which it reruns. Else NULL. Lives as long as the lock. */
BATON_PUBLIC const char *baton_lock_planned_at(const struct baton_lock *lock);

/* One held slot, as the service shows it. Strings live until the callback returns; occurrence may be NULL. */
struct baton_held {
    const char *schedule;
    const char *holder;
    const char *occurrence;
    uint64_t token;
    uint64_t ttl_ms;
    uint64_t remaining_ms;
};

typedef void baton_each(void *context, const struct baton_held *held);

/* Calls `each` for every holder of a schedule; for none when it is free. */
BATON_PUBLIC enum baton_status baton_show(struct baton *client, const char *schedule, baton_each *each, void *context,
                                          struct baton_result *result);

/* Likewise for all held locks whose ids begin with `prefix` (NULL: all), in order of id, in as many pages as it takes. */
BATON_PUBLIC enum baton_status baton_list(struct baton *client, const char *prefix, baton_each *each, void *context,
                                          struct baton_result *result);

BATON_PUBLIC const char *baton_holder(const struct baton *client);
BATON_PUBLIC const char *baton_version(void);

#ifdef __cplusplus
}
#undef baton
#endif

#endif
