/* Applies the phase that a holder states in a renewal. With PHASE_VERIFYING, it reports that it is running its health
 * check, which needs no permission. With PHASE_REBOOTING, it asks to reboot its host. It repeats that renewal until the
 * response lets it go ahead, and the table decides anew each time (reboot_obstacles.c finds the obstacles):
 *
 *     WAITING_TO_REBOOT ── no obstacle ──▶ REBOOTING ── no job is left ──▶ the holder reboots ──▶ VERIFYING
 *             ▲─────────── an obstacle ────────┘
 *
 * In WAITING_TO_REBOOT, the host is treated like any other. From REBOOTING until the grant ends, the host is
 * *rebooting*: it gets no new grant for a job, it does not count as absent, and its other rolling jobs wait for it
 * (acquire_constraints.c). If the grant expires in that time, its run fails as `unverified`.
 *
 * A delayed request must not undo a later one. So only a request with a sequence number can take a grant back to
 * WAITING_TO_REBOOT, or shorten it to the reboot's deadline. A client need not send sequence numbers. Without
 * them, the host's other jobs are no obstacle in WAITING_TO_REBOOT, and are waited for only in REBOOTING. */
#include "core/commands/phase.h"

#include "core/model/feature_version.h"
#include "core/rolling/reboot_history.h"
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

/* Refuses a request to reboot if the schedule is not a participant of a rolling job. Also refuses it if too many other
 * participants are rebooting and the client sends no sequence numbers. Such a client expects that refusal instead of a
 * wait, but only until one of its requests has succeeded. */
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
