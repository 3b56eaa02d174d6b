/* Promises 2 and 4, for the wait before a reboot. baton orders no reboot during a pause, and none that costs the
 * cluster its majority if waiting could have avoided that. A host waits only while it has a reason to, and doesn't give
 * up before the job's keys allow. */
#include "verdict.h"

#define NODE_NOTICE_MS (10 * SECOND_MS) /* how long a leader may take to notice that a node is down */

/* ---- reboots that come too soon ---- */

/* Whether the machine has been told to reboot, and has yet to boot. Excuse: override. */
static bool machine_is_leaving(const struct history *history, int machine, int64_t at_ms)
{
    for (const struct grant *grant = history->grants; grant < history->grants + history->journal->run_count; grant++) {
        const struct run *run = grant->run;
        if (run->machine == machine && run->rebooted_ms <= at_ms &&
            at_ms < time_min(grant->booted_ms, run->revoked_ms)) {
            return true;
        }
    }
    return false;
}

/* Excuse: indispensable. */
static void reboot_judge_majority(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct journal *journal = history->journal;
    const struct run *run = grant->run;
    struct breach breach = breach_make_for_grant("2.reboot-costs-majority", grant, run->granted_ms);
    breach.at_ms = run->rebooted_ms;
    int stopped = 0;
    int left = 0;
    for (int node = 0; node < journal->node_count; node++) {
        if (spans_cover(history->nodes_down[node], breach.at_ms - NODE_NOTICE_MS, breach.at_ms)) {
            breach_tag(&breach, "node-down");
        } else if (journal->node_machines[node] == run->machine) {
            stopped++;
        } else if (machine_is_leaving(history, journal->node_machines[node], breach.at_ms)) {
            breach_tag(&breach, "other-reboot");
        } else {
            left++;
        }
    }
    if (stopped > 0 && 2 * left <= journal->node_count && !machine_is_indispensable(journal, run->machine)) {
        breach_tag_faults(&breach, history, run->machine);
        verdict_report(verdict, &breach, "%s rebooted for %s, which left %d of %d nodes.",
                       verdict_name_host(verdict, run->machine), verdict_name_job(verdict, run->job), left,
                       journal->node_count);
    }
}

static bool run_is_forced(const struct journal *journal, const struct run *run)
{
    const struct journal_entry *trigger = run_find_trigger(journal, run);
    return trigger != nullptr && trigger->action->is_forced;
}

/* Excuse: override. */
static void reboot_judge_pause(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    if (spans_contain(history->jobs[run->job].members[grant->host].paused.surely, run->rebooted_ms) &&
        !run_is_forced(history->journal, run)) {
        struct breach breach = breach_make_for_grant("2.reboot-during-pause", grant, run->granted_ms);
        breach.at_ms = run->rebooted_ms;
        breach_tag_faults(&breach, history, run->machine);
        verdict_report(verdict, &breach, "%s rebooted for %s while that was paused.",
                       verdict_name_host(verdict, run->machine), verdict_name_job(verdict, run->job));
    }
}

/* ---- reboots that come too late ---- */

/* Returns when the host has runs that its reboot must wait for. Runs from before the wait always count. Later runs
 * count only once the host is marked as rebooting, and so starts nothing more. */
static struct spans wait_find_runs(const struct history *history, const struct grant *grant)
{
    struct arena *arena = history->arena;
    struct spans earlier = {0};
    struct spans later = {0};
    for (const struct grant *other = &history->grants[grant->oldest_live];
         other < history->grants + history->journal->run_count && other->run->granted_ms < grant->run->unlocked_ms;
         other++) {
        const struct run *run = other->run;
        if (other->host == grant->host) {
            spans_add(arena, run->granted_ms <= grant->run->reboot_asked_ms ? &earlier : &later, run->granted_ms,
                      time_min(run->reboot_asked_ms, run->unlocked_ms));
            if (other->booted_ms <= grant->run->reboot_asked_ms) { /* it is running `verify` after its own reboot */
                spans_add(arena, &earlier, other->booted_ms, run->unlocked_ms);
            }
        }
    }
    return spans_unite(arena, earlier, spans_intersect(arena, later, history->hosts[grant->host].rebooting.possibly));
}

