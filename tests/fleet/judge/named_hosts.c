/* Promise 5. The host that a cause names is one to which that cause applies. */
#include <string.h>

#include "causes.h"
#include "verdict.h"

/* Whether the run was the last attempt of a turn that `baton stop` has ended before the next one. */
static bool grant_precedes_stop(const struct grant *grant, int64_t at_ms)
{
    const struct firing *firing = grant->firing;
    if (firing == nullptr) {
        return false;
    }
    const struct turn *turn = &firing->turns[firing_find_turn(firing, grant->host)];
    return turn->unlocked_ms == grant->run->unlocked_ms && turn->attempts < firing->spec->attempts &&
           turn->cancelled_ms <= time_min(at_ms, turn->recorded_ms);
}

/* Whether the text names the holder of a run that has this cause, and that no later success has made up for.
 * Excuse: one-off. */
static bool cause_names_holder(const struct history *history, const struct job *job, const struct finding *finding,
                               int64_t at_ms)
{
    enum cause cause = cause_parse(finding->code);
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms <= at_ms; i++) {
        const struct grant *grant = job->grants[i];
        int64_t until_ms = grant->run->unlocked_ms;
        unsigned causes = grant_find_causes(grant) | (grant_precedes_stop(grant, at_ms) ? CAUSE_BIT(CAUSE_STOPPED) : 0);
        if (cause != CAUSE_OVERRUN && (causes & CAUSE_BIT(cause)) == 0) {
            continue;
        }
        if (cause != CAUSE_OVERRUN) {
            int64_t due_ms = time_max(grant->run->granted_ms, grant->run->firing.planned_ms);
            until_ms = grant->host != NONE ? job_find_recovery(job, grant->host, due_ms, until_ms) : NEVER;
        }
        if (at_ms <= time_add(until_ms, GRACE_MS) &&
            (grant->host == NONE || finding_names_host(finding, history->journal->hosts[grant->host]))) {
            return true;
        }
    }
    return false;
}

static bool cause_names_absent_host(const struct history *history, const struct finding *finding, int64_t at_ms)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (history->machines[i].host == i && finding_names_host(finding, history->journal->hosts[i]) &&
            spans_touch(history->hosts[i].away.possibly, at_ms - GRACE_MS, at_ms)) {
            return true;
        }
    }
    return false;
}

/* The host whose name follows these words in the cause. NONE if there is no such host. */
static int cause_find_host_after(const struct history *history, const struct finding *finding, const char *words)
{
    const char *begin = strstr(finding->cause, words) + strlen(words);
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(begin, " .,;)"), begin);
    return history_find_host(history, name);
}

/* Whether the host may have missed a turn that no later success has made up for. */
static bool host_may_have_missed(const struct job *job, int host, int64_t at_ms)
{
    for (size_t i = job_count_firings(job, at_ms + EDGE_MS); i-- > 0;) {
        const struct firing *firing = &job->firings[i];
        const struct turn *turn = &firing->turns[host];
        if (firing->settled_until_ms <= at_ms) {
            break;
        }
        if (turn->is_possible && turn->recorded_ms > at_ms - GRACE_MS &&
            job_find_recovery(job, host, firing->due_ms, turn_find_end(firing, host)) > at_ms - GRACE_MS) {
            return true;
        }
    }
    int64_t settled_ms = 0;
    for (size_t i = 0; i < job->settled.count && job->settled.items[i].from_ms <= at_ms; i++) {
        settled_ms = job->settled.items[i].to_ms > at_ms ? job->settled.items[i].from_ms : at_ms;
    }
    return spans_touch(job->members[host].listed.possibly, 0, at_ms) &&
           job_find_recovery(job, host, settled_ms, settled_ms) > at_ms - GRACE_MS;
}

static bool host_may_have_halted(const struct history *history, int host, int64_t at_ms)
{
    for (int i = 0; i < history->journal->job_count; i++) {
        const struct member *member = &history->jobs[i].members[host];
        if (spans_touch(member->failed.possibly, history->journal->begin_ms, at_ms) ||
            spans_touch(member->absent.possibly, history->journal->begin_ms + GRACE_MS, at_ms)) {
            return true;
        }
    }
    return false;
}

/* The cause of a miss need not name a host. Excuse: miss-without-host. */
static bool miss_names_true_hosts(const struct history *history, const struct job *job, const struct finding *finding,
                                  int64_t at_ms)
{
    if (strstr(finding->cause, "firing on ") != nullptr) {
        int host = cause_find_host_after(history, finding, "firing on ");
        if (host == NONE || !host_may_have_missed(job, host, at_ms)) {
            return false;
        }
    }
    if (strstr(finding->cause, "was halted by ") != nullptr) {
        int host = cause_find_host_after(history, finding, "was halted by ");
        return host != NONE && host_may_have_halted(history, host, at_ms);
    }
    return true;
}

static bool cause_names_true_host(const struct history *history, const struct job *job, const struct finding *finding,
                                  int64_t at_ms)
{
    switch (cause_parse(finding->code)) {
    case CAUSE_EXIT_CODE:
    case CAUSE_HOLDER_LOST:
    case CAUSE_INTERRUPTED:
    case CAUSE_MAX_RUNTIME:
    case CAUSE_OVERRUN:
    case CAUSE_REVOKED:
    case CAUSE_STOPPED:
    case CAUSE_UNVERIFIED:
        return cause_names_holder(history, job, finding, at_ms);
    case CAUSE_HOST_DOWN:
        return cause_names_absent_host(history, finding, at_ms);
    default:
        return miss_names_true_hosts(history, job, finding, at_ms);
    }
}

static void job_judge_named_hosts(const struct verdict *verdict, int index)
{
    const struct history *history = verdict->history;
    bool was_false = false;
    for (const struct probe *probe = history->probes; probe < history->probes + history->probe_count; probe++) {
        const struct finding *finding = probe->jobs[index];
        bool is_false = finding_is_problem(finding) &&
                        !cause_names_true_host(history, &history->jobs[index], finding, probe->at_ms);
        if (is_false && !was_false) {
            struct breach breach = {
                .rule = "5.false-host", .job = index, .machine = NONE, .from_ms = probe->at_ms, .at_ms = probe->at_ms};
            breach_tag_finding(&breach, finding);
            verdict_report(verdict, &breach, "The cause of %s names no host to which it applies: %s", finding->name,
                           finding->cause);
        }
        was_false = is_false;
    }
}

void named_hosts_judge(const struct verdict *verdict)
{
    for (int job = 0; job < verdict->history->journal->job_count; job++) {
        job_judge_named_hosts(verdict, job);
    }
}
