#include "contract_core_private.h"

struct slice core_slice(const char *text)
{
    return slice_of(text[0] == '\0' ? nullptr : text);
}

static enum grant_phase make_phase(const char *phase)
{
    if (phase == nullptr) {
        return PHASE_NONE;
    }
    return slice_equal(slice_of(phase), slice_of("rebooting")) ? PHASE_REBOOTING : PHASE_VERIFYING;
}

static struct command make_renewal_command(const struct contract_command *from, struct renew_command *renewals)
{
    for (int i = 0; i < from->n_renewals; i++) {
        const struct contract_renewal *renewal = &from->renewals[i];
        renewals[i] = (struct renew_command){.schedule_id = core_slice(renewal->schedule),
                                             .token = renewal->token,
                                             .has_ttl = renewal->has_ttl,
                                             .ttl_ms = renewal->ttl_ms,
                                             .phase = make_phase(renewal->phase)};
    }
    if (from->kind == CONTRACT_RENEW) {
        return (struct command){.kind = COMMAND_RENEW, .renew = renewals[0]};
    }
    return (struct command){.kind = COMMAND_RENEW_BATCH,
                            .renew_batch = {.renewals = renewals, .n_renewals = (size_t)from->n_renewals}};
}

static struct timetable_definition make_definition(const struct contract_definition *definition)
{
    return (struct timetable_definition){.cron = core_slice(definition->cron),
                                         .every_ms = definition->every_ms,
                                         .timezone = core_slice(definition->timezone),
                                         .window_ms = definition->window_ms,
                                         .retry_delay_ms = definition->retry_delay_ms,
                                         .max_attempts = definition->max_attempts,
                                         .is_enforced = definition->is_enforced};
}

uint64_t contract_core_rule(const struct contract_definition *definition)
{
    struct timetable_definition made = make_definition(definition);
    return timetable_instants_hash(&made);
}

static struct declaration make_declaration(const struct contract_declaration *declaration)
{
    return (struct declaration){
        .definition = make_definition(&declaration->definition),
        .info = {.estimate_ms = declaration->info.estimate_ms,
                 .description = slice_of(declaration->has_description ? declaration->info.description : nullptr),
                 .source = slice_of(declaration->has_source ? declaration->info.source : nullptr),
                 .expected_every_ms = declaration->info.expected_every_ms},
        .has_expected_every = declaration->has_expected_every,
        .has_estimate = declaration->has_estimate,
        .keeps_existing = declaration->keeps_existing,
        .is_admin = declaration->is_admin};
}

static struct firing_facts make_facts(const struct contract_facts *facts)
{
    return (struct firing_facts){.declared_hash = facts->declared_rule,
                                 .declared_next_s = facts->declared_next_s,
                                 .hash = facts->rule,
                                 .instant_s = facts->instant_s,
                                 .is_planned = facts->is_planned,
                                 .previous_s = facts->previous_s,
                                 .next_s = facts->next_s,
                                 .stray_s = facts->stray_s,
                                 .local_s = facts->local_s,
                                 .own = {facts->own.previous_s, facts->own.instant_s, facts->own.next_s},
                                 .gap = {facts->gap.rule, facts->gap.earlier_s, facts->gap.start_s, facts->gap.end_s}};
}

static struct run_report make_report(const struct contract_report *from)
{
    struct run_report report = {
        .message = core_slice(from->message), .has_exit_code = from->has_exit_code, .exit_code = from->exit_code};
    CHECK(from->failure == nullptr || firing_reason_parse(slice_of(from->failure), &report.failure));
    return report;
}

static struct command make_tick(const struct contract_command *from)
{
    const struct contract_tick *tick = &from->tick;
    return (struct command){.kind = COMMAND_TICK,
                            .tick = {.schedule_id = core_slice(from->name),
                                     .hash = tick->rule,
                                     .expected_next_s = tick->expected_next_s,
                                     .next_s = tick->next_s,
                                     .gap_count = tick->gap_count,
                                     .gap_first_s = tick->gap_first_s,
                                     .gap_last_s = tick->gap_last_s,
                                     .instants_s = tick->instants_s,
                                     .locals_s = tick->locals_s[0] != 0 ? tick->locals_s : nullptr,
                                     .n_instants = tick->n_instants,
                                     .outage_from_ms = tick->outage_from_ms,
                                     .outage_to_ms = tick->outage_to_ms}};
}

