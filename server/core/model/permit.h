/* permit: checks what a client may do. In core, "token" always means a fencing token.
 *
 * This module has only values and pure checks. Loading API tokens and authenticating a request happen outside core. The
 * node that receives a request checks its permit, and the leader checks it again if the request was forwarded. A NULL
 * permit means that API tokens are disabled, and allows everything. */
#ifndef BATON_CORE_MODEL_PERMIT_H
#define BATON_CORE_MODEL_PERMIT_H

#include <stddef.h>

#include "core/model/command.h"
#include "core/model/outcome.h"

/* Each role includes the rights of the roles before it. */
enum permit_role { PERMIT_READ = 1, PERMIT_LOCK, PERMIT_ADMIN };

struct permit {
    struct slice name; /* the API token's name, for display */
    enum permit_role role;
    /* The permit covers the schedule ids and group names that begin with one of these prefixes. They are sorted
     * bytewise, and none is a prefix of another. There is at least one, and an empty one covers everything. */
    const struct slice *prefixes;
    size_t n_prefixes;   /* 1 … LIMIT_TOKEN_PREFIXES */
    struct slice holder; /* the only holder name under which it may lock; absent: any */
};

const char *permit_role_name(enum permit_role role);
/* Parses "read", "lock" or "admin". */
bool permit_role_parse(struct slice name, enum permit_role *role) MUST_CHECK;

bool permit_covers_all(const struct permit *permit);
bool permit_covers(const struct permit *permit, struct slice name);
/* Whether the scope of a freeze overlaps with the permit, so that the freeze could block a schedule that the permit
 * covers. */
bool permit_meets(const struct permit *permit, struct slice scope);
/* Returns the obstacle to a reboot as this client may see it. If the obstacle is a job that the permit does not cover,
 * the job's name is removed. */
struct reboot_obstacle permit_view_obstacle(const struct permit *permit, struct reboot_obstacle obstacle);

/* Returns the error message for an API token whose role is below `needed`. */
const char *permit_role_refusal(enum permit_role needed);

/* Returns NULL if the permit allows the command, and otherwise an error message.
 *
 * Only the lock table knows who holds the run that a renewal or a release refers to. So this function checks that the
 * command's `bound_holder` is the permit's holder, and apply compares `bound_holder` with the run's holder. */
const char *permit_refuse(const struct permit *permit, const struct command *command);

#endif
