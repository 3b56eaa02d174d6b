/* Generates jobs with random combinations of keys, and writes them as YAML. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "fleet.h"

#define WEEK_MS           (7 * DAY_MS)
#define VERIFY_TIMEOUT_MS (15 * MINUTE_MS) /* the default */

enum { GROUPS = 2, PATCHING_JOBS = 4 };

static int64_t whole_seconds(int64_t ms)
{
    return MAX(ms / SECOND_MS, 1) * SECOND_MS;
}

/* Returns a random duration with a chance of `percent`, and otherwise 0. */
static int64_t draw_optional(unsigned percent, int64_t least_ms, int64_t most_ms)
{
    return chance(percent) ? whole_seconds(draw_span(least_ms, MAX(most_ms, least_ms))) : 0;
}

/* Most jobs fire on the hour, so that their runs coincide. Even an infrequent job gets a firing in the period with
 * faults. */
static void timetable_draw(struct job_spec *spec)
{
    static const int hours[] = {1, 1, 1, 1, 1, 2, 2, 2, 3, 4, 6, 12, 24, 24, 7 * 24};
    int64_t step_ms = chance(60) ? HOUR_MS : 5 * MINUTE_MS;
    int64_t at_ms = (draw(os_now_ms(), MAX(fleet.calm_ms, os_now_ms())) / step_ms + 1) * step_ms;
    spec->period_ms = chance(8) ? 0 : hours[draw(0, _Countof(hours) - 1)] * HOUR_MS;
    spec->offset_ms = spec->period_ms != 0 ? at_ms % spec->period_ms : chance(60) ? at_ms : NEVER;
}

/* The estimate must fit into the default window of `@at`, which is an hour. */
static void times_draw(struct job_plan *plan)
{
    struct job_spec *spec = &plan->spec;
    int64_t room_ms = spec->period_ms != 0 ? MIN(spec->period_ms, 8 * HOUR_MS) : 2 * HOUR_MS;
    plan->usual_ms = draw_span(5 * SECOND_MS, MIN(room_ms / 5, 40 * MINUTE_MS));
    spec->estimate_ms = chance(60) ? whole_seconds(plan->usual_ms * draw(10, 15) / 10) : 0;
    int64_t window_ms = whole_seconds(room_ms * draw(10, 90) / 100);
    spec->window_ms = chance(65) ? MAX(window_ms, spec->estimate_ms + 5 * MINUTE_MS) : 0;
    spec->ttl_ms = chance(50) ? spec->estimate_ms + whole_seconds(draw(40 * SECOND_MS, 5 * MINUTE_MS)) : 0;
    spec->runs_misfire = spec->window_ms != 0 && chance(25);
    spec->attempts = chance(35) ? (int)draw(2, 3) : 1;
    spec->retry_delay_ms = draw_optional(spec->attempts > 1 ? 50 : 0, 5 * SECOND_MS, 5 * MINUTE_MS);
    spec->max_runtime_ms = draw_optional(20, 2 * plan->usual_ms, 8 * plan->usual_ms);
    spec->jitter_ms = draw_optional(15, SECOND_MS, MINUTE_MS);
    spec->wait_ms = draw_optional(20, 10 * SECOND_MS, 20 * MINUTE_MS);
    spec->skips_if_blocked = spec->window_ms != 0 && chance(20);
    spec->drain_ms = draw_optional(40, 10 * SECOND_MS, 30 * MINUTE_MS);
    int64_t gap_ms = spec->period_ms != 0 ? spec->period_ms : 3 * HOUR_MS;
    spec->expected_every_ms = draw_optional(20, 2 * gap_ms, 4 * gap_ms);
}

/* Whether the job fires more than once an hour. times_draw() can't draw a window and an estimate for so short a
 * period. */
static bool spec_is_frequent(const struct job_spec *spec)
{
    return spec->period_ms != 0 && spec->period_ms < HOUR_MS;
}

static void parents_draw(struct job_spec *spec, int job)
{
    for (int tries = job > 0 && chance(35) ? (int)draw(1, 4) / 4 + 1 : 0; tries > 0; tries--) {
        int parent = (int)draw(0, job - 1);
        const struct job_spec *other = &fleet.jobs[parent].spec;
        if (!other->is_listed || spec_is_frequent(other) || (spec->parent_count > 0 && spec->parents[0] == parent)) {
            continue;
        }
        if (spec->parent_count == 0 && other->offset_ms > (other->period_ms == 0 ? os_now_ms() : -1) && chance(60)) {
            spec->period_ms = other->period_ms;
            spec->offset_ms = other->offset_ms;
        }
        spec->parents[spec->parent_count++] = parent;
    }
}

