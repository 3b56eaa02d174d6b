/* Runs a call's attempts, and turns their outcome into the caller's `struct baton_result`.
 *
 * A response decides the call if it is a success or a definite refusal. */
#include "lib/call.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/attempts.h"
#include "lib/exchange.h"
#include "lib/response.h"
#include "lib/result.h"
#include "lib/retry.h"
#include "lib/secret.h"

static void add_credentials_hint(const struct baton *client, struct baton_result *result)
{
    char text[sizeof result->text + sizeof client->credentials_hint + sizeof " ()"];
    if (client->credentials_hint[0] != 0) {
        (void)snprintf(text, sizeof text, "%s (%s)", result->text, client->credentials_hint);
        result_clean(result->text, sizeof result->text, text);
    }
}

static bool has_certificate_fault(const struct retry_plan *plan)
{
    for (size_t i = 0; i < plan->client->n_endpoints; i++) {
        if (plan->findings[i].fault == FAULT_CERTIFICATE) {
            return true;
        }
    }
    return false;
}

/* Fills `result` for a call that no response has decided. It gets the reason why each endpoint failed, and the API's
 * error code from the last response, `answer`, if that has one. */
static enum baton_status unavailable(struct retry_plan *plan, const json_t *answer, struct baton_result *result)
{
    char why[sizeof result->text];
    const char *cause = result != NULL ? retry_endpoint_error(plan) : "";
    retry_explain(plan, why, sizeof why);
    (void)result_set(result, BATON_UNAVAILABLE, "%s", why);
    for (size_t i = 0; i < plan->client->n_endpoints; i++) {
        if (plan->findings[i].awaits_upgrade) {
            result_add_fact(result, RESULT_AWAITS_UPGRADE);
        }
    }
    if (result != NULL) {
        const char *code = result_code(answer);
        result->http_status = plan->http_status;
        result->remaining_ms = retry_after_ms(plan);
        (void)snprintf(result->code, sizeof result->code, "%s", code != NULL ? code : "");
        (void)snprintf(result->endpoint_error, sizeof result->endpoint_error, "%s", cause);
        if (plan->client->ca_file == NULL && (has_certificate_fault(plan) || strcmp(cause, "wrong_scheme") == 0)) {
            add_credentials_hint(plan->client, result);
        }
    }
    return BATON_UNAVAILABLE;
}

/* Fills `result` with the outcome of the call, and returns its status. */
static enum baton_status conclude(struct retry_plan *plan, const json_t *answer, struct baton_result *result)
{
    if (!plan->is_answered) {
        return unavailable(plan, answer, result);
    }
    if (plan->http_status / 100 != 2) {
        enum baton_status status = result_set_problem(result, plan->http_status, answer);
        if (result != NULL && plan->http_status == 429) {
            result->remaining_ms = retry_after_ms(plan);
        }
        if (result != NULL && plan->http_status == 401 && plan->client->token_file == NULL) {
            add_credentials_hint(plan->client, result);
        }
        return status;
    }
    (void)result_set(result, BATON_OK, "%s", "");
    if (result != NULL) {
        result->http_status = plan->http_status;
    }
    return BATON_OK;
}

static bool token_was_replaced(const struct baton *client, const struct stat *before)
{
    struct stat now;
    return S_ISREG(before->st_mode) && stat(client->token_file, &now) == 0 &&
           (now.st_ino != before->st_ino || now.st_ctim.tv_sec != before->st_ctim.tv_sec ||
            now.st_ctim.tv_nsec != before->st_ctim.tv_nsec);
}

/* Runs the attempts. The API token can be rotated while a request waits, so after a 401 the call starts over if the
 * token file has changed meanwhile. */
static json_t *attempt_with_current_token(struct retry_plan *plan, struct baton_call *call)
{
    for (;;) {
        struct stat before;
        bool has_file = plan->client->token_file != NULL && stat(plan->client->token_file, &before) == 0;
        json_t *answer = attempts_run(plan, call);
        if (!has_file || !plan->is_answered || plan->http_status != 401 || !token_was_replaced(plan->client, &before)) {
            return answer;
        }
        json_decref(answer);
        call->may_have_lost_response = true; /* the 401 can replace the response to a request that has waited */
        retry_restart(plan);
    }
}

enum baton_status baton_call(struct baton *client, struct baton_call *call, json_t **answer,
                             struct baton_result *result)
{
    struct retry_plan plan;
    call->first_sent_ns = call->last_sent_ns = 0;
    call->may_have_lost_response = false;
    if (answer != NULL) {
        *answer = NULL;
    }
    if (client_check(client, result) != BATON_OK ||
        (!call->is_for_held_lock && !client->is_patient &&
         !secret_require(client->token_file, &client->piped_secret, result))) {
        return BATON_INVALID;
    }
    retry_begin(&plan, client, call);
    json_t *got = attempt_with_current_token(&plan, call);
    enum baton_status status = conclude(&plan, got, result);
    if (answer != NULL) {
        *answer = got;
    } else {
        json_decref(got);
    }
    return status;
}

/* Makes one attempt at a streamed response, and returns whether another attempt may follow. None may follow a 2xx
 * response: its bytes have been passed to the caller, and only the caller knows where to resume. */
static bool attempt_stream(struct retry_plan *plan, struct exchange *exchange, json_t **answer)
{
    size_t at = retry_start(plan, exchange);
    exchange_run(plan->client, at, exchange);
    json_decref(*answer);
    *answer = response_take_json(exchange);
    if (exchange->http_status / 100 != 2) {
        return retry_go_on(plan, at, response_judge(exchange, *answer), exchange);
    }
    bool is_whole = exchange->was_stopped || exchange->end == CURLE_OK;
    (void)retry_go_on(plan, at, is_whole ? VERDICT_ANSWERED : VERDICT_DOUBTFUL, exchange);
    return false;
}

enum baton_status baton_call_stream(struct baton *client, const char *path, const char *const *headers,
                                    bool (*take)(void *context, const char *bytes, size_t len), void *context,
                                    struct baton_result *result)
{
    struct retry_plan plan;
    struct exchange exchange;
    json_t *answer = NULL;
    if (client_check(client, result) != BATON_OK ||
        !secret_require(client->token_file, &client->piped_secret, result)) {
        return BATON_INVALID;
    }
    const struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    retry_begin(&plan, client, &call);
    do {
        exchange =
            (struct exchange){.method = "GET", .path = path, .headers = headers, .take = take, .context = context};
    } while (retry_back_off(&plan) && attempt_stream(&plan, &exchange, &answer) && !retry_is_futile(&plan));
    enum baton_status status = conclude(&plan, answer, result);
    json_decref(answer);
    return status;
}

void baton_call_cancel_when(struct baton *client, int fd, bool (*is_cancelled)(void *context), void *context)
{
    client->wake_fds[0] = (struct curl_waitfd){.fd = fd, .events = CURL_WAIT_POLLIN};
    client->n_wake_fds = 1;
    client->is_cancelled = is_cancelled;
    client->cancel_context = context;
    atomic_store(&client->stopping, false);
}

void baton_call_trust_endpoints(struct baton *client)
{
    client->has_reached_service = true;
}

char *baton_call_escape(const char *text)
{
    char *escaped = curl_escape(text, 0);
    /* Copy the string so that `free` can release it: the program may have given libcurl another allocator. */
    char *copy = escaped != NULL ? strdup(escaped) : NULL;
    curl_free(escaped);
    return copy;
}
