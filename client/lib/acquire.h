/* acquire: the steps of baton_acquire, for `baton run`, which checks its window between them. Not installed.
 *
 *     acquire_ask ── granted ── acquire_confirm ── done ── the job may start
 *
 * A grant is provisional until its first renewal. If the client never learns of it, it lapses as abandoned. */
#ifndef BATON_LIB_ACQUIRE_H
#define BATON_LIB_ACQUIRE_H

#include <jansson.h>

#include "baton.h"
#include "lib/call.h"

struct acquire_reply {
    struct baton_result result;
    struct baton_lock *lock; /* the grant, or NULL */
    json_t *response;        /* the grant or the problem, or NULL; to be decref'd */
};

/* One request under request->idempotency_key, which is required. Logs nothing. Of `times`, only timeout_ms and
 * repeat_until_ns count. */
enum baton_status acquire_ask(struct baton *client, const struct baton_request *request, const struct baton_call *times,
                              struct acquire_reply *reply);

/* The same for `grant`, the response to a request that another process sent at `sent_ns` or later. */
enum baton_status acquire_adopt(struct baton *client, const struct baton_request *request, json_t *grant,
                                uint64_t sent_ns, struct acquire_reply *reply);

/* The call of acquire_ask, for a caller with a body of its own. `call` has the path, the key and the times. Removes from `body`
 * what the service turns out not to know. */
enum baton_status acquire_send(struct baton *client, json_t *body, struct baton_call *call, json_t **response,
                               struct baton_result *result);

/* Whether `body` was rejected for a feature that needs the upgrade of all nodes. An old node does not know the field, and a new one
 * responds with 503 while there is an old one. */
bool acquire_awaits_upgrade(const json_t *body, const struct baton_result *result);

/* Turns that rejection of a decline without constraints into the usual response. */
void acquire_accept_unrecorded_decline(const json_t *body, struct baton_result *result);

/* The time until the next request, after `waited_ms` of waiting for a halt to end or for a parent. */
uint64_t acquire_poll_delay_ms(uint64_t waited_ms);

enum confirmation {
    CONFIRMATION_DONE,
    CONFIRMATION_LAPSED, /* too late: reply->lock is freed, and no attempt was used */
    CONFIRMATION_FAILED, /* it may have taken effect: reply->lock is to be released as abandoned */
};

/* Renews a grant that is provisional or old. Unless that is done, reply->result says why. */
enum confirmation acquire_confirm(struct acquire_reply *reply);

/* Logs a refusal, or that the service is unavailable. */
void acquire_log(const struct baton *client, const struct baton_request *request, const struct baton_result *result);

/* acquire_facts.c: fills `facts` and `attempts_left` of the result from the response. */
void acquire_read_facts(const struct baton_request *request, struct acquire_reply *reply);

/* `code`: "below_floor", "ahead", "unplanned", "timetable" or "no_ledger". */
typedef void acquire_warn(void *context, const char *code, const char *line);

/* acquire_facts.c: calls `warn` for each likely mistake that the reply shows. */
void acquire_each_warning(const struct baton_request *request, const struct acquire_reply *reply, acquire_warn *warn,
                          void *context);

#endif
