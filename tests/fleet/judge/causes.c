#include "causes.h"

#include <string.h>

#include "chances.h"
#include "parents.h"

enum { RETAINED_RUNS = 10 }; /* the service retains at least this many runs of a job */

enum cause cause_parse(const char *code)
{
    static const char *const codes[CAUSE_UNKNOWN] = {
        [CAUSE_EXIT_CODE] = "exit_code",
        [CAUSE_HOLDER_LOST] = "holder_lost",
        [CAUSE_REVOKED] = "revoked",
        [CAUSE_STOPPED] = "stopped",
        [CAUSE_INTERRUPTED] = "interrupted",
        [CAUSE_MAX_RUNTIME] = "max_runtime",
        [CAUSE_COULD_NOT_START] = "could_not_start",
        [CAUSE_NOBODY_ASKED] = "nobody_asked",
        [CAUSE_PREVIOUS_RUNNING] = "previous_running",
        [CAUSE_COOLING_DOWN] = "cooling_down",
        [CAUSE_FROZEN] = "frozen",
        [CAUSE_DRAINED] = "drained",
        [CAUSE_GROUP_FULL] = "group_full",
        [CAUSE_HALTED] = "halted",
        [CAUSE_DECLINED] = "declined",
        [CAUSE_DEPENDENCY] = "dependency",
        [CAUSE_HOSTS_BUSY] = "hosts_busy",
        [CAUSE_CANCELLED] = "cancelled",
        [CAUSE_SERVICE_DOWN] = "service_down",
        [CAUSE_NO_HOST] = "no_host",
        [CAUSE_HOST_DOWN] = "host_down",
        [CAUSE_OVERRUN] = "overrun",
        [CAUSE_OVERDUE] = "overdue",
        [CAUSE_DISAGREEMENT] = "timetable_outdated",
        [CAUSE_RUNS_TWICE] = "runs_twice",
        [CAUSE_STAGE] = "stage",
        [CAUSE_REBOOTING] = "rebooting",
        [CAUSE_UNVERIFIED] = "unverified",
    };
    for (int cause = 0; cause < CAUSE_UNKNOWN; cause++) {
        if (strcmp(code, codes[cause]) == 0) {
            return (enum cause)cause;
        }
    }
    return strcmp(code, "expired") == 0 ? CAUSE_HOLDER_LOST : CAUSE_UNKNOWN;
}

unsigned grant_find_causes(const struct grant *grant)
{
    const struct run *run = grant->run;
    unsigned causes = run->started_ms == NEVER ? CAUSE_BIT(CAUSE_COULD_NOT_START) : 0;
    if (run->revoked_ms != NEVER) {
        causes |= CAUSE_BIT(CAUSE_REVOKED) | CAUSE_BIT(CAUSE_STOPPED);
    }
    if (run->lock_end == LOCK_EXPIRED || run->command_end == COMMAND_KILLED ||
        (run->lock_end == LOCK_RELEASED && run->recorded_success_ms == NEVER && run->command_end != COMMAND_FAILED)) {
        causes |= CAUSE_BIT(CAUSE_HOLDER_LOST);
    }
    if (run->command_end == COMMAND_SUCCEEDED && grant->spec != nullptr &&
        (grant->spec->has_verify || grant->spec->has_reboot_if) && run->recorded_success_ms > run->unlocked_ms) {
        causes |= CAUSE_BIT(CAUSE_UNVERIFIED) | CAUSE_BIT(CAUSE_INTERRUPTED);
    }
    if (run->command_end == COMMAND_STOPPED) {
        causes |= CAUSE_BIT(CAUSE_INTERRUPTED) | CAUSE_BIT(CAUSE_MAX_RUNTIME);
    }
    return causes | (run->command_end == COMMAND_FAILED ? CAUSE_BIT(CAUSE_EXIT_CODE) : 0);
}

