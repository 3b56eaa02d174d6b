/* baton_keep and baton_observe. A keeper is a thread with a client of its own, which renews one lock while its job runs
 * and reports the lock's events. For baton_observe, the keeper only reports. The deadline is the time until which the
 * job may rely on the lock.
 *
 * The keeper renews after a third of the lock's time, with jitter so that clients don't all renew at once. After a
 * failure it retries soon, at every endpoint, until the deadline. The last event is BATON_LOST, BATON_OVER, or
 * BATON_REVOKED if the revocation was forced. After any other BATON_REVOKED, BATON_OVER follows if the lock is still
 * not released at its deadline. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "lib/client.h"
#include "lib/deadline.h"
#include "lib/lock.h"
#include "lib/random.h"
#include "lib/result.h"
#include "lib/revocation_watch.h"

enum { BACKOFF_FIRST_MS = 100, BACKOFF_MOST_MS = 2000 };

struct keeper {
    struct baton_lock *lock;
    struct baton *client;
    baton_watch *watch;
    void *context;
    pthread_t thread;
    int stop_fd;  /* an eventfd that keeper_close signals to wake the thread */
    int timer_fd; /* a timer on CLOCK_BOOTTIME, since the timeout of `poll` ignores time in suspend */
    struct revocation_watch revocation;
    uint64_t renew_ns;    /* when to renew */
    uint64_t near_ns;     /* when to report BATON_NEAR; UINT64_MAX once it was reported */
    uint64_t backoff_ms;  /* the delay after the next failed renewal, before jitter */
    uint64_t most_ttl_ms; /* the policy's maximum, once a renewal was refused for exceeding it; otherwise 0 */
    bool only_watches;
    bool is_revoked;
    bool is_orphan;           /* the callback has released the lock, so the thread frees this struct */
    bool is_over;             /* the last event was reported, and the thread ends */
    struct baton_result last; /* the result of the last renewal */
};

static void tell(struct keeper *keeper, enum baton_event event)
{
    static const struct {
        enum baton_level level;
        const char *text;
    } lines[] = {
        [BATON_LOST] = {BATON_ERROR, "the lock is lost"},
        [BATON_REVOKED] = {BATON_WARNING, "the lock was revoked"},
        [BATON_NEAR] = {BATON_WARNING, "the lock expires soon"},
        [BATON_OVER] = {BATON_ERROR, "the lock has expired"},
        [BATON_RENEWED] = {BATON_DEBUG, "the lock is renewed"},
    };
    client_say(keeper->client, lines[event].level, "schedule %s: %s%s%s", keeper->lock->schedule, lines[event].text,
               keeper->last.text[0] != 0 ? ": " : "", keeper->last.text);
    if (keeper->watch != NULL) {
        keeper->watch(keeper->context, keeper->lock, event, &keeper->last);
    }
}

/* Schedules the next renewal and BATON_NEAR. The renewal is due after about a third of the span from the last request
 * to the deadline. That span is used instead of the TTL, because a grace period can make it much shorter. Since it
 * starts when the request was sent, the next renewal is due at once after a slow response. A lock that has grown is
 * renewed as often as before, so that an outage finds nearly all of its time left. */
static void plan_renewal(struct keeper *keeper)
{
    uint64_t now = deadline_now_ns();
    uint64_t sent = keeper->lock->sent_ns;
    uint64_t deadline = atomic_load(keeper->lock->deadline_ns);
    uint64_t span = deadline > sent ? deadline - sent : 0;
    if (keeper->lock->growth.wanted_ttl_ms != NULL) {
        span = MIN(span, keeper->lock->ttl_ms * NS_PER_MS);
    }
    keeper->renew_ns = keeper->only_watches ? UINT64_MAX : sent + span / 10 * 3 + random_below(span / 15 + 1);
    keeper->near_ns = deadline - (deadline > now ? deadline - now : 0) / 4;
    keeper->backoff_ms = BACKOFF_FIRST_MS;
}

/* When the callback is next due without a renewal: for BATON_NEAR, and after that for BATON_OVER. */
static uint64_t next_event_ns(const struct keeper *keeper)
{
    uint64_t deadline = atomic_load(keeper->lock->deadline_ns);
    return keeper->near_ns > deadline_now_ns() ? MIN(keeper->near_ns, deadline) : deadline;
}

/* Returns the timeout for the keeper's next call: the client's, but shortened so that the call can't delay BATON_NEAR
 * or BATON_OVER. */
static uint64_t time_for_calls_ms(const struct keeper *keeper)
{
    uint64_t left_ms = deadline_left_ms(next_event_ns(keeper), deadline_now_ns()) + 1;
    return left_ms < keeper->client->timeout_ms ? left_ms : keeper->client->timeout_ms;
}

/* Reports BATON_REVOKED or BATON_LOST. `is_taken` means that the service keeps the lock reserved for this holder until
 * the deadline. Otherwise the deadline becomes 0, and this is the last event. */
static void tell_end(struct keeper *keeper, bool is_taken)
{
    if (!is_taken) {
        atomic_store(keeper->lock->deadline_ns, 0);
        keeper->is_over = true;
    }
    revocation_watch_end(&keeper->revocation);
    tell(keeper, keeper->is_revoked ? BATON_REVOKED : BATON_LOST);
}

