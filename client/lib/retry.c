/* A call is one request to the service with all its retries. Each attempt of the call is one HTTP request (an exchange)
 * to one endpoint, a URL of the service.
 *
 * Endpoints are tried in turn, beginning with `client->current`. An endpoint that has failed is tried again after a
 * backoff, which grows with each round over all endpoints, or after its Retry-After if that is longer. A second attempt
 * at an endpoint uses a new connection, so that a load balancer can choose another node.
 *
 * If a DNS lookup fails, an exchange can use the name's last known address, but that address may belong to another
 * machine by now. So while some endpoint has not been tried yet, a failed lookup defers the attempt instead: nothing is
 * sent, and the endpoint is tried again after the others. */
#include "lib/retry.h"

#include <stdio.h>
#include <string.h>

#include "lib/deadline.h"
#include "lib/random.h"

enum {
    BACKOFF_FIRST_MS = 100,
    BACKOFF_MOST_MS = 2000,
    PATIENCE_MOST_MS = 1000,
    LAST_RESPONSE_MS = 2000, /* how long a pending response is still awaited after `repeat_until_ns` */
    /* The wait for a silent attempt is short enough for this many attempts to fit into the timeout, because a single
     * endpoint may be a load balancer for several nodes. */
    ATTEMPTS_LEAST = 3,
    DOUBLINGS_MOST = 4,
    DROPS_BEFORE_PROBE = 2, /* a single dropped connection is normal behind a load balancer */
};

void retry_begin(struct retry_plan *plan, struct baton *client, const struct baton_call *call)
{
    uint64_t now = deadline_now_ns();
    uint64_t timeout_ms = call->timeout_ms != 0 ? call->timeout_ms : client->timeout_ms;
    uint64_t share_ms = timeout_ms / (client->n_endpoints > ATTEMPTS_LEAST ? client->n_endpoints : ATTEMPTS_LEAST);
    memset(plan, 0, sizeof *plan);
    plan->client = client;
    plan->call = call;
    plan->may_overlap = call->may_repeat || strcmp(call->method, "GET") == 0;
    plan->may_be_restarting = call->wait_ms > 0;
    plan->next = client->current;
    plan->wait_until_ns = now + call->wait_ms * NS_PER_MS;
    plan->deadline_ns = plan->wait_until_ns + timeout_ms * NS_PER_MS;
    plan->repeat_until_ns = call->repeat_until_ns != 0 ? call->repeat_until_ns : UINT64_MAX;
    if (plan->repeat_until_ns < plan->deadline_ns - LAST_RESPONSE_MS * NS_PER_MS) {
        plan->deadline_ns = (plan->repeat_until_ns > now ? plan->repeat_until_ns : now) + LAST_RESPONSE_MS * NS_PER_MS;
    }
    plan->patience_ms = share_ms < PATIENCE_MOST_MS ? share_ms + 1 : PATIENCE_MOST_MS;
}

void retry_restart(struct retry_plan *plan)
{
    uint64_t wait_until_ns = plan->wait_until_ns;
    uint64_t deadline_ns = plan->deadline_ns;
    retry_begin(plan, plan->client, plan->call);
    plan->wait_until_ns = wait_until_ns;
    plan->deadline_ns = deadline_ns;
}

uint64_t retry_wait_left_ms(const struct retry_plan *plan)
{
    return deadline_left_ms(plan->wait_until_ns, deadline_now_ns());
}

static uint64_t earliest_ns(const struct retry_plan *plan, const uint64_t *times_ns)
{
    uint64_t earliest = UINT64_MAX;
    for (size_t i = 0; i < plan->client->n_endpoints; i++) {
        earliest = times_ns[i] < earliest ? times_ns[i] : earliest;
    }
    return earliest;
}

uint64_t retry_ready_ns(const struct retry_plan *plan)
{
    return earliest_ns(plan, plan->not_before_ns);
}

uint64_t retry_after_ms(const struct retry_plan *plan)
{
    uint64_t until_ns = earliest_ns(plan, plan->retry_after_ns);
    uint64_t now = deadline_now_ns();
    return until_ns > now ? deadline_left_ms(until_ns, now) + 1 : 0;
}

