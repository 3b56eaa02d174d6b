/* The firings that came due, by the timetables and the operator's triggers, and what became of each. */
#include <stdlib.h>

#include "history.h"

int firing_find_turn(const struct firing *firing, int host)
{
    return firing->spec->is_rolling ? host : 0;
}

int64_t spec_find_window(const struct job_spec *spec, struct firing_id id)
{
    if (spec->window_ms > 0) {
        return spec->window_ms;
    }
    return id.trigger == 0 && spec->period_ms > 0 ? spec->period_ms : HOUR_MS;
}

bool spec_has_window(const struct job_spec *spec)
{
    bool is_at = spec->period_ms == 0 && spec->offset_ms != NEVER; /* an `@at` job has a default `window` of an hour */
    return spec->window_ms > 0 || is_at;
}

bool spec_waits_for_window(const struct job_spec *spec)
{
    return spec_has_window(spec) && !spec->skips_if_blocked;
}

int64_t spec_find_on_time(const struct job_spec *spec)
{
    return ON_TIME_MS + spec->jitter_ms + spec->wait_ms;
}

int64_t firing_find_last_start(const struct firing *firing)
{
    return firing->closes_ms - firing->spec->estimate_ms - MARGIN_MS;
}

bool firing_reruns_older(const struct firing *later, const struct firing *firing)
{
    const struct job_spec *spec = firing->spec;
    if (later->rerun_ms == 0) {
        return false;
    }
    return spec->period_ms > 0 ? later->rerun_ms + spec->period_ms <= firing->due_ms
                               : later->rerun_ms < spec->offset_ms;
}

int64_t turn_find_end(const struct firing *firing, int index)
{
    const struct turn *turn = &firing->turns[index];
    bool is_over = turn->attempts >= firing->spec->attempts || turn->recorded_ms <= turn->unlocked_ms;
    return is_over ? turn->unlocked_ms : time_max(turn->unlocked_ms, firing->closes_ms);
}

