/* refusal: what a response other than a grant means for a firing. Pure. */
#ifndef BATON_RUN_FIRING_REFUSAL_H
#define BATON_RUN_FIRING_REFUSAL_H

#include <stdbool.h>

#include "baton.h"

enum refusal_kind {
    REFUSAL_SKIP,        /* the job runs elsewhere, has run, or must not run now */
    REFUSAL_DENIED,      /* the API token */
    REFUSAL_INVALID,     /* the request, or the endpoints */
    REFUSAL_UNAVAILABLE, /* another request may succeed */
};

enum refusal_kind refusal_kind_of(const struct baton_result *result);

/* REFUSAL_DENIED or REFUSAL_INVALID. */
bool refusal_is_rejection(const struct baton_result *result);

/* An outage, or a token that is refused or can't be read, as during its rotation. A result is kept until that has passed. */
bool refusal_may_pass(const struct baton_result *result);

/* Whether an attempt of this very firing, or the delay after one, is the cause. */
bool refusal_is_own_firing(const struct baton_result *result);

/* Whether something else keeps the firing from starting for now: another run, a full group, a cool-down or a freeze. */
bool refusal_is_blocked(const struct baton_result *result);

/* Whether a constraint is the cause: the slots or pause of the job or its group, a halt, or a parent. */
bool refusal_is_constraint(const struct baton_result *result);

bool refusal_is_parent(const struct baton_result *result);

/* A freeze, a drain, a halt or a parent. The service lets no request wait for these. */
bool refusal_is_frozen(const struct baton_result *result);

/* A pause or a drain, rather than a constraint that has the same code. */
bool refusal_is_freeze(const struct baton_result *result);

/* Whether this host is rebooting. */
bool refusal_is_own_reboot(const struct baton_result *result);

/* Whether the service asks for a new output of the stage command. */
bool refusal_wants_stage(const struct baton_result *result);

/* Whether the service has stored the request's stage. A freeze or a drain refuses it before that. */
bool refusal_has_taken_stage(const struct baton_result *result);

#endif
