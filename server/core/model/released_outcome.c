#include "core/model/released_outcome.h"

#include "base/check.h"

/* A blocker is sent as a freeze of this duration. A client that knows only freezes may wait that long before it
 * retries. */
#define BLOCKER_SHOWN_MS 5000u

/* The form in which each code of OUTCOME_CORE_TABLE is sent: a code that released clients know, and the exact cause.
 * The other codes have no row. The array is indexed by code, because every outcome is looked up several times. */
static const struct released_form {
    enum outcome_code released;
    enum obstacle obstacle;
} forms[] = {
    [OUTCOME_DRAINED] = {OUTCOME_FROZEN, OBSTACLE_NONE}, /* distinguished by `is_drain` in its freeze */
    [OUTCOME_HOST_REBOOTING] = {OUTCOME_FROZEN, OBSTACLE_REBOOT},
    [OUTCOME_HALTED] = {OUTCOME_FROZEN, OBSTACLE_HALT},
    [OUTCOME_HOST_DOWN] = {OUTCOME_FROZEN, OBSTACLE_HOST_DOWN},
    [OUTCOME_PARENT_PENDING] = {OUTCOME_FROZEN, OBSTACLE_DEPENDENCY},
    [OUTCOME_PARENT_SKIPPED] = {OUTCOME_FROZEN, OBSTACLE_PARENT_SKIPPED},
    [OUTCOME_PARENT_FROZEN] = {OUTCOME_FROZEN, OBSTACLE_PARENT_FROZEN},
    [OUTCOME_DECLINED] = {OUTCOME_FROZEN, OBSTACLE_DECLINED},
    [OUTCOME_RERUN_UNSUPPORTED] = {OUTCOME_FROZEN, OBSTACLE_RERUN},
    [OUTCOME_STAGE_REPORT_DUE] = {OUTCOME_FROZEN, OBSTACLE_STAGE_REPORT},
    [OUTCOME_TURN_PAUSE] = {OUTCOME_COOLING_DOWN, OBSTACLE_PAUSE},
    [OUTCOME_JOB_FULL] = {OUTCOME_GROUP_FULL, OBSTACLE_PARALLEL},
    [OUTCOME_PARTICIPANT_REBOOTING] = {OUTCOME_GROUP_FULL, OBSTACLE_REBOOT},
    [OUTCOME_EARLIER_STAGE] = {OUTCOME_GROUP_FULL, OBSTACLE_STAGE},
    [OUTCOME_OUT_OF_ORDER] = {OUTCOME_GROUP_FULL, OBSTACLE_ORDER},
};
#define FORMS _Countof(forms)

static struct released_form form_of(enum outcome_code code)
{
    switch (code) {
#define X(name, text) case OUTCOME_##name:
        OUTCOME_CORE_TABLE(X)
#undef X
        CHECK((size_t)code < FORMS && forms[code].released != OUTCOME_DONE);
        return forms[code];
    default:
        return (struct released_form){code, OBSTACLE_NONE};
    }
}

enum outcome_code released_code(enum outcome_code code)
{
    return form_of(code).released;
}

const char *released_code_name(enum outcome_code code)
{
    return outcome_code_name(released_code(code));
}

enum obstacle released_obstacle(enum outcome_code code)
{
    return form_of(code).obstacle;
}

const char *released_blocked_by(enum outcome_code code)
{
    static const char *const names[OBSTACLES] = {
        nullptr,         "parallel", "pause", "halt",         "host_down", "dependency", "parent_skipped",
        "parent_frozen", "declined", "rerun", "stage_report", "reboot",    "stage",      "order"};
    return names[released_obstacle(code)];
}

bool released_code_resolve(enum outcome_code *code, enum obstacle obstacle)
{
    if (obstacle == OBSTACLE_NONE) {
        return true;
    }
    for (size_t i = 0; i < FORMS; i++) {
        if (forms[i].released == *code && forms[i].obstacle == obstacle) {
            *code = (enum outcome_code)i;
            return true;
        }
    }
    return false;
}

bool released_freeze(const struct outcome *outcome, struct freeze_view *freeze)
{
    if (outcome_has_blocker(outcome->code)) {
        const struct blocker_view *blocker = &outcome->blocker;
        *freeze = (struct freeze_view){.scope = blocker->job,
                                       .actor = blocker->host,
                                       .reason = blocker->message,
                                       .ttl_ms = BLOCKER_SHOWN_MS,
                                       .remaining_ms = BLOCKER_SHOWN_MS,
                                       .created_wall_ms = blocker->wall_ms,
                                       .expires_wall_ms = (int64_t)((uint64_t)blocker->wall_ms + BLOCKER_SHOWN_MS)};
        return true;
    }
    if (outcome->has_ack) {
        const struct ack_view *ack = &outcome->ack;
        *freeze = (struct freeze_view){.scope = ack->job,
                                       .actor = ack->actor,
                                       .reason = ack->reason,
                                       .ttl_ms = ack->ttl_ms,
                                       .remaining_ms = ack->ttl_ms,
                                       .created_wall_ms = ack->created_wall_ms,
                                       .expires_wall_ms = ack->expires_wall_ms};
        return true;
    }
    *freeze = outcome->has_freeze ? outcome->freeze : (struct freeze_view){0};
    return outcome->has_freeze;
}

void released_freeze_to_blocker(struct outcome *outcome)
{
    const struct freeze_view *freeze = &outcome->freeze;
    outcome->blocker = (struct blocker_view){
        .job = freeze->scope, .host = freeze->actor, .message = freeze->reason, .wall_ms = freeze->created_wall_ms};
    outcome->has_freeze = false;
}

void released_freeze_to_ack(struct outcome *outcome)
{
    const struct freeze_view *freeze = &outcome->freeze;
    outcome->ack = (struct ack_view){.job = freeze->scope,
                                     .actor = freeze->actor,
                                     .reason = freeze->reason,
                                     .ttl_ms = freeze->ttl_ms,
                                     .created_wall_ms = freeze->created_wall_ms,
                                     .expires_wall_ms = freeze->expires_wall_ms};
    outcome->has_ack = outcome->has_freeze;
    outcome->has_freeze = false;
}
