#include "agent/job_state.h"

#include <stdio.h>

enum { RETRY_FIRST_MS = 1000, RETRY_MOST_MS = 30000, SECOND_MS = 1000 };

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void plan_after(struct duty *duty, int64_t after_s)
{
    duty->has_next = timetable_next(&duty->job->timetable, after_s, &duty->next_s);
}

void duty_begin(struct duty *duty, const struct moment *now)
{
    int64_t back_ms = duty->job->makes_up ? (int64_t)duty->job->window_ms : 0;
    back_ms = back_ms > DUTY_LATE_MS ? back_ms : DUTY_LATE_MS;
    plan_after(duty, (now->wall_ms - back_ms) / SECOND_MS);
}

void duty_plan(struct duty *duty, const struct moment *now)
{
    plan_after(duty, now->wall_ms / SECOND_MS);
}

void duty_set_back(struct duty *duty, const struct moment *now)
{
    int64_t after_s = now->wall_ms / SECOND_MS;
    int64_t next_s;
    if (!timetable_next(&duty->job->timetable, after_s, &next_s)) {
        return;
    }
    if (next_s >= duty->dealt_from_s && next_s <= duty->dealt_to_s) {
        after_s = duty->dealt_to_s;
        next_s = duty->dealt_to_s + 1;
    }
    if (!duty->has_next || next_s < duty->next_s) {
        plan_after(duty, after_s);
    }
}

/* Another one each time, so that not always the same node is the first; the same for the same firing. FNV-1a. */
static uint64_t jitter_draw(const struct duty *duty)
{
    uint64_t hash = 0xcbf29ce484222325u ^ (uint64_t)duty->firing_s;
    const char *const texts[] = {duty->holder, " ", duty->schedule};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        for (const char *at = texts[i]; *at != 0; at++) {
            hash = (hash ^ (unsigned char)*at) * 0x100000001b3u;
        }
    }
    hash ^= hash >> 32; /* the lowest bits alone depend on little */
    uint64_t most_ms = duty->job->jitter_ms;
    uint64_t next_ms = duty->has_next ? (uint64_t)(duty->next_s - duty->firing_s) * SECOND_MS : UINT64_MAX;
    most_ms = most_ms < next_ms ? most_ms : next_ms - 1; /* the next firing would take its place */
    return hash % (most_ms + 1);
}

/* The last moment at which the firing may start: while estimate and margin fit into the window, to the second; without a
 * window until the next firing. */
static int64_t last_start_ms(const struct duty *duty)
{
    const struct config_job *job = duty->job;
    int64_t planned_ms = duty->firing_s * SECOND_MS;
    int64_t next_ms = duty->has_next ? duty->next_s * SECOND_MS : INT64_MAX;
    return job->window_ms == 0 ? next_ms : planned_ms + (int64_t)(job->window_ms - job->needs_ms) + SECOND_MS - 1;
}

/* ---- what is due ---- */

/* Moves on to the next firing, and decides about the last one that was due. */
static enum duty_step take_due(struct duty *duty, const struct moment *now, struct duty_skip *skip)
{
    if (duty->state == DUTY_WAITING) {
        duty->state = DUTY_IDLE;
        *skip = (struct duty_skip){duty->in_vain > 0 ? SKIP_UNAVAILABLE : SKIP_WINDOW_OVER, duty->firing_s};
        return DUTY_SKIP;
    }
    int64_t due_s = duty->next_s;
    (void)timetable_latest(&duty->job->timetable, duty->next_s - 1, now->wall_ms / SECOND_MS, &due_s);
    bool follows = duty->dealt_to_s != 0 && duty->next_s > duty->dealt_to_s && due_s == duty->next_s;
    duty->dealt_from_s = follows ? duty->dealt_from_s : due_s;
    duty->dealt_to_s = due_s;
    plan_after(duty, due_s);
    bool is_late = now->wall_ms - now->forward_ms - due_s * SECOND_MS > DUTY_LATE_MS;
    if (duty->state == DUTY_RUNNING || (is_late && !duty->job->makes_up)) {
        *skip = (struct duty_skip){duty->state == DUTY_RUNNING ? SKIP_STILL_RUNNING : SKIP_MISSED, due_s};
        return DUTY_SKIP;
    }
    duty->state = DUTY_WAITING;
    duty->firing_s = due_s;
    duty->in_vain = 0;
    duty->key[0] = 0;
    duty->start_at_ms = now->boot_ms + jitter_draw(duty);
    return DUTY_NOTHING;
}

