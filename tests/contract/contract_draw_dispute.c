/* Draws a dispute: two hosts with different timetables ask for their firings in the order of time, and mostly finish
 * their runs. A host is refused only after several such periods, which independent commands almost never produce. */
#include "contract_draw_private.h"

#include "contract_core.h"

#define DISPUTE_COMMANDS 24u

void draw_begin_dispute(struct contract_draw *draw)
{
    /* The zone shifts the firings by 45 s, so that they lie more, less or exactly half a period after the others. */
    static const struct contract_definition definitions[] = {
        {.cron = "*/1 * * * *", .timezone = "UTC"}, {.cron = "*/1 * * * *", .timezone = "Asia/Kathmandu"},
        {.cron = "*/2 * * * *", .timezone = "UTC"}, {.cron = "*/2 * * * *", .timezone = "Asia/Kathmandu"},
        {.every_ms = 30000, .timezone = "UTC"},     {.every_ms = 50000, .timezone = "UTC"}};
    struct contract_dispute *dispute = &draw->dispute;
    dispute->commands = DISPUTE_COMMANDS;
    dispute->asked_s = draw->time.wall_ms / 1000;
    for (size_t i = 0; i < _Countof(dispute->sides); i++) {
        dispute->sides[i] = PICK(draw, definitions);
        dispute->sides[i].max_attempts = 1;
        dispute->sides[i].rule = contract_core_rule(&dispute->sides[i]);
    }
}

static void draw_next_request(struct contract_draw *draw, const struct contract_model *model,
                              struct contract_command *acquire)
{
    struct contract_dispute *dispute = &draw->dispute;
    int64_t next_s[] = {draw_planned_after(draw, &dispute->sides[0], dispute->asked_s),
                        draw_planned_after(draw, &dispute->sides[1], dispute->asked_s)};
    size_t side = next_s[0] == next_s[1] ? (size_t)below(draw, 2) : next_s[1] < next_s[0];
    dispute->asked_s = next_s[side];
    acquire->kind = CONTRACT_ACQUIRE;
    write_text(acquire->key, "dispute-", draw->keys++);
    write_text(acquire->body.holder, "host-", below(draw, draw->holders));
    contract_firing_name(&(struct contract_firing){.planned_s = dispute->asked_s}, acquire->body.occurrence);
    acquire->body.has_ttl = true;
    acquire->body.ttl_ms = 95000;
    acquire->has_declaration = true;
    acquire->declaration.definition = dispute->sides[side];
    acquire->declaration.keeps_existing = percent(draw, 50);
    draw_facts(draw, model, acquire);
}

void draw_dispute_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step)
{
    struct contract_command *command = &step->command;
    const struct contract_run *holders[CONTRACT_SLOTS];
    draw->dispute.commands--;
    copy_text(command->name, draw_schedule_after_busy(draw, 1));
    if (contract_model_holders(model, command->name, holders) == 0 || holders[0]->body.is_endless ||
        percent(draw, 15)) {
        draw_next_request(draw, model, command);
        return;
    }
    command->kind = CONTRACT_RELEASE;
    command->token = holders[0]->token;
    command->outcome = percent(draw, 85) ? CONTRACT_SUCCEEDED : CONTRACT_FAILED;
    step->granted_by[0] = step_of(model, granted_by, command->token);
}
