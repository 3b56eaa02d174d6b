/* Computes a schedule's marks (see pools.h). The marks depend only on the schedule and on its host's agents, drain and
 * reboot. They do not depend on the time or on the feature version. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "core/model/ledger.h"
#include "core/store/fleet.h"
#include "core/store/pools.h"

#define RANK_TIME_BITS 44u
static_assert(STAGE_LAST < 1u << (64 - RANK_TIME_BITS), "a stage fits above the time");

/* A schedule has at most two marks of each kind, plus one for each grant and three for each firing in its ledger. */
#define MARKS_MAX (2 * POOL_KINDS + DRAFT_GRANTS + 3 * DRAFT_FIRINGS)

struct marking {
    struct schedule_draft *draft;
    struct pool_entry *entry;
    struct agent_tally agents;
    size_t n;
    struct pool_mark *marks; /* has room for MARKS_MAX */
};

static void mark_if(bool applies, struct marking *marking, struct pool pool, uint64_t value)
{
    if (applies && slice_is_present(pool.name)) {
        CHECK(marking->n < MARKS_MAX);
        marking->marks[marking->n++] = (struct pool_mark){.pool = pool, .value = value, .entry = marking->entry};
    }
}

/* Returns the newest kept run that counts as an attempt, or NULL. Runs that still have a grant are skipped unless
 * `may_be_live`. */
static const struct run_image *last_attempt(const struct schedule_image *image, bool may_be_live)
{
    for (size_t i = image->n_runs; i-- > 0;) {
        if (run_counts(&image->runs[i]) && (may_be_live || !schedule_image_has_grant(image, image->runs[i].token))) {
            return &image->runs[i];
        }
    }
    return nullptr;
}

uint64_t pool_rank_of_stage(uint32_t stage)
{
    return (uint64_t)stage << RANK_TIME_BITS;
}

uint64_t pool_rank(const struct schedule_image *image, uint32_t stage)
{
    const uint64_t latest = (UINT64_C(1) << RANK_TIME_BITS) - 1;
    const struct run_image *run = last_attempt(image, true);
    uint64_t started = run == nullptr ? 0 : run->granted_ms + 1;
    return pool_rank_of_stage(stage) | (started < latest ? started : latest);
}

bool participant_has_failed(const struct schedule_image *image)
{
    const struct run_image *run = last_attempt(image, false);
    return image->rolling.halt.token != 0 ||
           (run != nullptr && !run_closes_occurrence(run) && run->token > image->rolling.waived_token);
}

/* ---- marks for the jobs that depend on this one ---- */

static void mark_verdict(struct marking *marking, struct verdict_query query)
{
    struct schedule_draft *draft = marking->draft;
    const struct slice job = marking->entry->job;
    uint64_t key = query.trigger != 0;
    enum parent_verdict verdict = verdict_on_firing(draft, &query);
    mark_if(true, marking, (struct pool){POOL_PROGRESS, job, key}, pool_progress(query.instant_s, verdict));
    query.omits_paused_host = true;
    bool may_be_pending =
        verdict == PARENT_FROZEN && (draft->image.n_grants > 0 || verdict_on_firing(draft, &query) == PARENT_PENDING);
    mark_if(may_be_pending, marking, (struct pool){POOL_MAYBE_PENDING, job, key}, 0);
}

static void mark_progress(struct marking *marking)
{
    struct schedule_draft *draft = marking->draft;
    const struct slice job = marking->entry->job;
    struct verdict_query query = {.instant_s = verdict_newest_instant_s(draft),
                                  .is_excused = marking->entry->is_drained ||
                                                draft->image.rolling.participation == PARTICIPATION_NONE};
    mark_verdict(marking, query);
    query.trigger = LIMIT_NUMBER_MAX + 1;
    mark_verdict(marking, query);
    uint64_t trigger = verdict_newest_trigger(draft, query.instant_s);
    mark_if(trigger != 0, marking, pool_of(POOL_TRIGGERED, job), LIMIT_NUMBER_MAX - trigger);
}

/* ---- marks for rounds ---- */

/* Whether the other hosts should not wait for a participant to take its turn. `reason` is why the participant's firing
 * has not started so far. The result is true if the host has reported that it won't run the firing or could not start
 * it, or if it was refused the lock because of a pause or a reboot. */
static bool stands_aside(enum firing_reason reason)
{
    return firing_reason_is_decline(reason) || reason == FIRING_REASON_FROZEN || reason == FIRING_REASON_REBOOTING ||
           reason == FIRING_REASON_COULD_NOT_START;
}

/* Adds the marks for the participant's turn in the firing `record`. Returns true if the turn is running, or if it is
 * still to come and the host is neither drained nor absent. A firing that was triggered for this participant alone
 * (`is_solo`) is not a round, so it gets no marks, but the result is computed in the same way. */
