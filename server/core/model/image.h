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

/* Time that passed while cluster time stood still: what the agreed wall clock gained over state time between the last agreed entry
 * before a COMMAND_LEADER and the first agreed one from it on, if that is OUTAGE_MIN_MS or more. Cool-downs, retry delays and
 * `overdue` that began at or before `at_ms` count it. `at_ms` is the state time of the former entry; but 1 ms less if state
 * time has not moved between the two, so a new leader's clock should start at least 1 ms after the last entry.
 *
 * When the list is full, the shortest outage but the oldest is first added to the one before it. */
#define OUTAGE_MIN_MS 100
struct outage {
    uint64_t at_ms;
    uint64_t lost_ms;
};
struct downtime {    /* all zero before rules 4 */
    bool has_anchor; /* the newest entry with an agreed wall clock before the current one … */
    uint64_t anchor_ms;
    int64_t anchor_wall_ms;
    bool has_new_leader; /* … and whether a COMMAND_LEADER came since, with no agreed entry yet */
    size_t n_outages;
    struct outage outages[LIMIT_OUTAGES]; /* oldest first */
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
    bool wall_is_agreed;         /* of the last entry; since rules 4 */
    struct downtime downtime;
};

/* The time by which an instant counts as future. Without an agreed wall clock, the entry has the leader's own, which may be far behind.
 * The result is then at least the last agreed time plus the state time that has passed since then, which excludes outages. */
int64_t table_estimated_wall_ms(const struct table_image *numbers);

/* One schedule, complete: everything that must survive a snapshot is in here, and nothing else. Durations and instants
 * are state time unless named wall. Slices are valid until the next lock_table_snapshot_next, or until the snapshot is
 * released. */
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
    /* Since rules 6. */
    bool has_reboot; /* it has PHASE_REBOOTING, or verifies after that, so its host counts as rebooting */
    enum grant_phase phase;
    int64_t phase_wall_ms;
    struct reboot_image reboot; /* only with a phase */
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
    /* Since rules 4. */
    bool is_unconfirmed; /* granted provisionally, and never confirmed; its grant, if it has one, is provisional */
    bool is_named;       /* an enforced timetable named its occurrence, so its release needs no outcome */
    bool may_overlap;    /* as its acquire said; since rules 5 */
    bool lets_expire; /* as its acquire said, until a release in time or an expiry that is a failure; since rules 8 */
    bool takes_triggers; /* its acquire let the service name the firing; since rules 8 */
    struct run_report report;
};
/* Since rules 4, LIMIT_OCCURRENCES_PER_SCHEDULE bounds three kinds apart, by the wall clock of the entry that trims them: past
 * instants (the earliest goes, and raises the floor), future instants and other names (the oldest goes). A floor that lies after
 * the wall clock refuses nothing, and the next instant that is forgotten replaces it. */
#define OCCURRENCES_MAX (3 * LIMIT_OCCURRENCES_PER_SCHEDULE + LIMIT_SLOTS)
struct occurrence_image {
    struct slice name; /* as first written */
    bool is_instant;
    int64_t instant_s; /* Unix seconds */
    uint32_t instant_ns;
    uint32_t attempts; /* counted ones */
    bool succeeded;
    bool is_stopped;    /* by an admin, so it gets no further attempt; since rules 5 */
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
    uint64_t
        forget_ms; /* state time at which it may be forgotten; 0 while it has a lock, a policy, a timetable or a halt */
    const struct grant_image *grants;
    size_t n_grants;
    const struct run_image *runs; /* oldest first */
    size_t n_runs;
    const struct occurrence_image *occurrences; /* by `order` */
    size_t n_occurrences;
    /* Since rules 4. The ledger outlives the timetable. */
    bool has_timetable;
    struct timetable_image timetable;
    const struct firing_image *firings; /* newest first; FIRINGS_MAX at most */
    size_t n_firings;
    /* Since rules 5. */
    bool is_notifier;
    struct slice notifier_state; /* absent: none was stored */
    struct rolling_image rolling;
};

/* It is or was a participant. */
static inline bool schedule_has_job(const struct schedule_image *image)
{
    return slice_is_present(image->rolling.constraints.job);
}

/* The job that its constraints name, or else its own id. */
static inline struct slice schedule_job(const struct schedule_image *image)
{
    return slice_is_present(image->rolling.constraints.job) ? image->rolling.constraints.job : image->id;
}

struct group_image {
    struct slice name;
    uint32_t slots;
    bool is_implicit; /* created by constraints, and removed with its last use unless it is put; since rules 5 */
};
struct freeze_image {
    struct slice scope;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;
    uint64_t deadline_ms; /* state time */
    int64_t created_wall_ms;
    int64_t end_wall_ms; /* see wall_end.h; since rules 8 */
};

/* The same instant, however it is written, or the same bytes. */
bool occurrence_is_same(struct slice a, struct slice b);

#endif
