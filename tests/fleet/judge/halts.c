/* Derives when each participant is failed or absent, and when that halts its job. */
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

/* Returns the periods in which a `resume --halt` for this host took effect. Excuse: override. */
static struct spans member_find_resumes(const struct history *history, int job, int host)
{
    struct spans resumes = {0};
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        const struct action *action = entry_find_action(entry, VERB_RESUME_HALT);
        if (action != nullptr && action->job == job && action_covers_host(history, action, host)) {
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

/* Whether `resume --without` waived the run while it held its lock. Excuse: override. */
static bool grant_is_waived(const struct history *history, const struct grant *grant, int64_t tolerance_ms)
{
    const struct run *run = grant->run;
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        const struct action *action = entry_find_action(entry, VERB_RESUME_HALT);
        if (action != nullptr && action->is_without && action->job == run->job &&
            action_covers_host(history, action, grant->host) && action->began_ms + tolerance_ms > run->granted_ms &&
            entry->at_ms - tolerance_ms < run->unlocked_ms) {
            return true;
        }
    }
    return false;
}

/* Returns when the host counts as failed: possibly after any attempt without a recorded success, and surely if the
 * attempt really did not succeed. `counting` is when the job counts failures. */
static struct fact member_find_failures(const struct history *history, int index, int host, const struct fact *counting)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[index];
    struct spans resumes = member_find_resumes(history, index, host);
    struct spans ends = spans_unite(arena, resumes, member_find_successes(history, job, host));
    struct spans withdrawn = spans_subtract(arena, history->hosts[host].heard, job->members[host].listed.surely);
    struct fact failed = {0};
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        const struct run *run = grant->run;
        int64_t failed_ms = time_min(run->revoked_ms, run->unlocked_ms);
        if (grant->host != host || !run_is_attempt(run) || run->recorded_success_ms <= failed_ms ||
            !spans_touch(counting->possibly, run->granted_ms, run->unlocked_ms) || grant_is_waived(history, grant, 0)) {
            continue;
        }
        int64_t resumed_ms = spans_find_next(resumes, time_add(run->unlocked_ms, 1));
        int64_t until_ms = time_min(grant_find_recovery(job, i), spans_find_end(resumes, resumed_ms));
        spans_add(arena, &failed.possibly, failed_ms, time_add(until_ms, EDGE_MS));
        if (run->started_ms != NEVER && grant->succeeded_ms == NEVER && !grant_is_waived(history, grant, EDGE_MS)) {
            until_ms = time_min(spans_find_next(ends, failed_ms), spans_find_end(counting->surely, run->granted_ms));
            until_ms = time_min(until_ms, spans_find_next(withdrawn, run->granted_ms));
            spans_add(arena, &failed.surely, time_add(run->unlocked_ms, 1), until_ms);
        }
    }
    return failed;
}

/* Excuse: not-absent. */
static struct spans member_find_missing(struct arena *arena, struct spans away, struct spans listed,
                                        struct spans drained, struct spans rebooting)
{
    return spans_subtract(arena, spans_intersect(arena, away, listed), spans_unite(arena, drained, rebooting));
}

static void member_derive_faults(struct history *history, int index, int host_index, const struct fact *stopping)
{
    struct arena *arena = history->arena;
    const struct host *host = &history->hosts[host_index];
    struct job *job = &history->jobs[index];
    struct member *member = &job->members[host_index];
    const struct fact always = {.surely = job->settled, .possibly = spans_make(arena, 0, NEVER)};
    member->unsound = member_find_failures(history, index, host_index, &always);
    member->failed = member_find_failures(history, index, host_index, stopping);
    member->missing.surely = member_find_missing(arena, host->away.surely, member->listed.surely,
                                                 host->drained.possibly, host->rebooting.possibly);
    member->missing.possibly = member_find_missing(arena, host->away.possibly, member->listed.possibly,
                                                   host->drained.surely, host->rebooting.surely);
    member->absent.surely = spans_intersect(arena, member->missing.surely, stopping->surely);
    member->absent.possibly = spans_intersect(arena, member->missing.possibly, stopping->possibly);
}

/* Returns when more hosts are failed or absent than `max_failures` allows. */
static struct spans census_find_excess(struct arena *arena, const struct census *out, const struct job_spec *spec,
                                       const struct census *undrained)
{
    struct spans excess = {0};
    for (int n = 0; n <= MACHINES_MAX; n++) {
        struct spans beyond = out->at_least[spec_count_tolerated(spec, n) + 1];
        excess = spans_unite(arena, excess, spans_subtract(arena, beyond, undrained->at_least[n + 1]));
    }
    return excess;
}

static void job_derive_halted(struct arena *arena, struct job *job)
{
    struct census fewest_out = {0};
    struct census most_out = {0};
    for (const struct member *member = job->members; member < job->members + MACHINES_MAX; member++) {
        census_add(arena, &fewest_out, spans_unite(arena, member->failed.surely, member->absent.surely));
        census_add(arena, &most_out, spans_unite(arena, member->failed.possibly, member->absent.possibly));
    }
    for (const struct version *version = job->versions; version < job->versions + job->version_count; version++) {
        struct spans surely = census_find_excess(arena, &fewest_out, version->spec, &job->most_undrained);
        struct spans possibly = census_find_excess(arena, &most_out, version->spec, &job->fewest_undrained);
        job->halted.surely = spans_unite(arena, job->halted.surely, spans_intersect(arena, surely, version->settled));
        job->halted.possibly = spans_unite(arena, job->halted.possibly, possibly);
    }
    for (const struct version *version = job->versions; version < job->versions + job->version_count; version++) {
        if (!version->spec->stops_on_error) {
            job->halted.possibly = spans_subtract(arena, job->halted.possibly, version->settled);
        }
    }
}

struct fact member_find_retries(const struct history *history, const struct firing *firing, int host)
{
    const struct job *job = &history->jobs[firing->job];
    const struct fact *failed = &job->members[host].failed;
    if (firing->target != NONE) {
        return *failed;
    }
    return (struct fact){.surely = spans_intersect(history->arena, failed->surely, job->halted.surely),
                         .possibly = spans_intersect(history->arena, failed->possibly, job->halted.possibly)};
}

void halts_derive(struct history *history)
{
    for (int i = 0; i < history->journal->job_count; i++) {
        struct fact stopping = job_find_stopping(history->arena, &history->jobs[i]);
        for (int host = 0; host < history->journal->machine_count; host++) {
            member_derive_faults(history, i, host, &stopping);
        }
        job_derive_halted(history->arena, &history->jobs[i]);
    }
}
