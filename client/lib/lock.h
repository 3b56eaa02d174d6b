/* lock: one granted lock. Private to libbaton. */
#ifndef BATON_LIB_LOCK_H
#define BATON_LIB_LOCK_H

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "baton.h"
#include "lib/deadline.h"

enum { LOCK_OCCURRENCE_MAX = 128 };

struct keeper; /* keepalive.c */

/* A forked child has no renewal thread, so deadlines live in memory that it shares with its parent. Many locks use one page,
 * because a process may have only about 65,000 mappings. No slot is used twice: a child may read it after the release. */
struct deadline_page;

/* Takes an unused slot from *current, and replaces that page first if it is NULL or full. The caller then holds one more
 * reference to *current. NULL: no memory. */
_Atomic uint64_t *deadline_page_take(struct deadline_page **current);

/* Drops a reference, and unmaps the page with the last one. `page` may be NULL. */
void deadline_page_drop(struct deadline_page *page);

struct baton_lock {
    struct baton *client;
    struct baton_lock *next; /* of the client's */
    struct keeper *keeper;   /* renews it in the background, or NULL */
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[LOCK_OCCURRENCE_MAX + 1]; /* "": none */
    char planned_at[40];                      /* "": the grant has none */
    uint64_t token;
    uint64_t ttl_ms; /* of the grant */
    uint64_t grace_ms;
    bool is_provisional;                 /* until the first renewal is acknowledged */
    bool was_awaited;                    /* the request waited, so the grant's age is unknown */
    bool reports_lines;                  /* the newlines in its release's message stay, and don't become spaces */
    uint64_t sent_ns;                    /* of the request that set the deadline; belongs to whoever renews */
    _Atomic uint64_t *deadline_ns;       /* any thread or forked child reads it; whoever renews writes it */
    struct deadline_page *deadline_page; /* holds deadline_ns */
};

/* A zeroed lock with a deadline of 0, or NULL. baton_forget frees it. */
struct baton_lock *lock_allocate(struct baton *client);

/* Whether `answer` is a lock of this schedule by this holder, and with which terms. What isn't can't be relied on, whatever
 * status it came with. */
struct lock_terms {
    uint64_t token;
    uint64_t ttl_ms;
    uint64_t remaining_ms;
};
bool lock_read(const json_t *answer, const char *schedule, const char *holder, struct lock_terms *terms);

/* Renews through `client`, which is the lock's own or its keeper's. *answer is to be decref'd. */
enum baton_status lock_renew(struct baton_lock *lock, struct baton *client, uint64_t ttl_ms, uint64_t timeout_ms,
                             json_t **answer, struct baton_result *result);

/* keepalive.c: ends the thread and frees it. */
void keeper_close(struct keeper *keeper);

#endif
