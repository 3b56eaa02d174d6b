/* waiters: tracks this node's waiters, counts them for each API token, and cancels those whose API token no longer
 * allows them. */
#include "service/waiters.h"

#include <inttypes.h>
#include <stdio.h>

#include "service/response.h"
#include "service/service_private.h"

static void wait_count_for(struct wait *wait, struct token *token)
{
    struct token *before = wait->token;
    wait->token = token_use(token);
    if (token != nullptr) {
        token->n_waiters++;
    }
    if (before != nullptr) {
        before->n_waiters--;
        token_let_go(before);
    }
}

static enum wait_denial waiter_find_denial(struct request *request)
{
    const struct token *token = request->token;
    if (token != nullptr && token->n_waiters >= token->max_waiters) {
        return WAIT_OVER_QUOTA;
    }
    return exchange_admit_long(request->exchange) ? WAIT_NOT_DENIED : WAIT_NO_CONNECTION;
}

enum wait_admission waiter_admit(struct request *request)
{
    struct service *service = request->service;
    struct wait *wait = &request->wait;
    wait->denial = waiter_find_denial(request);
    if (wait->denial == WAIT_NOT_DENIED) {
        chain_append(&service->waiters, &wait->link);
        wait_count_for(wait, request->token);
        return WAIT_ADMITTED;
    }
    /* An acquire that may not wait is tried once, but the number of such tries is limited too. Without a leader, each
     * takes seconds, so together they could use up the connections that are reserved for short requests. */
    if (service->single_tries.n > service->options.reserve / 4) {
        return WAIT_REFUSED;
    }
    chain_append(&service->single_tries, &wait->link);
    return WAIT_TRY_ONCE;
}

void waiter_end(struct request *request)
{
    chain_remove(&request->wait.link);
    wait_count_for(&request->wait, nullptr);
}

bool waiter_is_revoked(const struct request *request)
{
    return request->wait.denial == WAIT_TOKEN_REMOVED || request->wait.denial == WAIT_TOKEN_EXPIRED ||
           request->wait.denial == WAIT_TOKEN_NARROWED;
}

bool waiter_needed_to_wait(const struct request *request, const struct outcome *outcome)
{
    bool is_single_try = request->wait.denial == WAIT_NO_CONNECTION || request->wait.denial == WAIT_OVER_QUOTA;
    return is_single_try && outcome_may_be_waited_out(outcome->code);
}

static void waiter_send_over_quota(struct request *request)
{
    char detail[LIMIT_NAME_BYTES + 256];
    (void)snprintf(detail, sizeof detail,
                   "Token %.*s has reached its quota of waiters on this node (max_waiters=%" PRIu64
                   "), so nothing was changed. Retry later, or raise the quota in the --tokens file.",
                   SLICE_PRINT(request->token->permit.name), request->token->max_waiters);
    request_send_problem(request, API_OVERLOADED, detail);
}

void waiter_send_denial(struct request *request)
{
    switch (request->wait.denial) {
    case WAIT_NO_CONNECTION:
        request_send_problem(request, API_OVERLOADED,
                             "This node has no connection left for another waiter, so nothing was changed. Retry "
                             "later or on another node.");
        return;
    case WAIT_OVER_QUOTA:
        waiter_send_over_quota(request);
        return;
    case WAIT_TOKEN_REMOVED:
        request_send_problem(request, API_UNAUTHENTICATED,
                             "The API token was removed from this node's --tokens file while the request waited. "
                             "Retry with a valid token.");
        return;
    case WAIT_TOKEN_EXPIRED:
        request_send_problem(request, API_UNAUTHENTICATED,
                             "The API token expired while the request waited. Retry with a current token.");
        return;
    case WAIT_TOKEN_NARROWED:
        request_send_problem(request, API_FORBIDDEN,
                             "The API token was changed while the request waited and no longer allows it. Retry with "
                             "a token that does.");
        return;
    case WAIT_NOT_DENIED:
        break;
    }
    CHECK(!"a denied waiter");
}

static void waiter_check_token(struct request *request)
{
    struct service *service = request->service;
    struct token *newer = tokens_find_successor(service->tokens, request->wait.token);
    if (newer != nullptr && newer->is_current && permit_refuse(&newer->permit, &request->parsed.command) == nullptr) {
        wait_count_for(&request->wait, newer);
        return;
    }
    request->wait.denial = newer == nullptr    ? WAIT_TOKEN_REMOVED
                           : newer->is_current ? WAIT_TOKEN_NARROWED
                                               : WAIT_TOKEN_EXPIRED;
    waiter_end(request);
    if (service->replica != nullptr) {
        replica_cancel(service->replica, &request->operation);
    }
}

void waiters_check_tokens(struct service *service)
{
    struct chain_link *next;
    for (struct chain_link *link = service->waiters.first; link != nullptr; link = next) {
        next = link->next;
        struct request *request = OWNER_OF(link, struct request, wait.link);
        if (request->wait.token != nullptr && !request->wait.token->is_current) {
            waiter_check_token(request);
        }
    }
}
