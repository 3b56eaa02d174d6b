/* Each run with its definition, its host, and the time for which it counts as running. */
#include "history.h"

bool run_is_attempt(const struct run *run)
{
    return run->started_ms != NEVER || (run->lock_end != LOCK_RETURNED && run->command_end != COMMAND_NOT_FOUND);
}

/* The promises' bounds: a frozen or cut-off host counts only until its lock's deadline, and a revocation waives the rest. */
static int64_t run_find_running_end(const struct history *history, const struct run *run)
{
    if (run->started_ms == NEVER) {
        return run->granted_ms;
    }
    if (run->ended_ms <= run->unlocked_ms || run->machine == NONE) {
        return time_min(run->ended_ms, run->unlocked_ms);
    }
    const struct machine *machine = &history->machines[run->machine];
    int64_t from_ms = run->unlocked_ms - NOTICE_MS; /* a host that has just thawed has yet to stop the command */
    bool is_bounded = run->revoked_ms != NEVER || spans_touch(machine->frozen, from_ms, run->unlocked_ms) ||
                      spans_touch(machine->cut_off, from_ms, run->unlocked_ms);
    return is_bounded ? run->unlocked_ms : run->ended_ms;
}

/* An edit applies to firings that have not started, but the agent may have asked just before it. */
static const struct job_spec *run_find_spec(const struct history *history, const struct run *run)
{
    if (run->is_one_off || run->machine == NONE) {
        return NULL;
    }
    const struct machine *machine = &history->machines[run->machine];
    for (size_t i = machine->load_count; i-- > 0;) {
        const struct load *load = &machine->loads[i];
        if (load->span.from_ms <= run->granted_ms && load->file->jobs[run->job].is_listed) {
            return &load->file->jobs[run->job];
        }
    }
    return NULL;
}

static bool grant_is_live(const struct grant *grant, int64_t at_ms)
{
    int64_t end_ms = time_max(grant->running_until_ms, grant->run->unlocked_ms);
    return time_add(end_ms, grant->spec != NULL ? grant->spec->pause_ms : 0) > at_ms;
}

void grants_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    history->grants = arena_allocate(history->arena, journal->run_count, sizeof *history->grants);
    size_t oldest_live = 0;
    for (size_t i = 0; i < journal->run_count; i++) {
        const struct run *run = &journal->runs[i];
        while (oldest_live < i && !grant_is_live(&history->grants[oldest_live], run->granted_ms)) {
            oldest_live++;
        }
        history->grants[i] = (struct grant){.run = run,
                                            .spec = run_find_spec(history, run),
                                            .host = run->machine == NONE ? NONE : history->machines[run->machine].host,
                                            .running_until_ms = run_find_running_end(history, run),
                                            .oldest_live = oldest_live};
        struct job *job = &history->jobs[run->job];
        job->grants = arena_grow(history->arena, job->grants, job->grant_count, sizeof *job->grants);
        job->grants[job->grant_count++] = &history->grants[i];
    }
}