/* Handles a renewal that was refused with "lock_lost". After a revocation that was not forced, the holder keeps the
 * lock until the deadline, so that the job can stop in an orderly way. */
static void take_loss(struct keeper *keeper, const json_t *problem)
{
    keeper->is_revoked = lock_is_revoked(problem);
    bool is_taken = false;
    /* Read the lock to see whether it is still reserved for this grant. The refusal names only one holder, and if the
     * lock has several, that may be another one. */
    if (keeper->is_revoked) {
        enum revocation_watch_sight sight = revocation_watch_look(&keeper->revocation, time_for_calls_ms(keeper));
        is_taken = sight == REVOCATION_WATCH_UNKNOWN ? lock_is_still_reserved(keeper->lock, problem)
                                                     : sight != REVOCATION_WATCH_GONE;
    }
    tell_end(keeper, is_taken);
}

static uint64_t choose_ttl_ms(const struct keeper *keeper)
{
    const struct lock_growth *growth = &keeper->lock->growth;
    uint64_t ttl_ms = growth->wanted_ttl_ms != NULL ? growth->wanted_ttl_ms(growth->context) : 0;
    ttl_ms = keeper->most_ttl_ms != 0 ? MIN(ttl_ms, keeper->most_ttl_ms) : ttl_ms;
    return MAX(ttl_ms, keeper->lock->ttl_ms);
}

static void renew(struct keeper *keeper)
{
    json_t *answer = NULL;
    uint64_t ttl_ms = choose_ttl_ms(keeper);
    enum baton_status status =
        lock_renew(keeper->lock, keeper->client, ttl_ms, time_for_calls_ms(keeper), &answer, &keeper->last);
    if (atomic_load(&keeper->client->stopping)) {
        /* The lock was released during the renewal, so the response no longer matters. */
    } else if (status == BATON_OK) {
        plan_renewal(keeper);
        tell(keeper, BATON_RENEWED);
    } else if (status == BATON_REFUSED && strcmp(keeper->last.code, "lock_lost") == 0) {
        take_loss(keeper, answer);
    } else if (status == BATON_REFUSED && strcmp(keeper->last.code, "ttl_too_long") == 0 &&
               result_number(answer, "maximum_ms", &keeper->most_ttl_ms) && choose_ttl_ms(keeper) < ttl_ms) {
        keeper->renew_ns = deadline_now_ns();
    } else {
        client_say(keeper->client, BATON_INFO, "schedule %s: the lock isn't renewed yet: %s", keeper->lock->schedule,
                   keeper->last.text);
        keeper->renew_ns = deadline_now_ns() + (keeper->backoff_ms / 2 + random_below(keeper->backoff_ms)) * NS_PER_MS;
        uint64_t after_ns = deadline_now_ns() + keeper->last.remaining_ms * NS_PER_MS;
        /* Ignore a Retry-After that ends after BATON_NEAR or BATON_OVER is due, because waiting that long could lose
         * the lock. */
        if (after_ns < next_event_ns(keeper)) {
            keeper->renew_ns = MAX(keeper->renew_ns, after_ns);
        }
        keeper->backoff_ms = keeper->backoff_ms * 2 < BACKOFF_MOST_MS ? keeper->backoff_ms * 2 : BACKOFF_MOST_MS;
    }
    json_decref(answer);
}

/* For baton_observe: the revocation watch suspects that the lock has ended, and there is no renewal to verify that. So
 * this reads the lock, and reports an event only if the lock is really revoked or gone. */
static void confirm(struct keeper *keeper)
{
    enum revocation_watch_sight sight = revocation_watch_look(&keeper->revocation, time_for_calls_ms(keeper));
    if (sight == REVOCATION_WATCH_REVOKED || sight == REVOCATION_WATCH_GONE) {
        keeper->is_revoked = sight == REVOCATION_WATCH_REVOKED;
        tell_end(keeper, keeper->is_revoked);
    }
}

/* Sets the timer to fire at `at_ns`. It is a relative timer, because libfaketime shifts absolute timers on every clock.
 * If the thread was delayed by over 1 ms between reading the clock and setting the timer, the timer is set again. */
static void set_timer(const struct keeper *keeper, uint64_t at_ns)
{
    uint64_t now_ns;
    do {
        now_ns = deadline_now_ns();
        uint64_t left_ns = at_ns > now_ns ? at_ns - now_ns : 1; /* 0 would disarm the timer */
        struct itimerspec next = {.it_value = {(time_t)(left_ns / 1000000000u), (long)(left_ns % 1000000000u)}};
        (void)timerfd_settime(keeper->timer_fd, 0, &next, NULL);
    } while (deadline_now_ns() - now_ns > 1000000);
}

