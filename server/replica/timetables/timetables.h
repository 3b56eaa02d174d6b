/* timetables: evaluates cron expressions and time zones on the leader. Apply must be deterministic, and nodes may have
 * different zone data, so the lock table never evaluates them. Instead, batches.c has the leader write the resulting
 * instants into each entry: as facts inside a command (facts.h), and as tick commands (ticks.h). This header has the
 * cache and the helpers that both use. */
#ifndef BATON_REPLICA_TIMETABLES_TIMETABLES_H
#define BATON_REPLICA_TIMETABLES_TIMETABLES_H

#include "cron/definition.h"
#include "replica/state/state.h"

#define TIMETABLES_WRITE_SLOTS 1024u

/* A copy of a schedule id, which stays valid when the table changes. */
struct schedule_name {
    size_t len; /* 0: none */
    uint8_t bytes[LIMIT_NAME_BYTES];
};

struct timetables {
    struct cron_cache *cache; /* NULL until it is needed */
    struct ticks *ticks;      /* ticks.c; NULL unless this node leads */
    struct zones *zones;      /* zones.c; NULL until it is needed */
    /* One timetable that this leader can't evaluate, and the reason. Both are shown in the replica's status. */
    struct schedule_name unusable;
    char unusable_why[CRON_WHY_BYTES];
    /* For each slot, the newest entry proposed by this process that may change a timetable or an agent, not counting
     * ticks. A hash of the schedule id or host name selects the slot (unchanged.c). */
    raft_index written[TIMETABLES_WRITE_SLOTS];
};

static inline struct slice schedule_name_slice(const struct schedule_name *name)
{
    return (struct slice){.base = name->len == 0 ? nullptr : name->bytes, .len = name->len};
}
void schedule_name_set(struct schedule_name *name, struct slice id);

struct cron_cache *timetables_cache(struct replica *replica);
void timetables_close(struct replica *replica);

/* Both parse a definition into `timetable`, which is valid until the next call of either. They return false if this
 * node lacks the time zone or can't parse the expression. timetables_load_plan also records that for replica_status. */
bool timetables_load(struct replica *replica, const struct timetable_definition *definition, int64_t now_ms,
                     struct timetable *timetable);
bool timetables_load_plan(struct replica *replica, const struct timetable_plan *plan, int64_t now_ms,
                          struct timetable *timetable);
/* If the timetable in `unusable` can be evaluated again, or was deleted, clears `unusable` and returns true. */
bool timetables_recheck_unusable(struct replica *replica, int64_t now_ms);

/* The first instant after `after_s`; FIRING_NEVER_S: none. */
int64_t timetables_next_s(const struct timetable *timetable, int64_t after_s);
/* The last instant before `before_s`; 0: none. */
int64_t timetables_previous_s(const struct timetable *timetable, int64_t before_s);
/* Returns the local date and time that the expression matched for the firing at `instant_s`, counted like Unix time
 * (core/ledger/local_time.h). Returns 0 if a change of zone rules can't move this timetable's firings, as in UTC, or if
 * the result is out of range. */
int64_t timetables_local_s(const struct timetable *timetable, int64_t instant_s);

#endif
