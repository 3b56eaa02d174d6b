/* Promise 2. At most `parallel` hosts of a rolling job hold a turn. With `on_error: stop`, while more than `max_failures`
 * hosts are failed or recorded as absent, only failed hosts start. The jobs of a group share one slot, the pause and the halt. */
#include "verdict.h"

/* The hosts that hold a turn, and those whose turn has ended less than `pause` ago, as bit sets. */
struct occupancy {
    unsigned running;
    unsigned settling;
    const struct grant *latest;
};

static void occupancy_add(struct occupancy *occupancy, const struct grant *other, int64_t at_ms)
{
    if (other->running_until_ms > at_ms) {
        occupancy->running |= 1U << other->host;
        occupancy->latest = other;
    } else if (time_min(other->running_until_ms, other->run->unlocked_ms) + other->spec->pause_ms > at_ms + EDGE_MS) {
        occupancy->settling |= 1U << other->host;
        occupancy->latest = other;
    }
}

static void occupancy_judge(const struct verdict *verdict, const struct grant *grant, const struct occupancy *occupancy,
                            bool is_group)
{
    const struct job *job = &verdict->history->jobs[grant->run->job];
    int slots =
        is_group ? 1 : spec_count_slots(grant->spec, census_count(&job->most_undrained, grant->run->granted_ms));
    if (occupancy->latest == nullptr || __builtin_popcount(occupancy->running | occupancy->settling) < slots) {
        return;
    }
    const struct run *other = occupancy->latest->run;
    bool is_running = __builtin_popcount(occupancy->running) >= slots;
    struct breach breach =
        breach_make_for_grant(is_running ? "2.too-many-turns" : "2.pause-cut-short", grant, other->granted_ms);
    breach_tag(&breach, is_group ? "group" : "parallel");
    breach_tag_end(&breach, other);
    breach_tag_faults(&breach, verdict->history, other->machine);
    verdict_report(verdict, &breach, "%s started on %s while no slot was free: %s %s on %s.",
                   verdict_name_job(verdict, breach.job), verdict_name_host(verdict, breach.machine),
                   verdict_name_job(verdict, other->job), is_running ? "ran" : "had its pause",
                   verdict_name_host(verdict, other->machine));
}

/* Excuse: unsettled. */
static bool grant_is_settled(const struct history *history, const struct grant *grant, int64_t until_ms)
{
    const struct run *run = grant->run;
    return grant->spec != nullptr && run->started_ms != NEVER &&
           job_find_spec(&history->jobs[run->job], run->granted_ms, until_ms) != nullptr;
}

static void grant_judge_slots(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    struct occupancy of_job = {0};
    struct occupancy of_group = {0};
    for (const struct grant *other = &history->grants[grant->oldest_live]; other < grant; other++) {
        bool is_same_job = other->run->job == run->job;
        bool is_same_group =
            grant->spec->group != 0 && other->spec != nullptr && other->spec->group == grant->spec->group;
        if (!(is_same_job || is_same_group) || (is_same_job && other->host == grant->host) ||
            !grant_is_settled(history, other, run->granted_ms)) {
            continue;
        }
        if (is_same_job && grant->spec->is_rolling) {
            occupancy_add(&of_job, other, run->granted_ms);
        }
        if (is_same_group) {
            occupancy_add(&of_group, other, run->granted_ms);
        }
    }
    occupancy_judge(verdict, grant, &of_job, false);
    occupancy_judge(verdict, grant, &of_group, true);
}

/* Whether a halt of `job` surely applies to this grant: it is the same job, or in the same group. */
static bool grant_shares_halt(const struct history *history, const struct grant *grant, int job)
{
    const struct job_spec *spec = job_find_spec(&history->jobs[job], grant->run->granted_ms, grant->run->granted_ms);
    return job == grant->run->job || (spec != nullptr && spec->group != 0 && spec->group == grant->spec->group);
}

/* Excuse: failed-host-starts. */
static bool grant_is_by_failed_host(const struct history *history, const struct grant *grant)
{
    for (int i = 0; i < history->journal->job_count; i++) {
        const struct job *job = &history->jobs[i];
        if ((i == grant->run->job || job_has_group(job, grant->spec->group)) &&
            spans_contain(job->members[grant->host].failed.possibly, grant->run->granted_ms)) {
            return true;
        }
    }
    return false;
}

static int64_t spans_find_begin(struct spans spans, int64_t at_ms)
{
    int64_t begin_ms = at_ms;
    for (size_t i = 0; i < spans.count && spans.items[i].from_ms <= at_ms; i++) {
        begin_ms = spans.items[i].from_ms;
    }
    return begin_ms;
}

/* Returns when a halt of `job` must not be in force. A queued request can be granted while its host is cut off and
 * absent. Its command starts only if the host is back in time to confirm the grant. Excuse: absent-host-starts. */
static int64_t grant_find_start(const struct history *history, const struct grant *grant, int job)
{
    const struct run *run = grant->run;
    bool is_absent = spans_contain(history->jobs[job].members[grant->host].absent.surely, run->granted_ms);
    return is_absent ? run->started_ms : run->granted_ms;
}

static void grant_judge_halt(const struct verdict *verdict, const struct grant *grant, int job, int host)
{
    const struct history *history = verdict->history;
    const struct member *member = &history->jobs[job].members[host];
    int64_t at_ms = grant_find_start(history, grant, job);
    bool is_failed = spans_contain(member->failed.surely, at_ms);
    if ((!is_failed && !spans_contain(member->absent.surely, at_ms)) || grant_is_by_failed_host(history, grant)) {
        return;
    }
    int64_t since_ms = spans_find_begin(is_failed ? member->failed.surely : member->absent.surely, at_ms);
    struct breach breach =
        breach_make_for_grant(is_failed ? "2.start-while-failed" : "2.start-while-absent", grant, since_ms - NOTICE_MS);
    breach_tag(&breach, job == breach.job ? "same-job" : "group");
    if (is_failed) {
        breach_tag_if(&breach, spans_contain(history->hosts[host].drained.possibly, at_ms), "drained");
        breach_tag_if(&breach, spans_touch(history->hosts[host].forgotten.possibly, since_ms, at_ms), "forgotten");
    } else {
        breach_tag(&breach, host_is_stopped(history, host, at_ms) ? "agent-stopped" : "agent-down");
    }
    breach_tag_if(&breach, spans_contain(member->paused.possibly, at_ms), "paused");
    verdict_report(verdict, &breach, "%s started on %s while %s was %s for %s.", verdict_name_job(verdict, breach.job),
                   verdict_name_host(verdict, breach.machine), verdict_name_host(verdict, host),
                   is_failed ? "failed" : "absent", verdict_name_job(verdict, job));
}

void one_at_a_time_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    const struct journal *journal = history->journal;
    for (size_t i = 0; i < journal->run_count; i++) {
        const struct grant *grant = &history->grants[i];
        if (!grant_is_settled(history, grant, grant->run->granted_ms) ||
            (!grant->spec->is_rolling && grant->spec->group == 0)) {
            continue;
        }
        grant_judge_slots(verdict, grant);
        for (int job = 0; job < journal->job_count; job++) {
            bool is_shared = spans_contain(history->jobs[job].halted.surely, grant_find_start(history, grant, job)) &&
                             grant_shares_halt(history, grant, job);
            for (int host = 0; is_shared && host < journal->machine_count; host++) {
                grant_judge_halt(verdict, grant, job, host);
            }
        }
    }
}