static unsigned turn_find_run_causes(const struct history *history, const struct firing *firing, int turn)
{
    const struct job *job = &history->jobs[firing->job];
    unsigned causes = 0;
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms < firing->closes_ms + GRACE_MS; i++) {
        const struct grant *grant = job->grants[i];
        if (grant->firing == firing && firing_find_turn(firing, grant->host) == turn) {
            causes |= grant_find_causes(grant);
        }
    }
    return causes;
}

/* Returns the causes for the obstacles that the turn met. While the firing is paused, a host that is unable to ask for
 * it is no cause. Excuse: wrong-clock. */
static unsigned turn_find_hold_causes(const struct history *history, const struct firing *firing, int turn,
                                      int64_t until_ms)
{
    static const enum cause of_hold[HOLD_COUNT] = {
        [HOLD_AGENT_AWAY] = CAUSE_NOBODY_ASKED,
        [HOLD_FROZEN] = CAUSE_NOBODY_ASKED,
        [HOLD_CUT_OFF] = CAUSE_NOBODY_ASKED,
        [HOLD_OUTAGE] = CAUSE_SERVICE_DOWN,
        [HOLD_PAUSE] = CAUSE_FROZEN,
        [HOLD_DRAIN] = CAUSE_DRAINED,
        [HOLD_HALT] = CAUSE_HALTED,
        [HOLD_OWN_RUN] = CAUSE_PREVIOUS_RUNNING,
        [HOLD_MIN_HOLD] = CAUSE_COOLING_DOWN,
        [HOLD_PARALLEL] = CAUSE_GROUP_FULL,
        [HOLD_GROUP] = CAUSE_GROUP_FULL,
        [HOLD_LIMIT] = CAUSE_HOSTS_BUSY,
        [HOLD_DECLINE] = CAUSE_DECLINED,
        [HOLD_SKIP] = CAUSE_DECLINED,
        [HOLD_NO_PROGRAM] = CAUSE_COULD_NOT_START,
        [HOLD_OWN_REBOOT] = CAUSE_REBOOTING,
        [HOLD_REBOOT] = CAUSE_GROUP_FULL,
        [HOLD_STAGE] = CAUSE_STAGE,
    };
    const int64_t due_ms = firing->due_ms - EDGE_MS;
    const int64_t wanted_ms = time_max(due_ms, turn_find_pause_end(history, firing, turn));
    unsigned causes = 0;
    for (int machine = 0; machine < history->journal->machine_count; machine++) {
        const struct spans *holds = history->jobs[firing->job].holds[machine];
        for (int hold = 0; hold < HOLD_COUNT && turn_has_machine(history, firing, turn, machine); hold++) {
            int64_t from_ms = (HOLDS_UNHEARD & HOLD_BIT(hold)) != 0 && hold != HOLD_CLOCK ? wanted_ms : due_ms;
            if (from_ms <= until_ms && spans_touch(holds[hold], from_ms, until_ms)) {
                causes |= hold == HOLD_CLOCK ? CAUSES_ALL & ~CAUSES_PRESENT : CAUSE_BIT(of_hold[hold]);
            }
        }
    }
    return causes;
}

/* Excuse: any-obstacle. */
unsigned turn_find_miss_causes(const struct history *history, const struct firing *firing, int turn, int64_t until_ms)
{
    if (turn_is_skipped_by_pause(history, firing, turn)) {
        /* A firing that a pause skips is a problem only for an `@at` job. */
        return firing->spec->period_ms == 0 ? CAUSE_BIT(CAUSE_FROZEN) : 0;
    }
    unsigned causes = turn_find_hold_causes(history, firing, turn, until_ms);
    if (firing->spec->parent_count > 0 &&
        !spans_cover(parents_find_success(history, firing), firing->due_ms, until_ms - 1)) {
        causes |= CAUSE_BIT(CAUSE_DEPENDENCY);
    }
    if ((causes & CAUSE_BIT(CAUSE_STAGE)) != 0) {
        causes |= CAUSE_BIT(CAUSE_GROUP_FULL); /* it is also true that the window closed before the host's turn */
    }
    return causes;
}

