#include "contract_shown.h"

#include "contract_show_firings.h"
#include "contract_show_fleet.h"
#include "contract_show_rolling.h"

static void show_token(const struct contract_step *step, size_t which, uint64_t token, struct contract_text *text)
{
    if (step->granted_by[which] != 0) {
        text_number(text, "token_of_step", step->granted_by[which]);
    } else {
        text_number(text, "token", token);
    }
}

static void show_declaration(const struct contract_command *command, struct contract_text *text)
{
    text_add(text, " declares");
    show_definition(text, &command->declaration.definition);
    show_job_info(text, &command->declaration.info);
    text_flag(text, "unless there is one", command->declaration.keeps_existing);
    text_flag(text, "unresolved", command->facts.declared_rule == 0);
    text_instant(text, "from_s", command->facts.declared_next_s);
}

static void show_tick(const struct contract_tick *tick, struct contract_text *text)
{
    text_instant(text, "expected_next_s", tick->expected_next_s);
    text_instant(text, "next_s", tick->next_s);
    if (tick->gap_count > 0) {
        text_number(text, "gap", tick->gap_count);
        text_instant(text, "first_s", tick->gap_first_s);
        text_instant(text, "last_s", tick->gap_last_s);
    }
    for (size_t i = 0; i < tick->n_instants; i++) {
        text_instant(text, "opens", tick->instants_s[i]);
        text_instant(text, "local_s", tick->locals_s[i]);
    }
    text_instant(text, "down_from", tick->outage_from_ms);
    text_instant(text, "to", tick->outage_to_ms);
}

static void show_acquire(const struct contract_command *command, struct contract_text *text)
{
    const struct contract_body *body = &command->body;
    text_piece(text, "key", piece_of(command->key));
    text_piece(text, "holder", piece_of(body->holder));
    if (body->has_ttl) {
        text_number(text, "ttl_ms", body->ttl_ms);
    }
    if (body->has_estimate) {
        text_number(text, "estimated_duration_ms", body->estimate_ms);
    }
    text_piece(text, "occurrence", piece_of(body->occurrence));
    text_piece(text, "metadata", piece_of(body->metadata));
    text_flag(text, "@firing", body->wants_firing);
    text_flag(text, "without an end", body->is_endless);
    text_flag(text, "provisional", command->is_provisional);
    text_flag(text, "lets expire", command->body.lets_expire);
    if (command->has_declaration) {
        show_declaration(command, text);
    }
    if (command->facts.rule != 0) {
        text_instant(text, command->facts.is_planned ? "planned_s" : "unplanned_s", command->facts.instant_s);
        text_instant(text, "next_s", command->facts.next_s);
        text_instant(text, "local_s", command->facts.local_s);
    }
    if (command->facts.own.instant_s != 0) {
        text_instant(text, "own_previous_s", command->facts.own.previous_s);
        text_instant(text, "own_s", command->facts.own.instant_s);
        text_instant(text, "own_next_s", command->facts.own.next_s);
    }
    if (command->facts.gap.rule != 0) {
        text_instant(text, "gap_earlier_s", command->facts.gap.earlier_s);
        text_instant(text, "gap_start_s", command->facts.gap.start_s);
        text_instant(text, "gap_end_s", command->facts.gap.end_s);
    }
}

static void show_renewals(const struct contract_step *step, struct contract_text *text)
{
    for (int i = 0; i < step->command.n_renewals; i++) {
        const struct contract_renewal *renewal = &step->command.renewals[i];
        text_add(text, i == 0 ? "" : ",");
        text_piece(text, "schedule_id", piece_of(renewal->schedule));
        show_token(step, (size_t)i, renewal->token, text);
        if (renewal->has_ttl) {
            text_number(text, "ttl_ms", renewal->ttl_ms);
        }
        text_flag(text, renewal->phase, renewal->phase != nullptr);
    }
}

static void show_put_schedule(const struct contract_policy *policy, struct contract_text *text)
{
    text_number(text, "estimated_duration_ms", policy->estimate_ms);
    text_number(text, "safety_margin_ms", policy->margin_ms);
    text_number(text, "max_ttl_ms", policy->max_ttl_ms);
    text_number(text, "min_hold_ms", policy->min_hold_ms);
    text_number(text, "slots", policy->slots);
    text_piece(text, "group", piece_of(policy->group));
    text_number(text, "max_attempts", policy->max_attempts);
    text_number(text, "expected_every_ms", policy->expected_every_ms);
    text_piece(text, "description", piece_of(policy->description));
}

