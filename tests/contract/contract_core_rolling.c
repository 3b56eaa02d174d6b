/* Converts constraints and halts between the types of the lock table and of the model. */
#include "contract_core_private.h"

#include "core/store/draft.h"

struct constraints core_constraints(const struct contract_constraints *from)
{
    return (struct constraints){.job = core_slice(from->job),
                                .group = core_slice(from->group),
                                .after = core_slice(from->after),
                                .pause_ms = from->pause_ms,
                                .parallel = from->parallel,
                                .halts = from->halts,
                                .parallel_is_percent = from->parallel_is_percent,
                                .max_failures_is_percent = from->max_failures_is_percent,
                                .reboots = from->reboots,
                                .max_failures = from->max_failures,
                                .stage = from->stage,
                                .staging = (enum staging)from->staging};
}

void core_resolve_parents(struct lock_table *table, const struct contract_parent_facts *from, struct command *command)
{
    struct parent_query query;
    if (!from->is_current || !lock_table_parents(table, &command->acquire, &query)) {
        return;
    }
    command->acquire.parents = (struct parent_facts){.hash = query.hash, .at_s = from->at_s};
    for (size_t i = 0; i < CONTRACT_PARENTS; i++) {
        command->acquire.parents.instants_s[i] = from->instants_s[i];
    }
}

struct contract_halt core_halt(const struct halt_image *image)
{
    struct contract_halt halt = {
        .token = image->token, .reason = core_reason_name(image->reason), .since_wall_ms = image->since_wall_ms};
    core_take_text(halt.holder, image->holder);
    core_take_text(halt.group, image->group);
    return halt;
}

void core_look_at_rolling(struct lock_table *table, const char *id, struct contract_text *text)
{
    (void)table_open_draft(table, slice_of(id));
    const struct rolling_image *image = &table->draft.image.rolling;
    struct contract_rolling rolling = {
        .constraints = {.pause_ms = image->constraints.pause_ms,
                        .parallel = image->constraints.parallel,
                        .halts = image->constraints.halts,
                        .parallel_is_percent = image->constraints.parallel_is_percent,
                        .max_failures_is_percent = image->constraints.max_failures_is_percent,
                        .reboots = image->constraints.reboots,
                        .max_failures = image->constraints.max_failures,
                        .stage = image->constraints.stage,
                        .staging = (enum contract_staging)image->constraints.staging},
        .is_member = image->participation != PARTICIPATION_NONE,
        .is_placeholder = image->participation == PARTICIPATION_PLACEHOLDER,
        .has_vanished = image->has_vanished,
        .halt = core_halt(&image->halt),
        .pause_end_ms = image->pause_end_ms,
        .report = {image->report.epoch, image->report.until_s, image->report.stage},
        .waived_token = image->waived_token};
    core_take_text(rolling.constraints.job, image->constraints.job);
    core_take_text(rolling.constraints.group, image->constraints.group);
    core_take_text(rolling.constraints.after, image->constraints.after);
    core_take_text(rolling.pause_group, image->pause_group);
    show_rolling(text, &rolling);
}