bool retry_back_off(const struct retry_plan *plan)
{
    uint64_t ready_ns = retry_ready_ns(plan);
    if (ready_ns >= plan->deadline_ns) {
        return false;
    }
    client_sleep_until(plan->client, ready_ns);
    return !atomic_load(&plan->client->stopping) && deadline_now_ns() < plan->deadline_ns;
}

static size_t rounds_failed(const struct retry_plan *plan)
{
    return plan->failures / plan->client->n_endpoints;
}

/* Sets the time limits of an attempt. An attempt that is safe to repeat and is not a stream needs only the call's
 * limit, because the next one can start beside it. Any other attempt gets a limit for its connection, or for the first
 * bytes of a stream. That limit doubles with each round over the endpoints, up to DOUBLINGS_MOST times, so that a slow
 * node eventually has enough time. */
static void bound(const struct retry_plan *plan, struct exchange *exchange, uint64_t now)
{
    size_t rounds = rounds_failed(plan);
    uint64_t left_ms = deadline_left_ms(plan->deadline_ns, now) + 1; /* 0 would mean no limit */
    uint64_t own_ms = plan->patience_ms << (rounds < DOUBLINGS_MOST ? rounds : DOUBLINGS_MOST);
    own_ms = own_ms < left_ms ? own_ms : left_ms;
    if (exchange->take != NULL) {
        exchange->head_ms = own_ms;
    } else if (!plan->may_overlap) {
        exchange->connect_ms = own_ms;
        exchange->total_ms = left_ms;
        /* If a reused connection turns out to be closed, libcurl sends the request again, and this request must not be
         * sent twice. */
        exchange->needs_new_connection = true;
    } else {
        exchange->total_ms = left_ms + plan->patience_ms; /* longer than the call, so the call's deadline ends it */
        exchange->continue_ms = retry_wait_left_ms(plan) > plan->patience_ms ? plan->patience_ms / 2 + 1 : 0;
    }
}

size_t retry_start(struct retry_plan *plan, struct exchange *exchange)
{
    const size_t n = plan->client->n_endpoints;
    uint64_t now = deadline_now_ns();
    size_t at = plan->next;
    for (size_t k = 1; k < n && plan->not_before_ns[at] > now; k++) {
        at = (plan->next + k) % n;
    }
    plan->next = (at + 1) % n;
    exchange->needs_new_connection = plan->not_before_ns[at] != 0;
    /* While this attempt has no response, the other endpoints are tried first. */
    plan->not_before_ns[at] = now + n * plan->patience_ms * NS_PER_MS;
    exchange->may_defer = ++plan->started < n;
    /* Even if the DNS lookups of several endpoints hang, the call must have time left to try a last known address. */
    exchange->lookup_ms = (plan->patience_ms + 3) / 4;
    bound(plan, exchange, now);
    return at;
}

/* Records a failed attempt: stores its cause in the endpoint's `findings` and `why`, and makes the next call begin at
 * another endpoint. */
static void blame(struct retry_plan *plan, size_t at, const struct exchange *exchange)
{
    struct baton *client = plan->client;
    client->endpoints[at].failed_ns = deadline_now_ns();
    client->current = client->current == at ? (at + 1) % client->n_endpoints : client->current;
    if (plan->findings[at].fault >= FAULT_CERTIFICATE && exchange->end == CURLE_SSL_CONNECT_ERROR) {
        /* Keep the earlier, more precise finding. A port without TLS either rejects a handshake or just closes the
         * connection, depending on the handshake's random bytes. */
        return;
    }
    /* A node without a leader holds each request for a while before it responds with 503, so the call's last attempt
     * often ends without a response. The text of the earlier 503 is then kept, since it explains more. */
    bool fell_silent = plan->findings[at].has_refusal && exchange->end == EXCHANGE_RUNS && exchange->may_have_arrived;
    if (!fell_silent) {
        memcpy(plan->why[at], exchange->why, sizeof plan->why[0]);
    }
    if (plan->findings[at].fault != exchange->fault) {
        plan->findings[at] = (struct finding){.fault = exchange->fault};
    }
    plan->findings[at].awaits_upgrade = exchange->awaits_upgrade;
    plan->findings[at].has_refusal = fell_silent || exchange->http_status == 503;
    plan->findings[at].fell_silent = fell_silent;
    plan->findings[at].count++;
}

