/* acquire: the steps of baton_acquire, for `baton run`, which checks between them whether it is too late to start the
 * job. Not installed.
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
    struct baton_lock *lock; /* the granted lock, or NULL */
    json_t *response;        /* the body of the grant or of the error, or NULL; the caller decrefs it */
};

/* Sends one acquire, and does not confirm the grant. `request->idempotency_key` is required. Leaves the logging of the
 * result to the caller. Only `timeout_ms` and `repeat_until_ns` of `times` are used. */
enum baton_status acquire_ask(struct baton *client, const struct baton_request *request, const struct baton_call *times,
                              struct acquire_reply *reply);

/* Fills `reply` as acquire_ask does, but from `grant`: the response to an acquire that another process sent at
 * `sent_ns` or later. Sends nothing. */
enum baton_status acquire_adopt(struct baton *client, const struct baton_request *request, json_t *grant,
                                uint64_t sent_ns, struct acquire_reply *reply);

/* The HTTP call of acquire_ask, for a caller that has built the body itself. The caller sets the path, the idempotency
 * key and the time limits in `call`. */
enum baton_status acquire_send(struct baton *client, const json_t *body, struct baton_call *call, json_t **response,
                               struct baton_result *result);

/* Returns the delay before the next poll, for a client that has waited `waited_ms` for a job in `after` to succeed, or
 * for a halt to end. A halt keeps a job's other hosts from starting after one has failed or is down. */
uint64_t acquire_poll_delay_ms(uint64_t waited_ms);

enum confirmation {
    CONFIRMATION_DONE,
    /* The provisional grant had ended, without using one of the job's attempts. `reply->lock` is freed. */
    CONFIRMATION_LAPSED,
    /* The job must not start, but the renewal may have taken effect. The caller should release `reply->lock` as
     * abandoned. */
    CONFIRMATION_FAILED,
};

/* Renews the grant in `reply` if it is provisional, was waited for, or has already lost a tenth of its time. Unless the
 * result is CONFIRMATION_DONE, `reply->result` says what went wrong. */
enum confirmation acquire_confirm(struct acquire_reply *reply);

/* Logs a refusal, or that the service is unavailable. Logs nothing for BATON_OK or BATON_INVALID. */
void acquire_log(const struct baton *client, const struct baton_request *request, const struct baton_result *result);

/* Sets `facts` and `attempts_left` in `reply->result` from the response. Defined in acquire_facts.c. */
void acquire_read_facts(struct acquire_reply *reply);

/* Receives one warning. `line` is its text, and `code` its kind: "below_floor", "ahead", "unplanned" or "timetable". */
typedef void acquire_warn(void *context, const char *code, const char *line);

/* Calls `warn` for each likely mistake that the reply reveals. Defined in acquire_facts.c. */
void acquire_each_warning(const struct baton_request *request, const struct acquire_reply *reply, acquire_warn *warn,
                          void *context);

#endif