/* Sleeps until the next renewal or event is due, the revocation watch has work to do, or the keeper is stopped. */
static void rest(struct keeper *keeper)
{
    uint64_t deadline = atomic_load(keeper->lock->deadline_ns);
    uint64_t until = deadline;
    if (!keeper->is_revoked) {
        until = MIN(MIN(until, keeper->near_ns), keeper->renew_ns);
    }
    set_timer(keeper, until);
    while (!atomic_load(&keeper->client->stopping)) {
        uint64_t due = keeper->is_revoked ? until : MIN(until, revocation_watch_due_ns(&keeper->revocation));
        uint64_t now = deadline_now_ns();
        if (now >= due) {
            break;
        }
        client_turn(keeper->client, deadline_left_ms(due, now) + 1);
    }
    /* Disarming the timer also clears a pending expiry, so the descriptor is no longer readable. */
    (void)timerfd_settime(keeper->timer_fd, 0, &(struct itimerspec){0}, NULL);
}

static void tend(struct keeper *keeper)
{
    revocation_watch_work(&keeper->revocation, time_for_calls_ms(keeper));
    bool is_alarmed = keeper->revocation.is_alarmed;
    keeper->revocation.is_alarmed = false;
    if (keeper->only_watches && is_alarmed) {
        confirm(keeper);
    } else if (!keeper->only_watches && (is_alarmed || deadline_now_ns() >= keeper->renew_ns)) {
        renew(keeper);
    }
}

/* Does one step, and reports at most one event: the callback may release the lock, which must not be touched
 * afterwards. */
static void work(struct keeper *keeper)
{
    uint64_t now = deadline_now_ns();
    if (now >= atomic_load(keeper->lock->deadline_ns)) {
        keeper->is_over = true;
        tell(keeper, BATON_OVER);
    } else if (keeper->is_revoked) {
        /* A revoked lock can't be renewed, so there is nothing to do until the deadline. */
    } else if (now >= keeper->near_ns) {
        keeper->near_ns = UINT64_MAX;
        tell(keeper, BATON_NEAR);
    } else {
        tend(keeper);
    }
}

static void keeper_free(struct keeper *keeper)
{
    baton_close(keeper->client);
    if (keeper->stop_fd >= 0) {
        (void)close(keeper->stop_fd);
    }
    if (keeper->timer_fd >= 0) {
        (void)close(keeper->timer_fd);
    }
    free(keeper);
}

/* The keeper that runs on this thread, if any. keeper_close uses it to notice that the keeper's own callback is
 * releasing the lock, since a thread can't join itself. */
static _Thread_local const struct keeper *here;

static void *keep(void *argument)
{
    struct keeper *keeper = argument;
    here = keeper;
    plan_renewal(keeper);
    revocation_watch_begin(&keeper->revocation, keeper->client, keeper->lock->schedule, keeper->lock->token);
    while (!keeper->is_over && !atomic_load(&keeper->client->stopping)) {
        rest(keeper);
        if (!atomic_load(&keeper->client->stopping)) {
            work(keeper);
        }
    }
    revocation_watch_end(&keeper->revocation);
    if (keeper->is_orphan) {
        keeper_free(keeper);
    }
    return NULL;
}

static enum baton_status keeper_open(struct baton_lock *lock, struct keeper *keeper)
{
    keeper->lock = lock;
    keeper->client = client_copy(lock->client);
    keeper->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    keeper->timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (keeper->client == NULL || keeper->stop_fd < 0 || keeper->timer_fd < 0) {
        return BATON_INVALID;
    }
    keeper->client->wake_fds[0] = (struct curl_waitfd){.fd = keeper->stop_fd, .events = CURL_WAIT_POLLIN};
    keeper->client->wake_fds[1] = (struct curl_waitfd){.fd = keeper->timer_fd, .events = CURL_WAIT_POLLIN};
    keeper->client->n_wake_fds = 2;
    lock->keeper = keeper; /* set before the thread starts, because its callback may release the lock */
    return client_start_thread(&keeper->thread, keep, keeper) ? BATON_OK : BATON_INVALID;
}

static enum baton_status begin(struct baton_lock *lock, const struct keeper *options)
{
    if (client_check(lock->client, NULL) != BATON_OK || lock->keeper != NULL) {
        return BATON_INVALID;
    }
    struct keeper *keeper = malloc(sizeof *keeper);
    if (keeper == NULL) {
        return BATON_INVALID;
    }
    *keeper = *options;
    enum baton_status status = keeper_open(lock, keeper);
    if (status != BATON_OK) {
        lock->keeper = NULL;
        keeper_free(keeper);
    }
    return status;
}

enum baton_status baton_keep(struct baton_lock *lock, baton_watch *watch, void *context)
{
    return begin(lock, &(struct keeper){.watch = watch, .context = context});
}

enum baton_status baton_observe(struct baton_lock *lock, baton_watch *watch, void *context)
{
    return begin(lock, &(struct keeper){.watch = watch, .context = context, .only_watches = true});
}

void keeper_close(struct keeper *keeper)
{
    if (keeper == NULL) {
        return;
    }
    atomic_store(&keeper->client->stopping, true);
    if (here == keeper) {
        keeper->is_orphan = true;
        (void)pthread_detach(pthread_self());
        return;
    }
    (void)eventfd_write(keeper->stop_fd, 1);
    (void)pthread_join(keeper->thread, NULL);
    keeper_free(keeper);
}
