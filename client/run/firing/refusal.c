#include "run/firing/refusal.h"

#include <string.h>

#include "lib/result.h"

static bool has_code(const struct baton_result *result, const char *code)
{
    return strcmp(result->code, code) == 0;
}

static bool is_blocked_by(const struct baton_result *result, const char *obstacle)
{
    return strcmp(result->blocked_by, obstacle) == 0;
}

static bool is_temporary(const struct baton_result *result)
{
    return has_code(result, "lock_held") || has_code(result, "group_full") || has_code(result, "cooling_down") ||
           has_code(result, "frozen");
}

enum refusal_kind refusal_kind_of(const struct baton_result *result)
{
    int status = result->http_status;
    if (is_temporary(result) || result->status == BATON_HELD || refusal_is_taken_firing(result) ||
        has_code(result, "outside_window")) {
        return REFUSAL_SKIP;
    }
    if (status == 401 || status == 403 || status == 429) {
        return REFUSAL_DENIED;
    }
    bool has_grant_ended = has_code(result, "lock_lost") || has_code(result, "grant_ended");
    bool is_rejected = result->status == BATON_INVALID || (result->status == BATON_REFUSED && status / 100 == 4);
    return is_rejected && !has_grant_ended ? REFUSAL_INVALID : REFUSAL_UNAVAILABLE;
}

bool refusal_is_rejection(const struct baton_result *result)
{
    return refusal_kind_of(result) == REFUSAL_DENIED || refusal_kind_of(result) == REFUSAL_INVALID;
}

bool refusal_is_outage(const struct baton_result *result)
{
    if (result->status != BATON_UNAVAILABLE || (result->facts & RESULT_AWAITS_UPGRADE) != 0) {
        return false;
    }
    const char *error = result->endpoint_error;
    return error[0] == 0 || strcmp(error, "unknown_host") == 0 || result->http_status == 404;
}

bool refusal_may_pass(const struct baton_result *result)
{
    return result->status == BATON_UNAVAILABLE || result->status == BATON_INVALID || result->http_status == 401 ||
           result->http_status == 429;
}

bool refusal_is_own_firing(const struct baton_result *result)
{
    return (result->facts & (BATON_SAME_OCCURRENCE | BATON_RETRY_DELAY)) != 0;
}

bool refusal_is_taken_firing(const struct baton_result *result)
{
    return (result->facts & BATON_SAME_OCCURRENCE) != 0 || has_code(result, "occurrence_done") ||
           has_code(result, "attempts_exhausted");
}

bool refusal_is_blocked(const struct baton_result *result)
{
    return is_temporary(result) && !refusal_is_own_firing(result);
}

bool refusal_is_constraint(const struct baton_result *result)
{
    return has_code(result, "group_full") ||
           (result->blocked_by[0] != 0 && !is_blocked_by(result, "declined") && !is_blocked_by(result, "rerun"));
}

bool refusal_is_parent(const struct baton_result *result)
{
    return is_blocked_by(result, "dependency") || strstr(result->blocked_by, "parent_") != nullptr;
}

bool refusal_is_frozen(const struct baton_result *result)
{
    return has_code(result, "frozen");
}

bool refusal_is_freeze(const struct baton_result *result)
{
    return refusal_is_frozen(result) && result->blocked_by[0] == 0;
}

bool refusal_is_own_reboot(const struct baton_result *result)
{
    return refusal_is_frozen(result) && is_blocked_by(result, "reboot");
}

bool refusal_wants_stage(const struct baton_result *result)
{
    return is_blocked_by(result, "stage_report");
}

bool refusal_has_taken_stage(const struct baton_result *result)
{
    return is_temporary(result) && !refusal_is_freeze(result) && !refusal_wants_stage(result);
}
