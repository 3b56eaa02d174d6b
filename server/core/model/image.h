/* image: the logical state of the lock table, as a snapshot saves and loads it. */
#ifndef BATON_CORE_MODEL_IMAGE_H
#define BATON_CORE_MODEL_IMAGE_H

#include "base/limits.h"
#include "core/model/command.h"
#include "core/model/timetable_image.h"

enum member_change_kind { MEMBER_CHANGE_NONE, MEMBER_CHANGE_ADD, MEMBER_CHANGE_REMOVE };
/* `struct member_change` is the membership change in progress. Its strings are NUL-terminated. For a removal, only the
 * member's `id` and `name` are set. */
#define MEMBER_ADDRESS_BYTES (LIMIT_NAME_BYTES + 16u)
struct member_change {
    enum member_change_kind kind; /* MEMBER_CHANGE_NONE: all other fields are zero */
    uint64_t id;                  /* the member that is being added or removed */
    /* For an addition: the member that had the same name, and is removed when the change completes; 0: none. */
    uint64_t replaced_id;
    uint8_t incarnation[16];
    char name[LIMIT_NAME_BYTES + 1];
    char http[MEMBER_ADDRESS_BYTES];
    char raft[MEMBER_ADDRESS_BYTES];
};

/* An *outage* is time that passed during a change of leader, while cluster time stood still. It is measured between two
 * entries with an agreed wall clock: the last such entry before a COMMAND_LEADER, and the next such entry. `lost_ms` is
 * how much further the wall clock advanced than the state time. Less than OUTAGE_MIN_MS is not recorded.
 *
 * The lost time counts as elapsed for the cool-downs, retry delays and `overdue` periods that began at or before
 * `at_ms`. `at_ms` is the state time of the earlier entry. If both entries have the same state time, it is 1 ms less;
 * to avoid this, a new leader's clock should start at least 1 ms after the last entry.
 *
 * When the list of outages is full, the shortest outage other than the oldest is merged into its predecessor to make
 * room. */
#define OUTAGE_MIN_MS 100
struct outage {
    uint64_t at_ms;
    uint64_t lost_ms;
};
struct downtime {    /* all zero before feature version 4 */
    bool has_anchor; /* the anchor is the newest entry before the current one with an agreed wall clock */
    uint64_t anchor_ms;
    int64_t anchor_wall_ms;
    bool has_new_leader; /* a COMMAND_LEADER has come since the anchor, but no entry with an agreed wall clock yet */
    size_t n_outages;
    struct outage outages[LIMIT_OUTAGES]; /* oldest first */
};

/* A *lost period* lasts from the time of a saved state to the restore or recovery that made it the state of a new
 * cluster. The old cluster may have run jobs in that period, and the table has no record of them. */
#define LOST_PERIODS_KEPT 8
struct lost_period {
    int64_t saved_wall_ms;
    int64_t restored_wall_ms;
};
struct lost_periods { /* empty before feature version 10 */
    size_t count;
    struct lost_period list[LOST_PERIODS_KEPT]; /* in the order of the restores */
};

/* The table's clocks, counters and other global state, which the code calls its `numbers`. `index` is the index of the
 * last applied entry. */
struct table_image {
    uint64_t now_ms;
    int64_t wall_ms;
    uint64_t index;
    uint64_t next_token;
    uint64_t next_member_id;
    uint32_t rules_version;
    struct member_change change; /* since feature version 2 */
    bool wall_is_agreed;         /* whether a majority agreed on the last entry's `wall_ms`; since feature version 4 */
    struct downtime downtime;
    struct lost_periods lost_periods;
};

/* Returns the best estimate of the current wall-clock time, for deciding whether an instant is in the future. Normally
 * that is the current entry's `wall_ms`. Without an agreed wall clock, `wall_ms` is only the leader's own time, which
 * may be far behind. From feature version 5 on, the result is then at least the last agreed time plus the state time
 * that has passed since. State time does not include outages. */
int64_t table_estimated_wall_ms(const struct table_image *numbers);

/* The structs from here to `struct schedule_image` describe one schedule. They hold exactly what must survive a
 * snapshot. Times are in state time unless their names contain `wall`. In an image that is read from a snapshot, the
 * slices are valid until the next lock_table_snapshot_next, or until the snapshot is released. */
