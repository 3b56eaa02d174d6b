/* call: one request to the service, retried over as many endpoints and attempts as its time limit allows. An endpoint
 * is a URL of the service, and an attempt is one HTTP request to one endpoint.
 *
 * Used inside libbaton, and by the `baton` command, which needs more of the HTTP API than baton.h covers. Not
 * installed. */
#ifndef BATON_LIB_CALL_H
#define BATON_LIB_CALL_H

#include <jansson.h>

#include "baton.h"

struct baton_call {
    const char *method;          /* "GET", "POST", "PUT", "DELETE" */
    const char *path;            /* such as "/locks/compaction", with any query; escape ids with baton_call_escape */
    const json_t *body;          /* borrowed, or NULL */
    const char *idempotency_key; /* or NULL */
    /* How long the service may hold the request, in addition to the timeout. Each attempt sends the rest of this time
     * as "wait_ms" in its body. */
    uint64_t wait_ms;
    uint64_t timeout_ms; /* 0: use the client's timeout */
    /* A time on CLOCK_BOOTTIME after which the request is not sent again, and a pending response is awaited only
     * briefly. 0: no such limit. */
    uint64_t repeat_until_ns;
    /* Set this if the request is safe to send twice. After a 504, a broken connection or an unintelligible response, it
     * is then retried at the next endpoint while there is time. Without it, a request is retried only if it certainly
     * changed nothing: no connection was made, a node responded with 503, another server with a 4xx, or it is a GET
     * that got no response. */
    bool may_repeat;
    /* If set, this edits a copy of `body` for each attempt that starts once `may_have_lost_response` is true. The copy
     * is NULL if out of memory. */
    void (*edit_after_loss)(json_t *body);
    /* Set this to renew or release a held lock. Since the lock is at stake, an unusable token file then only fails one
     * attempt, and the next attempt reads the file again. Other calls fail with BATON_INVALID before they send
     * anything, unless the client is from client_open_patient. */
    bool is_for_held_lock;
    bool is_acquire; /* the request is an acquire, so a 404 means that the endpoint is wrong */
    /* Don't retry an endpoint after a failure, unless it dropped the connection without a response. So no endpoint
     * responds twice, which suits requests about the nodes themselves, such as GET /health. */
    bool is_one_round;
    /* Output: CLOCK_BOOTTIME just before the first attempt that may have taken effect, or 0 if there was none. */
    uint64_t first_sent_ns;
    uint64_t last_sent_ns; /* output: the same for the last finished attempt that may have taken effect */
    /* Output: the service may have responded to an attempt, and that response is no longer expected. */
    bool may_have_lost_response;
};

/* Makes the call. BATON_OK means a 2xx, and `*answer` is its JSON object. Otherwise `result` is filled as baton.h
 * describes, and `*answer` is the JSON of the error response, or NULL if there is none. The caller decrefs `*answer`;
 * `answer` may be NULL. Use baton_call_stream for a response that isn't JSON. */
enum baton_status baton_call(struct baton *client, struct baton_call *call, json_t **answer,
                             struct baton_result *result);

/* Sends a GET for a response that isn't JSON or never ends (events, a backup, metrics), and passes the body to `take`
 * as it arrives. If `take` returns false, the call ends with BATON_OK. BATON_UNAVAILABLE means that no node gave a
 * usable response, or that the body broke off. The call doesn't time out while bytes arrive, even if they are only
 * keep-alive comments. `headers` is a NULL-terminated array of "Name: value" lines, or NULL. */
enum baton_status baton_call_stream(struct baton *client, const char *path, const char *const *headers,
                                    bool (*take)(void *context, const char *bytes, size_t len), void *context,
                                    struct baton_result *result);

/* Makes the client's calls cancellable, and undoes an earlier cancellation. During a call, `is_cancelled` is called
 * whenever `fd` is readable, and at least once a second; it must drain `fd`. Once it returns true, calls return
 * BATON_UNAVAILABLE at once. */
void baton_call_cancel_when(struct baton *client, int fd, bool (*is_cancelled)(void *context), void *context);

/* Treats the client's endpoints as known to lead to the service, so that a call retries until its timeout even if they
 * all look wrong. For a caller that knows that another client or process has used them. */
void baton_call_trust_endpoints(struct baton *client);

/* Percent-encodes `text` for use as one path segment or one query value. The caller frees the result. Returns NULL if
 * out of memory. */
char *baton_call_escape(const char *text);

#endif