static struct command make_acquire(const struct contract_command *from, struct declaration *declaration)
{
    *declaration = make_declaration(&from->declaration);
    const struct contract_body *body = &from->body;
    enum firing_reason decline = FIRING_REASON_NONE;
    CHECK(from->decline == nullptr || firing_reason_parse(slice_of(from->decline), &decline));
    return (struct command){.kind = COMMAND_ACQUIRE,
                            .acquire = {.schedule_id = core_slice(from->name),
                                        .holder = core_slice(body->holder),
                                        .occurrence = core_slice(body->occurrence),
                                        .idempotency_key = core_slice(from->key),
                                        .metadata = core_slice(body->metadata),
                                        .has_ttl = body->has_ttl,
                                        .ttl_ms = body->ttl_ms,
                                        .has_estimate = body->has_estimate,
                                        .estimate_ms = body->estimate_ms,
                                        .is_endless = body->is_endless,
                                        .wants_firing = body->wants_firing,
                                        .is_provisional = from->is_provisional,
                                        .is_standby = from->is_standby,
                                        .has_constraints = from->has_constraints,
                                        .constraints = core_constraints(&from->constraints),
                                        .knows_reruns = from->knows_reruns,
                                        .may_overlap = from->may_overlap,
                                        .skips_overlap = from->skips_overlap,
                                        .lets_expire = from->body.lets_expire,
                                        .decline = decline,
                                        .has_stage = from->has_stage,
                                        .stage = from->stage,
                                        .wait_age = (enum wait_age)from->wait_age,
                                        .decline_message = core_slice(from->report.message),
                                        .declaration = from->has_declaration ? declaration : nullptr,
                                        .facts = make_facts(&from->facts)}};
}

static struct command make_release(const struct contract_command *from)
{
    static const enum run_outcome outcomes[] = {[CONTRACT_SUCCEEDED] = RUN_SUCCEEDED,
                                                [CONTRACT_FAILED] = RUN_FAILED,
                                                [CONTRACT_ABANDONED] = RUN_ABANDONED,
                                                [CONTRACT_ENDED] = RUN_ENDED};
    return (struct command){.kind = COMMAND_RELEASE,
                            .release = {.schedule_id = core_slice(from->name),
                                        .token = from->token,
                                        .has_outcome = from->outcome != CONTRACT_NOTHING,
                                        .outcome = outcomes[from->outcome],
                                        .bound_holder = core_slice(from->body.is_endless ? from->body.holder : ""),
                                        .is_endless = from->body.is_endless,
                                        .report = make_report(&from->report)}};
}

static struct command make_put_schedule(const struct contract_command *from)
{
    const struct contract_policy *policy = &from->policy;
    return (struct command){.kind = COMMAND_PUT_SCHEDULE,
                            .put_schedule = {.schedule_id = core_slice(from->name),
                                             .policy = {.estimate_ms = policy->estimate_ms,
                                                        .margin_ms = policy->margin_ms,
                                                        .max_ttl_ms = policy->max_ttl_ms,
                                                        .min_hold_ms = policy->min_hold_ms,
                                                        .slots = policy->slots,
                                                        .max_attempts = policy->max_attempts,
                                                        .description = core_slice(policy->description),
                                                        .group = core_slice(policy->group),
                                                        .expected_every_ms = policy->expected_every_ms}}};
}

static struct command make_put_timetable(const struct contract_command *from)
{
    return (struct command){.kind = COMMAND_PUT_TIMETABLE,
                            .put_timetable = {.schedule_id = core_slice(from->name),
                                              .holder = core_slice(from->body.holder),
                                              .declaration = make_declaration(&from->declaration),
                                              .facts = make_facts(&from->facts),
                                              .has_constraints = from->has_constraints,
                                              .constraints = core_constraints(&from->constraints)}};
}