/* Whether the endpoint accepted the connection, but sent no response. A load balancer does that when the node behind it
 * is dead, so another attempt may reach a live node. */
static bool was_dropped(const struct exchange *exchange)
{
    return exchange->http_status == 0 && (exchange->may_have_arrived || exchange->end == CURLE_SSL_CONNECT_ERROR);
}

static uint64_t retry_ns(const struct retry_plan *plan, const struct exchange *exchange)
{
    size_t rounds = rounds_failed(plan);
    if (plan->call->is_one_round && (!was_dropped(exchange) || rounds + 1 >= ATTEMPTS_LEAST)) {
        return UINT64_MAX;
    }
    uint64_t backoff_ms = rounds <= DOUBLINGS_MOST ? BACKOFF_FIRST_MS << rounds : BACKOFF_MOST_MS;
    backoff_ms = backoff_ms / 2 + random_below(backoff_ms);
    backoff_ms = exchange->retry_after_ms > backoff_ms ? exchange->retry_after_ms : backoff_ms;
    return deadline_now_ns() + backoff_ms * NS_PER_MS;
}

/* Makes the next call begin at the endpoint that has responded, or at the leader that it named. If the endpoint was
 * reached only through its last known address, the next call begins at the following endpoint instead. */
static void prefer(struct baton *client, size_t at, const struct exchange *exchange)
{
    if (exchange->has_failed_lookup) {
        client->current = (at + 1) % client->n_endpoints;
        return;
    }
    client->endpoints[at].failed_ns = 0;
    client->current = at;
    endpoints_follow(client, exchange->leader);
}

bool retry_go_on(struct retry_plan *plan, size_t at, enum verdict verdict, const struct exchange *exchange)
{
    struct baton *client = plan->client;
    if (exchange->has_failed_lookup) {
        client->endpoints[at].failed_ns = deadline_now_ns();
    }
    if (exchange->has_failed_lookup && exchange->may_defer) {
        plan->not_before_ns[at] = deadline_now_ns();
        retry_note_silence(plan, at, exchange, false);
        return true;
    }
    plan->is_answered = verdict == VERDICT_ANSWERED;
    plan->http_status = exchange->http_status != 0 ? exchange->http_status : plan->http_status;
    plan->retry_after_ns[at] = deadline_now_ns() + exchange->retry_after_ms * NS_PER_MS;
    if (plan->is_answered) {
        for (size_t i = 0; i < client->n_endpoints; i++) { /* a decisive response's Retry-After applies to all nodes */
            plan->retry_after_ns[i] = plan->retry_after_ns[at];
        }
        client->has_reached_service = true;
        prefer(client, at, exchange);
        return false;
    }
    plan->not_before_ns[at] = retry_ns(plan, exchange);
    plan->failures++;
    plan->may_be_restarting |= exchange->may_be_restarting;
    plan->has_met_outage |= exchange->fault == FAULT_OUTAGE && (exchange->http_status != 0 || exchange->was_continued);
    blame(plan, at, exchange);
    return verdict == VERDICT_UNCHANGED || plan->call->may_repeat || (plan->may_overlap && exchange->http_status == 0);
}

void retry_note_silence(struct retry_plan *plan, size_t at, const struct exchange *exchange, bool was_overdue)
{
    if (was_overdue) {
        blame(plan, at, exchange);
    } else if (plan->why[at][0] == 0) { /* keep an earlier reason, which says more than "no response in time" */
        memcpy(plan->why[at], exchange->why, sizeof plan->why[0]);
    }
}

static size_t count_faults(const struct retry_plan *plan, enum fault fault)
{
    size_t count = 0;
    for (size_t i = 0; i < plan->client->n_endpoints; i++) {
        count += plan->findings[i].fault == fault;
    }
    return count;
}

/* Probes whether an endpoint with an ambiguous fault is wrong. A conclusive result is kept and not probed again: behind
 * a round-robin load balancer, a probe after each attempt could always take the connection that goes to the only live
 * node. */