static void show_command(const struct contract_step *step, struct contract_text *text)
{
    static const char *const names[] = {"no-op",
                                        "acquire",
                                        "renew",
                                        "renew together",
                                        "release",
                                        "revoke",
                                        "put schedule",
                                        "delete schedule",
                                        "put group",
                                        "delete group",
                                        "put freeze",
                                        "delete freeze",
                                        "put timetable",
                                        "delete timetable",
                                        "tick",
                                        "trigger",
                                        "clear occurrences",
                                        "purge",
                                        "new leader",
                                        "heartbeat",
                                        "time-out",
                                        "forget host",
                                        "drain",
                                        "undrain",
                                        "put notifier",
                                        "stop",
                                        "resume"};
    const struct contract_command *command = &step->command;
    text_add(text, names[command->kind]);
    if (command->name[0] != '\0') {
        text_add(text, " ");
        text_add(text, command->name);
    }
    switch (command->kind) {
    case CONTRACT_ACQUIRE:
        show_acquire(command, text);
        break;
    case CONTRACT_RENEW:
    case CONTRACT_RENEW_BATCH:
        show_renewals(step, text);
        break;
    case CONTRACT_RELEASE:
        show_token(step, 0, command->token, text);
        text_piece(text, "endless_of", piece_of(command->body.holder));
        text_piece(text, "outcome", piece_of(contract_result_name(command->outcome)));
        break;
    case CONTRACT_REVOKE:
        show_token(step, 0, command->token, text);
        text_piece(text, "actor", piece_of(command->actor));
        text_flag(text, "by force", command->force);
        break;
    case CONTRACT_PUT_SCHEDULE:
        show_put_schedule(&command->policy, text);
        break;
    case CONTRACT_PUT_GROUP:
        text_number(text, "slots", command->slots);
        break;
    case CONTRACT_PUT_FREEZE:
    case CONTRACT_PUT_DRAIN:
        text_number(text, "ttl_ms", command->ttl_ms);
        text_piece(text, "actor", piece_of(command->actor));
        break;
    case CONTRACT_PUT_TIMETABLE:
    case CONTRACT_DELETE_TIMETABLE:
        text_piece(text, "holder", piece_of(command->body.holder));
        text_flag(text, "as admin", command->declaration.is_admin);
        if (command->kind == CONTRACT_PUT_TIMETABLE) {
            show_declaration(command, text);
        } else {
            show_presence(text, &command->presence);
        }
        break;
    case CONTRACT_HEARTBEAT:
    case CONTRACT_AGENT_TIMEOUT:
        show_presence(text, &command->presence);
        break;
    case CONTRACT_PUT_NOTIFIER:
        show_token(step, 0, command->token, text);
        text_piece(text, "state", piece_of(command->body.metadata));
        text_piece(text, "bound_to", piece_of(command->body.holder));
        break;
    case CONTRACT_TICK:
        show_tick(&command->tick, text);
        break;
    case CONTRACT_TRIGGER:
        text_piece(text, "key", piece_of(command->key));
        break;
    default:
        break;
    }
}

void contract_shown_step(const struct contract_step *step, struct contract_text *text)
{
    text_number(text, "step", step->id);
    text_number(text, "entry", step->entry);
    text_number(text, "now_ms", step->time.now_ms);
    text_instant(text, step->time.wall_is_agreed ? "wall_ms" : "disputed_wall_ms", step->time.wall_ms);
    text_flag(text, "no_growth", step->time.no_growth);
    text_add(text, ": ");
    switch (step->kind) {
    case CONTRACT_STEP_COMMAND:
        show_command(step, text);
        show_rolling_fields(text, &step->command);
        break;
    case CONTRACT_STEP_LOOK:
        text_add(text, "look at ");
        text_add(text, step->command.name);
        text_piece(text, "prefix", piece_of(step->command.key));
        text_piece(text, "holder", piece_of(step->command.body.holder));
        text_number(text, "limit", step->command.slots);
        break;
    case CONTRACT_STEP_RESTORE:
        text_add(text, "restore");
        break;
    case CONTRACT_STEP_RELOAD:
        text_add(text, "go on from an image");
        break;
    }
    text_add(text, "\n");
}