unsigned turn_find_causes(const struct history *history, const struct firing *firing, int turn)
{
    for (int i = 0; i < history->journal->machine_count; i++) { /* Excuse: wrong-clock. */
        int64_t until_ms = time_max(firing->closes_ms, firing->turns[turn].unlocked_ms);
        if (turn_has_machine(history, firing, turn, i) &&
            spans_touch(history->machines[i].mistimed, firing->due_ms, until_ms)) {
            return CAUSES_ALL & ~CAUSES_PRESENT;
        }
    }
    unsigned causes = turn_find_run_causes(history, firing, turn);
    unsigned misses = turn_find_miss_causes(history, firing, turn, firing->closes_ms);
    if (firing->turns[turn].cancelled_ms != NEVER) {
        causes |= CAUSE_BIT(CAUSE_CANCELLED) | CAUSE_BIT(CAUSE_STOPPED);
    }
    return causes | (firing->turns[turn].attempts > 0 ? misses & CAUSE_BIT(CAUSE_COULD_NOT_START) : misses);
}

/* Returns the least limit that status guesses from successes: an hour, or less if the next planned firing is sooner. */
static int64_t grant_find_least_limit(const struct job *job, const struct grant *grant)
{
    const int64_t granted_ms = grant->run->granted_ms;
    int64_t least_ms = HOUR_MS;
    for (const struct firing *firing = job->firings; firing < job->firings + job->firing_count; firing++) {
        if (firing->id.trigger == 0 && firing != grant->firing && firing->due_ms > granted_ms + EDGE_MS) {
            least_ms = time_min(least_ms, firing->due_ms - granted_ms);
        }
    }
    return least_ms;
}

/* Returns an upper bound for the overrun limit of a run without an estimate. The real limit depends on which successes
 * the service retains. Excuse: overrun-limit. */
static int64_t grant_find_longest_limit(const struct job *job, size_t index)
{
    const struct grant *grant = job->grants[index];
    int64_t longest_ms = 0;
    bool is_retained = false;
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms < grant->run->unlocked_ms; i++) {
        const struct run *run = job->grants[i]->run;
        if (run->recorded_success_ms != NEVER && i != index) {
            longest_ms = time_max(longest_ms, time_max(run->recorded_success_ms, run->unlocked_ms) - run->granted_ms);
            is_retained |= i < index && i + RETAINED_RUNS > index &&
                           run->recorded_success_ms < grant->run->granted_ms &&
                           (!grant->spec->is_rolling || job->grants[i]->host == grant->host);
        }
    }
    if (longest_ms >= 100 * DAY_MS) {
        return NEVER;
    }
    return time_max(3 * longest_ms + MINUTE_MS, is_retained ? grant_find_least_limit(job, grant) : 12 * HOUR_MS);
}

struct fact grant_find_overrun(const struct history *history, const struct job *job, size_t index)
{
    const struct grant *grant = job->grants[index];
    const struct run *run = grant->run;
    const struct job_spec *spec =
        grant->spec != nullptr ? job_find_spec(job, run->granted_ms, run->granted_ms) : nullptr;
    int64_t limit_ms = 2 * (spec != nullptr ? spec->estimate_ms : 0) + MINUTE_MS;
    struct fact overrun = {.possibly =
                               spans_make(history->arena, run->granted_ms + limit_ms - EDGE_MS, run->unlocked_ms)};
    if (spec == nullptr || overrun.possibly.count == 0) {
        return overrun;
    }
    limit_ms = spec->estimate_ms > 0 ? limit_ms : grant_find_longest_limit(job, index);
    if (limit_ms != NEVER) {
        int64_t until_ms = time_min(time_min(run->ended_ms, run->unlocked_ms), run->revoked_ms);
        until_ms = time_min(until_ms, spans_find_end(job->settled, run->granted_ms));
        overrun.surely =
            spans_make(history->arena, spans_advance(history->service, run->granted_ms, limit_ms), until_ms);
    }
    return overrun;
}

