/* node: the problems and notes that only a node itself can know: its health. */
#ifndef BATON_PROBLEMS_NODE_H
#define BATON_PROBLEMS_NODE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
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

enum { HEALTH_REASONS = 4 * LIMIT_MEMBERS + 18 };

struct health_reason {
    const char *code;
    const char *node; /* that it is about; NULL: the whole cluster. It points into the facts */
    bool is_note;     /* it does not degrade the node */
    char text[LIMIT_NAME_BYTES + 384];
};

struct health_reasons {
    struct health_reason list[HEALTH_REASONS];
    size_t n;
    bool is_blocked; /* the node can't serve */
};
void health_collect(const struct health_facts *facts, struct health_reasons *reasons); /* into an empty list */

#endif
