/* Derives each run's definition, host and true result, and the time for which it counts as running. Also derives the
 * hosts' reboots. */
#include "history.h"

#define AGENT_START_MS (10 * SECOND_MS) /* how long an agent may take to start after a boot */

bool run_is_attempt(const struct run *run)
{
    return run->started_ms != NEVER || (run->lock_end != LOCK_RETURNED && run->command_end != COMMAND_NOT_FOUND);
}

const struct journal_entry *run_find_trigger(const struct journal *journal, const struct run *run)
{
    for (size_t i = journal->entry_count; run->firing.trigger != 0 && i-- > 0;) {
        const struct action *action = entry_find_action(&journal->entries[i], VERB_TRIGGER);
        if (action != nullptr && action->job == run->job && action->trigger == run->firing.trigger &&
            action->began_ms <= run->granted_ms) {
            return &journal->entries[i];
        }
    }
    return nullptr;
}

int64_t run_find_due(const struct journal *journal, const struct run *run)
{
    const struct journal_entry *trigger = run_find_trigger(journal, run);
    if (trigger != nullptr) {
        return trigger->at_ms;
    }
    return run->firing.planned_ms != 0 ? run->firing.planned_ms : NEVER;
}

/* Returns until when the command counts as running. The promises count a frozen or cut-off host, and a revoked run,
 * only until the lock ends. Excuse: lock-expired. */
static int64_t run_find_command_end(const struct history *history, const struct run *run)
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

static int64_t run_find_boot(const struct history *history, const struct run *run)
{
    if (!run->needs_reboot) {
        return NEVER;
    }
    const struct spans powered = history->machines[run->machine].powered;
    return spans_find_next(powered, spans_find_end(powered, run->ended_ms));
}

/* Returns when the run really succeeded, or NEVER. If the run needs a reboot, a `verify` before the boot doesn't
 * count. */
static int64_t grant_find_success(const struct grant *grant)
{
    const struct run *run = grant->run;
    int64_t ready_ms = run->needs_reboot ? grant->booted_ms : run->ended_ms;
    if (run->command_end != COMMAND_SUCCEEDED || grant->spec == nullptr || !grant->spec->has_verify) {
        return run->command_end == COMMAND_SUCCEEDED ? ready_ms : NEVER;
    }
    return run->verified_ms >= ready_ms ? run->verified_ms : NEVER;
}

/* A host that was told to reboot keeps its turn until it is back or late, whatever becomes of its lock.
 * Excuse: never-returns. */
static int64_t grant_find_running_end(const struct history *history, const struct grant *grant)
{
    const struct run *run = grant->run;
    int64_t end_ms = run_find_command_end(history, run);
    if (run->command_end != COMMAND_SUCCEEDED) {
        return end_ms;
    }
    end_ms = time_max(end_ms, time_min(grant->succeeded_ms, run->unlocked_ms));
    if (run->rebooted_ms != NEVER && grant->spec != nullptr) {
        int64_t late_ms = run->rebooted_ms + grant->spec->verify_timeout_ms - NOTICE_MS;
        end_ms = time_max(end_ms, time_min(time_min(grant->booted_ms, late_ms), run->revoked_ms));
    }
    return end_ms;
}

int64_t grant_find_reboot(const struct history *history, const struct grant *grant)
{
    const struct run *run = grant->run;
    int64_t rebooted_ms = NEVER;
    for (const struct grant *other = &history->grants[grant->oldest_live];
         other < history->grants + history->journal->run_count && other->run->granted_ms < run->unlocked_ms; other++) {
        if (other->run->machine == run->machine && other->run->rebooted_ms >= run->reboot_asked_ms) {
            rebooted_ms = time_min(rebooted_ms, other->run->rebooted_ms);
        }
    }
    return rebooted_ms < time_min(run->unlocked_ms, grant->booted_ms) ? rebooted_ms : NEVER;
}