static bool mark_turn(struct marking *marking, const struct firing_image *record)
{
    const struct schedule_image *image = &marking->draft->image;
    const struct rolling_image *rolling = &image->rolling;
    const struct slice job = marking->entry->job;
    uint64_t round = firing_round(record);
    uint32_t stage = rolling_stage(rolling);
    bool is_running = record->state == FIRING_RUNNING || record->is_claimed;
    bool is_to_come = firing_is_to_come(record) && !marking->entry->is_drained && !marking->entry->is_absent;
    if (record->is_solo) {
        return is_running || is_to_come;
    }
    mark_if(stage != STAGE_LAST && (is_running || is_to_come), marking, (struct pool){POOL_UNFINISHED, job, round},
            stage);
    if (is_to_come && rolling->constraints.staging == STAGING_REPORTED) {
        mark_if(true, marking, (struct pool){POOL_REPORT, job, round},
                rolling->report.until_s >= record->planned_s ? rolling->report.epoch : 0);
        marking->marks[marking->n - 1].has_attempt = record->attempts > 0;
    }
    mark_if(is_to_come && !stands_aside(record->reason), marking, (struct pool){POOL_WAITING, job, round},
            pool_rank(image, stage));
    return is_running || is_to_come;
}

static int64_t newest_attempt_s(struct schedule_draft *draft, bool needs_success)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (!record->is_ahead && (needs_success ? record->state == FIRING_SUCCEEDED : record->attempts > 0)) {
            return record->planned_s;
        }
    }
    return 0;
}

static void mark_turns(struct marking *marking)
{
    const struct schedule_image *image = &marking->draft->image;
    const struct stage_report *report = &image->rolling.report;
    const struct slice job = marking->entry->job;
    bool is_absent = marking->entry->is_absent;
    uint32_t stage = rolling_stage(&image->rolling);
    marking->entry->has_cursor = image->has_timetable && !is_absent && !marking->entry->is_drained;
    mark_if(marking->entry->has_cursor, marking, pool_of(POOL_CURSOR, job), (uint64_t)image->timetable.next_s);
    uint64_t skipped_round = (uint64_t)image->rolling.skipped_round_s;
    mark_if(skipped_round != 0, marking, (struct pool){POOL_SKIPPED, job, skipped_round}, 0);
    mark_if(report->epoch != 0, marking, pool_of(POOL_EPOCH, job), LIMIT_NUMBER_MAX - report->epoch);
    if (stage != STAGE_LAST) {
        mark_if(is_absent || participant_has_failed(image), marking, pool_of(POOL_FAULT, job), stage);
        mark_if(image->has_success && image->last_success_wall_ms > 0, marking, (struct pool){POOL_SUCCESS, job, stage},
                (uint64_t)image->last_success_wall_ms);
    }
    bool is_unfinished = false;
    for (size_t i = 0; i < image->n_firings; i++) {
        const struct firing_image *record = &image->firings[i];
        if (!firing_is_closed(record) || record->is_claimed) {
            is_unfinished |= mark_turn(marking, record) && !record->is_ahead;
        }
    }
    if (stage != STAGE_LAST) {
        mark_if(is_unfinished, marking, pool_of(POOL_UNFINISHED, job), stage);
        marking->entry->succeeded_s = is_unfinished ? newest_attempt_s(marking->draft, true) : 0;
        marking->entry->attempted_s = marking->entry->is_drained ? newest_attempt_s(marking->draft, false) : 0;
    }
}

/* ---- marks of a participant ---- */

static void mark_constraints(struct marking *marking)
{
    const struct constraints *own = &marking->entry->rolling.constraints;
    const struct agent_tally *agents = &marking->agents;
    bool has_agent = agents->n_up + agents->n_down + agents->n_stopped > 0;
    mark_if(own->pause_ms > 0, marking, pool_of(POOL_TURN_PAUSE_LENGTH, own->job), LIMIT_TTL_MS - own->pause_ms);
    mark_if(own->pause_ms > 0, marking, pool_of(POOL_GROUP_TURN_PAUSE_LENGTH, own->group),
            LIMIT_TTL_MS - own->pause_ms);
    mark_if(own->halts, marking, (struct pool){POOL_HALTING, own->job, own->max_failures_is_percent},
            own->max_failures);
    mark_if(own->staging != STAGING_NONE, marking, pool_of(POOL_STAGED, own->job), 0);
    for (uint64_t key = 0; key <= (has_agent ? 1u : 0u); key++) {
        mark_if(slice_is_present(own->group), marking, (struct pool){POOL_GROUPED, own->job, key}, 0);
        mark_if(slice_is_present(own->after), marking, (struct pool){POOL_DEPENDENT, own->job, key}, 0);
    }
}

