/* Checks requests against a permit. */
#include "core/model/permit.h"

const char *permit_role_name(enum permit_role role)
{
    static const char *const names[] = {[PERMIT_READ] = "read", [PERMIT_LOCK] = "lock", [PERMIT_ADMIN] = "admin"};
    return names[role];
}

bool permit_role_parse(struct slice name, enum permit_role *role)
{
    for (int i = PERMIT_READ; i <= PERMIT_ADMIN; i++) {
        if (slice_equal(name, slice_of(permit_role_name((enum permit_role)i)))) {
            *role = (enum permit_role)i;
            return true;
        }
    }
    return false;
}

/* ---- prefixes ---- */

bool permit_covers_all(const struct permit *permit)
{
    return permit == nullptr || permit->prefixes[0].len == 0;
}

bool permit_covers(const struct permit *permit, struct slice name)
{
    for (size_t i = 0; permit != nullptr && i < permit->n_prefixes; i++) {
        if (slice_begins(name, permit->prefixes[i])) {
            return true;
        }
    }
    return permit == nullptr;
}

struct reboot_obstacle permit_view_obstacle(const struct permit *permit, struct reboot_obstacle obstacle)
{
    if (obstacle.kind == REBOOT_AWAITS_JOB && !permit_covers(permit, obstacle.name)) {
        obstacle.name = slice_of(nullptr);
    }
    return obstacle;
}

bool permit_meets(const struct permit *permit, struct slice scope)
{
    bool is_prefix = scope.len > 0 && scope.base[scope.len - 1] == '*';
    struct slice begin = {.base = scope.base, .len = scope.len - is_prefix};
    for (size_t i = 0; permit != nullptr && is_prefix && i < permit->n_prefixes; i++) {
        if (slice_begins(permit->prefixes[i], begin)) {
            return true;
        }
    }
    return permit_covers(permit, begin);
}

/* ---- commands ---- */

static const char not_covered[] = "The token's prefixes don't cover this job. Use a token that covers it.";
static const char not_its_holder[] =
    "The token is bound to another holder. Send the request as that holder, or with another token.";

const char *permit_role_refusal(enum permit_role needed)
{
    if (needed == PERMIT_ADMIN) {
        return "The token's role doesn't allow this. Use an admin token, for example on the machine where you set up "
               "admin.bundle.";
    }
    return "The token's role doesn't allow this. Use a token with a more privileged role.";
}

static const char *refuse_lock(const struct permit *permit, struct slice schedule_id, struct slice holder)
{
    if (!permit_covers(permit, schedule_id)) {
        return not_covered;
    }
    return slice_is_present(permit->holder) && !slice_equal(permit->holder, holder) ? not_its_holder : nullptr;
}

static const char *refuse_constrained(const struct permit *permit, struct slice schedule_id, struct slice holder,
                                      const struct constraints *constraints)
{
    const char *refused = refuse_lock(permit, schedule_id, holder);
    if (refused != nullptr) {
        return refused;
    }
    if (slice_is_present(constraints->job) && !permit_covers(permit, constraints->job)) {
        return "The token's prefixes don't cover constraints.job. Use a token that covers the whole job.";
    }
    if (slice_is_present(constraints->group) && !permit_covers(permit, constraints->group)) {
        return "The token's prefixes don't cover constraints.group. Give the group a name within them.";
    }
    struct slice parent;
    for (struct slice rest = constraints->after; lines_next(&rest, &parent);) {
        if (!permit_covers(permit, parent)) {
            return "The token's prefixes don't cover every job in constraints.after. Use a token that covers them.";
        }
    }
    return nullptr;
}

static const char *refuse_batch(const struct permit *permit, const struct renew_batch_command *batch)
{
    const char *refused = nullptr;
    for (size_t i = 0; i < batch->n_renewals && refused == nullptr; i++) {
        refused = refuse_lock(permit, batch->renewals[i].schedule_id, batch->bound_holder);
    }
    return refused;
}

/* Checks that the permit covers all prefixes and jobs in the heartbeat, and allows its host. The agent's previous jobs
 * must be covered too, but only the table knows them, so apply checks them against `heartbeat->prefixes`. */
static const char *refuse_heartbeat(const struct permit *permit, const struct heartbeat_command *heartbeat)
{
    bool is_covered = permit_covers_all(permit) || slice_is_present(heartbeat->prefixes);
    struct slice name;
    for (struct slice prefixes = heartbeat->prefixes; is_covered && prefixes_next(&prefixes, &name);) {
        is_covered = permit_covers(permit, name);
    }
    for (struct slice prefixes = heartbeat->report.rejection_prefixes; is_covered && prefixes_next(&prefixes, &name);) {
        is_covered = permit_covers(permit, name);
    }
    for (struct slice jobs = heartbeat->report.jobs; is_covered && lines_next(&jobs, &name);) {
        is_covered = permit_covers(permit, name);
    }
    if (!is_covered) {
        return not_covered;
    }
    return slice_is_present(permit->holder) && !slice_equal(permit->holder, heartbeat->host) ? not_its_holder : nullptr;
}

const char *permit_refuse(const struct permit *permit, const struct command *command)
{
    if (permit == nullptr || permit->role == PERMIT_ADMIN) {
        return nullptr;
    }
    if (permit->role != PERMIT_LOCK) {
        return permit_role_refusal(PERMIT_LOCK);
    }
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        return refuse_constrained(permit, command->acquire.schedule_id, command->acquire.holder,
                                  &command->acquire.constraints);
    case COMMAND_RENEW:
        return refuse_lock(permit, command->renew.schedule_id, command->renew.bound_holder);
    case COMMAND_RELEASE:
        return refuse_lock(permit, command->release.schedule_id, command->release.bound_holder);
    case COMMAND_RENEW_BATCH:
        return refuse_batch(permit, &command->renew_batch);
    case COMMAND_PUT_TIMETABLE:
        return command->put_timetable.declaration.is_admin
                   ? permit_role_refusal(PERMIT_ADMIN)
                   : refuse_constrained(permit, command->put_timetable.schedule_id, command->put_timetable.holder,
                                        &command->put_timetable.constraints);
    case COMMAND_DELETE_TIMETABLE:
        return command->delete_timetable.is_admin
                   ? permit_role_refusal(PERMIT_ADMIN)
                   : refuse_lock(permit, command->delete_timetable.schedule_id, command->delete_timetable.holder);
    case COMMAND_HEARTBEAT:
        return refuse_heartbeat(permit, &command->heartbeat);
    case COMMAND_PUT_NOTIFIER:
        return refuse_lock(permit, command->put_notifier.schedule_id, command->put_notifier.bound_holder);
    default:
        return permit_role_refusal(PERMIT_ADMIN);
    }
}
