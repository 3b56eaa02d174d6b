/* node: checks this node's own health: Raft, disk, clocks, certificates and reloads. The service collects the facts,
 * and calls node_check_health for GET /health and for the report to the other members. */
#ifndef BATON_PROBLEMS_NODE_H
#define BATON_PROBLEMS_NODE_H

#include <stdint.h>

#include "problems/problem.h"
#include "replica/replica.h"

#define HEALTH_STALL_MS      1000u  /* a longer iteration of the event loop is a stall */
#define HEALTH_STALL_KEEP_MS 60000u /* how long a stall is reported */

#define CERTIFICATE_WARNING_S (14 * 86400LL)

/* A certificate's validity period, in Unix time. All zero: there is no certificate. */
struct certificate_period {
    int64_t from_s;
    int64_t until_s;
};

/* The certificates whose expiry affects this node. */
enum certificate_role { CERTIFICATE_OF_NODE, CERTIFICATE_OF_ISSUER, CERTIFICATE_OF_CA };
#define CERTIFICATE_ROLES (CERTIFICATE_OF_CA + 1)

struct health_facts {
    const char *node;
    uint64_t uptime_ms;
    int64_t certificate_expiry_s; /* when the HTTP server's certificate expires, in Unix time; 0: there is none */
    struct certificate_period certificates[CERTIFICATE_ROLES];
    int64_t wall_s; /* this node's wall clock */
    bool stopping;
    const struct replica_status *status; /* NULL: the replica isn't open */
    uint64_t stall_ms;                   /* the length of the event loop's last stall; 0: none recently */
    uint64_t stall_ago_ms;
    const char *tokens_refusal; /* why the last reload of the tokens failed; "": it didn't */
    const char *tls_refusal;
};

/* Adds at most LIMIT_HEALTH_REASONS problems and notes to `list`, which must be empty. Returns false if one of them
 * keeps the node from serving requests. */
bool node_check_health(const struct health_facts *facts, struct problem_list *list);

#endif