int64_t grant_find_reboot_limit(const struct grant *grant)
{
    const struct firing *firing = grant->firing;
    bool has_window = firing != nullptr && (spec_has_window(grant->spec) || firing->id.trigger != 0);
    return time_max(grant->run->ended_ms + grant->spec->verify_timeout_ms, has_window ? firing->closes_ms : 0);
}

/* Records that the host surely reboots during `span`. The service may count it as rebooting until `latest_ms`. */
static void host_add_reboot(struct history *history, int host, int job, struct span span, int64_t latest_ms)
{
    struct arena *arena = history->arena;
    struct fact *rebooting = &history->hosts[host].rebooting;
    latest_ms = time_add(time_max(span.to_ms, latest_ms), EDGE_MS);
    spans_add(arena, &rebooting->surely, span.from_ms + 1, span.to_ms);
    spans_add(arena, &rebooting->possibly, span.from_ms, latest_ms);
    spans_add(arena, &history->jobs[job].members[host].reboots, span.from_ms, latest_ms);
    spans_add(arena, &history->reboots, span.from_ms, latest_ms);
}

static void reboots_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    for (const struct grant *grant = history->grants; grant < history->grants + journal->run_count; grant++) {
        const struct run *run = grant->run;
        if (run->reboot_granted_ms != NEVER) {
            struct span span = {run->reboot_granted_ms, time_min(grant->running_until_ms, run->revoked_ms)};
            host_add_reboot(history, grant->host, run->job, span, run->unlocked_ms);
        }
        if (run->rebooted_ms != NEVER && grant->spec != nullptr) {
            int64_t until_ms =
                time_min(time_add(grant->booted_ms, AGENT_START_MS), time_min(run->unlocked_ms, run->revoked_ms));
            until_ms = time_min(until_ms, run->rebooted_ms + grant->spec->verify_timeout_ms);
            spans_add(history->arena, &history->machines[run->machine].restarting, run->rebooted_ms, until_ms);
        }
    }
    for (const struct journal_entry *entry = journal->entries; entry < journal->entries + journal->entry_count;
         entry++) {
        if (entry->kind == ENTRY_POSTPONED) {
            host_add_reboot(history, history->machines[entry->machine].host, entry->job,
                            (struct span){entry->since_ms, entry->at_ms}, entry->at_ms);
        }
    }
}

/* Returns the job's definition from the newest file that had the job by the time of the grant. An edit may have removed
 * the job just after the agent asked. */
static const struct job_spec *run_find_spec(const struct history *history, const struct run *run)
{
    if (run->is_one_off || run->machine == NONE) {
        return nullptr;
    }
    const struct machine *machine = &history->machines[run->machine];
    for (size_t i = machine->load_count; i-- > 0;) {
        const struct load *load = &machine->loads[i];
        if (load->span.from_ms <= run->granted_ms && load->file->jobs[run->job].is_listed) {
            return &load->file->jobs[run->job];
        }
    }
    return nullptr;
}

static bool grant_is_live(const struct grant *grant, int64_t at_ms)
{
    int64_t end_ms = time_max(grant->running_until_ms, grant->run->unlocked_ms);
    return time_add(end_ms, grant->spec != nullptr ? grant->spec->pause_ms : 0) > at_ms;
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
        struct grant *grant = &history->grants[i];
        *grant = (struct grant){.run = run,
                                .spec = run_find_spec(history, run),
                                .host = run->machine == NONE ? NONE : history->machines[run->machine].host,
                                .booted_ms = run_find_boot(history, run),
                                .oldest_live = oldest_live};
        grant->succeeded_ms = grant_find_success(grant);
        grant->running_until_ms = grant_find_running_end(history, grant);
        struct job *job = &history->jobs[run->job];
        job->grants = arena_grow(history->arena, job->grants, job->grant_count, sizeof *job->grants);
        job->grants[job->grant_count++] = grant;
    }
    reboots_derive(history);
}
