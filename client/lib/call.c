/* A call: attempts at one endpoint after the other, until one decides or the time is over. */
#include "lib/call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/deadline.h"
#include "lib/exchange.h"
#include "lib/result.h"
#include "lib/retry.h"

/* A problem by its meaning: 503 changed nothing, 507 is decided, and any other 5xx may be anything. */
static enum verdict judge_problem(struct exchange *exchange, const json_t *answer)
{
    const char *code = result_code(answer);
    const char *detail = json_string_value(json_object_get(answer, "detail"));
    const int status = exchange->http_status;
    if (code == NULL) { /* a proxy, or another service at this port */
        (void)snprintf(exchange->why, sizeof exchange->why,
                       "HTTP status %d without a code of the contract: is the lock service at this address?", status);
        return status / 100 == 4 ? VERDICT_UNCHANGED : VERDICT_DOUBTFUL;
    }
    if (status / 100 == 4 || status == 507) {
        return VERDICT_ANSWERED;
    }
    (void)snprintf(exchange->why, sizeof exchange->why, "%s", detail != NULL ? detail : code);
    return status == 503 ? VERDICT_UNCHANGED : VERDICT_DOUBTFUL;
}

static enum verdict judge(struct exchange *exchange, const json_t *answer)
{
    if (exchange->end != CURLE_OK) {
        return exchange->may_have_arrived ? VERDICT_DOUBTFUL : VERDICT_UNCHANGED;
    }
    if (exchange->http_status / 100 != 2) {
        return judge_problem(exchange, answer);
    }
    if (json_is_object(answer)) {
        return VERDICT_ANSWERED;
    }
    (void)snprintf(exchange->why, sizeof exchange->why, "its answer isn't the contract's JSON");
    return VERDICT_DOUBTFUL;
}

static json_t *read_answer(const struct exchange *exchange)
{
    return exchange->end == CURLE_OK && exchange->bytes != NULL
               ? json_loadb(exchange->bytes, exchange->len, JSON_REJECT_DUPLICATES, NULL)
               : NULL;
}

/* The body of this attempt; a wait goes on where the last one broke off. NULL: there is none, or no memory. */
static char *render_body(const struct baton_call *call, const struct plan *plan)
{
    if (call->body == NULL || call->wait_ms == 0) {
        return call->body != NULL ? json_dumps(call->body, JSON_COMPACT) : NULL;
    }
    json_t *body = json_copy((json_t *)call->body);
    bool is_set = json_object_set_new(body, "wait_ms", json_integer((json_int_t)plan_wait_left_ms(plan))) == 0;
    char *text = is_set ? json_dumps(body, JSON_COMPACT) : NULL;
    json_decref(body);
    return text;
}

/* One attempt. Returns whether there may be another. */
static bool attempt(struct plan *plan, struct baton_call *call, json_t **answer, struct exchange *exchange)
{
    char *body = render_body(call, plan);
    *exchange = (struct exchange){
        .method = call->method,
        .path = call->path,
        .body = body,
        .idempotency_key = call->idempotency_key,
        .is_sent_once = !call->may_repeat,
    };
    plan_bound(plan, exchange);
    uint64_t sent_ns = deadline_now_ns();
    if (call->body == NULL || body != NULL) {
        exchange_run(plan->client, plan->at, exchange);
    } else {
        exchange->end = CURLE_OUT_OF_MEMORY;
        (void)snprintf(exchange->why, sizeof exchange->why, "no memory");
    }
    free(body);
    json_decref(*answer);
    *answer = read_answer(exchange);
    exchange_close(exchange);
    enum verdict verdict = judge(exchange, *answer);
    if (verdict != VERDICT_UNCHANGED) {
        call->first_sent_ns = call->first_sent_ns == 0 ? sent_ns : call->first_sent_ns;
        call->last_sent_ns = sent_ns;
    }
    return plan_go_on(plan, verdict, exchange);
}

