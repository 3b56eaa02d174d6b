/* reboot: a holder's request to reboot its host, and the obstacles for which the reboot must wait. commands/phase.c
 * decides such requests. Since feature version 7. */
#ifndef BATON_CORE_MODEL_REBOOT_H
#define BATON_CORE_MODEL_REBOOT_H

#include "base/slice.h"

/* The comment on each kind says what `reboot_obstacle.name` holds. The numeric values are stored, so they must not
 * change. */
enum reboot_obstacle_kind {
    REBOOT_AWAITS_NOTHING,
    REBOOT_AWAITS_JOB,            /* a schedule (job) whose lock the host holds */
    REBOOT_AWAITS_PAUSE,          /* the scope of an admin's pause of the job */
    REBOOT_AWAITS_INHIBITOR,      /* the holder's description of what blocks the shutdown */
    REBOOT_AWAITS_MISSING_NODE,   /* an unavailable node that the majority would need */
    REBOOT_AWAITS_REBOOTING_NODE, /* a node that the majority would need, and whose host is rebooting */
    REBOOT_AWAITS_REBOOTING_HOST, /* another host of the same rolling job */
};
#define REBOOT_OBSTACLE_KINDS (REBOOT_AWAITS_REBOOTING_HOST + 1)

struct reboot_obstacle {
    enum reboot_obstacle_kind kind;
    struct slice name; /* 1 … LIMIT_NAME_BYTES of UTF-8; absent without an obstacle, or if the client may not see it */
};

struct voter_fact {
    struct slice node;
    bool is_up; /* the node responds to the leader, and has caught up */
};

/* The additional fields of a renewal that requests PHASE_REBOOTING. */
struct reboot_request {
    /* Orders the holder's requests, so that a delayed request cannot undo a later one. 0: the client sent no sequence
     * number; `ttl_ms` and `inhibitor` are then not set either. */
    uint64_t sequence;
    uint64_t ttl_ms;        /* limits the TTL while the host is rebooting */
    struct slice inhibitor; /* what blocks a shutdown on the host; absent: nothing */
    /* The cluster's voters. The leader fills these in, and overwrites whatever the command contained. */
    const struct voter_fact *voters;
    size_t n_voters;
};

/* What a grant stores about its holder's reboot requests. The obstacle's name does not count toward the lock table's
 * size limit. */
struct reboot_image {
    uint64_t sequence; /* the sequence number of the newest request */
    /* The table's next fencing token at the time of the holder's first request with a sequence number. Grants with
     * lower tokens had started before that request, so the reboot may have to wait for them. */
    uint64_t next_token;
    struct reboot_obstacle obstacle;
};

#endif