static void mark_participant(const struct lock_table *table, struct marking *marking)
{
    struct pool_entry *entry = marking->entry;
    const struct schedule_image *image = &marking->draft->image;
    const struct constraints *own = &entry->rolling.constraints;
    const struct agent_tally agents = marking->agents = agents_tally(table, entry->host, entry->id, (struct slice){0});
    bool is_rebooting = host_is_rebooting(table, entry->host);
    entry->is_drained = drains_find(table, entry->host) != nullptr;
    entry->is_absent = agents.n_up == 0 && agents.n_down + agents.n_stopped > 0 && !entry->is_drained && !is_rebooting;
    mark_if(true, marking, pool_of(POOL_PARTICIPANT, own->job), 0);
    mark_if(true, marking, pool_of(POOL_JOINED, own->job), (uint64_t)entry->rolling.joined_wall_ms);
    mark_if(true, marking, pool_of(POOL_HOST, entry->host), 0);
    mark_if(!entry->is_drained, marking, pool_of(POOL_UNDRAINED, own->job), agents.n_up == 0);
    mark_if(image->has_timetable, marking, pool_of(POOL_TIMED, own->job), 0);
    mark_if(entry->rolling.participation == PARTICIPATION_PLACEHOLDER, marking, pool_of(POOL_PLACEHOLDER, own->job), 0);
    mark_if(entry->is_absent, marking, pool_of(POOL_ABSENT, own->job), agents.n_down == 0);
    mark_if(entry->is_absent && own->halts, marking, pool_of(POOL_GROUP_ABSENT, own->group), agents.n_down == 0);
    mark_if(!entry->is_drained && participant_has_failed(image), marking, pool_of(POOL_FAILED, own->job), 0);
    mark_if(is_rebooting, marking, pool_of(POOL_REBOOTING, own->job), image->n_grants == 0 && !entry->is_drained);
    mark_constraints(marking);
    mark_turns(marking);
}

/* ---- marks of any schedule ---- */

void pool_entry_mark(const struct lock_table *table, struct schedule_draft *draft, struct pool_entry *entry)
{
    const struct rolling_image *rolling = &entry->rolling;
    const struct constraints *own = &rolling->constraints;
    struct pool_mark marks[MARKS_MAX] NOT_ZEROED;
    struct marking marking = {.draft = draft, .entry = entry, .marks = marks};
    entry->has_grant = draft->image.n_grants > 0;
    if (rolling->participation != PARTICIPATION_NONE) {
        mark_participant(table, &marking);
    }
    if (slice_is_present(own->job) && (rolling->participation != PARTICIPATION_NONE || draft->image.n_grants > 0)) {
        mark_if(true, &marking, (struct pool){POOL_PARALLEL, own->job, own->parallel_is_percent}, own->parallel);
        mark_progress(&marking);
    }
    bool awaits_node = false;
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        awaits_node |= draft->grants[i].reboot.obstacle.kind == REBOOT_AWAITS_MISSING_NODE;
        mark_if(true, &marking, pool_of(POOL_GRANT, own->job), draft->grants[i].token);
        if (draft->grants[i].has_reboot) {
            entry->has_reboot = true;
            entry->phase = draft->grants[i].phase;
            entry->phase_wall_ms = draft->grants[i].phase_wall_ms;
        }
    }
    mark_if(true, &marking, pool_of(POOL_NAMED, own->job), 0);
    mark_if(entry->has_reboot, &marking, pool_of(POOL_HOST_REBOOT, entry->host), 0);
    mark_if(rolling->last_reboot.from_ms != 0, &marking, pool_of_last_reboots(),
            (uint64_t)(entry->has_reboot ? REBOOT_UNENDED_MS : rolling->last_reboot.to_ms));
    mark_if(rolling->has_vanished, &marking, pool_of(POOL_HOST_VANISHED, entry->host), 0);
    mark_if(awaits_node, &marking, pool_of(POOL_HOST_MAJORITY, entry->host), 0);
    mark_if(rolling->pause_end_ms != 0, &marking, pool_of(POOL_TURN_PAUSE_END, entry->job), rolling->pause_end_ms);
    mark_if(true, &marking, pool_of(POOL_GROUP_TURN_PAUSE_END, rolling->pause_group), rolling->pause_end_ms);
    mark_if(rolling->halt.token != 0, &marking, pool_of(POOL_HALT, entry->job), 0);
    mark_if(true, &marking, pool_of(POOL_GROUP_HALT, rolling->halt.group), 0);
    mark_if(rolling->halt.token != 0 || entry->is_absent, &marking, pool_of(POOL_OUT, entry->job), 0);
    if (marking.n > 0) {
        entry->n_marks = marking.n;
        entry->marks = malloc(marking.n * sizeof *entry->marks);
        CHECK(entry->marks != nullptr);
        memcpy(entry->marks, marking.marks, marking.n * sizeof *entry->marks);
    }
}
