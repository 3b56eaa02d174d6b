/* reboot: a holder's request to reboot its host, and what that waits for. Since rules 7. commands/phase.c has the rules. */
#ifndef BATON_CORE_MODEL_REBOOT_H
#define BATON_CORE_MODEL_REBOOT_H

#include "base/slice.h"

/* The comments say what the obstacle's name is. The numbers are stored. */
enum reboot_obstacle_kind {
    REBOOT_AWAITS_NOTHING,
    REBOOT_AWAITS_JOB,            /* a schedule whose lock the host holds */
    REBOOT_AWAITS_PAUSE,          /* its scope */
    REBOOT_AWAITS_INHIBITOR,      /* the holder's text */
    REBOOT_AWAITS_MISSING_NODE,   /* a node that the majority would need */
    REBOOT_AWAITS_REBOOTING_NODE, /* likewise, and its host is rebooting */
    REBOOT_AWAITS_REBOOTING_HOST, /* another participant of the job */
};
#define REBOOT_OBSTACLE_KINDS (REBOOT_AWAITS_REBOOTING_HOST + 1)

struct reboot_obstacle {
    enum reboot_obstacle_kind kind;
    struct slice name; /* 1 … LIMIT_NAME_BYTES of UTF-8; absent with NOTHING, or if the reader may not see it */
};

struct voter_fact {
    struct slice node;
    bool is_up; /* it responds to the leader, and has caught up */
};

/* The part of a renewal to PHASE_REBOOTING. */
struct reboot_request {
    uint64_t sequence;      /* orders the holder's requests; 0: it sends none, nor the next two */
    uint64_t ttl_ms;        /* limits the TTL while the host is rebooting */
    struct slice inhibitor; /* what blocks a shutdown on the host; absent: nothing */
    /* The leader overwrites these. */
    const struct voter_fact *voters;
    size_t n_voters;
};

/* What a grant keeps of such requests. Its text does not count against the size of the state. */
struct reboot_image {
    uint64_t sequence;   /* of the newest */
    uint64_t next_token; /* at the first one with a sequence: a grant with a lower token was running then */
    struct reboot_obstacle obstacle;
};

#endif
