/* call: one exchange with the service, over as many endpoints and attempts as its time allows.
 *
 * Inside libbaton, and for the `baton` command, which shows more than the library has functions for. Not installed. */
#ifndef BATON_LIB_CALL_H
#define BATON_LIB_CALL_H

#include <jansson.h>

#include "baton.h"

struct baton_call {
    const char *method;          /* "GET", "POST", "PUT", "DELETE" */
    const char *path;            /* "/locks/compaction", with its query; ids come through baton_call_escape */
    const json_t *body;          /* borrowed, or NULL */
    const char *idempotency_key; /* or NULL */
    uint64_t wait_ms;            /* the service may take so much longer: each attempt sends what is left as "wait_ms" */
    uint64_t timeout_ms;         /* 0: the client's */
    /* CLOCK_BOOTTIME; 0: none. From then on the request is not sent again, and its response is awaited only briefly. */
    uint64_t repeat_until_ns;
    /* For what may be sent twice: a 504, a broken connection or an answer that makes no sense is tried again at the next
     * endpoint, while there is time. Without it only what surely changed nothing is: no connection, a 503, or a GET that
     * got no response. */
    bool may_repeat;
    /* Renews or releases a held lock: a bad token file counts as a failed attempt and is read again, since the lock is at
     * stake. Other calls fail with BATON_INVALID. */
    bool is_for_held_lock;
    bool is_acquire;   /* a 404 then means a wrong endpoint */
    bool is_one_round; /* no endpoint responds twice: for questions about the nodes themselves */
    uint64_t
        first_sent_ns; /* out: CLOCK_BOOTTIME before the first attempt that may have taken effect; 0: there was none */
    uint64_t last_sent_ns; /* out: before the one that was answered */
};

/* BATON_OK: a 2xx, and *answer is its JSON object, to be decref'd. Else `result` is filled as baton.h says, and *answer is
 * the problem when there was one, or NULL. `answer` may be NULL. What isn't JSON comes through baton_call_stream. */
enum baton_status baton_call(struct baton *client, struct baton_call *call, json_t **answer,
                             struct baton_result *result);

/* A body that is no JSON, or has no end (events, backup, metrics): `take` gets it as it arrives, and false from it ends the
 * call, which is BATON_OK as well. BATON_UNAVAILABLE: nobody answered, or it broke off. No time-out while bytes or
 * comments come. `headers`: "Name: value" lines, NULL-terminated, or NULL. */
enum baton_status baton_call_stream(struct baton *client, const char *path, const char *const *headers,
                                    bool (*take)(void *context, const char *bytes, size_t len), void *context,
                                    struct baton_result *result);

/* Makes the client's calls cancellable, and undoes an earlier cancellation. `is_cancelled` is asked whenever `fd` is readable,
 * which it must clear, and at least once a second. Once it says so, calls return BATON_UNAVAILABLE at once. */
void baton_call_cancel_when(struct baton *client, int fd, bool (*is_cancelled)(void *context), void *context);

/* For a caller with a lock's token from another process: its endpoints have served before, so they are retried until the timeout. */
void baton_call_trust_endpoints(struct baton *client);

/* Percent-encodes `text` as one segment or one value of a query. malloc'd; NULL: no memory. */
char *baton_call_escape(const char *text);

#endif