static struct spans wait_find_reasons(const struct history *history, const struct grant *grant)
{
    struct arena *arena = history->arena;
    const struct journal *journal = history->journal;
    const struct run *run = grant->run;
    struct spans reasons = spans_unite(arena, wait_find_runs(history, grant),
                                       history->jobs[run->job].members[grant->host].paused.possibly);
    struct spans degraded = {0};
    bool has_node = false;
    for (int node = 0; node < journal->node_count; node++) {
        int machine = journal->node_machines[node];
        degraded = spans_unite(arena, degraded, history->nodes_down[node]);
        has_node |= machine != NONE && history->machines[machine].host == grant->host;
    }
    for (int host = 0; host < journal->machine_count; host++) {
        if (host != grant->host) {
            reasons = spans_unite(arena, reasons, history->hosts[host].rebooting.possibly);
        }
    }
    return has_node ? spans_unite(arena, reasons, degraded) : reasons;
}

/* Excuse: disturbed-wait. */
static bool wait_is_disturbed(const struct history *history, const struct grant *grant, int64_t until_ms)
{
    const struct run *run = grant->run;
    const struct machine *machine = &history->machines[run->machine];
    for (int job = 0; job < history->journal->job_count; job++) {
        if (spans_touch(machine->conditions[job][CONDITION_NO_REBOOT], run->ended_ms, until_ms)) {
            return true;
        }
    }
    struct spans outages = spans_delay(history->arena, spans_invert(history->arena, history->service), NODE_NOTICE_MS);
    return run->revoked_ms <= until_ms || !spans_cover(machine->active, run->granted_ms, until_ms) ||
           !spans_cover(machine->heard, run->granted_ms, until_ms) || spans_touch(outages, run->granted_ms, until_ms) ||
           spans_touch(machine->run_kills, run->granted_ms, until_ms) ||
           spans_touch(machine->mistimed, run->granted_ms, until_ms) ||
           spans_touch(history->hosts[grant->host].cloned, run->granted_ms, until_ms);
}

static void wait_judge_end(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    struct arena *arena = history->arena;
    const struct run *run = grant->run;
    int64_t ordered_ms = grant_find_reboot(history, grant);
    int64_t end_ms = time_min(ordered_ms, run->unlocked_ms);
    if (grant->firing == nullptr || end_ms >= grant->firing->settled_until_ms ||
        wait_is_disturbed(history, grant, end_ms)) {
        return;
    }
    int64_t limit_ms = grant_find_reboot_limit(grant);
    struct spans idle =
        spans_subtract(arena, spans_make(arena, run->ended_ms, end_ms), wait_find_reasons(history, grant));
    struct breach breach = breach_make_for_grant("4.wrong-wait-for-reboot", grant, run->granted_ms);
    breach.at_ms = end_ms;
    if (spans_delay(arena, idle, GRACE_MS).count > 0) {
        breach_tag(&breach, "no-reason");
    } else if (end_ms > limit_ms + NOTICE_MS) {
        breach_tag(&breach, "past-limit");
    } else if (ordered_ms == NEVER && end_ms < limit_ms - NOTICE_MS) {
        breach_tag(&breach, "given-up-early");
    } else {
        return;
    }
    char limit[TIME_BYTES];
    verdict_report(verdict, &breach,
                   "%s ended its wait to reboot for %s. It was to wait while it had a reason, until %s.",
                   verdict_name_host(verdict, run->machine), verdict_name_job(verdict, run->job),
                   journal_format_time(limit_ms, limit));
}

void reboot_waits_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (const struct grant *grant = history->grants; grant < history->grants + history->journal->run_count; grant++) {
        if (grant->run->rebooted_ms != NEVER) {
            reboot_judge_majority(verdict, grant);
            reboot_judge_pause(verdict, grant);
        }
        if (grant->run->needs_reboot) {
            wait_judge_end(verdict, grant);
        }
    }
}
