/* The phases of a grant. PHASE_VERIFYING only informs. A holder that wants to reboot repeats a renewal to PHASE_REBOOTING until it is told
 * to go ahead, and the table decides on each:
 *
 *     WAITING_TO_REBOOT ── no obstacle ──▶ REBOOTING ── no job is left ──▶ the holder reboots ──▶ VERIFYING
 *             ▲─────────── an obstacle ────────┘
 *
 * A waiting host is like any other. A host is *rebooting* from the second step until the grant ends: it gets no new grant, it is not
 * absent, and its other rolling jobs wait for it (acquire_constraints.c). If the grant then expires, its run fails as `unverified`.
 *
 * A delayed request must not undo a later one. So only a request with a sequence number can take a grant back to waiting, or shorten it
 * to the reboot's deadline. Requests without one, as of 0.6.0, also wait for no job in the first step. */
#include "core/commands/phase.h"

#include "core/ledger/reboot_history.h"
#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "core/store/view.h"

bool phase_request_is_outdated(const struct grant_image *grant, const struct renew_command *command)
{
    return command->reboot.sequence != 0 && command->reboot.sequence <= grant->reboot.sequence;
}

bool phase_has_permitted(const struct grant_image *grant, const struct renew_command *command)
{
    return command->reboot.sequence == grant->reboot.sequence && grant->phase == PHASE_REBOOTING &&
           grant->reboot.obstacle.kind == REBOOT_AWAITS_NOTHING;
}

bool phase_fixes_deadline(const struct grant_image *grant)
{
    return grant->has_reboot && grant->reboot.sequence != 0;
}

/* A client without sequence numbers expects a refusal for a missing slot, but only until a request has succeeded. */
bool phase_is_refused(struct lock_table *table, const struct grant_image *grant, const struct renew_command *command,
                      struct outcome *outcome)
{
    struct group_view reboots;
    if (command->phase != PHASE_REBOOTING) {
        return false;
    }
    if (!slice_is_present(table->draft.image.rolling.constraints.job)) {
        outcome_refuse_field(outcome, "phase");
        return true;
    }
    if (command->reboot.sequence != 0 || grant->phase == PHASE_WAITING_TO_REBOOT ||
        !reboot_lacks_slot(table, &reboots)) {
        return false;
    }
    *outcome = (struct outcome){.code = OUTCOME_PARTICIPANT_REBOOTING, .has_group = true, .group = reboots};
    return true;
}

static void move_to(struct lock_table *table, struct grant_image *grant, enum grant_phase phase)
{
    if (phase != grant->phase) {
        grant->phase = phase;
        grant->phase_wall_ms = table->numbers.wall_ms;
    }
    bool has_reboot = phase == PHASE_REBOOTING || (phase == PHASE_VERIFYING && grant->has_reboot);
    if (has_reboot != grant->has_reboot) {
        grant->has_reboot = has_reboot;
        table_date_reboot(table, &table->draft, has_reboot);
    }
}

static void decide_reboot(struct lock_table *table, struct grant_image *grant, const struct reboot_request *request)
{
    struct reboot_image *reboot = &grant->reboot;
    if (request->sequence != 0) {
        reboot->next_token = reboot->sequence == 0 ? table->numbers.next_token : reboot->next_token;
        reboot->sequence = request->sequence;
    }
    reboot->obstacle = reboot_find_obstacle(table, grant, request);
    if (reboot->obstacle.kind == REBOOT_AWAITS_NOTHING) {
        move_to(table, grant, PHASE_REBOOTING);
        reboot->obstacle = reboot_find_job(table, grant, UINT64_MAX);
    } else if (request->sequence != 0 || !grant->has_reboot) {
        move_to(table, grant, PHASE_WAITING_TO_REBOOT);
    } else {
        move_to(table, grant, PHASE_REBOOTING);
    }
}

bool phase_enter(struct lock_table *table, struct grant_image *grant, const struct renew_command *command)
{
    if (command->phase == PHASE_VERIFYING) {
        (void)reboot_history_note_return(table, grant);
        move_to(table, grant, PHASE_VERIFYING);
        grant->reboot.obstacle = (struct reboot_obstacle){0};
        return false;
    }
    if (table->numbers.rules_version < RULES_VERSION_REBOOT_WAIT) {
        move_to(table, grant, PHASE_REBOOTING);
        return reboot_find_job(table, grant, UINT64_MAX).kind != REBOOT_AWAITS_NOTHING;
    }
    decide_reboot(table, grant, &command->reboot);
    return grant->reboot.obstacle.kind != REBOOT_AWAITS_NOTHING;
}
