#include "agent/job_state.h"

#include <stdio.h>

enum { RETRY_FIRST_MS = 1000, RETRY_MOST_MS = 30000, SECOND_MS = 1000 };

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void plan_after(struct job_state *job_state, int64_t after_s)
{
    job_state->has_next = timetable_next(&job_state->job->timetable, after_s, &job_state->next_s);
}

void job_state_begin(struct job_state *job_state, const struct moment *now)
{
    int64_t back_ms = job_state->job->makes_up ? (int64_t)job_state->job->window_ms : 0;
    back_ms = back_ms > JOB_STATE_LATE_MS ? back_ms : JOB_STATE_LATE_MS;
    plan_after(job_state, (now->wall_ms - back_ms) / SECOND_MS);
}

void job_state_plan(struct job_state *job_state, const struct moment *now)
{
    plan_after(job_state, now->wall_ms / SECOND_MS);
}

void job_state_set_back(struct job_state *job_state, const struct moment *now)
{
    int64_t after_s = now->wall_ms / SECOND_MS;
    int64_t next_s;
    if (!timetable_next(&job_state->job->timetable, after_s, &next_s)) {
        return;
    }
    if (next_s >= job_state->dealt_from_s && next_s <= job_state->dealt_to_s) {
        after_s = job_state->dealt_to_s;
        next_s = job_state->dealt_to_s + 1;
    }
    if (!job_state->has_next || next_s < job_state->next_s) {
        plan_after(job_state, after_s);
    }
}

/* Another one each time, so that not always the same node is the first; the same for the same firing. FNV-1a. */
static uint64_t jitter_draw(const struct job_state *job_state)
{
    uint64_t hash = 0xcbf29ce484222325u ^ (uint64_t)job_state->firing_s;
    const char *const texts[] = {job_state->holder, " ", job_state->schedule};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        for (const char *at = texts[i]; *at != 0; at++) {
            hash = (hash ^ (unsigned char)*at) * 0x100000001b3u;
        }
    }
    hash ^= hash >> 32; /* the lowest bits alone depend on little */
    uint64_t most_ms = job_state->job->jitter_ms;
    uint64_t next_ms =
        job_state->has_next ? (uint64_t)(job_state->next_s - job_state->firing_s) * SECOND_MS : UINT64_MAX;
    most_ms = most_ms < next_ms ? most_ms : next_ms - 1; /* the next firing would take its place */
    return hash % (most_ms + 1);
}

/* The last moment at which the firing may start: while estimate and margin fit into the window, to the second; without a
 * window until the next firing. */
static int64_t last_start_ms(const struct job_state *job_state)
{
    const struct config_job *job = job_state->job;
    int64_t planned_ms = job_state->firing_s * SECOND_MS;
    int64_t next_ms = job_state->has_next ? job_state->next_s * SECOND_MS : INT64_MAX;
    return job->window_ms == 0 ? next_ms : planned_ms + (int64_t)(job->window_ms - job->needs_ms) + SECOND_MS - 1;
}

/* ---- what is due ---- */

/* Moves on to the next firing, and decides about the last one that was due. */
static enum job_state_step take_due(struct job_state *job_state, const struct moment *now, struct job_state_skip *skip)
{
    if (job_state->phase == JOB_STATE_WAITING) {
        job_state->phase = JOB_STATE_IDLE;
        *skip =
            (struct job_state_skip){job_state->in_vain > 0 ? SKIP_UNAVAILABLE : SKIP_WINDOW_OVER, job_state->firing_s};
        return JOB_STATE_SKIP;
    }
    int64_t due_s = job_state->next_s;
    (void)timetable_latest(&job_state->job->timetable, job_state->next_s - 1, now->wall_ms / SECOND_MS, &due_s);
    bool follows =
        job_state->dealt_to_s != 0 && job_state->next_s > job_state->dealt_to_s && due_s == job_state->next_s;
    job_state->dealt_from_s = follows ? job_state->dealt_from_s : due_s;
    job_state->dealt_to_s = due_s;
    plan_after(job_state, due_s);
    bool is_late = now->wall_ms - now->forward_ms - due_s * SECOND_MS > JOB_STATE_LATE_MS;
    if (job_state->phase == JOB_STATE_RUNNING || (is_late && !job_state->job->makes_up)) {
        *skip =
            (struct job_state_skip){job_state->phase == JOB_STATE_RUNNING ? SKIP_STILL_RUNNING : SKIP_MISSED, due_s};
        return JOB_STATE_SKIP;
    }
    job_state->phase = JOB_STATE_WAITING;
    job_state->firing_s = due_s;
    job_state->in_vain = 0;
    job_state->key[0] = 0;
    job_state->start_at_ms = now->boot_ms + jitter_draw(job_state);
    return JOB_STATE_NOTHING;
}

