/* Promise 3. A child starts only after its parent's firing has succeeded and its runs have ended. */
#include "chances.h"
#include "parents.h"
#include "verdict.h"

static const struct grant *firing_find_holder(const struct history *history, const struct firing *firing,
                                              const struct grant *child)
{
    for (const struct grant *other = &history->grants[child->oldest_live]; other < child; other++) {
        if (other->firing == firing && other->run->started_ms != NEVER &&
            time_min(other->run->unlocked_ms, other->run->recorded_success_ms) > child->run->granted_ms) {
            return other;
        }
    }
    return nullptr;
}

/* Returns the turn's first success in a later firing that is a trigger, or with `is_triggered` false, a planned one. A
 * trigger replaces the parent's firing and so unblocks the child, as the guide says. Excuse: made-up. */
static int64_t turn_find_later_success(const struct history *history, const struct firing *firing, int turn,
                                       bool is_triggered)
{
    const struct job *job = &history->jobs[firing->job];
    int64_t success_ms = NEVER;
    for (const struct firing *later = firing + 1;
         later < job->firings + job->firing_count && later->due_ms < success_ms; later++) {
        if ((later->id.trigger != 0) == is_triggered && !firing_reruns_older(later, firing)) {
            success_ms = time_min(success_ms, later->turns[turn].succeeded_ms);
        }
    }
    return success_ms;
}

/* Whether the job's next firing has replaced this one, which a reboot may have delayed, and a later firing has
 * succeeded. Excuse: replaced. */
static bool turn_is_replaced(const struct history *history, const struct firing *firing, int turn, int64_t at_ms)
{
    const int64_t period_ms = firing->spec->period_ms;
    return firing->turns[turn].attempts == 0 && firing->id.trigger == 0 && period_ms != 0 && period_ms <= HOUR_MS &&
           spans_touch(history->reboots, firing->due_ms - period_ms, firing->closes_ms) &&
           turn_find_later_success(history, firing, turn, false) <= at_ms;
}

/* A rolling parent goes on without hosts that are drained, paused or skipped, or that have left.
 * Excuse: left-out, no-member. */
static bool turn_is_omitted(const struct history *history, const struct firing *firing, int host, int64_t at_ms)
{
    const struct job *job = &history->jobs[firing->job];
    bool has_left = !spans_cover(job->members[host].listed.surely, firing->due_ms, at_ms);
    return firing->spec->is_rolling && (has_left || turn_is_left_out(history, firing, host, at_ms));
}

static int firing_find_unfinished(const struct history *history, const struct firing *firing, int64_t at_ms)
{
    for (int i = 0; i < MACHINES_MAX; i++) {
        if (firing->turns[i].is_owed && time_min(firing->turns[i].succeeded_ms, firing->turns[i].shared_ms) > at_ms &&
            turn_find_later_success(history, firing, i, true) > at_ms && !turn_is_omitted(history, firing, i, at_ms) &&
            !turn_is_replaced(history, firing, i, at_ms)) {
            return i;
        }
    }
    return NONE;
}

static struct breach breach_make_for_child(const char *rule, const struct grant *child, const struct firing *parent)
{
    struct breach breach = breach_make_for_grant(rule, child, parent->due_ms);
    breach_tag_firing(&breach, child->firing);
    breach_tag(&breach, parent->spec->is_rolling ? "parent-rolling" : "parent-single");
    breach_tag(&breach, parent->id.trigger != 0 ? "parent-triggered" : "parent-planned");
    return breach;
}

static void grant_judge_parent(const struct verdict *verdict, const struct grant *child, const struct firing *parent)
{
    const struct history *history = verdict->history;
    const struct run *run = child->run;
    const struct grant *holder = firing_find_holder(history, parent, child);
    int turn = firing_find_unfinished(history, parent, run->granted_ms);
    if (holder != nullptr) {
        struct breach breach = breach_make_for_child("3.parent-still-running", child, parent);
        bool is_drained =
            holder->host != NONE && spans_contain(history->hosts[holder->host].drained.possibly, run->granted_ms);
        breach_tag_if(&breach, is_drained, "parent-drained");
        bool has_left = holder->host != NONE &&
                        !spans_contain(history->jobs[parent->job].members[holder->host].listed.surely, run->granted_ms);
        breach_tag_if(&breach, has_left, "parent-unlisted");
        breach_tag_if(&breach,
                      turn_find_later_success(history, parent, firing_find_turn(parent, holder->host), true) <=
                          run->granted_ms,
                      "later-trigger");
        verdict_report(verdict, &breach, "%s started on %s while its parent %s held a lock on %s.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine),
                       verdict_name_job(verdict, parent->job), verdict_name_host(verdict, holder->host));
    } else if (turn != NONE) {
        struct breach breach = breach_make_for_child("3.parent-not-succeeded", child, parent);
        char due[TIME_BYTES];
        breach_tag_if(&breach, turn_find_later_success(history, parent, turn, false) <= run->granted_ms,
                      "later-success");
        verdict_report(verdict, &breach,
                       "%s started on %s, but the firing of its parent %s at %s had not succeeded on %s.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine),
                       verdict_name_job(verdict, parent->job), journal_format_time(parent->due_ms, due),
                       verdict_name_host(verdict, parent->spec->is_rolling ? turn : NONE));
    }
}

/* Excuse: ignores-parents. */
void in_order_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (size_t i = 0; i < history->journal->run_count; i++) {
        const struct grant *grant = &history->grants[i];
        const struct run *run = grant->run;
        if (grant->firing == nullptr || grant->spec == nullptr || run->started_ms == NEVER ||
            run->granted_ms >= grant->firing->settled_until_ms) {
            continue;
        }
        /* A failed host's retry depends on the same parent firings as the failed run, which has already been
         * checked. */
        if (spans_contain(member_find_retries(history, grant->firing, grant->host).possibly, run->granted_ms)) {
            continue;
        }
        for (int k = 0; k < grant->spec->parent_count; k++) {
            const struct firing *parent = parent_find_firing(history, grant->spec->parents[k], grant->firing);
            if (parent != nullptr && run->granted_ms < parent->settled_until_ms) {
                grant_judge_parent(verdict, grant, parent);
            }
        }
    }
}
