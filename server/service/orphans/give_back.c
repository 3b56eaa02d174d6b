/* give_back: each give-back has one operation, which holds either the repeated acquire or the release. An attempt that
 * ends without an outcome is made again after a delay, for which all give-backs share one timer.
 *
 * If the outcome of the acquire is unknown, the give-back first repeats the acquire to learn it. */
#include "service/orphans/give_back.h"

#include <string.h>

#include "base/check.h"

enum {
    GIVE_BACK_DELAY_MS = 500,
    /* How long an acquire is repeated to learn its outcome, unless its TTL is shorter. With release=no,
     * GIVE_BACK_PLANNED_EXPIRY_MS applies instead. */
    GIVE_BACK_UNKNOWN_MS = 600000,
    GIVE_BACK_PLANNED_EXPIRY_MS = 24 * 3600 * 1000,
};

static void attempt_done(struct operation *operation, enum operation_status status, const struct outcome *outcome);

static void give_back_submit(struct give_back *give_back, struct command command)
{
    give_back->operation =
        (struct operation){.command = command, .permit = give_back->permit, .done = attempt_done, .data = give_back};
    replica_submit(give_back->replica, &give_back->operation);
}

/* Sets the time at which the attempts stop. Normally that is in `useful_ms`, when the lock has expired anyway. But if
 * the acquire had release=no, by which a client announces that it won't release the lock, the expiry normally counts as
 * a successful run, and only a late release corrects that. So the attempts then go on for long enough to outlast an
 * outage. */
static void give_back_set_time_limit(struct give_back *give_back, uint64_t useful_ms)
{
    uint64_t limit_ms = give_back->lets_expire ? GIVE_BACK_PLANNED_EXPIRY_MS : useful_ms;
    give_back->until_ns = loop_mono_ns(give_back->owner->loop) + limit_ms * 1000000u;
}

bool give_back_finds_grant(const struct outcome *outcome)
{
    return (outcome->code == OUTCOME_DONE && outcome->has_grant) ||
           (outcome->code == OUTCOME_GRANT_ENDED && outcome->has_run);
}

static void give_back_release(struct give_back *give_back, const struct outcome *outcome)
{
    bool is_held = outcome->code == OUTCOME_DONE;
    const struct release_command release = {
        .schedule_id = {.base = give_back->schedule_id, .len = give_back->schedule_id_len},
        .token = is_held ? outcome->grant.token : outcome->run.token,
        .has_outcome = true,
        .outcome = RUN_ABANDONED,
        .bound_holder = give_back->permit != nullptr ? give_back->permit->holder : (struct slice){0},
    };
    give_back_set_time_limit(give_back, is_held ? outcome->grant.remaining_ms : 0);
    give_back->owner->callbacks->found(give_back, &release);
    give_back_submit(give_back, (struct command){.kind = COMMAND_RELEASE, .release = release});
}

static void give_back_repeat_acquire(struct give_back *give_back, struct acquire_command acquire)
{
    acquire.declaration = nullptr; /* declaring the timetable again, this late, could overwrite a newer one */
    bool is_short = acquire.has_ttl && acquire.ttl_ms < GIVE_BACK_UNKNOWN_MS;
    give_back_set_time_limit(give_back, is_short ? acquire.ttl_ms : GIVE_BACK_UNKNOWN_MS);
    give_back_submit(give_back, (struct command){.kind = COMMAND_ACQUIRE, .acquire = acquire});
}

void give_back_start(struct give_backs *give_backs, struct give_back *give_back, const struct acquire_command *acquire,
                     const struct outcome *outcome)
{
    CHECK(acquire->schedule_id.len <= sizeof give_back->schedule_id);
    memcpy(give_back->schedule_id, acquire->schedule_id.base, acquire->schedule_id.len);
    give_back->schedule_id_len = acquire->schedule_id.len;
    give_back->lets_expire = acquire->lets_expire;
    give_back->owner = give_backs;
    if (outcome != nullptr) {
        give_back_release(give_back, outcome);
    } else {
        give_back_repeat_acquire(give_back, *acquire);
    }
}

static void give_back_delay(struct give_back *give_back)
{
    struct give_backs *give_backs = give_back->owner;
    if (give_backs->delayed == nullptr) {
        loop_timer_start(give_backs->loop, give_backs->timer, GIVE_BACK_DELAY_MS);
    }
    give_back->next = give_backs->delayed;
    give_backs->delayed = give_back;
}

static void attempt_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct give_back *give_back = operation->data;
    const struct give_backs *give_backs = give_back->owner;
    bool is_acquire = operation->command.kind == COMMAND_ACQUIRE;
    bool is_applied = status == OPERATION_APPLIED;
    if (!is_acquire && give_backs->callbacks->attempted != nullptr) {
        give_backs->callbacks->attempted(give_back, &operation->command, status, outcome);
    }
    if (is_acquire && is_applied && give_back_finds_grant(outcome) && !give_backs->is_stopping) {
        give_back_release(give_back, outcome);
    } else if (is_applied || give_backs->is_stopping || loop_mono_ns(give_backs->loop) >= give_back->until_ns) {
        give_backs->callbacks->done(give_back);
    } else {
        give_back_delay(give_back);
    }
}

static void give_backs_timer_fired(void *arg)
{
    struct give_backs *give_backs = arg;
    while (give_backs->delayed != nullptr) { /* replica_submit never calls back, so the list doesn't grow meanwhile */
        struct give_back *give_back = give_backs->delayed;
        give_backs->delayed = give_back->next;
        give_back_submit(give_back, give_back->operation.command);
    }
}

void give_backs_init(struct give_backs *give_backs, const struct loop *loop,
                     const struct give_back_callbacks *callbacks)
{
    *give_backs = (struct give_backs){
        .loop = loop, .callbacks = callbacks, .timer = loop_timer_open(loop, give_backs_timer_fired, give_backs)};
}

void give_backs_stop(struct give_backs *give_backs)
{
    give_backs->is_stopping = true;
    loop_timer_stop(give_backs->loop, give_backs->timer);
    while (give_backs->delayed != nullptr) {
        struct give_back *give_back = give_backs->delayed;
        give_backs->delayed = give_back->next;
        give_backs->callbacks->done(give_back);
    }
}

void give_backs_close(struct give_backs *give_backs)
{
    loop_timer_close(give_backs->loop, give_backs->timer);
}
