#include "core/model/constraints.h"

#include "base/check.h"
#include "base/checksum.h"
#include "core/model/fleet.h"

struct slice participant_host(struct slice schedule_id, struct slice job)
{
    if (job.len == 0 || schedule_id.len < job.len + 2 || !slice_begins(schedule_id, job) ||
        schedule_id.base[job.len] != '@') {
        return (struct slice){0};
    }
    return (struct slice){.base = schedule_id.base + job.len + 1, .len = schedule_id.len - job.len - 1};
}

static bool is_name(struct slice name)
{
    return name.len >= 1 && name.len <= LIMIT_NAME_BYTES;
}

static bool parents_are_sound(const struct constraints *constraints, struct slice schedule_id)
{
    size_t n = 0;
    struct slice rest = constraints->after;
    for (struct slice parent; lines_next(&rest, &parent); n++) {
        if (!is_name(parent) || slice_equal(parent, schedule_id) || slice_equal(parent, constraints->job)) {
            return false;
        }
    }
    return rest.len == 0 && n >= 1 && n <= LIMIT_PARENTS;
}

static const char *turn_field_out_of_range(const struct constraints *constraints)
{
    uint32_t most_parallel = constraints->parallel_is_percent ? 100 : LIMIT_JOB_HOSTS;
    bool is_all = constraints->parallel == PARALLEL_ALL && !constraints->parallel_is_percent;
    if (!is_all && (constraints->parallel < 1 || constraints->parallel > most_parallel)) {
        return "parallel";
    }
    uint32_t most_failures = constraints->max_failures_is_percent ? 100 : LIMIT_JOB_HOSTS;
    if (constraints->max_failures > (constraints->halts ? most_failures : 0)) {
        return "max_failures";
    }
    uint32_t last_stage = constraints->staging == STAGING_FIXED ? LIMIT_STAGE : 0;
    return constraints->staging > STAGING_REPORTED || constraints->stage > last_stage ? "stage" : nullptr;
}

const char *constraints_field_out_of_range(const struct constraints *constraints, struct slice schedule_id,
                                           struct slice holder)
{
    bool has_job = slice_is_present(constraints->job);
    if (has_job ? holder.len == 0 || !slice_equal(participant_host(schedule_id, constraints->job), holder)
                : constraints->parallel != 0 || constraints->pause_ms != 0 || constraints->halts ||
                      constraints_need_rounds(constraints)) {
        return "job";
    }
    if (has_job && turn_field_out_of_range(constraints) != nullptr) {
        return turn_field_out_of_range(constraints);
    }
    if (constraints->pause_ms > LIMIT_TTL_MS) {
        return "pause_ms";
    }
    if (slice_is_present(constraints->group) && !is_name(constraints->group)) {
        return "group";
    }
    return slice_is_present(constraints->after) && !parents_are_sound(constraints, schedule_id) ? "after" : nullptr;
}

bool constraints_equal(const struct constraints *a, const struct constraints *b)
{
    return slice_equal(a->job, b->job) && slice_equal(a->group, b->group) && slice_equal(a->after, b->after) &&
           a->pause_ms == b->pause_ms && a->parallel == b->parallel && a->halts == b->halts &&
           a->parallel_is_percent == b->parallel_is_percent && a->max_failures == b->max_failures &&
           a->max_failures_is_percent == b->max_failures_is_percent && a->reboots == b->reboots &&
           a->staging == b->staging && a->stage == b->stage;
}

uint64_t constraints_hash_shared(const struct constraints *constraints)
{
    const uint64_t numbers[] = {constraints->parallel,     constraints->parallel_is_percent,
                                constraints->max_failures, constraints->max_failures_is_percent,
                                constraints->pause_ms,     constraints->halts};
    return checksum_64_seeded(constraints->after.base, constraints->after.len, checksum_64(numbers, sizeof numbers));
}

uint32_t constraints_hash(const struct constraints *constraints)
{
    if (constraints_are_empty(constraints) || slice_is_present(constraints->job)) {
        return 0;
    }
    uint64_t of_group = checksum_64(constraints->group.base, constraints->group.len);
    return (uint32_t)checksum_64_seeded(constraints->after.base, constraints->after.len, of_group) | 1;
}

uint32_t rolling_stage(const struct rolling_image *rolling)
{
    if (rolling->constraints.staging == STAGING_FIXED) {
        return rolling->constraints.stage;
    }
    bool has_report = rolling->constraints.staging == STAGING_REPORTED && rolling->report.epoch != 0;
    return has_report ? rolling->report.stage : STAGE_LAST;
}

size_t rolling_text_bytes(const struct rolling_image *rolling)
{
    const struct slice *texts[] = ROLLING_TEXTS(rolling);
    size_t bytes = 0;
    for (size_t i = 0; i < _Countof(texts); i++) {
        bytes += texts[i]->len;
    }
    return bytes;
}
