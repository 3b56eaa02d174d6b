/* Sends the HTTP requests (attempts) of one call to the service. If an attempt is silent for too long and the request
 * is safe to repeat, another attempt starts while the first stays open. This is called hedging.
 *
 * An acquire that waits for a lock gets no response for a long time, so silence doesn't show that its node has failed.
 * A failed node is detected in two other ways:
 * - The request has "Expect: 100-continue". The interim response proves that a running node has received the request.
 *   From then on that request is the only open attempt, and keeps its place in the queue.
 * - Now and then, the lock's state is read over another connection. If it shows no waiters, the node with the request
 *   is frozen or cut off, and the acquire is sent again. */
#include "lib/attempts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/deadline.h"
#include "lib/response.h"
#include "lib/result.h"

enum {
    OPEN_MAX = 4,          /* the maximum number of attempts that are open at once */
    CHECK_FIRST_MS = 4000, /* the first interval between checks of a waiting acquire; it doubles each time */
    CHECK_MOST_MS = 32000,
};

struct attempt {
    struct exchange exchange;
    size_t at; /* the index of its endpoint */
    uint64_t sent_ns;
    bool is_open;
};

struct attempts {
    struct retry_plan *plan;
    struct baton_call *call;
    struct attempt slots[OPEN_MAX];
    size_t n_open;
    json_t *answer;
    bool is_over;
    uint64_t check_ns; /* when the waiting acquire is checked next */
    uint64_t check_delay_ms;
};

/* The oldest open attempt other than `except`, or NULL. */
static struct attempt *oldest(struct attempts *attempts, const struct attempt *except)
{
    struct attempt *found = NULL;
    for (struct attempt *attempt = attempts->slots; attempt < attempts->slots + OPEN_MAX; attempt++) {
        if (attempt->is_open && attempt != except && (found == NULL || attempt->sent_ns < found->sent_ns)) {
            found = attempt;
        }
    }
    return found;
}

/* Returns the time at which the attempt has been silent for too long. Once a node has confirmed a waiting acquire with
 * "100 Continue", silence counts only from the end of the wait. */
static uint64_t overdue_ns(const struct retry_plan *plan, const struct attempt *attempt)
{
    uint64_t since_ns = MAX(attempt->sent_ns, attempt->exchange.heard_ns);
    if (attempt->exchange.was_continued) {
        since_ns = MAX(since_ns, plan->wait_until_ns);
    }
    return since_ns + plan->patience_ms * NS_PER_MS;
}

/* ---- the end of an attempt ---- */

static void note_sent(struct baton_call *call, const struct attempt *attempt)
{
    call->first_sent_ns = call->first_sent_ns == 0 ? attempt->sent_ns : MIN(call->first_sent_ns, attempt->sent_ns);
}

static void attempt_end(struct attempts *attempts, struct attempt *attempt)
{
    exchange_end(attempts->plan->client, &attempt->exchange);
    attempt->is_open = false;
    attempts->n_open--;
}

/* Gives up an open attempt and closes its connection. Its request may still take effect. */
static void abandon(struct attempts *attempts, struct attempt *attempt)
{
    attempt_end(attempts, attempt);
    exchange_close(&attempt->exchange);
    if (attempt->exchange.may_have_arrived) {
        note_sent(attempts->call, attempt);
    }
    retry_note_silence(attempts->plan, attempt->at, &attempt->exchange,
                       deadline_now_ns() >= overdue_ns(attempts->plan, attempt));
}

static void abandon_others(struct attempts *attempts, const struct attempt *kept)
{
    for (struct attempt *other; (other = oldest(attempts, kept)) != NULL;) {
        abandon(attempts, other);
    }
}

static void finish(struct attempts *attempts, struct attempt *attempt)
{
    struct exchange *exchange = &attempt->exchange;
    attempt_end(attempts, attempt);
    json_t *answer = response_take_json(exchange);
    enum verdict verdict = response_judge(exchange, answer);
    if (exchange->http_status != 0) {
        json_decref(attempts->answer);
        attempts->answer = answer;
    }
    if (verdict != VERDICT_UNCHANGED) {
        note_sent(attempts->call, attempt);
        attempts->call->last_sent_ns = attempt->sent_ns;
    }
    attempts->call->may_have_lost_response |= verdict == VERDICT_DOUBTFUL;
    if (verdict == VERDICT_ANSWERED) {
        /* Abandon the other attempts first. That can move `client->current`, which retry_go_on must set last, so that
         * the next call begins at the endpoint that has responded. */
        abandon_others(attempts, NULL);
    }
    attempts->is_over = !retry_go_on(attempts->plan, attempt->at, verdict, exchange);
    if (!attempts->is_over && attempts->n_open == 0) {
        attempts->is_over = retry_is_futile(attempts->plan);
    }
}