static struct share share_draw(int most)
{
    return chance(40) ? (struct share){.amount = (int)draw(20, 75), .is_percent = true}
                      : (struct share){.amount = (int)draw(1, most)};
}

/* Draws one of three layouts: a canary that goes first, a leader that goes last, or zones. Sometimes a host has no
 * stage. */
static void stages_draw(struct job_plan *plan)
{
    int special = (int)draw(0, fleet.options.hosts - 1);
    int special_stage = chance(50) ? 0 : 2;
    bool has_zones = chance(35);
    plan->spec.stage_key = chance(40) ? STAGE_KEY_NUMBER : STAGE_KEY_COMMAND;
    for (int host = 0; host < MACHINES_MAX; host++) {
        int stage = has_zones ? (int)draw(0, STAGES_MAX - 1) : host == special ? special_stage : 1;
        plan->stages[host] = chance(8) ? NONE : stage;
    }
}

void job_swap_stages(void *arg)
{
    struct job_plan *plan = arg;
    int *first = &plan->stages[draw(0, fleet.journal.machine_count - 1)];
    int *second = &plan->stages[draw(0, fleet.journal.machine_count - 1)];
    int stage = *first;
    if (*first != NONE && *second != NONE) {
        *first = *second;
        *second = stage;
    }
}

static void rolling_draw(struct job_plan *plan)
{
    struct job_spec *spec = &plan->spec;
    spec->is_rolling = true;
    spec->parallel = chance(55) ? spec->parallel : chance(70) ? share_draw(2) : (struct share){.amount = PARALLEL_ALL};
    spec->pause_ms = draw_optional(30, 5 * SECOND_MS, 3 * MINUTE_MS);
    spec->stops_on_error = chance(75);
    spec->max_failures = spec->stops_on_error && chance(30) ? share_draw(2) : (struct share){0};
    spec->has_reboot_if = chance(20);
    if (chance(40)) {
        stages_draw(plan);
    }
}

static void job_draw(int job)
{
    struct job_spec *spec = &fleet.jobs[job].spec;
    timetable_draw(spec);
    parents_draw(spec, job);
    times_draw(&fleet.jobs[job]);
    if (chance(45)) {
        rolling_draw(&fleet.jobs[job]);
    }
    spec->group = chance(20) ? (int)draw(1, GROUPS) : 0;
    spec->allows_overlap = !spec->is_rolling && spec->group == 0 && spec->parent_count == 0 && chance(10);
    spec->reports_output = chance(60);
    spec->has_only_if = chance(20);
    spec->has_skip_if = chance(15);
    spec->has_limit = chance(20);
    spec->has_verify = chance(spec->has_reboot_if ? 70 : 20);
    spec->verify_timeout_ms = chance(60) ? whole_seconds(draw(2 * MINUTE_MS, 20 * MINUTE_MS)) : VERIFY_TIMEOUT_MS;
}

/* ---- the first jobs of a patching fleet, which avoid most keys that could make them miss a firing ---- */

static void patch_draw(struct job_plan *plan)
{
    struct job_spec *spec = &plan->spec;
    plan->usual_ms = draw_span(20 * SECOND_MS, 3 * MINUTE_MS);
    spec->period_ms = HOUR_MS;
    spec->window_ms = chance(70) ? 55 * MINUTE_MS : 0;
    spec->estimate_ms = draw_optional(40, 4 * MINUTE_MS, 20 * MINUTE_MS);
    spec->parallel.amount = (int)draw(1, 2);
    spec->has_reboot_if = true;
    spec->has_verify = chance(70);
    spec->verify_timeout_ms = draw(6, 15) * MINUTE_MS;
}

/* A long job that is running when the hourly reboots begin, or comes due during them. */
static void backup_draw(struct job_plan *plan)
{
    plan->usual_ms = draw(3, 25) * MINUTE_MS;
    plan->spec.period_ms = draw(1, 2) * HOUR_MS;
    plan->spec.offset_ms = draw(57, 66) * MINUTE_MS % HOUR_MS;
    plan->spec.is_rolling = chance(80);
}

