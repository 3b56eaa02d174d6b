/* Promise 5, for a trigger with `--seen`. Such a command is safe because of what happens when it is typed, so the judge
 * looks at its effect: the trigger and the firing that was waiting or running must not both run to a success. */
#include <string.h>

#include "verdict.h"

/* When status last printed a command before it was typed, and whether the job was overdue. */
struct advised {
    int64_t at_ms;
    bool is_overdue;
};

static struct advised action_find_advised(const struct history *history, const struct action *action)
{
    for (size_t i = probes_search(history, action->began_ms); i-- > 0;) {
        const struct status *status = history->probes[i].status;
        for (size_t f = 0; f < status->finding_count; f++) {
            if (strcmp(status->findings[f].next, action->line) == 0) {
                return (struct advised){history->probes[i].at_ms, strcmp(status->findings[f].code, "overdue") == 0};
            }
        }
    }
    return (struct advised){.at_ms = action->began_ms};
}

/* Whether the trigger may leave out this turn, whose host may have run or been triggered since status looked.
 * Excuse: not-needed. */
static bool turn_may_be_covered(const struct job *job, const struct firing *trigger, int index, int64_t advised_ms)
{
    for (const struct firing *other = job->firings; other < trigger; other++) {
        const struct turn *turn = &other->turns[index];
        const bool is_running = turn->unlocked_ms + EDGE_MS > trigger->due_ms;
        const bool has_succeeded = turn->recorded_ms != NEVER && turn->recorded_ms + EDGE_MS > advised_ms;
        const bool has_run = turn->granted_ms < trigger->due_ms + EDGE_MS && (is_running || has_succeeded);
        const bool is_triggered = other->id.trigger != 0 && turn->is_possible && other->due_ms + EDGE_MS > advised_ms;
        if (has_run || is_triggered) {
            return true;
        }
    }
    return false;
}

/* Whether the host of this turn in a round had succeeded within `expected_every`. Excuse: on-time. */
static bool turn_is_on_time(const struct job *job, const struct firing *trigger, int index, int64_t advised_ms)
{
    for (const struct firing *other = job->firings; other < trigger && trigger->spec->is_rolling; other++) {
        const int64_t success_ms = other->turns[index].recorded_ms;
        if (success_ms <= advised_ms && success_ms + trigger->spec->expected_every_ms + EDGE_MS > advised_ms) {
            return true;
        }
    }
    return false;
}

/* The newest earlier firing whose turn was not over when status looked, and that is no rerun, or NULL. */
static struct firing *turn_find_partner(const struct job *job, struct firing *trigger, int index, int64_t advised_ms)
{
    for (struct firing *other = trigger; other > job->firings;) {
        const struct turn *turn = &(--other)->turns[index];
        const int64_t end_ms = time_min(turn_find_end(other, index), time_min(turn->cancelled_ms, turn->shared_ms));
        if (turn->is_possible && other->rerun_ms == 0 && end_ms > advised_ms + EDGE_MS) {
            return other;
        }
    }
    return nullptr;
}

/* Whether both firings are, or rerun, the same planned firing. */
static bool firings_do_same_work(const struct firing *a, const struct firing *b)
{
    const int64_t planned_ms = a->rerun_ms != 0 ? a->rerun_ms : a->id.planned_ms;
    return planned_ms != 0 && planned_ms == (b->rerun_ms != 0 ? b->rerun_ms : b->id.planned_ms);
}

/* A rerun must not follow a success of the same work that status had not seen, and that began before the command. */
static int64_t rerun_find_unseen_success(const struct job *job, const struct firing *rerun, int index,
                                         int64_t advised_ms)
{
    int64_t success_ms = NEVER;
    for (const struct firing *other = job->firings; other < rerun; other++) {
        const struct turn *turn = &other->turns[index];
        if (firings_do_same_work(rerun, other) && turn->success_granted_ms + EDGE_MS < rerun->due_ms &&
            turn->recorded_ms > advised_ms + EDGE_MS) {
            success_ms = time_min(success_ms, turn->recorded_ms);
        }
    }
    return success_ms;
}

/* Excuse: shared-run. */
static void trigger_derive(const struct job *job, struct firing *trigger, struct advised advised)
{
    const int64_t advised_ms = advised.at_ms;
    for (int i = 0; i < MACHINES_MAX; i++) {
        struct turn *turn = &trigger->turns[i];
        struct firing *partner = turn->is_possible ? turn_find_partner(job, trigger, i, advised_ms) : nullptr;
        bool is_needless = turn_may_be_covered(job, trigger, i, advised_ms) ||
                           (advised.is_overdue && turn_is_on_time(job, trigger, i, advised_ms));
        turn->is_owed &= turn->attempts > 0 || !is_needless;
        if (trigger->rerun_ms != 0) {
            turn->shared_ms = rerun_find_unseen_success(job, trigger, i, advised_ms);
        } else if (partner != nullptr) {
            struct turn *other = &partner->turns[i];
            turn->shared_ms = time_min(other->recorded_ms, other->shared_ms);
            other->shared_ms = time_min(other->shared_ms, turn->recorded_ms);
        }
    }
}

void seen_triggers_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct action *action = entry_find_action(&journal->entries[i], VERB_TRIGGER);
        if (action == nullptr || action->trigger == 0 || !command_has_seen(action->line)) {
            continue;
        }
        const struct job *job = &history->jobs[action->job];
        for (struct firing *firing = job->firings; firing < job->firings + job->firing_count; firing++) {
            if (firing->id.trigger == action->trigger) {
                trigger_derive(job, firing, action_find_advised(history, action));
            }
        }
    }
}

bool command_has_seen(const char *line)
{
    return line != nullptr && strstr(line, " --seen ") != nullptr;
}

void seen_triggers_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (size_t i = 0; i < history->journal->run_count; i++) {
        const struct grant *grant = &history->grants[i];
        const struct firing *firing = grant->firing;
        if (firing == nullptr || grant->run->started_ms == NEVER ||
            grant->run->granted_ms <= firing->turns[firing_find_turn(firing, grant->host)].shared_ms) {
            continue;
        }
        struct breach breach = breach_make_for_grant("5.advice-runs-job-twice", grant, firing->due_ms);
        breach_tag(&breach, "shared-run");
        verdict_report(verdict, &breach, "%s started on %s, although the run that a trigger shares had succeeded.",
                       verdict_name_job(verdict, firing->job), verdict_name_host(verdict, grant->host));
    }
}
