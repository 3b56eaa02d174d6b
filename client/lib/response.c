/* Judges an exchange, which is one HTTP request and its response: whether it settles the request (decides the call),
 * whether the request may have taken effect, and whether the endpoint, a URL of the service, looks misconfigured. */
#include "lib/response.h"

#include <stdio.h>
#include <string.h>

#include "lib/result.h"

static void blame_endpoint(struct exchange *exchange, enum fault fault, const char *why)
{
    (void)snprintf(exchange->why, sizeof exchange->why, "%s", why);
    exchange->fault = fault;
}

/* Whether a TLS handshake failed because the server responded in plain text. libcurl has no error code for that, so
 * this matches the TLS back end's message: the first two phrases are OpenSSL's, and the others GnuTLS's. */
static bool got_plain_text(const struct exchange *exchange)
{
    static const char *const phrases[] = {"wrong version number", "packet length too long", "unexpected TLS packet",
                                          "illegal or unsupported version"};
    for (size_t i = 0; exchange->end == CURLE_SSL_CONNECT_ERROR && i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strstr(exchange->detail, phrases[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static void judge_transfer(struct exchange *exchange)
{
    const CURLcode end = exchange->end;
    bool is_dropped = end == CURLE_GOT_NOTHING || end == CURLE_RECV_ERROR || end == CURLE_SEND_ERROR;
    if (end == CURLE_PEER_FAILED_VERIFICATION || end == CURLE_SSL_CACERT_BADFILE) {
        exchange->fault = FAULT_CERTIFICATE;
    } else if (got_plain_text(exchange)) {
        blame_endpoint(exchange, FAULT_NO_TLS, "the server does not speak TLS: use http://");
    } else if (exchange->heard_ns == 0 && exchange->may_have_arrived &&
               (end == CURLE_UNSUPPORTED_PROTOCOL || end == CURLE_WEIRD_SERVER_REPLY)) {
        blame_endpoint(exchange, FAULT_NOT_BATON, "the response isn't HTTP: is the lock service at this address?");
    } else if (end == CURLE_COULDNT_RESOLVE_HOST) {
        exchange->fault = FAULT_UNRESOLVED;
    } else if (is_dropped && exchange->heard_ns == 0 &&
               strncmp(exchange->endpoint->url, "http:", strlen("http:")) == 0) {
        exchange->fault = FAULT_DROPPED;
    }
}

/* Whether a status without a baton error code comes from another web server, and not from a proxy during an outage. */
static bool is_other_server(int status)
{
    return (status < 500 && status != 408 && status != 429) || status == 501;
}

/* Whether an acquire got a JSON response that a baton node never sends at that route. The endpoint is then another
 * service, or its URL has a wrong path. */
static bool is_misdirected(const struct exchange *exchange, const json_t *answer)
{
    const int status = exchange->http_status;
    return exchange->is_acquire && json_is_object(answer) &&
           (status == 404 || status == 405 || (status == 200 && json_object_get(answer, "schedule_id") == NULL));
}

/* Judges a response that is not a 2xx. With a baton error code, a 4xx or 507 decides the call, a 503 means that nothing
 * changed, and after any other 5xx the request may have taken effect. */
static enum verdict judge_problem(struct exchange *exchange, const json_t *answer)
{
    const char *code = result_code(answer);
    const char *detail = json_string_value(json_object_get(answer, "detail"));
    const int status = exchange->http_status;
    if (code == NULL) { /* the response is from a proxy, or from another service at this port */
        (void)snprintf(exchange->why, sizeof exchange->why,
                       "HTTP status %d without a baton error code: is the lock service at this address?", status);
        exchange->fault = is_other_server(status) ? FAULT_NOT_BATON : FAULT_OUTAGE;
        return status / 100 == 4 ? VERDICT_UNCHANGED : VERDICT_DOUBTFUL;
    }
    if (status / 100 == 4 || status == 507) {
        return VERDICT_ANSWERED;
    }
    (void)snprintf(exchange->why, sizeof exchange->why, "%s", detail != NULL ? detail : code);
    exchange->awaits_upgrade = result_problem_awaits_upgrade(answer);
    return status == 503 ? VERDICT_UNCHANGED : VERDICT_DOUBTFUL;
}

enum verdict response_judge(struct exchange *exchange, const json_t *answer)
{
    if (exchange->end != CURLE_OK) {
        judge_transfer(exchange);
        return exchange->may_have_arrived ? VERDICT_DOUBTFUL : VERDICT_UNCHANGED;
    }
    exchange->may_be_restarting = exchange->is_acquire && exchange->http_status == 404 && result_code(answer) == NULL;
    if (is_misdirected(exchange, answer)) {
        blame_endpoint(exchange, FAULT_NOT_BATON, "it serves no locks: is the lock service at this address and path?");
        return VERDICT_UNCHANGED;
    }
    if (exchange->http_status / 100 != 2) {
        return judge_problem(exchange, answer);
    }
    if (json_is_object(answer)) {
        return VERDICT_ANSWERED;
    }
    (void)snprintf(exchange->why, sizeof exchange->why,
                   "its response isn't the expected JSON: is the lock service at this address?");
    exchange->fault = exchange->has_other_type ? FAULT_NOT_BATON : FAULT_OUTAGE;
    return VERDICT_DOUBTFUL;
}

json_t *response_take_json(struct exchange *exchange)
{
    json_t *answer = exchange->end == CURLE_OK && exchange->bytes != NULL
                         ? json_loadb(exchange->bytes, exchange->len, JSON_REJECT_DUPLICATES, NULL)
                         : NULL;
    exchange_close(exchange);
    return answer;
}
