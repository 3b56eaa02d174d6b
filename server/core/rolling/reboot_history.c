#include "core/rolling/reboot_history.h"

#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/fleet.h"

static bool has_asked_to_reboot(const struct lock_table *table, const struct grant_image *grant)
{
    return table->numbers.rules_version >= RULES_VERSION_REBOOT_HISTORY &&
           (grant->phase == PHASE_WAITING_TO_REBOOT || grant->phase == PHASE_REBOOTING);
}

static void record_reboot(struct schedule_draft *draft, const struct run_image *run, int64_t wall_ms)
{
    draft->image.rolling.rebooted_wall_ms = wall_ms > 0 ? wall_ms : 0;
    if (!slice_is_present(run->occurrence)) {
        return;
    }
    const struct occurrence_key key = occurrence_key_of(run->occurrence, RULES_VERSION_FIRINGS);
    size_t position = ledger_find(draft, &key);
    if (position != LEDGER_NONE && draft->firings[position].token != 0) {
        draft->firings[position].has_rebooted = true;
    }
}

bool reboot_history_note_return(struct lock_table *table, const struct grant_image *grant)
{
    if (!has_asked_to_reboot(table, grant)) {
        return false;
    }
    record_reboot(&table->draft, draft_find_run(&table->draft, grant->token), table->numbers.wall_ms);
    return true;
}

/* Whether the holder has presumably run its reboot command: it got permission to reboot, and nothing was in the way.
 * The result is false if the host's agents for this job had all stopped before the permission came, because the command
 * is then left to the next agent that starts. */
static bool was_ordered(const struct lock_table *table, const struct grant_image *grant, struct slice host)
{
    if (grant->phase != PHASE_REBOOTING || grant->reboot.obstacle.kind != REBOOT_AWAITS_NOTHING) {
        return false;
    }
    bool has_agent = false;
    struct ordered_cursor at = agents_seek(table, host);
    for (const struct table_agent *agent; (agent = agents_next_of(&at, host)) != nullptr;) {
        if (!job_list_has(agent->list, table->draft.image.id)) {
            continue;
        }
        if (agent->image.state != AGENT_STOPPED || agent->image.since_wall_ms >= grant->phase_wall_ms) {
            return true;
        }
        has_agent = true;
    }
    return !has_agent;
}

void reboot_history_note_end(struct lock_table *table, const struct grant_image *grant)
{
    if (!has_asked_to_reboot(table, grant)) {
        return;
    }
    const struct run_image *run = draft_find_run(&table->draft, grant->token);
    bool is_silent = run->outcome == RUN_EXPIRED || (run->outcome == RUN_REVOKED && !run->is_released);
    if (run_closes_occurrence(run)) {
        record_reboot(&table->draft, run, table->numbers.wall_ms);
    } else if (is_silent && was_ordered(table, grant, run->holder)) {
        record_reboot(&table->draft, run, grant->phase_wall_ms);
    }
}