enum duty_step duty_next(struct duty *duty, const struct moment *now, struct duty_skip *skip)
{
    if (duty->job == NULL) {
        return DUTY_NOTHING;
    }
    if (duty->has_next && duty->next_s * SECOND_MS <= now->wall_ms && take_due(duty, now, skip) == DUTY_SKIP) {
        duty->skips[skip->reason]++;
        return DUTY_SKIP;
    }
    if (duty->state != DUTY_WAITING || duty->start_at_ms > now->boot_ms) {
        return DUTY_NOTHING;
    }
    if (now->wall_ms > last_start_ms(duty)) {
        duty->state = DUTY_IDLE;
        *skip = (struct duty_skip){SKIP_WINDOW_OVER, duty->firing_s};
        duty->skips[skip->reason]++;
        return DUTY_SKIP;
    }
    return DUTY_START;
}

uint64_t duty_wake_ms(const struct duty *duty, const struct moment *now)
{
    uint64_t wake_ms = UINT64_MAX;
    if (duty->job != NULL && duty->has_next) {
        int64_t left_ms = duty->next_s * SECOND_MS - now->wall_ms;
        wake_ms = left_ms > 0 ? (uint64_t)left_ms : 0;
    }
    if (duty->state == DUTY_WAITING) {
        uint64_t left_ms = duty->start_at_ms > now->boot_ms ? duty->start_at_ms - now->boot_ms : 0;
        wake_ms = left_ms < wake_ms ? left_ms : wake_ms;
    }
    return wake_ms;
}

/* ---- the lock ---- */

/* What is left of the window, in whole seconds, so that a start on time has the window's very length. */
uint64_t duty_ttl_ms(const struct duty *duty, const struct moment *now)
{
    const struct config_job *job = duty->job;
    if (job->window_ms == 0) {
        return job->ttl_ms;
    }
    int64_t late_ms = now->wall_ms - duty->firing_s * SECOND_MS;
    uint64_t left_ms = late_ms > 0 ? job->window_ms - (uint64_t)late_ms / SECOND_MS * SECOND_MS : job->window_ms;
    return job->ttl_ms != 0 && job->ttl_ms < left_ms ? job->ttl_ms : left_ms;
}

uint64_t duty_wait_ms(const struct duty *duty, const struct moment *now)
{
    int64_t next_ms = duty->has_next ? duty->next_s * SECOND_MS : INT64_MAX;
    int64_t left_ms = smaller(last_start_ms(duty), next_ms) - now->wall_ms;
    return left_ms > 0 ? (uint64_t)smaller((int64_t)duty->job->wait_ms, left_ms) : 0;
}

/* ---- what became of it ---- */

static void count_run(struct duty *duty, const struct outcome *outcome, int64_t now_s)
{
    duty->runs[outcome->run]++;
    duty->has_run = true;
    duty->last_run = outcome->run;
    duty->last_duration_ms = outcome->duration_ms;
    duty->last_end_s = now_s;
    if (outcome->run == RUN_SUCCEEDED) {
        duty->last_success_s = now_s;
    }
}

bool duty_ended(struct duty *duty, const struct outcome *outcome, const struct moment *now)
{
    duty->state = DUTY_IDLE;
    duty->lacks_service = !outcome->has_run && outcome->skip == SKIP_UNAVAILABLE;
    if (outcome->is_key_used) {
        duty->key[0] = 0;
    }
    if (duty->lacks_service) {
        (void)snprintf(duty->why, sizeof duty->why, "%s", outcome->text);
    }
    if (outcome->has_run) {
        count_run(duty, outcome, now->wall_ms / SECOND_MS);
        return false;
    }
    int64_t left_ms = duty->job != NULL ? last_start_ms(duty) - now->wall_ms : 0;
    if (duty->lacks_service && left_ms > 0) {
        unsigned doublings = duty->in_vain < 5 ? duty->in_vain : 5;
        int64_t pause_ms = smaller(smaller((int64_t)RETRY_FIRST_MS << doublings, RETRY_MOST_MS), left_ms);
        duty->in_vain++;
        duty->state = DUTY_WAITING;
        duty->start_at_ms = now->boot_ms + (uint64_t)pause_ms;
        return true;
    }
    duty->skips[outcome->skip]++;
    return false;
}
