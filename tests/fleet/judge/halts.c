/* When each member of a job with `on_error: stop` is failed or absent. */
#include "history.h"

/* When the job has `on_error: stop`. */
static struct fact job_find_stopping(struct arena *arena, const struct job *job)
{
    struct fact stopping = {0};
    for (size_t i = 0; i < job->version_count; i++) {
        const struct version *version = &job->versions[i];
        if (version->spec->is_rolling && version->spec->stops_on_error) {
            stopping.surely = spans_unite(arena, stopping.surely, version->settled);
            stopping.possibly = spans_unite(arena, stopping.possibly, version->claimed);
        }
    }
    return stopping;
}

/* The periods in which a `resume --halt` of this member took effect. */
static struct spans member_find_resumes(const struct history *history, int job, int host)
{
    struct spans resumes = {0};
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        const struct action *action = entry_find_action(entry, VERB_RESUME_HALT);
        if (action != NULL && action->job == job && action_covers_host(history, action, host)) {
            spans_add(history->arena, &resumes, action->began_ms, entry->at_ms + 1);
        }
    }
    return resumes;
}

/* The first success that is recorded for this grant, or for a later one of its host. */
static int64_t grant_find_recovery(const struct job *job, size_t index)
{
    int64_t recovery_ms = NEVER;
    for (size_t i = index; i < job->grant_count && job->grants[i]->run->granted_ms < recovery_ms; i++) {
        if (job->grants[i]->host == job->grants[index]->host) {
            recovery_ms = time_min(recovery_ms, job->grants[i]->run->recorded_success_ms);
        }
    }
    return recovery_ms;
}

static struct spans member_find_successes(const struct history *history, const struct job *job, int host)
{
    struct spans successes = {0};
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (job->grants[i]->host == host && run->recorded_success_ms != NEVER) {
            spans_add(history->arena, &successes, run->recorded_success_ms, run->recorded_success_ms + 1);
        }
    }
    return successes;
}

/* An attempt that has no recorded success possibly fails its host. It surely does if its command really did not succeed. */
static void member_derive_failed(struct history *history, int index, int host, const struct fact *stopping)
{
    struct arena *arena = history->arena;
    struct job *job = &history->jobs[index];
    struct member *member = &job->members[host];
    struct spans resumes = member_find_resumes(history, index, host);
    struct spans ends = spans_unite(arena, resumes, member_find_successes(history, job, host));
    struct spans withdrawn = spans_subtract(arena, history->hosts[host].heard, member->listed.surely);
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        int64_t failed_ms = time_min(run->revoked_ms, run->unlocked_ms);
        if (job->grants[i]->host != host || !run_is_attempt(run) || run->recorded_success_ms <= failed_ms ||
            !spans_touch(stopping->possibly, run->granted_ms, run->unlocked_ms)) {
            continue;
        }
        int64_t resumed_ms = spans_find_next(resumes, time_add(run->unlocked_ms, 1));
        int64_t until_ms = time_min(grant_find_recovery(job, i), spans_find_end(resumes, resumed_ms));
        spans_add(arena, &member->failed.possibly, failed_ms, time_add(until_ms, EDGE_MS));
        if (run->started_ms != NEVER && run->command_end != COMMAND_SUCCEEDED) {
            until_ms = time_min(spans_find_next(ends, failed_ms), spans_find_end(stopping->surely, run->granted_ms));
            until_ms = time_min(until_ms, spans_find_next(withdrawn, run->granted_ms));
            spans_add(arena, &member->failed.surely, time_add(run->unlocked_ms, 1), until_ms);
        }
    }
}

static struct spans member_find_absence(struct arena *arena, struct spans away, struct spans listed,
                                        struct spans stopping, struct spans drained)
{
    return spans_subtract(arena, spans_intersect(arena, spans_intersect(arena, away, listed), stopping), drained);
}

void halts_derive(struct history *history)
{
    struct arena *arena = history->arena;
    for (int i = 0; i < history->journal->job_count; i++) {
        struct fact stopping = job_find_stopping(arena, &history->jobs[i]);
        for (int h = 0; h < history->journal->machine_count && stopping.possibly.count > 0; h++) {
            const struct host *host = &history->hosts[h];
            struct member *member = &history->jobs[i].members[h];
            member_derive_failed(history, i, h, &stopping);
            member->absent.surely = member_find_absence(arena, host->away.surely, member->listed.surely,
                                                        stopping.surely, host->drained.possibly);
            member->absent.possibly = member_find_absence(arena, host->away.possibly, member->listed.possibly,
                                                          stopping.possibly, host->drained.surely);
        }
    }
}