enum job_state_step job_state_next(struct job_state *job_state, const struct moment *now, struct job_state_skip *skip)
{
    if (job_state->job == NULL) {
        return JOB_STATE_NOTHING;
    }
    if (job_state->has_next && job_state->next_s * SECOND_MS <= now->wall_ms &&
        take_due(job_state, now, skip) == JOB_STATE_SKIP) {
        job_state->skips[skip->reason]++;
        return JOB_STATE_SKIP;
    }
    if (job_state->phase != JOB_STATE_WAITING || job_state->start_at_ms > now->boot_ms) {
        return JOB_STATE_NOTHING;
    }
    if (now->wall_ms > last_start_ms(job_state)) {
        job_state->phase = JOB_STATE_IDLE;
        *skip = (struct job_state_skip){SKIP_WINDOW_OVER, job_state->firing_s};
        job_state->skips[skip->reason]++;
        return JOB_STATE_SKIP;
    }
    return JOB_STATE_START;
}

uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now)
{
    uint64_t wake_ms = UINT64_MAX;
    if (job_state->job != NULL && job_state->has_next) {
        int64_t left_ms = job_state->next_s * SECOND_MS - now->wall_ms;
        wake_ms = left_ms > 0 ? (uint64_t)left_ms : 0;
    }
    if (job_state->phase == JOB_STATE_WAITING) {
        uint64_t left_ms = job_state->start_at_ms > now->boot_ms ? job_state->start_at_ms - now->boot_ms : 0;
        wake_ms = left_ms < wake_ms ? left_ms : wake_ms;
    }
    return wake_ms;
}

/* ---- the lock ---- */

/* What is left of the window, in whole seconds, so that a start on time has the window's very length. */
uint64_t job_state_ttl_ms(const struct job_state *job_state, const struct moment *now)
{
    const struct config_job *job = job_state->job;
    if (job->window_ms == 0) {
        return job->ttl_ms;
    }
    int64_t late_ms = now->wall_ms - job_state->firing_s * SECOND_MS;
    uint64_t left_ms = late_ms > 0 ? job->window_ms - (uint64_t)late_ms / SECOND_MS * SECOND_MS : job->window_ms;
    return job->ttl_ms != 0 && job->ttl_ms < left_ms ? job->ttl_ms : left_ms;
}

uint64_t job_state_wait_ms(const struct job_state *job_state, const struct moment *now)
{
    int64_t next_ms = job_state->has_next ? job_state->next_s * SECOND_MS : INT64_MAX;
    int64_t left_ms = smaller(last_start_ms(job_state), next_ms) - now->wall_ms;
    return left_ms > 0 ? (uint64_t)smaller((int64_t)job_state->job->wait_ms, left_ms) : 0;
}

/* ---- what became of it ---- */

static void count_run(struct job_state *job_state, const struct outcome *outcome, int64_t now_s)
{
    job_state->runs[outcome->run]++;
    job_state->has_run = true;
    job_state->last_run = outcome->run;
    job_state->last_duration_ms = outcome->duration_ms;
    job_state->last_end_s = now_s;
    if (outcome->run == RUN_SUCCEEDED) {
        job_state->last_success_s = now_s;
    }
}

bool job_state_ended(struct job_state *job_state, const struct outcome *outcome, const struct moment *now)
{
    job_state->phase = JOB_STATE_IDLE;
    job_state->lacks_service = !outcome->has_run && outcome->skip == SKIP_UNAVAILABLE;
    if (outcome->is_key_used) {
        job_state->key[0] = 0;
    }
    if (job_state->lacks_service) {
        (void)snprintf(job_state->why, sizeof job_state->why, "%s", outcome->text);
    }
    if (outcome->has_run) {
        count_run(job_state, outcome, now->wall_ms / SECOND_MS);
        return false;
    }
    int64_t left_ms = job_state->job != NULL ? last_start_ms(job_state) - now->wall_ms : 0;
    if (job_state->lacks_service && left_ms > 0) {
        unsigned doublings = job_state->in_vain < 5 ? job_state->in_vain : 5;
        int64_t pause_ms = smaller(smaller((int64_t)RETRY_FIRST_MS << doublings, RETRY_MOST_MS), left_ms);
        job_state->in_vain++;
        job_state->phase = JOB_STATE_WAITING;
        job_state->start_at_ms = now->boot_ms + (uint64_t)pause_ms;
        return true;
    }
    job_state->skips[outcome->skip]++;
    return false;
}