/* Nobody decided: why, and what the last one said, as far as it is the contract's. */
static enum baton_status unavailable(const struct plan *plan, const json_t *answer, struct baton_result *result)
{
    char why[sizeof result->text];
    plan_explain(plan, why, sizeof why);
    (void)result_set(result, BATON_UNAVAILABLE, "%s", why);
    if (result != NULL) {
        const char *code = result_code(answer);
        result->http_status = plan->http_status;
        (void)snprintf(result->code, sizeof result->code, "%s", code != NULL ? code : "");
    }
    return BATON_UNAVAILABLE;
}

/* What became of the call, in `result`. */
static enum baton_status conclude(const struct plan *plan, const struct exchange *last, const json_t *answer,
                                  struct baton_result *result)
{
    if (!plan->is_answered) {
        return unavailable(plan, answer, result);
    }
    if (last->http_status / 100 != 2) {
        return result_set_problem(result, last->http_status, answer);
    }
    (void)result_set(result, BATON_OK, "%s", "");
    if (result != NULL) {
        result->http_status = last->http_status;
    }
    return BATON_OK;
}

enum baton_status baton_call(struct baton *client, struct baton_call *call, json_t **answer,
                             struct baton_result *result)
{
    struct plan plan;
    struct exchange exchange = {.end = CURLE_FAILED_INIT};
    json_t *got = NULL;
    call->first_sent_ns = call->last_sent_ns = 0;
    if (answer != NULL) {
        *answer = NULL;
    }
    if (client_check(client, result) != BATON_OK) {
        return BATON_INVALID;
    }
    plan_begin(&plan, client,
               (struct plan_times){.timeout_ms = call->timeout_ms != 0 ? call->timeout_ms : client->timeout_ms,
                                   .wait_ms = call->wait_ms});
    plan.may_repeat = call->may_repeat;
    while (plan_next(&plan) && attempt(&plan, call, &got, &exchange) &&
           !(call->is_one_round && plan.attempts >= client->n_endpoints)) {
    }
    enum baton_status status = conclude(&plan, &exchange, got, result);
    if (answer != NULL) {
        *answer = got;
    } else {
        json_decref(got);
    }
    return status;
}

/* One attempt at a body without an end. Returns whether there may be another: not once bytes were taken, since only the
 * caller knows where to go on. */
static bool attempt_stream(struct plan *plan, struct exchange *exchange, json_t **answer)
{
    plan_bound(plan, exchange);
    exchange->total_ms = 0;
    exchange_run(plan->client, plan->at, exchange);
    json_decref(*answer);
    *answer = read_answer(exchange);
    exchange_close(exchange);
    if (exchange->http_status / 100 != 2) {
        return plan_go_on(plan, judge(exchange, *answer), exchange);
    }
    bool is_whole = exchange->was_stopped || exchange->end == CURLE_OK;
    (void)plan_go_on(plan, is_whole ? VERDICT_ANSWERED : VERDICT_DOUBTFUL, exchange);
    return false;
}

enum baton_status baton_call_stream(struct baton *client, const char *path, const char *const *headers,
                                    bool (*take)(void *context, const char *bytes, size_t len), void *context,
                                    struct baton_result *result)
{
    struct plan plan;
    struct exchange exchange = {.end = CURLE_FAILED_INIT};
    json_t *answer = NULL;
    if (client_check(client, result) != BATON_OK) {
        return BATON_INVALID;
    }
    plan_begin(&plan, client, (struct plan_times){.timeout_ms = client->timeout_ms});
    plan.may_repeat = true;
    do {
        exchange =
            (struct exchange){.method = "GET", .path = path, .headers = headers, .take = take, .context = context};
    } while (plan_next(&plan) && attempt_stream(&plan, &exchange, &answer));
    enum baton_status status = conclude(&plan, &exchange, answer, result);
    json_decref(answer);
    return status;
}

char *baton_call_escape(const char *text)
{
    static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    char *escaped = malloc(strlen(text) * 3 + 1);
    char *to = escaped;
    for (; escaped != NULL && *text != 0; text++) {
        if (strchr(plain, *text) != NULL) {
            *to++ = *text;
        } else {
            to += sprintf(to, "%%%02X", (unsigned char)*text);
        }
    }
    if (escaped != NULL) {
        *to = 0;
    }
    return escaped;
}
