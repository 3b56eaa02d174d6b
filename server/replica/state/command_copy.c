/* command_copy: commands and outcomes that must outlive what they point into. */
#include "replica/state/command_copy.h"

#include <string.h>

static bool copy_slice(struct arena *arena, struct slice from, struct slice *to)
{
    *to = arena_copy(arena, from);
    return slice_is_present(from) == slice_is_present(*to);
}

static bool copy_renewals(struct arena *arena, const struct renew_batch_command *from, struct renew_batch_command *to)
{
    struct renew_command *renewals = arena_alloc(arena, from->n_renewals * sizeof *renewals);
    if (renewals == NULL) {
        return false;
    }
    to->renewals = renewals;
    for (size_t i = 0; i < from->n_renewals; i++) {
        renewals[i] = from->renewals[i];
        if (!copy_slice(arena, from->renewals[i].schedule_id, &renewals[i].schedule_id)) {
            return false;
        }
    }
    return true;
}

static bool copy_declared(struct arena *arena, const struct declaration *from, struct declaration *to)
{
    return copy_slice(arena, from->definition.cron, &to->definition.cron) &&
           copy_slice(arena, from->definition.timezone, &to->definition.timezone) &&
           copy_slice(arena, from->info.description, &to->info.description) &&
           copy_slice(arena, from->info.source, &to->info.source);
}

static bool copy_constraints(struct arena *arena, const struct constraints *from, struct constraints *to)
{
    return copy_slice(arena, from->job, &to->job) && copy_slice(arena, from->group, &to->group) &&
           copy_slice(arena, from->after, &to->after);
}

static bool copy_heartbeat(struct arena *arena, const struct heartbeat_command *from, struct heartbeat_command *to)
{
    return copy_slice(arena, from->host, &to->host) && copy_slice(arena, from->agent, &to->agent) &&
           copy_slice(arena, from->report.version, &to->report.version) &&
           copy_slice(arena, from->report.jobs, &to->report.jobs) &&
           copy_slice(arena, from->report.cannot_start, &to->report.cannot_start) &&
           copy_slice(arena, from->prefixes, &to->prefixes);
}

static bool copy_declaration(struct arena *arena, const struct declaration *from, const struct declaration **to)
{
    if (from == NULL) {
        return true;
    }
    struct declaration *declaration = arena_alloc(arena, sizeof *declaration);
    if (declaration == NULL) {
        return false;
    }
    *declaration = *from;
    *to = declaration;
    return copy_declared(arena, from, declaration);
}

static bool copy_put_timetable(struct arena *arena, const struct put_timetable_command *from,
                               struct put_timetable_command *to)
{
    return copy_slice(arena, from->schedule_id, &to->schedule_id) && copy_slice(arena, from->holder, &to->holder) &&
           copy_declared(arena, &from->declaration, &to->declaration) &&
           copy_constraints(arena, &from->constraints, &to->constraints) &&
           copy_slice(arena, from->quota_prefixes, &to->quota_prefixes);
}

static bool copy_seconds(struct arena *arena, const int64_t *from, size_t n, const int64_t **to)
{
    int64_t *seconds = arena_alloc(arena, n * sizeof *seconds);
    for (size_t i = 0; seconds != NULL && i < n; i++) {
        seconds[i] = from[i];
    }
    *to = seconds;
    return seconds != NULL;
}

static bool copy_tick(struct arena *arena, const struct tick_command *from, struct tick_command *to)
{
    return copy_seconds(arena, from->instants_s, from->n_instants, &to->instants_s) &&
           (from->locals_s == NULL || copy_seconds(arena, from->locals_s, from->n_instants, &to->locals_s)) &&
           copy_slice(arena, from->schedule_id, &to->schedule_id);
}