/* A DELETE can get 404 because an older attempt of the same call has already deleted the object, and that attempt's
 * response is still on its way. Returns how much longer to wait for that response, or 0 not to wait. `ended` is the
 * oldest attempt that has ended. */
static uint64_t wait_for_original_ms(struct attempts *attempts, const struct attempt *ended)
{
    const struct retry_plan *plan = attempts->plan;
    if (ended->exchange.http_status != 404 || strcmp(attempts->call->method, "DELETE") != 0 ||
        oldest(attempts, NULL) == ended || atomic_load(&plan->client->stopping)) {
        return 0;
    }
    /* Wait for only half of the remaining time, because the older attempt's node may be frozen. */
    uint64_t halfway_ns = ended->exchange.heard_ns / 2 + plan->deadline_ns / 2;
    return deadline_left_ms(halfway_ns, deadline_now_ns());
}

/* Processes the attempts that have ended, oldest first. The order matters because the response to a duplicate may only
 * reflect the effect of the original, such as a 404 after a DELETE. */
static void finish_ended(struct attempts *attempts)
{
    while (!attempts->is_over) {
        struct attempt *ended = NULL;
        for (struct attempt *attempt = attempts->slots; attempt < attempts->slots + OPEN_MAX; attempt++) {
            if (attempt->is_open && !exchange_poll(attempts->plan->client, &attempt->exchange) &&
                (ended == NULL || attempt->sent_ns < ended->sent_ns)) {
                ended = attempt;
            }
        }
        if (ended == NULL) {
            return;
        }
        uint64_t wait_ms = wait_for_original_ms(attempts, ended);
        if (wait_ms > 0) {
            client_turn(attempts->plan->client, wait_ms);
        } else {
            finish(attempts, ended);
        }
    }
}

/* ---- the start of an attempt ---- */

/* Serializes the body for a new attempt. For a call that waits, `wait_ms` is set to the part of the wait that is left.
 * Returns NULL if the call has no body, or if out of memory. */
static char *render_body(const struct baton_call *call, const struct retry_plan *plan)
{
    bool is_edited = call->edit_after_loss != NULL && call->may_have_lost_response;
    if (call->body == NULL || (call->wait_ms == 0 && !is_edited)) {
        return call->body != NULL ? json_dumps(call->body, JSON_COMPACT) : NULL;
    }
    json_t *body = is_edited ? json_deep_copy(call->body) : json_copy((json_t *)call->body);
    if (is_edited) {
        call->edit_after_loss(body);
    }
    json_int_t left_ms = (json_int_t)retry_wait_left_ms(plan);
    bool is_set = call->wait_ms == 0 || json_object_set_new(body, "wait_ms", json_integer(left_ms)) == 0;
    char *text = is_set ? json_dumps(body, JSON_COMPACT) : NULL;
    json_decref(body);
    return text;
}

/* Returns an unused slot. If there is none, abandons the second oldest attempt. The oldest is kept, because on a slow
 * cluster it is the one that will get the response. */
static struct attempt *free_slot(struct attempts *attempts)
{
    if (attempts->n_open == OPEN_MAX) {
        abandon(attempts, oldest(attempts, oldest(attempts, NULL)));
    }
    struct attempt *attempt = attempts->slots;
    while (attempt->is_open) {
        attempt++;
    }
    return attempt;
}

static void start(struct attempts *attempts)
{
    struct retry_plan *plan = attempts->plan;
    const struct baton_call *call = attempts->call;
    struct attempt *attempt = free_slot(attempts);
    char *body = render_body(call, plan);
    *attempt = (struct attempt){
        .exchange = {.method = call->method,
                     .path = call->path,
                     .body = body,
                     .idempotency_key = call->idempotency_key,
                     .headers = plan->client->headers,
                     .is_acquire = call->is_acquire},
        .sent_ns = deadline_now_ns(),
        .is_open = true,
    };
    attempts->n_open++;
    attempt->at = retry_start(plan, &attempt->exchange);
    if (call->body == NULL || body != NULL) {
        (void)exchange_begin(plan->client, attempt->at, &attempt->exchange);
    } else {
        attempt->exchange.end = CURLE_OUT_OF_MEMORY;
        (void)snprintf(attempt->exchange.why, sizeof attempt->exchange.why, "no memory");
    }
    attempt->exchange.body = NULL; /* libcurl has a copy */
    free(body);
}

/* Returns when the next attempt may start, or UINT64_MAX if none may start: either the request can't be hedged and has
 * an open attempt, or it is too late for a repeat (`repeat_until_ns`). */
