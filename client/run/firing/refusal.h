/* refusal: what a response other than a grant means for a firing. Pure. */
#ifndef BATON_RUN_FIRING_REFUSAL_H
#define BATON_RUN_FIRING_REFUSAL_H

#include "baton.h"

enum refusal_kind {
    REFUSAL_SKIP,        /* the job runs elsewhere, has run, or must not run now */
    REFUSAL_DENIED,      /* the API token was refused (HTTP 401, 403 or 429) */
    REFUSAL_INVALID,     /* the request is invalid, or the endpoints are */
    REFUSAL_UNAVAILABLE, /* another request may succeed */
};

enum refusal_kind refusal_kind_of(const struct baton_result *result);

/* Whether the kind is REFUSAL_DENIED or REFUSAL_INVALID. */
bool refusal_is_rejection(const struct baton_result *result);

/* Whether the service is unreachable or has no leader. That includes a host name that doesn't resolve and a proxy's
 * 404, because both occur while a container restarts. It excludes any other wrong endpoint, such as one with an
 * untrusted certificate, and a cluster that is too old for the request. */
bool refusal_is_outage(const struct baton_result *result);

/* Whether the error may be temporary: an outage, HTTP 401 or 429, or BATON_INVALID, which includes an API token that
 * can't be read. A token may be refused or unreadable while it is being rotated. After these errors, callers keep a
 * job's result so that it can be reported later. */
bool refusal_may_pass(const struct baton_result *result);

/* Whether the cause is a running attempt of the same firing, or the retry delay after one. */
bool refusal_is_own_firing(const struct baton_result *result);

/* Whether the firing is running, has succeeded, or has used up its attempts. */
bool refusal_is_taken_firing(const struct baton_result *result);

/* Whether something other than the firing's own attempts keeps it from starting for now: another run, a full group, a
 * cool-down or anything with the code `frozen`. */
bool refusal_is_blocked(const struct baton_result *result);

/* Whether the cause is a constraint, such as the slots or the turn pause of the job or its group, a stage, a halt, or a
 * parent. */
bool refusal_is_constraint(const struct baton_result *result);

bool refusal_is_parent(const struct baton_result *result);

/* Whether the error code is `frozen`, as for a pause, a drain, a halt or a parent. A request can't wait in the
 * service's queue for such an obstacle to end. */
bool refusal_is_frozen(const struct baton_result *result);

/* Whether the cause is a pause or a drain, rather than a constraint that also has the code `frozen`. */
bool refusal_is_freeze(const struct baton_result *result);

/* Whether the cause is that this host is rebooting. */
bool refusal_is_own_reboot(const struct baton_result *result);

/* Whether the service asks the host to run its stage command again and report the result. */
bool refusal_wants_stage(const struct baton_result *result);

/* Whether the refusal shows that the service has stored the stage that the request carried. This is false for a pause
 * or drain, because the service refuses the request before it stores the stage. */
bool refusal_has_taken_stage(const struct baton_result *result);

#endif