/* False when the arena's bound is passed. */
bool copy_command(struct arena *arena, const struct command *from, struct command *to)
{
    *to = *from;
    switch (from->kind) {
    case COMMAND_NOOP:
    case COMMAND_LEADER:
    case COMMAND_RULES:
    case COMMAND_END_CHANGE:
        return true;
    case COMMAND_ACQUIRE:
        return copy_slice(arena, from->acquire.schedule_id, &to->acquire.schedule_id) &&
               copy_slice(arena, from->acquire.holder, &to->acquire.holder) &&
               copy_slice(arena, from->acquire.occurrence, &to->acquire.occurrence) &&
               copy_slice(arena, from->acquire.idempotency_key, &to->acquire.idempotency_key) &&
               copy_slice(arena, from->acquire.metadata, &to->acquire.metadata) &&
               copy_slice(arena, from->acquire.quota_prefixes, &to->acquire.quota_prefixes) &&
               copy_slice(arena, from->acquire.decline_message, &to->acquire.decline_message) &&
               copy_constraints(arena, &from->acquire.constraints, &to->acquire.constraints) &&
               copy_declaration(arena, from->acquire.declaration, &to->acquire.declaration);
    case COMMAND_RENEW:
        return copy_slice(arena, from->renew.schedule_id, &to->renew.schedule_id) &&
               copy_slice(arena, from->renew.bound_holder, &to->renew.bound_holder);
    case COMMAND_RELEASE:
        return copy_slice(arena, from->release.schedule_id, &to->release.schedule_id) &&
               copy_slice(arena, from->release.bound_holder, &to->release.bound_holder) &&
               copy_slice(arena, from->release.report.message, &to->release.report.message);
    case COMMAND_RENEW_BATCH:
        return copy_renewals(arena, &from->renew_batch, &to->renew_batch) &&
               copy_slice(arena, from->renew_batch.bound_holder, &to->renew_batch.bound_holder);
    case COMMAND_PUT_SCHEDULE:
        return copy_slice(arena, from->put_schedule.schedule_id, &to->put_schedule.schedule_id) &&
               copy_slice(arena, from->put_schedule.policy.description, &to->put_schedule.policy.description) &&
               copy_slice(arena, from->put_schedule.policy.group, &to->put_schedule.policy.group);
    case COMMAND_DELETE_SCHEDULE:
        return copy_slice(arena, from->delete_schedule.schedule_id, &to->delete_schedule.schedule_id);
    case COMMAND_REVOKE:
        return copy_slice(arena, from->revoke.schedule_id, &to->revoke.schedule_id) &&
               copy_slice(arena, from->revoke.actor, &to->revoke.actor) &&
               copy_slice(arena, from->revoke.reason, &to->revoke.reason);
    case COMMAND_PUT_GROUP:
        return copy_slice(arena, from->put_group.name, &to->put_group.name);
    case COMMAND_DELETE_GROUP:
        return copy_slice(arena, from->delete_group.name, &to->delete_group.name);
    case COMMAND_PUT_FREEZE:
        return copy_slice(arena, from->put_freeze.scope, &to->put_freeze.scope) &&
               copy_slice(arena, from->put_freeze.actor, &to->put_freeze.actor) &&
               copy_slice(arena, from->put_freeze.reason, &to->put_freeze.reason);
    case COMMAND_DELETE_FREEZE:
        return copy_slice(arena, from->delete_freeze.scope, &to->delete_freeze.scope);
    case COMMAND_ADD_MEMBER:
        return copy_slice(arena, from->add_member.name, &to->add_member.name) &&
               copy_slice(arena, from->add_member.http, &to->add_member.http) &&
               copy_slice(arena, from->add_member.raft, &to->add_member.raft);
    case COMMAND_REMOVE_MEMBER:
        return copy_slice(arena, from->remove_member.name, &to->remove_member.name);
    case COMMAND_TRANSFER:
        return copy_slice(arena, from->transfer.to, &to->transfer.to);
    case COMMAND_PUT_TIMETABLE:
        return copy_put_timetable(arena, &from->put_timetable, &to->put_timetable);
    case COMMAND_TICK:
        return copy_tick(arena, &from->tick, &to->tick);
    case COMMAND_DELETE_TIMETABLE:
        return copy_slice(arena, from->delete_timetable.schedule_id, &to->delete_timetable.schedule_id) &&
               copy_slice(arena, from->delete_timetable.holder, &to->delete_timetable.holder) &&
               copy_slice(arena, from->delete_timetable.agent, &to->delete_timetable.agent);
    case COMMAND_TRIGGER:
        return copy_slice(arena, from->trigger.schedule_id, &to->trigger.schedule_id) &&
               copy_slice(arena, from->trigger.idempotency_key, &to->trigger.idempotency_key) &&
               copy_slice(arena, from->trigger.actor, &to->trigger.actor) &&
               copy_slice(arena, from->trigger.reason, &to->trigger.reason);
    case COMMAND_CLEAR_OCCURRENCES:
        return copy_slice(arena, from->clear_occurrences.schedule_id, &to->clear_occurrences.schedule_id);
    case COMMAND_RESUME:
        return copy_slice(arena, from->resume.schedule_id, &to->resume.schedule_id);
    case COMMAND_PURGE_SCHEDULE:
        return copy_slice(arena, from->purge_schedule.schedule_id, &to->purge_schedule.schedule_id);
    case COMMAND_HEARTBEAT:
        return copy_heartbeat(arena, &from->heartbeat, &to->heartbeat);
    case COMMAND_AGENT_TIMEOUT:
        return copy_slice(arena, from->agent_timeout.host, &to->agent_timeout.host) &&
               copy_slice(arena, from->agent_timeout.agent, &to->agent_timeout.agent);
    case COMMAND_FORGET_HOST:
        return copy_slice(arena, from->forget_host.host, &to->forget_host.host);
    case COMMAND_PUT_DRAIN:
        return copy_slice(arena, from->put_drain.host, &to->put_drain.host) &&
               copy_slice(arena, from->put_drain.actor, &to->put_drain.actor) &&
               copy_slice(arena, from->put_drain.reason, &to->put_drain.reason);
    case COMMAND_DELETE_DRAIN:
        return copy_slice(arena, from->delete_drain.host, &to->delete_drain.host);
    case COMMAND_PUT_NOTIFIER:
        return copy_slice(arena, from->put_notifier.schedule_id, &to->put_notifier.schedule_id) &&
               copy_slice(arena, from->put_notifier.state, &to->put_notifier.state) &&
               copy_slice(arena, from->put_notifier.bound_holder, &to->put_notifier.bound_holder) &&
               copy_slice(arena, from->put_notifier.quota_prefixes, &to->put_notifier.quota_prefixes);
    }
    return false;
}