static uint64_t start_ns(const struct attempts *attempts)
{
    const struct retry_plan *plan = attempts->plan;
    if (attempts->n_open > 0 && !plan->may_overlap) {
        return UINT64_MAX;
    }
    uint64_t due_ns = retry_ready_ns(plan);
    for (const struct attempt *attempt = attempts->slots; attempt < attempts->slots + OPEN_MAX; attempt++) {
        if (!attempt->is_open) {
            continue;
        }
        due_ns = MAX(due_ns, overdue_ns(plan, attempt));
        /* Behind a proxy that drops "100 Continue", all open attempts may be waiting in the service's queue. So during
         * a wait, replace one only every CHECK_FIRST_MS. */
        if (attempts->n_open == OPEN_MAX) {
            due_ns = MAX(due_ns, MIN(attempt->sent_ns + CHECK_FIRST_MS * NS_PER_MS, plan->wait_until_ns));
        }
    }
    bool is_first = attempts->n_open == 0 && plan->failures == 0;
    bool is_in_time = due_ns < plan->repeat_until_ns && deadline_now_ns() < plan->repeat_until_ns;
    return is_first || is_in_time ? due_ns : UINT64_MAX;
}

/* ---- waiting acquires ---- */

static bool nobody_waits(struct attempts *attempts, const struct attempt *waiter)
{
    struct baton *client = attempts->plan->client;
    struct exchange check = {
        .method = "GET",
        .path = attempts->call->path,
        .total_ms = attempts->plan->patience_ms,
        .needs_new_connection = true,
        .closes_connection = true,
        .yields_to = &waiter->exchange,
    };
    exchange_run(client, (waiter->at + 1) % client->n_endpoints, &check);
    json_t *lock = response_take_json(&check);
    uint64_t waiting = 0;
    bool is_empty = check.http_status == 200 && result_number(lock, "waiting", &waiting) && waiting == 0;
    json_decref(lock);
    return is_empty;
}

/* Looks after a waiting acquire that a node has confirmed: abandons the other attempts, and checks from time to time
 * that the lock still has a waiter. Returns when to call this again; 0 means at once. */
static uint64_t tend_wait(struct attempts *attempts)
{
    struct attempt *waiter = NULL;
    for (struct attempt *attempt = attempts->slots; attempt < attempts->slots + OPEN_MAX; attempt++) {
        if (attempt->is_open && attempt->exchange.was_continued &&
            (waiter == NULL || attempt->sent_ns < waiter->sent_ns)) {
            waiter = attempt;
        }
    }
    if (waiter == NULL || retry_wait_left_ms(attempts->plan) == 0) {
        return UINT64_MAX;
    }
    abandon_others(attempts, waiter);
    uint64_t due_ns = MAX(attempts->check_ns, waiter->sent_ns + CHECK_FIRST_MS * NS_PER_MS);
    if (deadline_now_ns() < due_ns) {
        return due_ns;
    }
    if (nobody_waits(attempts, waiter)) {
        /* This makes the attempt overdue, so a new one starts. It stays open until a node confirms another one. */
        waiter->exchange.was_continued = false;
        attempts->call->may_have_lost_response = true;
    }
    attempts->check_ns = deadline_now_ns() + attempts->check_delay_ms * NS_PER_MS;
    attempts->check_delay_ms = MIN(2 * attempts->check_delay_ms, CHECK_MOST_MS);
    return 0;
}

/* ---- the main loop ---- */

static uint64_t poll_ns(const struct attempts *attempts)
{
    uint64_t due_ns = UINT64_MAX;
    for (const struct attempt *attempt = attempts->slots; attempt < attempts->slots + OPEN_MAX; attempt++) {
        if (attempt->is_open) {
            due_ns = MIN(due_ns, exchange_due_ns(&attempt->exchange));
        }
    }
    return due_ns;
}

static void step(struct attempts *attempts)
{
    const struct retry_plan *plan = attempts->plan;
    uint64_t tend_ns = tend_wait(attempts);
    uint64_t due_ns = start_ns(attempts);
    uint64_t now = deadline_now_ns();
    if (now >= plan->deadline_ns || (attempts->n_open == 0 && due_ns >= plan->deadline_ns)) {
        attempts->is_over = true;
    } else if (now >= due_ns) {
        start(attempts);
    } else if (now < tend_ns) {
        uint64_t wake_ns = MIN(MIN(due_ns, tend_ns), MIN(poll_ns(attempts), plan->deadline_ns));
        client_turn(plan->client, deadline_left_ms(wake_ns, now) + 1);
    }
    finish_ended(attempts);
}

json_t *attempts_run(struct retry_plan *plan, struct baton_call *call)
{
    struct attempts attempts = {.plan = plan, .call = call, .check_delay_ms = CHECK_FIRST_MS};
    while (!attempts.is_over && !atomic_load(&plan->client->stopping)) {
        step(&attempts);
    }
    abandon_others(&attempts, NULL);
    return attempts.answer;
}