/* Returns when the host possibly skipped its last turn, while another host has succeeded within `every_ms`.
 * Excuse: intended. */
static struct spans member_find_covered_skips(const struct history *history, const struct job *job, int host,
                                              int64_t every_ms)
{
    struct arena *arena = history->arena;
    struct spans skips = {0};
    struct spans turns = {0};
    struct spans covered = {0};
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (history->machines[i].host == host) {
            skips = spans_unite(arena, skips, job->holds[i][HOLD_SKIP]);
        }
    }
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (job->grants[i]->host == host && run_is_attempt(run)) {
            spans_add(arena, &turns, run->unlocked_ms, time_add(run->unlocked_ms, 1));
        } else if (job->grants[i]->host != host) {
            spans_add(arena, &covered, run->recorded_success_ms,
                      time_add(run->recorded_success_ms, every_ms + EDGE_MS));
        }
    }
    return spans_intersect(arena, spans_latch(arena, skips, turns), covered);
}

/* Excuse: postponed. */
struct fact member_find_overdue(const struct history *history, const struct job *job, int host)
{
    struct arena *arena = history->arena;
    const struct member *member = &job->members[host];
    struct fact overdue = {0};
    for (const struct version *version = job->versions; version < job->versions + job->version_count; version++) {
        int64_t every_ms = version->spec->expected_every_ms;
        if (every_ms == 0) {
            continue;
        }
        struct spans successes = {0};
        struct spans fresh = spans_make(arena, 0, history->journal->begin_ms + every_ms);
        for (size_t i = 0; i < job->grant_count; i++) {
            const struct run *run = job->grants[i]->run;
            if (run->recorded_success_ms != NEVER && (!version->spec->is_rolling || job->grants[i]->host == host)) {
                spans_add(arena, &successes, run->recorded_success_ms, run->recorded_success_ms + 1);
                spans_add(arena, &fresh, run->recorded_success_ms, run->granted_ms + every_ms - EDGE_MS);
            }
        }
        struct spans watched = spans_intersect(arena, version->settled, member->listed.surely);
        watched = spans_intersect(arena, spans_subtract(arena, watched, successes), history->service);
        watched = spans_subtract(arena, watched, history->hosts[host].drained.possibly);
        struct spans late = spans_delay(arena, watched, every_ms);
        late = spans_subtract(arena, late, spans_prolong(arena, history->reboots, time_min(every_ms, HOUR_MS)));
        if (version->spec->is_rolling) {
            late = spans_subtract(arena, late, member_find_covered_skips(history, job, host, every_ms));
        }
        overdue.surely = spans_unite(arena, overdue.surely, late);
        struct spans claimed = spans_intersect(arena, version->claimed, member->listed.possibly);
        claimed = spans_latch(arena, claimed, job->settled);
        overdue.possibly = spans_unite(arena, overdue.possibly, spans_subtract(arena, claimed, fresh));
    }
    return overdue;
}

int64_t job_find_recovery(const struct job *job, int turn, int64_t due_ms, int64_t after_ms)
{
    int64_t recovery_ms = NEVER;
    for (size_t i = job_count_firings(job, due_ms - 1); i < job->firing_count && job->firings[i].due_ms < recovery_ms;
         i++) {
        const struct firing *firing = &job->firings[i];
        int64_t recorded_ms = firing->turns[firing_find_turn(firing, turn)].recorded_ms;
        if (firing->rerun_ms == 0 && recorded_ms >= after_ms) {
            recovery_ms = time_min(recovery_ms, time_max(recorded_ms, firing->due_ms));
        }
    }
    return recovery_ms;
}
