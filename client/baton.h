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
 * fork: the child may ask its copy of a lock for token and deadline, and open a client of its own. Other calls on what was
 * opened before do nothing there: they are BATON_INVALID. A command that is started inherits no connection.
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
    BATON_INVALID = 4,     /* the call itself is wrong; nothing was sent */
};

/* Filled by every call that takes one; may be NULL. */
struct baton_result {
    enum baton_status status;
    int http_status;                 /* 0: there was no answer */
    char code[64];                   /* the contract's, or "" */
    char holder[BATON_NAME_MAX + 1]; /* BATON_HELD: who has the lock */
    char text[1024];                 /* a sentence for people, always there unless BATON_OK */
    uint64_t minimum_ms;             /* "ttl_too_short": the smallest TTL that would do */
    uint64_t remaining_ms;           /* of what refuses: the lock, the freeze, the cool-down; 0: unknown */
    uint64_t reserved[8];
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

struct baton_request {
    const char *schedule;           /* required */
    uint64_t ttl_ms;                /* 0: the estimate and its margin decide */
    uint64_t estimated_duration_ms; /* 0: the policy's */
    const char *occurrence;         /* which firing this is: its planned instant in RFC 3339; NULL: none */
    uint64_t wait_ms;               /* 0: ask once. Else wait for the lock at most so long. */
    const char *metadata;           /* a JSON object, at most 1 KiB, or NULL */
    const char *idempotency_key;    /* NULL: one is drawn for this call, and used for each of its attempts */
    uint64_t grace_ms;              /* what stopping the job takes: the deadline is so much earlier */
    uint64_t reserved[8];
};

/* BATON_OK: *lock is held, until baton_release or baton_forget. After a wait it was renewed before this returns, so that its
 * deadline counts from now. Else *lock is NULL. A refusal is logged at BATON_DEBUG: "schedule ID skipped — lock held by peer
 * HOLDER".
 *
 * BATON_UNAVAILABLE doesn't say that the service granted nothing: the answer may be what got lost. Then the lock is taken until
 * its TTL is over, and who asks again with the same idempotency_key gets it. */
BATON_PUBLIC enum baton_status baton_acquire(struct baton *client, const struct baton_request *request,
                                             struct baton_lock **lock, struct baton_result *result);

/* Extends the lock. ttl_ms 0: by the TTL of the grant. BATON_REFUSED with "lock_lost": the job must stop now. No answer
 * leaves the deadline where it is, or earlier when a shorter TTL was asked for. */
BATON_PUBLIC enum baton_status baton_renew(struct baton_lock *lock, uint64_t ttl_ms, struct baton_result *result);

enum baton_outcome { BATON_SUCCEEDED, BATON_FAILED, BATON_ABANDONED /* never started; doesn't count as an attempt */ };

/* Tells how the job ended, and frees the slot and the memory of `lock` whatever is returned. BATON_REFUSED with "lock_lost":
 * it had ended before, and a success is recorded all the same; BATON_UNAVAILABLE: it ends at its deadline. */
BATON_PUBLIC enum baton_status baton_release(struct baton_lock *lock, enum baton_outcome outcome,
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