static void frequent_draw(struct job_plan *plan)
{
    plan->usual_ms = draw(2, 30) * SECOND_MS;
    plan->spec.period_ms = draw(1, 4) * MINUTE_MS;
}

static void patching_job_draw(int job)
{
    static void (*const draws[PATCHING_JOBS])(struct job_plan *) = {patch_draw, backup_draw, frequent_draw, patch_draw};
    struct job_spec *spec = &fleet.jobs[job].spec;
    spec->attempts = 1;
    spec->is_rolling = true;
    spec->parallel.amount = PARALLEL_ALL;
    draws[job](&fleet.jobs[job]);
    spec->stops_on_error = spec->is_rolling && chance(60);
}

/* ---- the fleet's jobs ---- */

bool job_is_fixed(int job)
{
    return fleet.options.is_patching && job < PATCHING_JOBS;
}

int job_add(void)
{
    int job = fleet.journal.job_count;
    if (job == JOBS_MAX) {
        return NONE;
    }
    struct job_spec *spec = &fleet.jobs[job].spec;
    *spec = (struct job_spec){.is_listed = true, .parallel.amount = 1};
    if (job_is_fixed(job)) {
        patching_job_draw(job);
    } else {
        job_draw(job);
    }
    (void)snprintf(fleet.journal.jobs[job], NAME_BYTES, "%s-%02d", spec->is_rolling ? "each" : "once", job % 100);
    fleet.journal.job_count++;
    return job;
}

void job_redraw(int job)
{
    if (chance(40)) {
        timetable_draw(&fleet.jobs[job].spec);
    }
    times_draw(&fleet.jobs[job]);
}

void job_redraw_turns(int job)
{
    struct job_spec *spec = &fleet.jobs[job].spec;
    if (chance(50)) {
        spec->parallel = share_draw(3);
    } else {
        spec->stops_on_error = !spec->stops_on_error;
        spec->max_failures = (struct share){0};
    }
}

void jobs_draw(void)
{
    fleet.limit = (int)draw(1, 2);
    fleet.forget_after_ms = (chance(50) ? 1 : draw(2, 7)) * DAY_MS;
    for (int i = 0; i < fleet.options.jobs; i++) {
        (void)job_add();
    }
}

int job_find(const char *name, size_t len)
{
    for (int job = 0; job < fleet.journal.job_count; job++) {
        if (strlen(fleet.journal.jobs[job]) == len && memcmp(fleet.journal.jobs[job], name, len) == 0) {
            return job;
        }
    }
    return NONE;
}

bool job_has_parent(int job, int parent)
{
    const struct job_spec *spec = &fleet.jobs[job].spec;
    for (int i = 0; spec->is_listed && i < spec->parent_count; i++) {
        if (spec->parents[i] == parent) {
            return true;
        }
    }
    return false;
}

int64_t job_previous_firing_ms(const struct job_spec *spec, int64_t at_ms)
{
    return spec->period_ms != 0 ? at_ms - (at_ms - spec->offset_ms) % spec->period_ms : NEVER;
}

/* ---- YAML ---- */

static void cron_render(struct buffer *text, const struct job_spec *spec)
{
    struct tm at;
    char time[TIME_BYTES];
    if (spec->period_ms == 0) {
        bool is_manual = spec->offset_ms == NEVER;
        buffer_printf(text, "%s%.16s", is_manual ? "@manual" : "@at ",
                      is_manual ? "" : journal_format_time(spec->offset_ms, time));
        return;
    }
    CHECK(gmtime_r(&(time_t){spec->offset_ms / SECOND_MS}, &at) != nullptr);
    if (spec->period_ms == WEEK_MS) {
        buffer_printf(text, "%d %d * * %d", at.tm_min, at.tm_hour, at.tm_wday);
    } else if (spec->period_ms == DAY_MS) {
        buffer_printf(text, "%d %d * * *", at.tm_min, at.tm_hour);
    } else if (spec_is_frequent(spec)) {
        buffer_printf(text, "*/%d * * * *", (int)(spec->period_ms / MINUTE_MS));
    } else {
        buffer_printf(text, "%d %d-23/%d * * *", at.tm_min, at.tm_hour, (int)(spec->period_ms / HOUR_MS));
    }
}

static void duration_render(struct buffer *text, const char *key, int64_t ms)
{
    if (ms != 0) {
        buffer_printf(text, ", %s: %" PRId64 "s", key, ms / SECOND_MS);
    }
}

