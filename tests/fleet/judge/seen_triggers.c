/* Promise 5, for a trigger with `--seen`. Such a command is safe because of what happens when it is typed, so the judge
 * looks at its effect: the trigger and the firing that was waiting or running must not both run to a success. */
#include <string.h>

#include "verdict.h"

/* When status last printed this command before it was typed. */
static int64_t action_find_advised(const struct history *history, const struct action *action)
{
    for (size_t i = probes_search(history, action->began_ms); i-- > 0;) {
        const struct status *status = history->probes[i].status;
        for (size_t f = 0; f < status->finding_count; f++) {
            if (strcmp(status->findings[f].next, action->line) == 0) {
                return history->probes[i].at_ms;
            }
        }
    }
    return action->began_ms;
}

/* Whether the trigger may leave out this turn, whose host may have run or been triggered since status looked.
 * Excuse: not-needed. */
static bool turn_may_be_covered(const struct job *job, const struct firing *trigger, int index, int64_t advised_ms)
{
    for (const struct firing *other = job->firings; other < trigger; other++) {
        const struct turn *turn = &other->turns[index];
        const bool has_run = turn->granted_ms < trigger->due_ms + EDGE_MS && turn->unlocked_ms + EDGE_MS > advised_ms;
        const bool is_triggered = other->id.trigger != 0 && turn->is_possible && other->due_ms + EDGE_MS > advised_ms;
        if (has_run || is_triggered) {
            return true;
        }
    }
    return false;
}

/* The newest earlier firing whose turn was not over when status looked, or NULL. A rerun shares no run. */
static struct firing *turn_find_partner(const struct job *job, struct firing *trigger, int index, int64_t advised_ms)
{
    for (struct firing *other = trigger; other > job->firings && trigger->rerun_ms == 0;) {
        const struct turn *turn = &(--other)->turns[index];
        const int64_t end_ms = time_min(turn_find_end(other, index), turn->cancelled_ms);
        if (turn->is_possible && other->rerun_ms == 0 && end_ms > advised_ms + EDGE_MS) {
            return other;
        }
    }
    return NULL;
}

/* Excuse: shared-run. */
static void trigger_derive(const struct job *job, struct firing *trigger, int64_t advised_ms)
{
    for (int i = 0; i < MACHINES_MAX; i++) {
        struct turn *turn = &trigger->turns[i];
        struct firing *partner = turn->is_possible ? turn_find_partner(job, trigger, i, advised_ms) : NULL;
        turn->is_owed &= turn->attempts > 0 || !turn_may_be_covered(job, trigger, i, advised_ms);
        if (partner != NULL) {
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
        if (action == NULL || action->trigger == 0 || !command_has_seen(action->line)) {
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
    return line != NULL && strstr(line, " --seen ") != NULL;
}

void seen_triggers_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (size_t i = 0; i < history->journal->run_count; i++) {
        const struct grant *grant = &history->grants[i];
        const struct firing *firing = grant->firing;
        if (firing == NULL || grant->run->started_ms == NEVER ||
            grant->run->granted_ms <= firing->turns[firing_find_turn(firing, grant->host)].shared_ms) {
            continue;
        }
        struct breach breach = breach_make_for_grant("5.advice-runs-job-twice", grant, firing->due_ms);
        breach_tag(&breach, "shared-run");
        verdict_report(verdict, &breach, "%s started on %s, although the run that a trigger shares had succeeded.",
                       verdict_name_job(verdict, firing->job), verdict_name_host(verdict, grant->host));
    }
}
