/* Promise 3, for stages. No host starts until all participants with a lower stage have finished this round. A stage
 * with a failed or absent host and no success blocks the later stages. A stage command runs when the round begins,
 * again before the host starts, and on all waiting hosts once any host's stage has changed. */
#include "chances.h"
#include "verdict.h"

static void start_report(const struct verdict *verdict, const char *rule, const struct grant *grant, int host,
                         const char *tag)
{
    struct breach breach = breach_make_for_grant(rule, grant, grant->firing->due_ms);
    breach_tag_firing(&breach, grant->firing);
    breach_tag(&breach, tag);
    breach_tag_faults(&breach, verdict->history, host);
    verdict_report(verdict, &breach, "%s started on %s against the stages, because of %s: %s.",
                   verdict_name_job(verdict, breach.job), verdict_name_host(verdict, breach.machine),
                   verdict_name_host(verdict, host), tag);
}

/* Whether the host surely has yet to start in this round, and doesn't count as finished by being cancelled, absent,
 * paused, drained or skipped. Excuse: left-out. */
static bool member_is_waiting(const struct history *history, const struct firing *firing, int host, int64_t at_ms)
{
    const struct job *job = &history->jobs[firing->job];
    const struct turn *turn = &firing->turns[host];
    int64_t from_ms = firing->due_ms - EDGE_MS;
    return turn->is_owed && turn->granted_ms > at_ms &&
           time_min(turn->cancelled_ms, turn->shared_ms) > at_ms + EDGE_MS &&
           spans_cover(job->members[host].listed.surely, from_ms, at_ms) &&
           !spans_contain(job->members[host].missing.possibly, at_ms) &&
           !turn_is_left_out(history, firing, host, at_ms);
}

/* Whether the host is still running its turn when `start` is granted. A host that has removed the job from its file
 * doesn't count. Excuse: no-member. */
static bool member_is_running(const struct history *history, const struct grant *start, int host)
{
    const struct fact *listed = &history->jobs[start->run->job].members[host].listed;
    for (const struct grant *other = &history->grants[start->oldest_live]; other < start; other++) {
        int64_t until_ms = time_min(time_min(other->running_until_ms, other->run->unlocked_ms), other->run->revoked_ms);
        if (other->firing == start->firing && other->host == host && until_ms > start->run->granted_ms &&
            spans_cover(listed->surely, other->run->granted_ms, start->run->granted_ms)) {
            return true;
        }
    }
    return false;
}

/* The stage under which a host started. */
struct own_stage {
    int stage;
    int64_t since_ms; /* when the stage changed in this round, if the service surely knew the old one; else 0 */
};

static struct own_stage grant_find_stage(const struct history *history, const struct grant *grant)
{
    const struct run *run = grant->run;
    struct own_stage own = {.stage =
                                grant->spec->stage_key == STAGE_KEY_NUMBER ? grant->spec->stage : STAGE_UNDECLARED};
    bool has_printed = false;
    for (const struct journal_entry *entry = history->journal->entries;
         grant->spec->stage_key == STAGE_KEY_COMMAND &&
         entry < history->journal->entries + history->journal->entry_count && entry->at_ms <= run->started_ms;
         entry++) {
        if (entry->kind == ENTRY_STAGE && entry->job == run->job && entry->machine == run->machine) {
            own.since_ms = has_printed && entry->stage != own.stage ? entry->at_ms : own.since_ms;
            own.stage = entry->stage;
            has_printed = entry->at_ms >= grant->firing->due_ms - EDGE_MS;
        }
    }
    if (!spans_cover(history->machines[run->machine].connected, grant->firing->due_ms, run->granted_ms)) {
        own.since_ms = 0;
    }
    return own;
}