static void copy_grant(struct arena *arena, const struct grant_view *from, struct grant_view *to)
{
    *to = *from;
    to->schedule_id = arena_copy(arena, from->schedule_id);
    to->holder = arena_copy(arena, from->holder);
    to->occurrence = arena_copy(arena, from->occurrence);
    to->metadata = arena_copy(arena, from->metadata);
}

static void copy_run(struct arena *arena, const struct run_view *from, struct run_view *to)
{
    *to = *from;
    to->schedule_id = arena_copy(arena, from->schedule_id);
    to->holder = arena_copy(arena, from->holder);
    to->occurrence = arena_copy(arena, from->occurrence);
    to->actor = arena_copy(arena, from->actor);
    to->reason = arena_copy(arena, from->reason);
    to->report.message = arena_copy(arena, from->report.message);
}

static const struct run_view *copy_runs(struct arena *arena, const struct run_view *from, size_t n)
{
    if (n == 0) {
        return NULL;
    }
    struct run_view *runs = arena_alloc(arena, n * sizeof *runs);
    CHECK(runs != NULL);
    for (size_t i = 0; i < n; i++) {
        copy_run(arena, &from[i], &runs[i]);
    }
    return runs;
}

static const struct grant_view *copy_grants(struct arena *arena, const struct grant_view *from, size_t n)
{
    if (n == 0) {
        return NULL;
    }
    struct grant_view *grants = arena_alloc(arena, n * sizeof *grants);
    CHECK(grants != NULL);
    for (size_t i = 0; i < n; i++) {
        copy_grant(arena, &from[i], &grants[i]);
    }
    return grants;
}

static bool grants_are_equal(const struct grant_view *a, const struct grant_view *b)
{
    return a->token == b->token && a->remaining_ms == b->remaining_ms && a->ttl_ms == b->ttl_ms &&
           a->acquired_wall_ms == b->acquired_wall_ms && a->expires_wall_ms == b->expires_wall_ms &&
           a->attempt == b->attempt && a->is_revoking == b->is_revoking && a->is_provisional == b->is_provisional &&
           slice_equal(a->holder, b->holder) && slice_equal(a->schedule_id, b->schedule_id) &&
           slice_equal(a->occurrence, b->occurrence) && slice_equal(a->metadata, b->metadata);
}

bool outcomes_show_same_holders(const struct outcome *a, const struct outcome *b)
{
    if (a->n_holders != b->n_holders) {
        return false;
    }
    for (size_t i = 0; i < a->n_holders; i++) {
        if (!grants_are_equal(&a->holders[i], &b->holders[i])) {
            return false;
        }
    }
    return true;
}

