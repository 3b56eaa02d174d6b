/* Applies a revocation. The run ends at once, and its lock can't be renewed. The slot stays taken until the holder
 * releases it or the deadline passes, because the job may still be running. The slot is freed at once with `force`, or
 * if the lock has no deadline to wait for.
 *
 * Like a release, a revocation is never refused for lack of capacity. If the state has no room for the actor and the
 * reason, the runs are revoked without them. The outcome shows all the runs that were ended, so no old run is dropped
 * here; the next grant or end of a lock does that. */
#include "core/commands/apply.h"
#include "core/ledger/settle.h"
#include "core/rolling/halt.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/retention.h"
#include "core/store/table.h"
#include "core/store/view.h"

struct revoked_grant {
    uint64_t token;
    bool is_newly_revoked; /* this and the next: as in struct run_view */
    bool is_newly_freed;
};

struct revocation {
    struct lock_table *table;
    struct schedule_draft *draft;
    const struct revoke_command *command;
    struct slice actor; /* this and `reason` are absent if the state has no room for them */
    struct slice reason;
    bool has_changed;
    struct revoked_grant grants[LIMIT_SLOTS];
    size_t n_grants;
};

const char *revoke_field_out_of_bounds(const struct revoke_command *command)
{
    if (command->actor.len < 1 || command->actor.len > LIMIT_NAME_BYTES) {
        return "actor";
    }
    return command->reason.len < 1 || command->reason.len > LIMIT_REASON_BYTES ? "reason" : nullptr;
}

static struct run_view view_revoked(const struct revocation *revocation, const struct run_image *run,
                                    const struct revoked_grant *revoked)
{
    struct run_view view = run_view_of(revocation->draft, run);
    view.is_newly_revoked = revoked->is_newly_revoked;
    view.is_newly_freed = revoked->is_newly_freed;
    return view;
}

static void revoke_grant(struct revocation *revocation, struct revoked_grant *revoked)
{
    struct grant_image *grant = draft_find_grant(revocation->draft, revoked->token);
    struct run_image *run = draft_find_run(revocation->draft, revoked->token);
    CHECK(grant != nullptr && run != nullptr);
    if (grant->is_revoking && !revocation->command->force) {
        return; /* already revoked: the first actor and reason stay */
    }
    revocation->has_changed = true;
    revoked->is_newly_revoked = !grant->is_revoking;
    revoked->is_newly_freed = revocation->command->force || grant->deadline_ms == SCHEDULE_NEVER_MS;
    if (revoked->is_newly_revoked) {
        table_end_run(revocation->table, revocation->draft, run, RUN_REVOKED);
    }
    /* If a forced revocation follows a plain one and has no room for its texts, the earlier actor and reason stay. */
    if (revoked->is_newly_revoked || slice_is_present(revocation->actor)) {
        run->actor = revocation->actor;
        run->reason = revocation->reason;
    }
    grant->is_revoking = true;
    const struct run_view view = view_revoked(revocation, run, revoked);
    event_tell_run(revocation->table, EVENT_REVOKED, &view, grant->group);
    if (revoked->is_newly_freed) {
        halt_free_slot(revocation->table, grant);
    }
    firing_follow(revocation->table, run->occurrence);
}

/* Fills the outcome when no live grant has the fencing token. If that run was revoked earlier, the command is a repeat.
 * If it ended in any other way, the command is refused as LOCK_LOST. */
static void answer_ended(struct revocation *revocation, struct outcome *outcome)
{
    struct lock_table *table = revocation->table;
    const struct run_image *run = draft_find_run(revocation->draft, revocation->command->token);
    if (run != nullptr && run->outcome == RUN_REVOKED) {
        outcome->repeated = true;
        table->outcome_runs[0] = run_view_of(revocation->draft, run);
        outcome->runs = table->outcome_runs;
        outcome->n_runs = 1;
        return;
    }
    outcome_refuse_lost(outcome, table, revocation->draft, run);
}

static void choose_grants(struct revocation *revocation)
{
    const struct schedule_draft *draft = revocation->draft;
    if (revocation->command->token != 0) {
        revocation->grants[revocation->n_grants++] = (struct revoked_grant){.token = revocation->command->token};
        return;
    }
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        revocation->grants[revocation->n_grants++] = (struct revoked_grant){.token = draft->grants[i].token};
    }
}

static void choose_texts(struct revocation *revocation)
{
    const struct revoke_command *command = revocation->command;
    uint64_t bytes = revocation->n_grants * (command->actor.len + command->reason.len);
    if (revocation->table->state_bytes + bytes <= LIMIT_STATE_BYTES) {
        revocation->actor = command->actor;
        revocation->reason = command->reason;
    }
}

static void answer_revoked(const struct revocation *revocation, struct outcome *outcome)
{
    struct lock_table *table = revocation->table;
    for (size_t i = 0; i < revocation->n_grants && outcome->n_runs < LIMIT_SLOTS; i++) {
        const struct revoked_grant *revoked = &revocation->grants[i];
        const struct run_image *run = draft_find_run(revocation->draft, revoked->token);
        table->outcome_runs[outcome->n_runs++] = view_revoked(revocation, run, revoked);
    }
    outcome->runs = table->outcome_runs;
}

static void revoke_chosen(struct revocation *revocation)
{
    choose_grants(revocation);
    choose_texts(revocation);
    for (size_t i = 0; i < revocation->n_grants; i++) {
        revoke_grant(revocation, &revocation->grants[i]);
    }
}

void revoke_all(struct lock_table *table, struct table_handle *handle, const struct revoke_command *command,
                struct outcome *outcome)
{
    struct revocation revocation = {.table = table, .draft = &table->draft, .command = command};
    revoke_chosen(&revocation);
    table_keep(table, handle, &table->draft);
    table_reopen_draft(table, handle);
    answer_revoked(&revocation, outcome);
}

void apply_revoke(struct lock_table *table, const struct revoke_command *command, struct outcome *outcome)
{
    struct revocation revocation = {.table = table, .draft = &table->draft, .command = command};
    const char *field = revoke_field_out_of_bounds(command);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    if (command->token != 0 && draft_find_grant(&table->draft, command->token) == nullptr) {
        answer_ended(&revocation, outcome);
        return;
    }
    revoke_chosen(&revocation);
    if (revocation.has_changed) {
        table_keep(table, handle, &table->draft);
    }
    answer_revoked(&revocation, outcome);
    outcome->repeated = revocation.n_grants > 0 && !revocation.has_changed;
}
