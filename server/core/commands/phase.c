/* The phases of a grant, which its holder states in a renewal. PHASE_VERIFYING only informs.
 *
 * PHASE_REBOOTING makes the host *rebooting* until that grant ends. It is refused while `parallel` other members of the job are
 * rebooting, for whatever job. A rebooting host gets no new grant and is not absent. The other rolling jobs that it is a member of wait
 * for it (acquire_constraints.c). If the grant expires, its run fails as `unverified`. */
#include "core/commands/apply.h"
#include "core/store/draft.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/slab.h"
#include "core/store/view.h"

bool phase_is_refused(struct lock_table *table, enum grant_phase phase, struct outcome *outcome)
{
    const struct schedule_image *image = &table->draft.image;
    const struct slice job = image->rolling.constraints.job;
    if (phase != PHASE_REBOOTING || host_is_rebooting(table, member_host(image->id, job))) {
        return false;
    }
    if (!slice_is_present(job)) {
        outcome_refuse_field(outcome, "phase");
        return true;
    }
    const struct constraints in_force = job_constraints(table, job, &image->rolling.constraints);
    const struct group_view reboots = {.name = job,
                                       .slots = job_parallel(table, &in_force),
                                       .held = pool_count(table, pool_of(POOL_REBOOTING, job), 0),
                                       .schedules = pool_count(table, pool_of(POOL_MEMBER, job), 0)};
    if (reboots.held < reboots.slots) {
        return false;
    }
    *outcome = (struct outcome){.code = OUTCOME_MEMBER_REBOOTING, .has_group = true, .group = reboots};
    return true;
}

bool phase_enter(const struct lock_table *table, struct grant_image *grant, enum grant_phase phase)
{
    if (phase == PHASE_NONE || phase == grant->phase) {
        return false;
    }
    grant->phase = phase;
    grant->phase_wall_ms = table->numbers.wall_ms;
    grant->has_reboot |= phase == PHASE_REBOOTING;
    return true;
}

/* A notifier holds its lock for good, and so does the holder of one without an end. */
static bool has_work(const struct lock_table *table, struct schedule_draft *draft, struct slice host)
{
    for (size_t i = 0; i < draft->image.n_grants && !schedule_is_notifier(table, &draft->image); i++) {
        const struct grant_image *grant = &draft->grants[i];
        if (grant->phase != PHASE_REBOOTING && grant->deadline_ms != SCHEDULE_NEVER_MS &&
            slice_equal(draft_find_run(draft, grant->token)->holder, host)) {
            return true;
        }
    }
    return false;
}

bool reboot_awaits_locks(struct lock_table *table, struct slice host)
{
    struct table_cursor at;
    table_seek_held_by(table, host, slice_of(""), &at);
    for (const struct table_node *node; (node = table_next(&at)) != NULL;) {
        schedule_unpack(table_schedule(table, node), &table->other);
        if (has_work(table, &table->other, host)) {
            return true;
        }
    }
    return false;
}
