/* Endpoints are asked in turn, beginning with the one that answered last; after a round of failures comes a backoff, which
 * grows. Whoever says Retry-After is left alone for so long. A second attempt at an endpoint uses a new connection, so that a
 * load balancer can choose another node.
 *
 * The last known address of a name may have passed to another machine. So while some endpoint has not been asked yet, a
 * failed lookup defers the attempt: nothing is sent, and the endpoint's turn comes again after the others. */
#include "lib/retry.h"

#include <stdio.h>
#include <string.h>

#include "lib/deadline.h"
#include "lib/random.h"

enum {
    BACKOFF_FIRST_MS = 100,
    BACKOFF_MOST_MS = 2000,
    PATIENCE_MOST_MS = 1000,
    LAST_RESPONSE_MS = 2000, /* after repeat_until_ns */
    ATTEMPTS_LEAST = 3,      /* that fit into any time-out: one endpoint may stand for a cluster */
    DOUBLINGS_MOST = 4,
    DROPS_BEFORE_PROBE = 2, /* one is ordinary behind a load balancer */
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

/* Attempts that overlap need no bound but the call's. The others get one that doubles, so that a slow node gets its turn. */
static void bound(const struct retry_plan *plan, struct exchange *exchange, uint64_t now)
{
    size_t rounds = rounds_failed(plan);
    uint64_t left_ms = deadline_left_ms(plan->deadline_ns, now) + 1; /* 0 would mean no bound at all */
    uint64_t own_ms = plan->patience_ms << (rounds < DOUBLINGS_MOST ? rounds : DOUBLINGS_MOST);
    own_ms = own_ms < left_ms ? own_ms : left_ms;
    if (exchange->take != NULL) {
        exchange->head_ms = own_ms;
    } else if (!plan->may_overlap) {
        exchange->connect_ms = own_ms;
        exchange->total_ms = left_ms;
        exchange->needs_new_connection = true; /* libcurl resends when a kept connection turns out to be closed */
    } else {
        exchange->total_ms = left_ms + plan->patience_ms; /* the call ends first */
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
    plan->not_before_ns[at] = now + n * plan->patience_ms * NS_PER_MS; /* while it is silent, the others come first */
    exchange->may_defer = ++plan->started < n;
    exchange->lookup_ms = (plan->patience_ms + 3) / 4; /* so that silent names leave time for a last known address */
    bound(plan, exchange, now);
    return at;
}

/* The next call doesn't begin where this one failed. */
static void blame(struct retry_plan *plan, size_t at, const struct exchange *exchange)
{
    struct baton *client = plan->client;
    client->endpoints[at].failed_ns = deadline_now_ns();
    client->current = client->current == at ? (at + 1) % client->n_endpoints : client->current;
    if (plan->findings[at].fault >= FAULT_CERTIFICATE && exchange->end == CURLE_SSL_CONNECT_ERROR) {
        return; /* a plain port rejects a handshake or just closes it, depending on its random bytes */
    }
    /* A node without a leader holds each request before it refuses, so the last attempt often ends in silence. */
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

/* A load balancer accepts a connection and drops it when the node behind it is dead. */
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

/* The next call begins at the endpoint that has answered or at its leader, but never at a last known address. */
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
        for (size_t i = 0; i < client->n_endpoints; i++) { /* the service speaks for all of its nodes */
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
    } else if (plan->why[at][0] == 0) { /* an earlier reason says more than that the time ran out */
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

/* A result is kept: a probe after each attempt could always take the turn of a load balancer's one live node. */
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

/* Nothing is probed while some endpoint is known to be merely down. Names that have led to the service before aren't wrong, and
 * for a held lock every failure counts as an outage. */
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
