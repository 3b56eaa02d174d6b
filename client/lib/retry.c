/* Endpoints are asked in turn, beginning with the one that answered last; after a round of failures comes a pause, which
 * grows. Whoever says Retry-After is left alone for so long. */
#include "lib/retry.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "lib/deadline.h"

#define NS_PER_MS 1000000ull

enum {
    PAUSE_FIRST_MS = 100,
    PAUSE_MOST_MS = 2000,
    CONNECT_MOST_MS = 2000, /* while there are other endpoints: one SYN may get lost */
};

uint64_t random_below(uint64_t bound)
{
    uint64_t number = 0;
    (void)!getrandom(&number, sizeof number, 0); /* so few bytes don't fail once the machine has started */
    return number % bound;
}

void plan_begin(struct plan *plan, struct baton *client, struct plan_times times)
{
    uint64_t now = deadline_now_ns();
    memset(plan, 0, sizeof *plan);
    plan->client = client;
    plan->next = client->current;
    plan->wait_until_ns = now + times.wait_ms * NS_PER_MS;
    plan->deadline_ns = plan->wait_until_ns + times.timeout_ms * NS_PER_MS;
}

bool plan_next(struct plan *plan)
{
    const size_t n = plan->client->n_endpoints;
    while (!atomic_load(&plan->client->stopping)) {
        uint64_t now = deadline_now_ns();
        uint64_t earliest = UINT64_MAX;
        if (now >= plan->deadline_ns) {
            return false;
        }
        for (size_t k = 0; k < n; k++) {
            size_t i = (plan->next + k) % n;
            if (plan->not_before_ns[i] <= now) {
                plan->at = i;
                plan->next = (i + 1) % n;
                return true;
            }
            earliest = plan->not_before_ns[i] < earliest ? plan->not_before_ns[i] : earliest;
        }
        if (earliest >= plan->deadline_ns) {
            return false;
        }
        client_pause(plan->client, earliest);
    }
    return false;
}

uint64_t plan_wait_left_ms(const struct plan *plan)
{
    return deadline_left_ms(plan->wait_until_ns, deadline_now_ns());
}

void plan_bound(const struct plan *plan, struct exchange *exchange)
{
    const size_t n = plan->client->n_endpoints;
    uint64_t wait_ms = plan_wait_left_ms(plan);
    uint64_t left_ms = deadline_left_ms(plan->deadline_ns, deadline_now_ns());
    uint64_t spare_ms = left_ms > wait_ms ? left_ms - wait_ms : 0;
    uint64_t share_ms = spare_ms / (n - plan->attempts % n) + 1; /* 0 would mean no bound at all */
    exchange->connect_ms = n > 1 && share_ms > CONNECT_MOST_MS ? CONNECT_MOST_MS : share_ms;
    exchange->total_ms = wait_ms + (plan->may_repeat ? share_ms : spare_ms + 1);
}

bool plan_go_on(struct plan *plan, enum verdict verdict, const struct exchange *exchange)
{
    struct baton *client = plan->client;
    struct endpoint *endpoint = &client->endpoints[plan->at];
    plan->is_answered = verdict == VERDICT_ANSWERED;
    plan->http_status = exchange->http_status != 0 ? exchange->http_status : plan->http_status;
    if (plan->is_answered) {
        endpoint->failed_ns = 0;
        client->current = plan->at;
        endpoints_follow(client, exchange->leader);
        return false;
    }
    uint64_t now = deadline_now_ns();
    size_t round = plan->attempts++ / client->n_endpoints;
    uint64_t pause_ms = round < 5 ? PAUSE_FIRST_MS << round : PAUSE_MOST_MS;
    pause_ms = pause_ms / 2 + random_below(pause_ms);
    pause_ms = exchange->retry_after_ms > pause_ms ? exchange->retry_after_ms : pause_ms;
    plan->not_before_ns[plan->at] = now + pause_ms * NS_PER_MS;
    endpoint->failed_ns = now;
    memcpy(plan->why[plan->at], exchange->why, sizeof plan->why[0]);
    /* The next call doesn't begin where this one failed. */
    client->current = client->current == plan->at ? plan->next : client->current;
    return verdict == VERDICT_UNCHANGED || plan->may_repeat;
}

void plan_explain(const struct plan *plan, char *text, size_t size)
{
    size_t len = 0;
    text[0] = 0;
    for (size_t i = 0; i < plan->client->n_endpoints && len < size; i++) {
        if (plan->why[i][0] != 0) {
            len += (size_t)snprintf(text + len, size - len, "%s%s: %s", len == 0 ? "" : "; ",
                                    plan->client->endpoints[i].url, plan->why[i]);
        }
    }
    if (len == 0) {
        (void)snprintf(text, size, "there was no time to ask it");
    }
}
