/* permit: what the token of a client allows. (In this room a token is a fencing token, so the other kind has this name.)
 *
 * Pure values and rules: where tokens come from, and who sent one, is node's business. Whoever takes a request asks here, and
 * the leader asks again for what was passed on to it. No permit (NULL) stands for a node without tokens: everything is
 * allowed. */
#ifndef BATON_CORE_MODEL_PERMIT_H
#define BATON_CORE_MODEL_PERMIT_H

#include <stdbool.h>
#include <stddef.h>

#include "core/model/command.h"
#include "core/model/outcome.h"

/* Each may do what those before it may. */
enum permit_role { PERMIT_READ = 1, PERMIT_LOCK, PERMIT_ADMIN };

struct permit {
    struct slice name; /* of the token, for people */
    enum permit_role role;
    /* What schedule ids and names of groups begin with that it covers, in the order of bytes, and none the beginning of
     * another; at least one. An empty one covers everything. */
    const struct slice *prefixes;
    size_t n_prefixes;   /* 1 … LIMIT_TOKEN_PREFIXES */
    struct slice holder; /* locks only as this one; absent: as any */
};

/* From "read", "lock" or "admin". */
bool permit_role_parse(struct slice name, enum permit_role *role) MUST_CHECK;

bool permit_covers_all(const struct permit *permit);
bool permit_covers(const struct permit *permit, struct slice name);
/* Whether a freeze of this scope may keep a covered schedule from being locked. */
bool permit_meets(const struct permit *permit, struct slice scope);
/* Without the name of a job that the permit does not cover. */
struct reboot_obstacle permit_view_obstacle(const struct permit *permit, struct reboot_obstacle obstacle);

/* The message for a token whose role is below `needed`. */
const char *permit_role_refusal(enum permit_role needed);

/* NULL: this command may be proposed. Else why not, as a sentence. Of the runs that it is about only the state knows the
 * holders: there the command's `bound_holder` is compared, which must be the permit's. */
const char *permit_refuse(const struct permit *permit, const struct command *command);

#endif