struct grant_image { /* a live grant; the run with the same fencing token has its holder */
    uint64_t token;
    uint64_t granted_ms;
    uint64_t deadline_ms;    /* UINT64_MAX: it never expires, and both TTLs are 0; since feature version 3 */
    uint64_t ttl_ms;         /* the TTL of the acquire, or of the last renewal that set the deadline */
    uint64_t granted_ttl_ms; /* the TTL of the acquire, which a renewal without a TTL uses */
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t max_ttl_ms;
    struct slice metadata;
    bool is_revoking;   /* revoked, but the slot is still taken; the run's outcome is RUN_REVOKED */
    struct slice group; /* the group whose slot it takes, even if the policy has changed since; absent: none */
    /* Since feature version 6. */
    bool has_reboot; /* its host counts as rebooting: it is in PHASE_REBOOTING, or verifies after that */
    enum grant_phase phase;
    int64_t phase_wall_ms;
    struct reboot_image reboot; /* set only if `phase` is not PHASE_NONE */
    /* By how much the policy has raised `estimate_ms` above the acquire's own estimate. Since feature version 12. */
    uint64_t added_estimate_ms;
};
struct run_image {
    uint64_t token;
    uint64_t granted_ms;
    uint64_t ended_ms; /* 0 while the run lasts */
    int64_t acquired_wall_ms;
    int64_t ended_wall_ms;
    struct slice holder;
    struct slice occurrence;
    struct slice idempotency_key;
    struct slice actor;
    struct slice reason;
    struct digest128 fingerprint; /* a hash of the acquire, to detect a reused idempotency key */
    int outcome;
    int late_outcome;
    uint32_t attempt;
    /* Only with RUN_REVOKED: the holder released the revoked lock while its slot was still taken. The flag lets a
     * repeat of that release get status 200, like the first. */
    bool is_released;
    /* Since feature version 4. */
    bool is_unconfirmed; /* granted provisionally and not confirmed; its grant, if still live, is provisional */
    bool is_named;       /* an enforced timetable chose its occurrence, so its release needs no outcome */
    bool may_overlap;    /* copied from the acquire; since feature version 5 */
    /* The holder has announced that it will let the lock expire instead of releasing it. The flag is cleared if the
     * holder releases the lock in time after all, or if the expiry counts as a failure. Since feature version 8. */
    bool lets_expire;
    /* The acquire let the service choose the firing, which shows that this client would also run a trigger. Since
     * feature version 8. */
    bool takes_triggers;
    /* The acquire was not provisional, as those of agents, `baton run` and the libraries are. So the holder is taken
     * for a script, whose job goes on when the lock ends. Since feature version 11. */
    bool is_scripted;
    /* If a script reported its result after it had lost the lock: the time from the grant to that report, which is the
     * longest that the job can have taken. Otherwise 0. Since feature version 11. */
    uint64_t outlived_ms;
    struct run_report report;
};
/* A schedule remembers a limited number of occurrences. Since feature version 4, LIMIT_OCCURRENCES_PER_SCHEDULE applies
 * separately to past instants, future instants and other names. The wall clock of the entry that trims the list decides
 * which instants are past.
 *
 * Of the future instants and of the other names, the record that was added first is forgotten first. Of the past
 * instants, the earliest is forgotten first, and becomes the floor. Instants up to the floor are refused, because they
 * may have run. A floor that lies in the future by the agreed wall clock refuses nothing, and is replaced by the next
 * past instant that is forgotten. */
#define OCCURRENCES_MAX (3 * LIMIT_OCCURRENCES_PER_SCHEDULE + LIMIT_SLOTS)
struct occurrence_image {
    struct slice name; /* as the first request spelled it */
    bool is_instant;
    int64_t instant_s; /* Unix seconds */
    uint32_t instant_ns;
    uint32_t attempts; /* the runs that count as attempts (run_counts) */
    bool succeeded;
    bool is_stopped;    /* an admin has stopped it, so it gets no further attempt; since feature version 5 */
    uint64_t run_token; /* the fencing token of its newest run, which may have been dropped; 0: none */
    uint64_t order;     /* the order in which the schedule's occurrences were added: smaller is older */
};
struct policy_image {
    struct policy policy;
    uint64_t created_ms; /* the state time at which the policy was created; updates don't change it */
};
struct schedule_image {
    struct slice id;
    bool has_policy;
    struct policy_image policy;
    bool has_success;
    /* The state time at which the newest successful run ended, or its late success was reported. */
    uint64_t last_success_ms;
    int64_t last_success_wall_ms;
    bool has_floor;
    int64_t floor_s;
    uint32_t floor_ns;
    uint64_t next_order;
    /* The state time from which the schedule may be forgotten; 0 while it has a lock, policy, timetable or halt. */
    uint64_t forget_ms;
    const struct grant_image *grants;
    size_t n_grants;
    const struct run_image *runs; /* oldest first */
    size_t n_runs;
    const struct occurrence_image *occurrences; /* sorted by `order` */
    size_t n_occurrences;
    /* Since feature version 4. The ledger (`firings`) stays when the timetable is deleted. */
    bool has_timetable;
    struct timetable_image timetable;
    const struct firing_image *firings; /* newest first; FIRINGS_MAX at most */
    size_t n_firings;
    /* Since feature version 5. */
    bool is_notifier;
    struct slice notifier_state; /* absent: none was stored */
    struct rolling_image rolling;
};

/* Whether the schedule is a present or former participant of a rolling job. */
static inline bool schedule_has_job(const struct schedule_image *image)
{
    return slice_is_present(image->rolling.constraints.job);
}

/* Returns the rolling job that the schedule's constraints name, or else the schedule's own id. */
static inline struct slice schedule_job(const struct schedule_image *image)
{
    return slice_is_present(image->rolling.constraints.job) ? image->rolling.constraints.job : image->id;
}

struct group_image {
    struct slice name;
    uint32_t slots;
    /* The group was created automatically, because a schedule's constraints name it. It is removed again when it is no
     * longer used, unless COMMAND_PUT_GROUP has set it meanwhile. Since feature version 5. */
    bool is_implicit;
};
struct freeze_image {
    struct slice scope;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;
    uint64_t deadline_ms; /* state time */
    int64_t created_wall_ms;
    int64_t end_wall_ms; /* see wall_end.h; since feature version 8 */
};

/* Whether two occurrences denote the same instant, however it is written, or else have the same bytes. */
bool occurrence_is_same(struct slice a, struct slice b);

#endif
