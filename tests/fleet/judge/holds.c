/* Derives when each obstacle possibly keeps a machine from starting a job. Promise 4 demands no start during those
 * times. */
#include "history.h"

/* The periods for which locks were held, in order of their grants. */
struct locks {
    struct span *items;
    size_t count;
};

static void locks_add(struct arena *arena, struct locks *locks, const struct grant *grant, int64_t pause_ms)
{
    int64_t end_ms = time_max(grant->run->unlocked_ms, grant->running_until_ms);
    locks->items = arena_grow(arena, locks->items, locks->count, sizeof *locks->items);
    locks->items[locks->count++] = (struct span){grant->run->granted_ms, time_add(end_ms, pause_ms + EDGE_MS)};
}

static struct spans locks_find_full(struct arena *arena, const struct locks *locks, int slots)
{
    return spans_find_crowded(arena, locks->items, locks->count, slots);
}

static int64_t grant_find_pause(const struct grant *grant)
{
    return grant->spec != nullptr && run_is_attempt(grant->run) ? grant->spec->pause_ms : 0;
}

static struct spans job_find_own_runs(struct arena *arena, const struct job *job, const struct job_spec *spec, int host)
{
    struct locks locks = {0};
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        bool is_overlappable = spec->allows_overlap && grant->spec != nullptr && grant->spec->allows_overlap;
        if (!is_overlappable && (!spec->is_rolling || grant->host == host)) {
            locks_add(arena, &locks, grant, 0);
        }
    }
    return locks_find_full(arena, &locks, 1);
}

static struct spans member_find_reboots(const struct history *history, const struct job *job, int host)
{
    return spans_intersect(history->arena, history->hosts[host].rebooting.possibly, job->members[host].listed.possibly);
}

/* Returns when all `parallel` slots of the job are possibly taken. A participant that reboots for another job occupies
 * a slot too. */
static struct spans job_find_full(const struct history *history, int index, const struct job_spec *spec)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[index];
    struct census occupied = {0};
    for (int host = 0; host < history->journal->machine_count && spec->is_rolling; host++) {
        struct locks turns = {0};
        for (size_t i = 0; i < job->grant_count; i++) {
            if (job->grants[i]->host == host) {
                locks_add(arena, &turns, job->grants[i], grant_find_pause(job->grants[i]));
            }
        }
        census_add(arena, &occupied,
                   spans_unite(arena, locks_find_full(arena, &turns, 1), member_find_reboots(history, job, host)));
    }
    struct spans full = {0};
    for (int n = 0; n <= MACHINES_MAX; n++) {
        int slots = spec_count_slots(spec, n);
        if (slots <= MACHINES_MAX) {
            full = spans_unite(arena, full,
                               spans_subtract(arena, occupied.at_least[slots], job->fewest_undrained.at_least[n + 1]));
        }
    }
    return full;
}

/* With `on_error: stop`, no host starts while a participant reboots for another job. Excuse: foreign-reboot. */
static struct spans job_find_foreign_reboots(const struct history *history, int index, const struct job_spec *spec)
{
    struct arena *arena = history->arena;
    struct spans reboots = {0};
    for (int job = 0; job < history->journal->job_count && spec->is_rolling && spec->stops_on_error; job++) {
        for (int host = 0; host < history->journal->machine_count && job != index; host++) {
            reboots = spans_unite(arena, reboots,
                                  spans_intersect(arena, history->jobs[job].members[host].reboots,
                                                  history->jobs[index].members[host].listed.possibly));
        }
    }
    return reboots;
}

/* Returns the longest turn pause of the group's jobs. They share the turn pause, so it may follow any of their runs. */
static int64_t group_find_pause(const struct history *history, int group)
{
    int64_t pause_ms = 0;
    for (int i = 0; i < history->journal->job_count; i++) {
        for (size_t k = 0; k < history->jobs[i].version_count; k++) {
            const struct job_spec *spec = history->jobs[i].versions[k].spec;
            pause_ms = time_max(pause_ms, spec->group == group ? spec->pause_ms : 0);
        }
    }
    return pause_ms;
}

/* Returns when the group's slot is possibly taken. The journal doesn't record the group of a one-off run, so such a run
 * counts for every group. Excuse: one-off. */
static struct spans group_find_full(const struct history *history, int group)
{
    struct locks locks = {0};
    int64_t pause_ms = group_find_pause(history, group);
    for (size_t i = 0; i < history->journal->run_count && group != 0; i++) {
        const struct grant *grant = &history->grants[i];
        if (grant->spec == nullptr || job_has_group(&history->jobs[grant->run->job], group)) {
            locks_add(history->arena, &locks, grant, run_is_attempt(grant->run) ? pause_ms : 0);
        }
    }
    return locks_find_full(history->arena, &locks, 1);
}

static struct spans machine_find_full(const struct history *history, int index)
{
    struct arena *arena = history->arena;
    const struct machine *machine = &history->machines[index];
    struct locks locks = {0};
    for (size_t i = 0; i < history->journal->run_count; i++) {
        const struct grant *grant = &history->grants[i];
        if (grant->host == machine->host && grant->spec != nullptr && grant->spec->has_limit) {
            locks_add(arena, &locks, grant, 0);
        }
    }
    int limit = PARALLEL_ALL;
    for (size_t i = 0; i < machine->load_count; i++) {
        int loaded = machine->loads[i].file->limit;
        limit = loaded > 0 && loaded < limit ? loaded : limit;
    }
    return locks_find_full(arena, &locks, limit);
}