static const struct outcome *copy_results(struct arena *arena, const struct outcome *from, size_t n)
{
    if (n == 0) {
        return NULL;
    }
    struct outcome *results = arena_alloc(arena, n * sizeof *results);
    CHECK(results != NULL);
    for (size_t i = 0; i < n; i++) {
        copy_outcome(arena, &from[i], NULL, &results[i]);
    }
    return results;
}

static const struct slice *copy_names(struct arena *arena, const struct slice *from, size_t n)
{
    if (n == 0) {
        return NULL;
    }
    struct slice *names = arena_alloc(arena, n * sizeof *names);
    CHECK(names != NULL);
    for (size_t i = 0; i < n; i++) {
        names[i] = arena_copy(arena, from[i]);
    }
    return names;
}

static void copy_firing_texts(struct arena *arena, struct firing_view *view)
{
    view->schedule_id = arena_copy(arena, view->schedule_id);
    view->record.holder = arena_copy(arena, view->record.holder);
    view->message = arena_copy(arena, view->message);
}

static const struct firing_view *copy_firing(struct arena *arena, const struct firing_view *from)
{
    struct firing_view *view = arena_alloc(arena, sizeof *view);
    CHECK(view != NULL);
    *view = *from;
    copy_firing_texts(arena, view);
    return view;
}

static const struct timetable_view *copy_timetable(struct arena *arena, const struct timetable_view *from)
{
    struct timetable_view *view = arena_alloc(arena, sizeof *view);
    CHECK(view != NULL);
    *view = *from;
    view->plan.schedule_id = arena_copy(arena, from->plan.schedule_id);
    view->plan.definition.cron = arena_copy(arena, from->plan.definition.cron);
    view->plan.definition.timezone = arena_copy(arena, from->plan.definition.timezone);
    view->info.description = arena_copy(arena, from->info.description);
    view->info.source = arena_copy(arena, from->info.source);
    CHECK(copy_constraints(arena, &from->constraints, &view->constraints));
    for (size_t i = 0; i < from->n_declarers; i++) {
        view->declarers[i].name = arena_copy(arena, from->declarers[i].name);
    }
    view->unplanned_occurrence = arena_copy(arena, from->unplanned_occurrence);
    view->unplanned_holder = arena_copy(arena, from->unplanned_holder);
    if (from->has_last_firing) {
        copy_firing_texts(arena, &view->last_firing);
    }
    if (from->has_last_problem) {
        copy_firing_texts(arena, &view->last_problem);
    }
    for (size_t i = 0; i < from->n_triggers; i++) {
        copy_firing_texts(arena, &view->triggers[i]);
    }
    return view;
}

void copy_outcome(struct arena *arena, const struct outcome *from, const struct outcome *shared, struct outcome *to)
{
    *to = *from;
    if (from->has_grant) {
        copy_grant(arena, &from->grant, &to->grant);
    }
    if (from->has_run) {
        copy_run(arena, &from->run, &to->run);
    }
    if (from->has_policy) {
        to->policy.schedule_id = arena_copy(arena, from->policy.schedule_id);
        to->policy.policy.description = arena_copy(arena, from->policy.policy.description);
        to->policy.policy.group = arena_copy(arena, from->policy.policy.group);
    }
    if (from->has_group) {
        to->group.name = arena_copy(arena, from->group.name);
    }
    if (from->has_freeze) {
        to->freeze.scope = arena_copy(arena, from->freeze.scope);
        to->freeze.actor = arena_copy(arena, from->freeze.actor);
        to->freeze.reason = arena_copy(arena, from->freeze.reason);
    }
    if (from->has_member) {
        to->member.name = arena_copy(arena, from->member.name);
    }
    to->notes.conflicts = copy_names(arena, from->notes.conflicts, from->notes.n_conflicts);
    to->timetable = from->timetable == NULL ? NULL : copy_timetable(arena, from->timetable);
    to->firing = from->firing == NULL ? NULL : copy_firing(arena, from->firing);
    to->results = copy_results(arena, from->results, from->n_results);
    to->runs = copy_runs(arena, from->runs, from->n_runs);
    to->holders = shared != NULL ? shared->holders : copy_grants(arena, from->holders, from->n_holders);
}
