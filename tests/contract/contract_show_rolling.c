#include "contract_show_rolling.h"

#include <string.h>

static void show_constraints(struct contract_text *text, const struct contract_constraints *constraints)
{
    text_piece(text, "job", piece_of(constraints->job));
    text_number(text, constraints->parallel_is_percent ? "parallel_percent" : "parallel", constraints->parallel);
    text_number(text, "pause_ms", constraints->pause_ms);
    text_flag(text, "halts", constraints->halts);
    text_number(text, constraints->max_failures_is_percent ? "max_failures_percent" : "max_failures",
                constraints->max_failures);
    text_flag(text, "reboots", constraints->reboots);
    text_flag(text, "reports its stage", constraints->staging == CONTRACT_STAGE_REPORTED);
    if (constraints->staging == CONTRACT_STAGE_FIXED) {
        text_number(text, "stage", constraints->stage);
    }
    text_piece(text, "group", piece_of(constraints->group));
    for (const char *line = constraints->after; *line != '\0'; line = strchr(line, '\n') + 1) {
        text_piece(text, "after", (struct contract_piece){line, strcspn(line, "\n")});
    }
}

void show_halt(struct contract_text *text, const struct contract_halt *halt)
{
    if (halt->token != 0) {
        text_piece(text, "halted_by", piece_of(halt->holder));
        text_number(text, halt->reason, halt->token);
        text_piece(text, "in_group", piece_of(halt->group));
        text_instant(text, "since", halt->since_wall_ms);
    }
}

void show_rolling_fields(struct contract_text *text, const struct contract_command *command)
{
    if (command->has_constraints) {
        show_constraints(text, &command->constraints);
    }
    if (command->parents.is_current) {
        text_instant(text, "parents_at_s", command->parents.at_s);
        for (size_t i = 0; i < CONTRACT_PARENTS; i++) {
            text_instant(text, "parent_s", command->parents.instants_s[i]);
        }
    }
    if (command->rerun_of_s != 0) {
        text_instant(text, "rerun_of_s", command->rerun_of_s);
    }
    if (command->has_stage) {
        text_number(text, "reported_stage", command->stage);
    }
    if (command->kind == CONTRACT_RESUME) {
        text_piece(text, "host", piece_of(command->body.holder));
    }
    text_flag(text, "after a brief wait", command->wait_age == CONTRACT_WAIT_BRIEF);
    text_flag(text, "after a long wait", command->wait_age == CONTRACT_WAIT_LONG);
    text_flag(text, "for the remaining hosts", command->is_for_remaining);
    if (command->has_seen) {
        text_number(text, "seen", command->token);
    }
    text_flag(text, "forced", command->kind == CONTRACT_TRIGGER && command->force);
    text_flag(text, "knows reruns", command->knows_reruns);
    text_flag(text, "may overlap", command->may_overlap);
    text_flag(text, "skips overlap", command->skips_overlap);
    text_flag(text, command->decline, command->decline != nullptr);
}

void show_obstacle(struct contract_text *text, const struct contract_shown_freeze *freeze)
{
    text_add(text, "  obstacle");
    text_piece(text, "scope", freeze->scope);
    text_piece(text, "actor", freeze->actor);
    text_add(text, "\n");
}

void show_rolling(struct contract_text *text, const struct contract_rolling *rolling)
{
    text_add(text, "  constraints");
    show_constraints(text, &rolling->constraints);
    text_flag(text, "member", rolling->is_member);
    text_flag(text, "placeholder", rolling->is_placeholder);
    text_flag(text, "vanished", rolling->has_vanished);
    show_halt(text, &rolling->halt);
    text_number(text, "pause_end_ms", rolling->pause_end_ms);
    text_piece(text, "pause_group", piece_of(rolling->pause_group));
    text_number(text, "reported_stage", rolling->report.stage);
    text_number(text, "epoch", rolling->report.epoch);
    text_instant(text, "until_s", rolling->report.until_s);
    text_number(text, "waived_token", rolling->waived_token);
    text_add(text, "\n");
}