static void key_render(struct buffer *text, bool is_set, const char *key)
{
    if (is_set) {
        buffer_printf(text, ", %s", key);
    }
}

static void share_render(struct buffer *text, const char *key, struct share share)
{
    if (share.amount == PARALLEL_ALL) {
        buffer_printf(text, ", %s: all", key);
    } else if (share.amount != 0) {
        buffer_printf(text, ", %s: %d%s", key, share.amount, share.is_percent ? "%" : "");
    }
}

static void constraints_render(struct buffer *text, const struct job_spec *spec)
{
    if (spec->is_rolling) {
        buffer_printf(text, ", hosts: each, on_error: %s", spec->stops_on_error ? "stop" : "continue");
        share_render(text, "parallel", spec->parallel);
        share_render(text, "max_failures", spec->max_failures);
        duration_render(text, "pause", spec->pause_ms);
    }
    if (spec->stage_key == STAGE_KEY_NUMBER) {
        buffer_printf(text, ", stage: %d", spec->stage);
    }
    key_render(text, spec->stage_key == STAGE_KEY_COMMAND, "stage: [" OS_PROGRAMS "stage]");
    if (spec->group != 0) {
        buffer_printf(text, ", group: group-%d", spec->group);
    }
    for (int i = 0; i < spec->parent_count; i++) {
        buffer_printf(text, "%s%s%s", i == 0 ? ", after: [" : ", ", fleet.journal.jobs[spec->parents[i]],
                      i + 1 == spec->parent_count ? "]" : "");
    }
}

void job_render(struct buffer *text, const struct job_spec *spec, const char *name)
{
    buffer_printf(text, "schedule: %s, cron: \"", name);
    cron_render(text, spec);
    buffer_printf(text, "\", attempts: %d", spec->attempts);
    duration_render(text, "window", spec->window_ms);
    duration_render(text, "estimate", spec->estimate_ms);
    duration_render(text, "ttl", spec->ttl_ms);
    duration_render(text, "retry_delay", spec->retry_delay_ms);
    duration_render(text, "max_runtime", spec->max_runtime_ms);
    duration_render(text, "jitter", spec->jitter_ms);
    duration_render(text, "wait", spec->wait_ms);
    duration_render(text, "drain", spec->drain_ms);
    duration_render(text, "expected_every", spec->expected_every_ms);
    constraints_render(text, spec);
    key_render(text, spec->allows_overlap, "overlap: allow");
    key_render(text, spec->skips_if_blocked, "if_blocked: skip");
    key_render(text, spec->runs_misfire, "misfire: run");
    key_render(text, spec->reports_output, "report_output: true");
    key_render(text, spec->has_limit, "limit: heavy");
    key_render(text, spec->has_only_if, "only_if: [" OS_PROGRAMS "only_if]");
    key_render(text, spec->has_skip_if, "skip_if: [" OS_PROGRAMS "skip_if]");
    key_render(text, spec->has_verify, "verify: [" OS_PROGRAMS "verify]");
    key_render(text, spec->has_reboot_if,
               "reboot_if: [" OS_PROGRAMS "reboot_if], reboot_command: [" OS_PROGRAMS "reboot]");
    if ((spec->has_verify || spec->has_reboot_if) && spec->verify_timeout_ms != VERIFY_TIMEOUT_MS) {
        duration_render(text, "verify_timeout", spec->verify_timeout_ms);
    }
}

void job_file_render(struct buffer *text, const struct job_file *file)
{
    buffer_printf(text,
                  "name: agent\nlisten: off\nlog_level: %s\nlimits: {heavy: %d}\nforget_after: %" PRId64 "s\njobs: [\n",
                  fleet.options.is_verbose ? "debug" : "error", file->limit, file->forget_after_ms / SECOND_MS);
    for (int job = 0; job < JOBS_MAX; job++) {
        if (file->jobs[job].is_listed) {
            buffer_printf(text, "  {");
            job_render(text, &file->jobs[job], fleet.journal.jobs[job]);
            buffer_printf(text, ", command: [" OS_PROGRAMS "%s]},\n", fleet.journal.jobs[job]);
        }
    }
    buffer_printf(text, "%s]\n",
                  file->has_typo ? "  {schedule: typo, cron: \"0 3 * * *\", program: [/bin/true]}\n" : "");
}