/* When the job or another one of its group is possibly halted. */
static struct spans job_find_halts(const struct history *history, int index, int group)
{
    struct spans halts = {0};
    for (int i = 0; i < history->journal->job_count; i++) {
        const struct job *job = &history->jobs[i];
        if (i == index || job_has_group(job, group)) {
            halts = spans_unite(history->arena, halts, job->halted.possibly);
        }
    }
    return halts;
}

/* Returns when a policy's --min-hold blocks the job: for that long after each start. In a rolling job, only starts on
 * the same host count. */
static struct spans job_find_min_holds(const struct history *history, int index, const struct job_spec *spec, int host)
{
    struct arena *arena = history->arena;
    const struct journal *journal = history->journal;
    const struct job *job = &history->jobs[index];
    struct spans holds = {0};
    for (const struct journal_entry *entry = journal->entries; entry < journal->entries + journal->entry_count;
         entry++) {
        const struct action *policy = entry_find_action(entry, VERB_SET_POLICY);
        if ((policy == nullptr && entry_find_action(entry, VERB_RM_POLICY) == nullptr) || entry->action->job != index) {
            continue;
        }
        spans_truncate(&holds, entry->at_ms + EDGE_MS);
        for (size_t i = 0; policy != nullptr && i < job->grant_count; i++) {
            const struct run *run = job->grants[i]->run;
            if (run_is_attempt(run) && (!spec->is_rolling || job->grants[i]->host == host)) {
                spans_add(arena, &holds, time_max(run->granted_ms, policy->began_ms),
                          run->granted_ms + policy->min_hold_ms + EDGE_MS);
            }
        }
    }
    return holds;
}

static void hold_add(struct arena *arena, struct spans *hold, const struct version *version, struct spans spans)
{
    *hold = spans_unite(arena, *hold, spans_intersect(arena, version->claimed, spans));
}

static void job_add_key_holds(struct history *history, int index, const struct version *version,
                              const struct spans limited[MACHINES_MAX])
{
    struct arena *arena = history->arena;
    struct job *job = &history->jobs[index];
    const struct job_spec *spec = version->spec;
    const struct spans none = {0};
    struct spans halts = job_find_halts(history, index, spec->group);
    struct spans full = job_find_full(history, index, spec);
    struct spans reboots = job_find_foreign_reboots(history, index, spec);
    struct spans group_full = group_find_full(history, spec->group);
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct machine *machine = &history->machines[i];
        const struct spans *conditions = machine->conditions[index];
        struct spans *holds = job->holds[i];
        hold_add(arena, &holds[HOLD_HALT], version,
                 spans_subtract(arena, halts, job->members[machine->host].failed.surely));
        hold_add(arena, &holds[HOLD_OWN_RUN], version, job_find_own_runs(arena, job, spec, machine->host));
        hold_add(arena, &holds[HOLD_MIN_HOLD], version, job_find_min_holds(history, index, spec, machine->host));
        hold_add(arena, &holds[HOLD_PARALLEL], version, full);
        hold_add(arena, &holds[HOLD_REBOOT], version, reboots);
        hold_add(arena, &holds[HOLD_GROUP], version, group_full);
        hold_add(arena, &holds[HOLD_LIMIT], version, spec->has_limit ? limited[i] : none);
        hold_add(arena, &holds[HOLD_DECLINE], version, spec->has_only_if ? conditions[CONDITION_DECLINES] : none);
        hold_add(arena, &holds[HOLD_SKIP], version, spec->has_skip_if ? conditions[CONDITION_SKIPS] : none);
    }
}

static void job_add_machine_holds(struct history *history, int index, int machine_index)
{
    struct arena *arena = history->arena;
    struct job *job = &history->jobs[index];
    const struct machine *machine = &history->machines[machine_index];
    struct spans *holds = job->holds[machine_index];
    struct spans serving = spans_intersect(arena, machine->active, machine_find_listing(arena, machine, index));
    /* The delay of 1 ms makes even an instant restart count as away. */
    holds[HOLD_AGENT_AWAY] = spans_invert(arena, spans_delay(arena, serving, 1));
    holds[HOLD_FROZEN] = machine->frozen;
    holds[HOLD_CLOCK] = machine->mistimed;
    holds[HOLD_CUT_OFF] = machine->cut_off;
    holds[HOLD_OUTAGE] = spans_invert(arena, history->service);
    holds[HOLD_PAUSE] = job->members[machine->host].paused.possibly;
    holds[HOLD_DRAIN] = history->hosts[machine->host].drained.possibly;
    holds[HOLD_OWN_REBOOT] = history->hosts[machine->host].rebooting.possibly;
    holds[HOLD_NO_PROGRAM] = machine->conditions[index][CONDITION_NO_PROGRAM];
}

void holds_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    struct spans limited[MACHINES_MAX] = {0};
    for (int machine = 0; machine < journal->machine_count; machine++) {
        limited[machine] = machine_find_full(history, machine);
    }
    for (int i = 0; i < journal->job_count; i++) {
        for (int machine = 0; machine < journal->machine_count; machine++) {
            job_add_machine_holds(history, i, machine);
        }
        for (size_t version = 0; version < history->jobs[i].version_count; version++) {
            job_add_key_holds(history, i, &history->jobs[i].versions[version], limited);
        }
    }
}
