/* image: the logical state of the lock table, as a snapshot saves and loads it. */
#ifndef BATON_CORE_MODEL_IMAGE_H
#define BATON_CORE_MODEL_IMAGE_H

#include "base/limits.h"
#include "core/model/command.h"

enum member_change_kind { MEMBER_CHANGE_NONE, MEMBER_CHANGE_ADD, MEMBER_CHANGE_REMOVE };
/* Texts end with a zero byte. Of one that is to be removed only id and name are known here. */
#define MEMBER_ADDRESS_BYTES (LIMIT_NAME_BYTES + 16u)
struct member_change {
    enum member_change_kind kind; /* NONE: the rest is zero */
    uint64_t id;                  /* of whom it is about */
    uint64_t replaced_id;         /* ADD: who had the name before, and is removed at the end; 0: nobody */
    uint8_t incarnation[16];
    char name[LIMIT_NAME_BYTES + 1];
    char http[MEMBER_ADDRESS_BYTES];
    char raft[MEMBER_ADDRESS_BYTES];
};

/* The state's numbers, apart from the schedules. `index` is that of the last entry applied. */
struct table_image {
    uint64_t now_ms;
    int64_t wall_ms;
    uint64_t index;
    uint64_t next_token;
    uint64_t next_member_id;
    uint32_t rules_version;
    struct member_change change; /* since rules 2 */
};

/* One schedule, complete: everything that must survive a snapshot is in here, and nothing else. Durations and instants
 * are state time unless named wall. Slices are valid until the next lock_table_frozen_next or thaw. */
struct grant_image { /* belongs to the run with the same token */
    uint64_t token;
    uint64_t granted_ms;
    uint64_t deadline_ms;    /* UINT64_MAX: it has no end (since rules 3), and then both TTLs are 0 */
    uint64_t ttl_ms;         /* of the grant or of its last renewal */
    uint64_t granted_ttl_ms; /* of the grant itself: what a renewal without ttl_ms gets */
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t max_ttl_ms;
    struct slice metadata;
    bool is_revoking;   /* its run's outcome is RUN_REVOKED already */
    struct slice group; /* it takes a slot of this one, whatever the policy says since; absent: none */
};
struct run_image {
    uint64_t token;
    uint64_t granted_ms;
    uint64_t ended_ms; /* 0 while it runs */
    int64_t acquired_wall_ms;
    int64_t ended_wall_ms;
    struct slice holder;
    struct slice occurrence;
    struct slice idempotency_key;
    struct slice actor;
    struct slice reason;
    struct digest128 fingerprint; /* of what was sent, for idempotency_conflict */
    int outcome;
    int late_outcome;
    uint32_t attempt;
    bool is_released; /* RUN_REVOKED: its holder released it while the slot was still taken (so a repeat is 200, too) */
};
struct occurrence_image {
    struct slice name; /* as first written */
    bool is_instant;
    int64_t instant_s; /* Unix seconds */
    uint32_t instant_ns;
    uint32_t attempts; /* counted ones */
    bool succeeded;
    uint64_t run_token; /* of the newest run for it, 0: none; it may be kept no longer */
    uint64_t order;     /* age among the schedule's occurrences: smaller is older */
};
struct policy_image {
    struct policy policy;
    uint64_t created_ms; /* state time of the first PUT since there was none */
};
struct schedule_image {
    struct slice id;
    bool has_policy;
    struct policy_image policy;
    bool has_success;
    uint64_t
        last_success_ms; /* state time at which the newest successful run ended, or its late success was reported */
    int64_t last_success_wall_ms;
    bool has_floor;
    int64_t floor_s;
    uint32_t floor_ns;
    uint64_t next_order;
    uint64_t forget_ms; /* state time at which it may be forgotten; 0 while it has a lock or a policy */
    const struct grant_image *grants;
    size_t n_grants;
    const struct run_image *runs; /* oldest first */
    size_t n_runs;
    const struct occurrence_image *occurrences; /* by `order` */
    size_t n_occurrences;
};

struct group_image {
    struct slice name;
    uint32_t slots;
};
struct freeze_image {
    struct slice scope;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;
    uint64_t deadline_ms; /* state time */
    int64_t created_wall_ms;
};

/* The same instant, however it is written, or the same bytes. */
bool occurrence_is_same(struct slice a, struct slice b);

#endif
