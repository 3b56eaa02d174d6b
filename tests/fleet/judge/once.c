/* Promise 1. A firing gets at most `attempts` attempts, and none once its success is recorded. Runs overlap only if the
 * job allows it.
 *
 * While the hosts disagree on a job's definition, the most generous definition applies. */
#include "verdict.h"

/* The most that any of a job's definitions allows during a period. */
struct allowance {
    int attempts;
    bool allows_overlap;
    bool is_per_host;
};

/* Excuse: unsettled. */
static struct allowance job_find_allowance(const struct job *job, int64_t from_ms, int64_t to_ms)
{
    struct allowance allowance = {.attempts = 1};
    for (size_t i = 0; i < job->version_count; i++) {
        const struct job_spec *spec = job->versions[i].spec;
        if (spans_touch(job->versions[i].claimed, from_ms, to_ms)) {
            allowance.attempts = spec->attempts > allowance.attempts ? spec->attempts : allowance.attempts;
            allowance.allows_overlap |= spec->allows_overlap;
            allowance.is_per_host |= spec->is_rolling;
        }
    }
    return allowance;
}

static bool grant_is_rival(const struct job *job, const struct grant *earlier, const struct grant *grant)
{
    return earlier->run->started_ms != NEVER &&
           (earlier->host == grant->host ||
            !job_find_allowance(job, earlier->run->granted_ms, grant->run->granted_ms).is_per_host);
}

static struct breach breach_make_for_pair(const struct history *history, const char *rule, const struct grant *earlier,
                                          const struct grant *grant)
{
    struct breach breach = breach_make_for_grant(rule, grant, earlier->run->granted_ms);
    const struct job *job = &history->jobs[breach.job];
    breach_tag_end(&breach, earlier->run);
    breach_tag_if(&breach, earlier->run->token == grant->run->token, "same-token");
    breach_tag_if(&breach, job_find_spec(job, breach.from_ms, breach.at_ms) == nullptr, "edited");
    breach_tag_faults(&breach, history, earlier->run->machine);
    return breach;
}

static void grant_judge_attempts(const struct verdict *verdict, const struct job *job, size_t index)
{
    const struct grant *grant = job->grants[index];
    const struct run *run = grant->run;
    const struct grant *first = grant;
    const struct grant *recorded = nullptr;
    int attempts = 1;
    for (size_t i = index; i-- > 0 && job->grants[i]->run->granted_ms >= run->firing.planned_ms - HOUR_MS;) {
        const struct run *other = job->grants[i]->run;
        if (other->firing.planned_ms == run->firing.planned_ms && other->firing.trigger == run->firing.trigger &&
            grant_is_rival(job, job->grants[i], grant)) {
            attempts++;
            first = job->grants[i];
            recorded = other->recorded_success_ms < run->granted_ms ? first : recorded;
        }
    }
    int allowed = job_find_allowance(job, first->run->granted_ms, run->granted_ms).attempts;
    if (recorded != nullptr) {
        struct breach breach = breach_make_for_pair(verdict->history, "1.attempt-after-success", recorded, grant);
        verdict_report(verdict, &breach, "%s started on %s for a firing whose success was recorded.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine));
    } else if (attempts > allowed) {
        struct breach breach = breach_make_for_pair(verdict->history, "1.too-many-attempts", first, grant);
        verdict_report(verdict, &breach, "%s started attempt %d of %d on %s.", verdict_name_job(verdict, run->job),
                       attempts, allowed, verdict_name_host(verdict, run->machine));
    }
}

static void grant_judge_overlap(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    const struct job *job = &history->jobs[run->job];
    for (const struct grant *other = &history->grants[grant->oldest_live]; other < grant; other++) {
        if (other->run->job == run->job && other->running_until_ms > run->granted_ms &&
            grant_is_rival(job, other, grant) &&
            !job_find_allowance(job, other->run->granted_ms, run->granted_ms).allows_overlap) {
            struct breach breach = breach_make_for_pair(history, "1.overlap", other, grant);
            verdict_report(verdict, &breach, "%s started on %s while it still ran on %s.",
                           verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine),
                           verdict_name_host(verdict, other->run->machine));
            return;
        }
    }
}

static void grant_judge_remaining(const struct verdict *verdict, const struct job *job, const struct grant *grant)
{
    const struct firing *firing = grant->firing;
    if (firing == nullptr || !firing->is_for_remaining || firing->began_ms == 0) {
        return;
    }
    const struct firing *round = &job->firings[job_count_firings(job, firing->began_ms) - 1];
    if (round->turns[firing_find_turn(round, grant->host)].recorded_ms < firing->due_ms) {
        struct breach breach = breach_make_for_grant("1.attempt-after-success", grant, round->due_ms);
        breach_tag(&breach, "remaining");
        verdict_report(verdict, &breach, "%s started for the remaining hosts on %s, which had succeeded in that round.",
                       verdict_name_job(verdict, firing->job), verdict_name_host(verdict, grant->host));
    }
}

void once_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (int j = 0; j < history->journal->job_count; j++) {
        const struct job *job = &history->jobs[j];
        for (size_t i = 0; i < job->grant_count; i++) {
            const struct run *run = job->grants[i]->run;
            if (run->started_ms == NEVER) {
                continue;
            }
            if (run->firing.planned_ms != 0 || run->firing.trigger != 0) {
                grant_judge_attempts(verdict, job, i);
            }
            grant_judge_overlap(verdict, job->grants[i]);
            grant_judge_remaining(verdict, job, job->grants[i]);
        }
    }
}
