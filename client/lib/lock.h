/* lock: one granted lock. Its deadline is the time until which the job may rely on it. Private to libbaton. */
#ifndef BATON_LIB_LOCK_H
#define BATON_LIB_LOCK_H

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "baton.h"
#include "lib/deadline.h"

enum { LOCK_OCCURRENCE_MAX = 128 };

struct keeper; /* the background thread of a lock; see keepalive.c */

/* A page of shared memory that holds the deadlines of locks. A forked child has no renewal thread, so it sees its
 * parent's renewals through this page. Many locks use one page, because a process may have only about 65,000 mappings.
 * A slot is never reused, because a child may still read it after the lock's release. */
struct deadline_page;

/* Returns an unused slot of `*current`, after replacing that page if it is NULL or full. The caller then holds one more
 * reference to `*current`. Returns NULL if out of memory. */
_Atomic uint64_t *deadline_page_take(struct deadline_page **current);

/* Drops a reference, and unmaps the page with the last one. `page` may be NULL. */
void deadline_page_drop(struct deadline_page *page);

/* Lets baton_keep renew for longer than the grant's TTL. Only `baton run` uses it. */
struct lock_growth {
    /* Returns the TTL for a renewal that is about to be sent, on the keeper's thread. The keeper uses at least the
     * grant's TTL, and at most what the job's policy allows. NULL: the lock doesn't grow. */
    uint64_t (*wanted_ttl_ms)(const void *context);
    const void *context;
};

struct baton_lock {
    struct baton *client;
    struct baton_lock *next; /* the next in the client's list of locks */
    struct keeper *keeper;   /* from baton_keep or baton_observe, or NULL */
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[LOCK_OCCURRENCE_MAX + 1]; /* "" if the grant has none */
    char planned_at[40];                      /* "" if the grant has none */
    uint64_t token;
    uint64_t ttl_ms; /* the TTL of the grant, which renewals use by default */
    uint64_t grace_ms;
    struct lock_growth growth;
    bool is_provisional; /* true until the first renewal has confirmed the grant */
    bool was_awaited;    /* the request waited, so the grant's age is unknown */
    bool reports_lines;  /* keep newlines in the release's message, instead of making them spaces */
    /* When the request that set the deadline was sent. Once the lock exists, only the thread that renews it uses
     * this. */
    uint64_t sent_ns;
    /* Any thread or forked child may read the deadline. The renewing thread writes it, and a release sets it to 0. */
    _Atomic uint64_t *deadline_ns;
    struct deadline_page *deadline_page; /* the page that contains `*deadline_ns` */
};

/* Returns a zeroed lock with a deadline of 0, or NULL if out of memory. The caller sets `client` and adds the lock to
 * that client's list, after which baton_forget frees it. */
struct baton_lock *lock_allocate(struct baton *client);

/* The terms of a grant or a renewal, as its response states them. */
struct lock_terms {
    uint64_t token;
    uint64_t ttl_ms;
    uint64_t remaining_ms;
};
/* Returns whether `answer` describes a lock of this schedule and this holder, and reads its terms. Any other response
 * can't be relied on, whatever its HTTP status. */
bool lock_read(const json_t *answer, const char *schedule, const char *holder, struct lock_terms *terms);

/* Renews the lock and updates its deadline. `client` is the lock's own client or its keeper's. A `ttl_ms` of 0 means
 * the grant's TTL, and a `timeout_ms` of 0 the client's timeout. The caller decrefs `*answer`. */
enum baton_status lock_renew(struct baton_lock *lock, struct baton *client, uint64_t ttl_ms, uint64_t timeout_ms,
                             json_t **answer, struct baton_result *result);

/* These two read `refusal`, the "lock_lost" response to a renewal. After a revocation that was not forced, the service
 * reserves the lock for its holder until the deadline. The response names only one holder, so with several holders
 * `lock_is_still_reserved` can wrongly be false, which only makes the job stop sooner. */
bool lock_is_revoked(const json_t *refusal);
bool lock_is_still_reserved(const struct baton_lock *lock, const json_t *refusal);

/* Stops the keeper's thread, and frees the keeper, which may be NULL. Defined in keepalive.c. */
void keeper_close(struct keeper *keeper);

#endif
