/* Keeping a lock while its job runs: a thread with a client of its own renews it, and tells what becomes of it.
 *
 * It renews when a third of the time is over, not at the same moment as everybody else; when that fails, soon again, at each
 * endpoint, until the deadline. What it tells ends with BATON_LOST, or BATON_OVER, or BATON_REVOKED when the slot was freed by
 * force; else BATON_REVOKED is followed by BATON_OVER, should the job still run then. */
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
    int stop_fd;  /* readable: stop */
    int timer_fd; /* on CLOCK_BOOTTIME, which the time-outs of poll don't count by */
    struct revocation_watch revocation;
    uint64_t renew_ns;   /* when to renew */
    uint64_t near_ns;    /* when to tell that no renewal came through */
    uint64_t backoff_ms; /* after a renewal that failed */
    bool only_watches;
    bool is_revoked;
    bool is_orphan;           /* released by its own callback: it frees itself */
    bool is_over;             /* nothing more to do */
    struct baton_result last; /* of the last renewal */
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

/* Counts from the last request to the deadline, which a grace may have brought far below the TTL. After a slow response the
 * next renewal is therefore due at once. */
static void plan_renewal(struct keeper *keeper)
{
    uint64_t now = deadline_now_ns();
    uint64_t sent = keeper->lock->sent_ns;
    uint64_t deadline = atomic_load(keeper->lock->deadline_ns);
    uint64_t span = deadline > sent ? deadline - sent : 0;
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

/* No longer than until something is to be told. */
static uint64_t time_for_calls_ms(const struct keeper *keeper)
{
    uint64_t left_ms = deadline_left_ms(next_event_ns(keeper), deadline_now_ns()) + 1;
    return left_ms < keeper->client->timeout_ms ? left_ms : keeper->client->timeout_ms;
}

/* `is_taken`: the slot stays this holder's until the deadline. */
static void tell_end(struct keeper *keeper, bool is_taken)
{
    if (!is_taken) {
        atomic_store(keeper->lock->deadline_ns, 0);
        keeper->is_over = true;
    }
    revocation_watch_end(&keeper->revocation);
    tell(keeper, keeper->is_revoked ? BATON_REVOKED : BATON_LOST);
}

/* The service says that the token holds no lock any more. After a revocation the slot stays taken until the deadline, so that
 * the job can be ended in order, unless it was freed by force. */
static void take_loss(struct keeper *keeper, const json_t *problem)
{
    keeper->is_revoked = result_has_string(json_object_get(problem, "run"), "outcome", "revoked");
    bool is_taken = false;
    if (keeper->is_revoked) { /* of several holders the refusal names one, and it needn't be us */
        enum revocation_watch_sight sight = revocation_watch_look(&keeper->revocation, time_for_calls_ms(keeper));
        is_taken = sight == REVOCATION_WATCH_UNKNOWN ? result_has_string(problem, "holder", keeper->client->holder)
                                                     : sight != REVOCATION_WATCH_GONE;
    }
    tell_end(keeper, is_taken);
}

static void renew(struct keeper *keeper)
{
    json_t *answer = NULL;
    enum baton_status status =
        lock_renew(keeper->lock, keeper->client, 0, time_for_calls_ms(keeper), &answer, &keeper->last);
    if (atomic_load(&keeper->client->stopping)) {
        /* released meanwhile: whatever was answered interests nobody */
    } else if (status == BATON_OK) {
        plan_renewal(keeper);
        tell(keeper, BATON_RENEWED);
    } else if (status == BATON_REFUSED && strcmp(keeper->last.code, "lock_lost") == 0) {
        take_loss(keeper, answer);
    } else {
        client_say(keeper->client, BATON_INFO, "schedule %s: the lock isn't renewed yet: %s", keeper->lock->schedule,
                   keeper->last.text);
        keeper->renew_ns = deadline_now_ns() + (keeper->backoff_ms / 2 + random_below(keeper->backoff_ms)) * NS_PER_MS;
        uint64_t after_ns = deadline_now_ns() + keeper->last.remaining_ms * NS_PER_MS;
        if (after_ns < next_event_ns(keeper)) { /* a longer Retry-After would cost the job its lock */
            keeper->renew_ns = MAX(keeper->renew_ns, after_ns);
        }
        keeper->backoff_ms = keeper->backoff_ms * 2 < BACKOFF_MOST_MS ? keeper->backoff_ms * 2 : BACKOFF_MOST_MS;
    }
    json_decref(answer);
}

/* Without renewals: the lock itself is looked at before anything is told. */
static void confirm(struct keeper *keeper)
{
    enum revocation_watch_sight sight = revocation_watch_look(&keeper->revocation, time_for_calls_ms(keeper));
    if (sight == REVOCATION_WATCH_REVOKED || sight == REVOCATION_WATCH_GONE) {
        keeper->is_revoked = sight == REVOCATION_WATCH_REVOKED;
        tell_end(keeper, keeper->is_revoked);
    }
}

/* Relative, because libfaketime shifts absolute timers on every clock. It is set again if the thread was held up in between. */
static void set_timer(const struct keeper *keeper, uint64_t at_ns)
{
    uint64_t now_ns;
    do {
        now_ns = deadline_now_ns();
        uint64_t left_ns = at_ns > now_ns ? at_ns - now_ns : 1; /* 0 would switch it off */
        struct itimerspec next = {.it_value = {(time_t)(left_ns / 1000000000u), (long)(left_ns % 1000000000u)}};
        (void)timerfd_settime(keeper->timer_fd, 0, &next, NULL);
    } while (deadline_now_ns() - now_ns > 1000000);
}

/* Until something is to be done, or the stream of events has news. */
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
    (void)timerfd_settime(keeper->timer_fd, 0, &(struct itimerspec){0}, NULL); /* also takes back that it went off */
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

/* One thing at a time: whatever is told may end in baton_release, after which there is no lock. */
static void work(struct keeper *keeper)
{
    uint64_t now = deadline_now_ns();
    if (now >= atomic_load(keeper->lock->deadline_ns)) {
        keeper->is_over = true;
        tell(keeper, BATON_OVER);
    } else if (keeper->is_revoked) {
        /* until the deadline there is nothing more to do */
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

/* The keeper whose thread this is: its callback may release the lock. */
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
    lock->keeper = keeper; /* before the thread is there, whose callback may release the lock */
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
