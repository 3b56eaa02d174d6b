/* Promise 2, for `verify` and reboots. A turn ends when the host is healthy. A host reboots only while fewer than
 * `parallel` of the job's participants do, and only once its other runs have ended. Meanwhile it gets no new lock, and
 * other rolling jobs wait for it. */
#include "verdict.h"

static void grant_judge_result(const struct verdict *verdict, const struct grant *grant)
{
    const struct run *run = grant->run;
    if (run->command_end == COMMAND_SUCCEEDED && run->recorded_success_ms < grant->succeeded_ms) {
        struct breach breach = breach_make_for_grant("2.success-before-verified", grant, run->granted_ms);
        breach.at_ms = run->recorded_success_ms;
        breach_tag_end(&breach, run);
        breach_tag_faults(&breach, verdict->history, run->machine);
        verdict_report(verdict, &breach, "A success of %s was recorded before %s was %s.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine),
                       run->needs_reboot && grant->booted_ms > breach.at_ms ? "rebooted" : "verified");
    }
}

static bool member_is_rebooting(const struct history *history, int job, int host, int64_t at_ms)
{
    return spans_contain(history->jobs[job].members[host].listed.surely, at_ms) &&
           spans_contain(history->hosts[host].rebooting.surely, at_ms);
}

/* An edit during the turn may have changed `parallel`. Once all hosts have the edit, the new value counts.
 * Excuse: edited-parallel. */
static int grant_count_slots(const struct history *history, const struct grant *grant, int64_t at_ms)
{
    const struct job *job = &history->jobs[grant->run->job];
    const struct job_spec *spec = job_find_spec(job, at_ms, at_ms + 1);
    return spec_count_slots(spec != nullptr ? spec : grant->spec, census_count(&job->most_undrained, at_ms));
}

/* Whether the host is already rebooting for another job. If both jobs were allowed to reboot in the same millisecond,
 * the one that ran its reboot_command counts as the first. Excuse: shared-reboot. */
static bool grant_joins_reboot(const struct history *history, const struct grant *grant, int64_t at_ms)
{
    for (int job = 0; job < history->journal->job_count && grant->run->rebooted_ms == NEVER; job++) {
        if (job != grant->run->job && spans_contain(history->jobs[job].members[grant->host].reboots, at_ms)) {
            return true;
        }
    }
    return spans_contain(history->hosts[grant->host].rebooting.possibly, at_ms - 1);
}

/* Checks that the service allowed the reboot, and that `parallel` had room for it. A host that is already rebooting for
 * another job needs no further slot. */
static void reboot_judge_consent(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    int64_t at_ms = time_min(run->reboot_granted_ms, run->rebooted_ms);
    int rebooting = 0;
    for (int host = 0; host < history->journal->machine_count; host++) {
        rebooting += host != grant->host && member_is_rebooting(history, run->job, host, at_ms);
    }
    bool is_granted = run->reboot_granted_ms <= run->rebooted_ms &&
                      (run->rebooted_ms == NEVER || run->rebooted_ms < run->unlocked_ms);
    if (is_granted &&
        (rebooting < grant_count_slots(history, grant, at_ms) || grant_joins_reboot(history, grant, at_ms))) {
        return;
    }
    struct breach breach =
        breach_make_for_grant(is_granted ? "2.too-many-reboots" : "2.reboot-without-consent", grant, run->granted_ms);
    breach.at_ms = at_ms;
    breach_tag_faults(&breach, history, run->machine);
    verdict_report(verdict, &breach, "%s began to reboot for %s while %d other members did.",
                   verdict_name_host(verdict, run->machine), verdict_name_job(verdict, run->job), rebooting);
}

static void reboot_judge_other_runs(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    int64_t at_ms = grant->run->rebooted_ms;
    for (const struct grant *other = &history->grants[grant->oldest_live];
         other < history->grants + history->journal->run_count && other->run->granted_ms < at_ms; other++) {
        if (other->host == grant->host && other->run->reboot_asked_ms > at_ms &&
            time_min(other->running_until_ms, other->run->unlocked_ms) > at_ms) {
            struct breach breach = breach_make_for_grant("2.reboot-during-run", grant, other->run->granted_ms);
            breach.at_ms = at_ms;
            verdict_report(verdict, &breach, "%s rebooted for %s while it still ran %s.",
                           verdict_name_host(verdict, grant->host), verdict_name_job(verdict, breach.job),
                           verdict_name_job(verdict, other->run->job));
        }
    }
}

/* The other hosts that hold a turn of the grant's job, as a bit set. A slot may pass on within the same millisecond. */
static unsigned grant_find_other_turns(const struct history *history, const struct grant *grant)
{
    unsigned hosts = 0;
    for (const struct grant *other = &history->grants[grant->oldest_live]; other < grant; other++) {
        if (other->run->job == grant->run->job && other->host != NONE && other->host != grant->host &&
            time_max(other->running_until_ms, other->run->unlocked_ms) > grant->run->granted_ms) {
            hosts |= 1U << other->host;
        }
    }
    return hosts;
}

/* Checks that no reboot should have blocked this start. With `on_error: continue`, a participant that reboots for
 * another job only occupies a slot. */
static void grant_judge_start(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    unsigned turns = grant_find_other_turns(history, grant);
    unsigned reboots = 0;
    for (int host = 0; host < history->journal->machine_count && grant->spec->is_rolling; host++) {
        if (member_is_rebooting(history, run->job, host, run->granted_ms) &&
            !spans_contain(history->hosts[host].drained.possibly, run->granted_ms)) {
            reboots |= 1U << host & ~turns;
        }
    }
    bool is_own = spans_contain(history->hosts[grant->host].rebooting.surely, run->granted_ms);
    bool has_slot = __builtin_popcount(reboots | turns) < grant_count_slots(history, grant, run->granted_ms);
    if (is_own || (reboots != 0 && (grant->spec->stops_on_error || !has_slot))) {
        struct breach breach = breach_make_for_grant("2.start-while-rebooting", grant, run->granted_ms);
        breach_tag(&breach, is_own ? "own-host" : "other-member");
        verdict_report(verdict, &breach, "%s started on %s while %s was rebooting.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, grant->host),
                       verdict_name_host(verdict, is_own ? grant->host : __builtin_ctz(reboots)));
    }
}

void reboots_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (size_t i = 0; i < history->journal->run_count; i++) {
        const struct grant *grant = &history->grants[i];
        const struct run *run = grant->run;
        if (grant->spec == nullptr || run->started_ms == NEVER) {
            continue;
        }
        grant_judge_start(verdict, grant);
        grant_judge_result(verdict, grant);
        if (time_min(run->reboot_granted_ms, run->rebooted_ms) != NEVER) {
            reboot_judge_consent(verdict, grant);
        }
        if (run->rebooted_ms != NEVER) {
            reboot_judge_other_runs(verdict, grant);
        }
    }
}