size_t job_count_firings(const struct job *job, int64_t until_ms)
{
    size_t low = 0;
    size_t high = job->firing_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (job->firings[middle].due_ms > until_ms) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

/* Excuse: no-member. */
static void job_add_firing(struct history *history, struct firing firing)
{
    const struct job_spec *spec = firing.spec;
    struct job *job = &history->jobs[firing.job];
    firing.closes_ms = firing.due_ms + spec_find_window(spec, firing.id);
    firing.settled_until_ms = spans_find_end(job->settled, firing.due_ms);
    for (int i = 0; i < MACHINES_MAX; i++) {
        firing.turns[i] = (struct turn){.granted_ms = NEVER,
                                        .succeeded_ms = NEVER,
                                        .recorded_ms = NEVER,
                                        .cancelled_ms = NEVER,
                                        .shared_ms = NEVER};
    }
    for (int host = 0; host < history->journal->machine_count; host++) {
        const struct fact *listed = &job->members[host].listed;
        struct turn *turn = &firing.turns[firing_find_turn(&firing, host)];
        if (firing.target == NONE || firing.target == host) {
            turn->is_possible |= spans_touch(listed->possibly, firing.due_ms, firing.closes_ms);
            turn->is_owed |= spans_contain(listed->surely, firing.due_ms);
        }
    }
    job->firings = arena_grow(history->arena, job->firings, job->firing_count, sizeof firing);
    job->firings[job->firing_count++] = firing;
}

int64_t spec_find_planned(const struct job_spec *spec, int64_t at_ms)
{
    if (spec->period_ms == 0) {
        return spec->offset_ms >= at_ms ? spec->offset_ms : NEVER;
    }
    int64_t remainder_ms = (spec->offset_ms - at_ms) % spec->period_ms;
    return at_ms + (remainder_ms < 0 ? remainder_ms + spec->period_ms : remainder_ms);
}

static void job_add_planned(struct history *history, int job, const struct version *version)
{
    for (size_t i = 0; i < version->settled.count; i++) {
        struct span span = version->settled.items[i];
        int64_t due_ms = spec_find_planned(version->spec, span.from_ms);
        for (; due_ms < time_min(span.to_ms, history->journal->end_ms);
             due_ms = spec_find_planned(version->spec, due_ms + 1)) {
            job_add_firing(history, (struct firing){.job = job,
                                                    .spec = version->spec,
                                                    .id.planned_ms = due_ms,
                                                    .due_ms = due_ms,
                                                    .began_ms = due_ms,
                                                    .target = NONE});
        }
    }
}

static void job_add_trigger(struct history *history, const struct action *action)
{
    const struct job_spec *spec = job_find_spec(&history->jobs[action->job], action->began_ms, action->began_ms);
    if (spec != nullptr && action->trigger != 0) {
        int target = action->machine == NONE ? NONE : history->machines[action->machine].host;
        job_add_firing(history, (struct firing){.job = action->job,
                                                .spec = spec,
                                                .id.trigger = action->trigger,
                                                .due_ms = action->began_ms,
                                                .began_ms = action->began_ms,
                                                .is_for_remaining = action->is_for_remaining,
                                                .rerun_ms = action->rerun_ms,
                                                .target = target});
    }
}

static int firing_compare(const void *left, const void *right)
{
    const struct firing *a = left;
    const struct firing *b = right;
    if (a->due_ms != b->due_ms) {
        return a->due_ms < b->due_ms ? -1 : 1;
    }
    return (a->id.trigger > b->id.trigger) - (a->id.trigger < b->id.trigger);
}

static struct firing *grant_find_firing(const struct job *job, const struct grant *grant)
{
    struct firing_id id = grant->run->firing;
    for (size_t i = job_count_firings(job, id.trigger != 0 ? grant->run->granted_ms : id.planned_ms); i-- > 0;) {
        struct firing *firing = &job->firings[i];
        bool is_same = id.trigger != 0 ? firing->id.trigger == id.trigger : firing->id.planned_ms == id.planned_ms;
        if (is_same && (firing->target == NONE || firing->target == grant->host)) {
            return firing;
        }
    }
    return nullptr;
}

static void firing_add_grant(struct firing *firing, struct grant *grant)
{
    const struct run *run = grant->run;
    if (firing->spec->is_rolling && grant->spec == nullptr) {
        return; /* a one-off run is not the turn of any host */
    }
    grant->firing = firing;
    if (!run_is_attempt(run)) {
        return;
    }
    struct turn *turn = &firing->turns[firing_find_turn(firing, grant->host)];
    turn->is_possible = true;
    turn->attempts++;
    turn->granted_ms = time_min(turn->granted_ms, run->granted_ms);
    turn->unlocked_ms = time_max(turn->unlocked_ms, run->unlocked_ms);
    turn->recorded_ms = time_min(turn->recorded_ms, run->recorded_success_ms);
    turn->succeeded_ms = time_min(turn->succeeded_ms, grant->succeeded_ms);
    if (grant->succeeded_ms != NEVER) {
        turn->success_granted_ms = time_max(turn->success_granted_ms, run->granted_ms);
    }
}

/* Returns the round that a `trigger --remaining` continues: the newest one for all hosts. Returns NULL if the journal
 * can't tell. Excuse: rerun. */
static const struct firing *firing_find_continued(const struct job *job, const struct firing *firing)
{
    for (size_t i = job_count_firings(job, firing->due_ms + EDGE_MS); i-- > 0;) {
        const struct firing *round = &job->firings[i];
        if (round->target == NONE && !round->is_for_remaining) {
            bool is_plain = round->rerun_ms == 0 && round->due_ms + EDGE_MS < firing->due_ms;
            return is_plain && round->settled_until_ms > firing->due_ms ? round : nullptr;
        }
    }
    return nullptr;
}

/* Limits the turns of a `trigger --remaining` to the hosts that have not succeeded in the newest round. A host that may
 * still run in that round is not required to run the trigger. Excuse: remaining. */
static void firing_keep_remaining(const struct job *job, struct firing *firing)
{
    const struct firing *round = firing_find_continued(job, firing);
    firing->began_ms = round != nullptr ? round->due_ms : 0;
    for (int i = 0; i < MACHINES_MAX; i++) {
        struct turn *turn = &firing->turns[i];
        turn->is_owed &= round != nullptr;
        for (const struct firing *other = round; round != nullptr && other < firing; other++) {
            const struct turn *earlier = &other->turns[i];
            bool is_over =
                earlier->unlocked_ms + EDGE_MS < firing->due_ms &&
                (earlier->attempts >= other->spec->attempts || other->closes_ms + NOTICE_MS < firing->due_ms);
            turn->is_owed &= !earlier->is_possible || (is_over && earlier->recorded_ms > firing->due_ms + EDGE_MS);
        }
        turn->is_possible &= round == nullptr || turn->attempts > 0 || round->turns[i].recorded_ms >= firing->due_ms;
    }
}

/* Excuse: override. */
static void job_apply_stop(struct history *history, const struct journal_entry *entry)
{
    const struct action *action = entry->action;
    const struct job *job = &history->jobs[action->job];
    for (size_t i = 0, count = job_count_firings(job, entry->at_ms + EDGE_MS); i < count; i++) {
        struct firing *firing = &job->firings[i];
        for (int host = 0; host < MACHINES_MAX && action->began_ms <= firing->closes_ms + EDGE_MS; host++) {
            if (action_covers_host(history, action, host)) {
                firing->turns[host].cancelled_ms = time_min(firing->turns[host].cancelled_ms, action->began_ms);
            }
        }
    }
}

void firings_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    for (size_t i = 0; i < journal->entry_count; i++) {
        if (entry_find_action(&journal->entries[i], VERB_TRIGGER) != nullptr) {
            job_add_trigger(history, journal->entries[i].action);
        }
    }
    for (int i = 0; i < journal->job_count; i++) {
        struct job *job = &history->jobs[i];
        for (size_t version = 0; version < job->version_count; version++) {
            job_add_planned(history, i, &job->versions[version]);
        }
        if (job->firing_count > 0) {
            qsort(job->firings, job->firing_count, sizeof *job->firings, firing_compare);
        }
    }
    for (size_t i = 0; i < journal->run_count; i++) {
        struct firing *firing = grant_find_firing(&history->jobs[journal->runs[i].job], &history->grants[i]);
        if (firing != nullptr) {
            firing_add_grant(firing, &history->grants[i]);
        }
    }
    for (const struct job *job = history->jobs; job < history->jobs + journal->job_count; job++) {
        for (size_t i = 0; i < job->firing_count; i++) {
            if (job->firings[i].is_for_remaining) {
                firing_keep_remaining(job, &job->firings[i]);
            }
        }
    }
    for (size_t i = 0; i < journal->entry_count; i++) {
        if (entry_find_action(&journal->entries[i], VERB_STOP) != nullptr) {
            job_apply_stop(history, &journal->entries[i]);
        }
    }
}