static struct command make_trigger(const struct contract_command *from)
{
    return (struct command){.kind = COMMAND_TRIGGER,
                            .trigger = {.schedule_id = core_slice(from->name),
                                        .idempotency_key = core_slice(from->key),
                                        .rerun_of_s = from->rerun_of_s,
                                        .is_forced = from->force,
                                        .is_for_remaining = from->is_for_remaining,
                                        .has_seen = from->has_seen,
                                        .seen_token = from->has_seen ? from->token : 0}};
}

struct command core_command(const struct contract_command *from, struct core_command_parts *parts)
{
    struct slice name = core_slice(from->name);
    switch (from->kind) {
    case CONTRACT_ACQUIRE:
        return make_acquire(from, &parts->declaration);
    case CONTRACT_RENEW:
    case CONTRACT_RENEW_BATCH:
        return make_renewal_command(from, parts->renewals);
    case CONTRACT_RELEASE:
        return make_release(from);
    case CONTRACT_REVOKE:
    case CONTRACT_STOP:
        return (struct command){.kind = COMMAND_REVOKE,
                                .revoke = {.schedule_id = name,
                                           .actor = core_slice(from->actor),
                                           .reason = core_slice(from->reason),
                                           .token = from->token,
                                           .force = from->force,
                                           .is_stop = from->kind == CONTRACT_STOP}};
    case CONTRACT_RESUME:
        return (struct command){.kind = COMMAND_RESUME,
                                .resume = {.schedule_id = name, .host = core_slice(from->body.holder)}};
    case CONTRACT_PUT_SCHEDULE:
        return make_put_schedule(from);
    case CONTRACT_DELETE_SCHEDULE:
        return (struct command){.kind = COMMAND_DELETE_SCHEDULE, .delete_schedule = {.schedule_id = name}};
    case CONTRACT_PUT_GROUP:
        return (struct command){.kind = COMMAND_PUT_GROUP, .put_group = {.name = name, .slots = from->slots}};
    case CONTRACT_DELETE_GROUP:
        return (struct command){.kind = COMMAND_DELETE_GROUP, .delete_group = {.name = name}};
    case CONTRACT_PUT_FREEZE:
        return (struct command){.kind = COMMAND_PUT_FREEZE,
                                .put_freeze = {.scope = name,
                                               .actor = core_slice(from->actor),
                                               .reason = core_slice(from->reason),
                                               .ttl_ms = from->ttl_ms}};
    case CONTRACT_DELETE_FREEZE:
        return (struct command){.kind = COMMAND_DELETE_FREEZE, .delete_freeze = {.scope = name}};
    case CONTRACT_PUT_TIMETABLE:
        return make_put_timetable(from);
    case CONTRACT_DELETE_TIMETABLE:
        return (struct command){.kind = COMMAND_DELETE_TIMETABLE,
                                .delete_timetable = {.schedule_id = name,
                                                     .holder = core_slice(from->body.holder),
                                                     .is_admin = from->declaration.is_admin,
                                                     .agent = core_slice(from->presence.agent)}};
    case CONTRACT_TICK:
        return make_tick(from);
    case CONTRACT_TRIGGER:
        return make_trigger(from);
    case CONTRACT_CLEAR_OCCURRENCES:
        return (struct command){.kind = COMMAND_CLEAR_OCCURRENCES, .clear_occurrences = {.schedule_id = name}};
    case CONTRACT_PURGE_SCHEDULE:
        return (struct command){.kind = COMMAND_PURGE_SCHEDULE, .purge_schedule = {.schedule_id = name}};
    case CONTRACT_LEADER:
        return (struct command){.kind = COMMAND_LEADER};
    case CONTRACT_HEARTBEAT:
    case CONTRACT_AGENT_TIMEOUT:
    case CONTRACT_FORGET_HOST:
    case CONTRACT_PUT_DRAIN:
    case CONTRACT_DELETE_DRAIN:
    case CONTRACT_PUT_NOTIFIER:
        return core_fleet_command(from);
    case CONTRACT_NOOP:
        break;
    }
    return (struct command){.kind = COMMAND_NOOP};
}