static void probe(struct retry_plan *plan, size_t at)
{
    struct finding *finding = &plan->findings[at];
    const struct endpoint *endpoint = &plan->client->endpoints[at];
    uint64_t left_ms = deadline_left_ms(plan->deadline_ns, deadline_now_ns());
    left_ms = left_ms < PATIENCE_MOST_MS ? left_ms : PATIENCE_MOST_MS;
    if (finding->is_wrong != PROBE_UNKNOWN || left_ms == 0 || atomic_load(&plan->client->stopping)) {
        return;
    }
    finding->count = 0;
    finding->is_wrong = finding->fault == FAULT_DROPPED ? endpoint_speaks_tls(endpoint, left_ms)
                                                        : endpoint_is_unknown(endpoint, left_ms);
}

/* Whether every endpoint is misconfigured, as opposed to down. May probe endpoints to find out. The answer is no,
 * without a probe, in these cases:
 * - The call is for a held lock, where every failure counts as an outage.
 * - Some endpoint has not failed yet, or has failed as in an ordinary outage.
 * - A name doesn't resolve, but this client has reached the service before. */
static bool are_all_wrong(struct retry_plan *plan, unsigned drops_before_probe)
{
    if (plan->call->is_for_held_lock || plan->has_met_outage || count_faults(plan, FAULT_OUTAGE) > 0 ||
        (plan->client->has_reached_service && count_faults(plan, FAULT_UNRESOLVED) > 0)) {
        return false;
    }
    for (size_t i = 0; i < plan->client->n_endpoints; i++) {
        const struct finding *finding = &plan->findings[i];
        if (finding->fault == FAULT_UNRESOLVED ||
            (finding->fault == FAULT_DROPPED && finding->count >= drops_before_probe)) {
            probe(plan, i);
        }
        if (finding->fault < FAULT_CERTIFICATE && finding->is_wrong != PROBE_YES) {
            return false;
        }
    }
    return true;
}

const char *retry_endpoint_error(struct retry_plan *plan)
{
    static const char *const names[] = {[FAULT_DROPPED] = "wrong_scheme",
                                        [FAULT_UNRESOLVED] = "unknown_host",
                                        [FAULT_CERTIFICATE] = "certificate",
                                        [FAULT_NO_TLS] = "wrong_scheme",
                                        [FAULT_NOT_BATON] = "not_baton"};
    return are_all_wrong(plan, 1) ? names[plan->findings[0].fault] : "";
}

bool retry_is_futile(struct retry_plan *plan)
{
    bool seems_futile = !plan->call->is_one_round && are_all_wrong(plan, DROPS_BEFORE_PROBE) &&
                        rounds_failed(plan) >= ATTEMPTS_LEAST && count_faults(plan, FAULT_UNRESOLVED) == 0 &&
                        !plan->client->has_reached_service;
    if (seems_futile && plan->may_be_restarting && !plan->has_warned) {
        char causes[2 * EXCHANGE_WHY_BYTES];
        plan->has_warned = true;
        retry_explain(plan, causes, sizeof causes);
        client_say(plan->client, BATON_WARNING, "retrying until the timeout: %s", causes);
    }
    return seems_futile && !plan->may_be_restarting;
}

static const char *reason(const struct retry_plan *plan, size_t at)
{
    if (plan->findings[at].is_wrong != PROBE_YES) {
        return plan->why[at];
    }
    return plan->findings[at].fault == FAULT_DROPPED ? "the server expects TLS: use https://"
                                                     : "the host name does not resolve";
}

void retry_explain(const struct retry_plan *plan, char *text, size_t size)
{
    size_t len = 0;
    text[0] = 0;
    for (size_t i = 0; i < plan->client->n_endpoints && len < size; i++) {
        if (plan->why[i][0] != 0) {
            len -= len > 0 && text[len - 1] == '.' ? 1 : 0;
            len += (size_t)snprintf(
                text + len, size - len, "%s%s: %s%s", len == 0 ? "" : "; ", plan->client->endpoints[i].url,
                plan->findings[i].fell_silent ? "no response in time; it last responded: " : "", reason(plan, i));
        }
    }
    if (len == 0) {
        (void)snprintf(text, size, "not tried before the timeout");
    }
}
