/* node: the problems and notes that only a node itself can know: its health. */
#ifndef BATON_PROBLEMS_NODE_H
#define BATON_PROBLEMS_NODE_H

#include <stdbool.h>
#include <stdint.h>

#include "problems/problem.h"
#include "replica/replica.h"

#define HEALTH_STALL_MS      1000u  /* a turn of the loop longer than this … */
#define HEALTH_STALL_KEEP_MS 60000u /* … is told of for so long */

#define CERTIFICATE_WARNING_S (14 * 86400LL)

/* In Unix time. All zero: there is none. */
struct certificate_period {
    int64_t from_s;
    int64_t until_s;
};

/* Those that this node depends on. */
enum certificate_role { CERTIFICATE_OF_NODE, CERTIFICATE_OF_ISSUER, CERTIFICATE_OF_CA };
#define CERTIFICATE_ROLES (CERTIFICATE_OF_CA + 1)

struct health_facts {
    const char *node;
    uint64_t uptime_ms;
    int64_t certificate_expiry_s; /* 0: there is none */
    struct certificate_period certificates[CERTIFICATE_ROLES];
    int64_t wall_s; /* of this node */
    bool stopping;
    const struct replica_status *status; /* NULL: the replica isn't open */
    uint64_t stall_ms;                   /* how long the loop stood still; 0: it didn't, or that is long ago */
    uint64_t stall_ago_ms;
    const char *tokens_refusal; /* why the last reload failed; "": it didn't */
    const char *tls_refusal;
};

/* Into an empty list, at most LIMIT_HEALTH_REASONS. False: one of them keeps the node from serving. */
bool node_check_health(const struct health_facts *facts, struct problem_list *list);

#endif