/* Excuse: clone-stage. */
static void start_judge_member(const struct verdict *verdict, const struct grant *grant, struct own_stage own, int host)
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    const struct member *member = &history->jobs[firing->job].members[host];
    int64_t at_ms = grant->run->granted_ms;
    bool is_waiting = member_is_waiting(history, firing, host, at_ms);
    bool is_lower = member_find_stages(member, at_ms - EDGE_MS, at_ms + EDGE_MS).most < own.stage;
    int64_t due_ms = time_max(firing->due_ms, own.since_ms - NOTICE_MS) - EDGE_MS;
    /* With clones, the service asks one machine to report its stage again, and may mistake the other's waiting request
     * for that report. */
    due_ms = spans_touch(history->hosts[host].cloned, due_ms, at_ms) ? firing->due_ms - EDGE_MS : due_ms;
    if (due_ms <= firing->due_ms && spans_touch(history->machines[host].mistimed, due_ms - ON_TIME_MS, at_ms)) {
        due_ms -= ON_TIME_MS; /* a host with a wrong clock can begin its round up to a minute early */
    }
    if (is_waiting && member->has_stage_command && !spans_touch(member->reports, due_ms, at_ms)) {
        start_report(verdict, "3.stage-not-reported", grant, host, own.since_ms != 0 ? "after-change" : "first");
    } else if (is_lower && (is_waiting || member_is_running(history, grant, host))) {
        start_report(verdict, "3.lower-stage-unfinished", grant, host, is_waiting ? "waiting" : "running");
    }
}

static bool stage_may_have_success(const struct history *history, const struct firing *firing, int stage, int64_t at_ms)
{
    const struct job *job = &history->jobs[firing->job];
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        int64_t recorded_ms = grant->run->recorded_success_ms;
        if (grant->host != NONE && recorded_ms >= firing->began_ms - EDGE_MS && recorded_ms <= at_ms &&
            spans_touch(job->members[grant->host].stages[stage], grant->run->granted_ms, at_ms)) {
            return true;
        }
    }
    return false;
}

static void start_judge_fault(const struct verdict *verdict, const struct grant *grant, struct own_stage own, int host)
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    const struct member *member = &history->jobs[firing->job].members[host];
    int64_t at_ms = grant->run->granted_ms;
    struct stage_range range = member_find_stages(member, at_ms - EDGE_MS, at_ms + EDGE_MS);
    bool has_failed = firing->turns[host].granted_ms < at_ms && spans_contain(member->unsound.surely, at_ms) &&
                      spans_contain(member->listed.surely, at_ms);
    if ((has_failed || spans_contain(member->missing.surely, at_ms)) && range.least == range.most &&
        range.most < own.stage && !stage_may_have_success(history, firing, range.most, at_ms)) {
        start_report(verdict, "3.lower-stage-failed", grant, host, has_failed ? "failed" : "absent");
    }
}

/* A trigger of one host, a failed host's retry and a second attempt ignore stages. Excuse: ignores-stages. */
static bool grant_follows_stages(const struct history *history, const struct grant *grant)
{
    const struct firing *firing = grant->firing;
    const struct run *run = grant->run;
    return firing != nullptr && grant->spec != nullptr && run->started_ms != NEVER &&
           history->jobs[run->job].has_stages && firing->target == NONE && run->granted_ms < firing->settled_until_ms &&
           firing->turns[grant->host].granted_ms == run->granted_ms &&
           !spans_contain(member_find_retries(history, firing, grant->host).possibly, run->granted_ms);
}

void stage_order_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (const struct grant *grant = history->grants; grant < history->grants + history->journal->run_count; grant++) {
        if (!grant_follows_stages(history, grant)) {
            continue;
        }
        const struct run *run = grant->run;
        const struct member *member = &history->jobs[run->job].members[grant->host];
        if (member->has_stage_command && !spans_touch(member->reports, run->granted_ms, run->started_ms)) {
            start_report(verdict, "3.stage-not-reported", grant, grant->host, "before-start");
        }
        struct own_stage own = grant_find_stage(history, grant);
        for (int host = 0; host < history->journal->machine_count; host++) {
            if (host != grant->host && history->machines[host].host == host) {
                start_judge_member(verdict, grant, own, host);
                start_judge_fault(verdict, grant, own, host);
            }
        }
    }
}
