/* lock_table: the replicated state machine.
 *
 * Who holds which schedule, which occurrences have run, what every token was given for. It is pure and total: the same
 * commands in the same order give the same state on every node and every build; there is no clock, no I/O, no JSON, no
 * Raft and no logging here, and no command can fail, for every refusal is an outcome. It must not know how its bytes
 * look on a disk or a wire (codec), nor who asks (node).
 *
 * Time is an argument: an entry carries the proposer's cluster time, the state's time is the largest seen, and a lock is
 * over when state time ≥ its deadline. Nothing ends between entries. */
#ifndef BATON_CORE_LOCK_TABLE_H
#define BATON_CORE_LOCK_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/slice.h"
#include "core/model/command.h"
#include "core/model/event.h"
#include "core/model/image.h"
#include "core/model/outcome.h"

struct lock_table;

struct lock_table *lock_table_open(void);        /* empty, time 0, next token 1; never NULL */
void lock_table_close(struct lock_table *table); /* NULL is allowed; its snapshot must have been released */

/* Begins an entry: moves the state's time, and ends every lock whose deadline it has reached (in order of deadline, then
 * token), and after them every freeze (in order of deadline, then those that only the wall clock ends; ties by scope). Called once
 * for each entry, before its commands. */
void lock_table_advance(struct lock_table *table, const struct apply_context *context);

/* Applies one command of the entry begun last (with its context) and fills `outcome`, whose slices are valid until the
 * next change. The schedule id, holder, key, occurrence and metadata are stored as they come, but never beyond their limits:
 * a longer or an empty one is INVALID_FIELD. Which bytes they may have is for api and codec to check. */
void lock_table_apply(struct lock_table *table, const struct apply_context *context, const struct command *command,
                      struct outcome *outcome);

/* ---- reading ---- */

/* State time at which the next thing ends or is forgotten; UINT64_MAX when nothing is pending. */
uint64_t lock_table_next_deadline(const struct lock_table *table);

/* … and the same but for forgetting, which is about days, and with the ends of freezes and drains: the leader proposes a tick then.
 * UINT64_MAX: none. (What is overdue, or has cooled down, changes nothing in the table, so no tick is needed for it.) */
uint64_t lock_table_next_lock_deadline(const struct lock_table *table);
/* Whether an entry with this agreed time would begin or drop a planned pause, or end a freeze or a drain. */
bool lock_table_is_due_by_wall(const struct lock_table *table, int64_t wall_ms);

/* The latest state time up to `until_ms` by which no more than `most` schedules lose a lock or are forgotten; but what comes
 * first is in it in any case, with all that comes in the same millisecond. */
uint64_t lock_table_portion_ms(const struct lock_table *table, uint64_t until_ms, size_t most);

struct lock_table_counts {
    uint64_t now_ms; /* state time */
    int64_t wall_ms; /* wall clock of the last entry */
    uint64_t index;  /* of the last entry applied */
    uint64_t next_token;
    uint64_t next_member_id;
    uint64_t schedules; /* remembered */
    uint64_t policies;  /* schedules that have one */
    uint64_t held;      /* live grants, those that are being revoked included */
    uint64_t ending;    /* schedules with a lock that has a deadline */
    uint64_t groups;
    uint64_t freezes;
    uint64_t timetables;
    uint64_t agents;
    uint64_t agents_up;
    uint64_t drains;
    uint64_t state_bytes; /* counted the same on every node */
    uint64_t expirations; /* locks that ended by their deadline, since this process loaded the table */
    uint32_t rules_version;
    bool wall_is_agreed; /* of the last entry */
};
void lock_table_count(const struct lock_table *table, struct lock_table_counts *counts);

/* What GET /locks/{id} shows. `holders` and `last_run` point into the table; valid until its next change or the next
 * view. `last_run` is the newest run that has ended. A schedule that nobody ever locked has no holders and no run. */
struct schedule_view {
    const struct grant_view *holders;
    size_t n_holders;
    bool frozen;
    bool has_last_run;
    struct run_view last_run;
};
void lock_table_view(struct lock_table *table, struct slice schedule_id, struct schedule_view *view);

/* How long a job takes, by the kept runs that have ended and say so: succeeded, failed or expired, but neither abandoned
 * (it didn't start) nor revoked (it was cut short). Percentiles by nearest rank. */
struct schedule_statistics {
    size_t n_runs; /* that count; durations mean nothing when it is 0 */
    uint64_t p50_ms;
    uint64_t p95_ms;
    uint64_t p99_ms;
    uint64_t last_ms;  /* of the newest of them */
    size_t n_failures; /* that failed or expired since the newest success */
    bool has_expired;
    int64_t last_expired_wall_ms; /* when a lock last ended by its deadline */
};
void lock_table_statistics(struct lock_table *table, struct slice schedule_id, struct schedule_statistics *statistics);
/* Whether a lock with the TTL that the policy's estimate gives may end before the job does: p99 + margin is more than that. */
bool schedule_estimate_is_risky(const struct policy *policy, const struct schedule_statistics *statistics);

/* A page of a list. Cost O(limit + log of what is in the table), whatever matches and whatever doesn't. */
struct list_query {
    struct slice prefix;   /* of the schedule id, name or scope; absent: all */
    struct slice holder;   /* locks only; absent: any */
    struct slice after_id; /* the page begins behind this id (absent: at the first) … */
    uint64_t after_token;  /* … and, unless 0, with that id's own grants whose tokens are larger than this */
    size_t limit;          /* 1 … LIMIT_LIST */
};
/* Groups and freezes: one (false: there is none), or a page in the order of names or scopes that begin with `prefix`, behind
 * `after_id`. Views are valid until the table's next change. */
bool lock_table_group(struct lock_table *table, struct slice name, struct group_view *view);
size_t lock_table_list_groups(struct lock_table *table, const struct list_query *query, struct group_view *views,
                              bool *more);
bool lock_table_freeze_of(struct lock_table *table, struct slice scope, struct freeze_view *view);
size_t lock_table_list_freezes(struct lock_table *table, const struct list_query *query, struct freeze_view *views,
                               bool *more);
bool lock_table_is_frozen(struct lock_table *table, struct slice schedule_id);
/* False: the schedule is no notifier's. `state` is absent if none was stored. */
bool lock_table_notifier(struct lock_table *table, struct slice schedule_id, struct slice *state);
/* Roughly the work of a command on this schedule, in bytes that are unpacked and packed again. It invalidates no view. */
uint64_t lock_table_schedule_cost(const struct lock_table *table, struct slice id);

/* The change of the members that is wanted and not over yet; every new leader carries it on. Valid until the table's next
 * change. */
const struct member_change *lock_table_member_change(const struct lock_table *table);

/* What an acquire would be answered now, at state time, were it applied with nothing before it: changes nothing. For whoever
 * waits: a hint, the answer itself comes from apply, which may have no room where this says DONE. */
struct probe {
    enum outcome_code code; /* DONE: granted, or the repeat of a key */
    uint64_t remaining_ms;  /* with outcome_is_delay */
    uint64_t free_slots;    /* DONE: so many grants could follow one another now, by slots and group */
    bool is_repeat;         /* DONE: of a key whose grant lives; it takes no slot */
    bool is_full;           /* LOCK_HELD: every slot is taken, so that nobody else would be granted one either */
    bool is_own_turn_pause; /* TURN_PAUSE: it holds back only this participant, and not the whole job */
    /* So many grants could follow one another in the whole job, by `parallel`, group and pauses. UINT64_MAX: it is not rolling. */
    uint64_t free_job_slots;
    struct slice group; /* in force; absent: none; valid until the table's next change */
    /* Applying it would record something even if it is refused: its declaration, the reason of its firing, or a mismatch. The
     * rest of the probe is about the state without that declaration. */
    bool needs_entry;
    /* A participant's round (0: it has none), and its place in it: the lowest rank goes first. */
    uint64_t round;
    uint64_t rank;
    int64_t round_s; /* its planned instant, or that of its trigger */
};
void lock_table_probe(struct lock_table *table, const struct acquire_command *command, struct probe *probe);

/* Where an acquire waits: with the others of its job, and in the group in force (absent: none). Valid until the table's next change. */
struct queue_names {
    struct slice job;
    struct slice group;
};
struct queue_names lock_table_queue_of(struct lock_table *table, const struct acquire_command *command);

/* What the leader needs for struct parent_facts. A parent without a timetable has a plan whose hash is 0. */
struct parent_query {
    uint64_t hash; /* of the parents' ids and timetables; never 0 */
    int64_t at_s;  /* the reference; 0: the acquire names no instant or trigger */
    size_t n_parents;
    struct timetable_plan plans[LIMIT_PARENTS];
};
/* False: the acquire has no parents. */
bool lock_table_parents(struct lock_table *table, const struct acquire_command *command, struct parent_query *query);

/* Whether an entry with this context's time and only this acquire would refuse it and change nothing but the table's time. If
 * so, `outcome` (unless NULL) is what apply would give, valid until the next change or view. False promises nothing: the command
 * has to be applied. Changes nothing, and ignores the context's index and `no_growth`, on which such a refusal never depends. */
bool lock_table_refuses(struct lock_table *table, const struct apply_context *context,
                        const struct acquire_command *command, struct outcome *outcome);

/* The policy; false when the schedule has none. `view` points into the table, valid until its next change. */
bool lock_table_policy(struct lock_table *table, struct slice schedule_id, struct policy_view *view);

/* The newest `max` kept runs, newest first; the rest as above. `runs` has room for LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS.
 * Returns how many. */
size_t lock_table_runs(struct lock_table *table, struct slice schedule_id, size_t max, struct run_view *runs);

/* What follows the last item of a page. */
enum list_rest {
    LIST_REST_NONE,
    LIST_REST_OTHERS, /* the next item is of another schedule */
    LIST_REST_SAME,   /* the next item is of the same schedule: the next page needs after_token */
};
/* Live grants in the order of schedule ids, then tokens. Fills at most `limit` views, and returns how many. Views are valid
 * until the table's next change. */
size_t lock_table_list_locks(struct lock_table *table, const struct list_query *query, struct grant_view *views,
                             enum list_rest *rest);
/* Policies in the order of schedule ids. */
size_t lock_table_list_policies(struct lock_table *table, const struct list_query *query, struct policy_view *views,
                                bool *more);

/* ---- timetables and firings ----
 * Slices are valid until the table's next change. */

bool lock_table_timetable(struct lock_table *table, struct slice schedule_id,
                          struct timetable_view *view); /* false: none */
/* The first timetable with query->prefix behind query->after_id, in the order of schedule ids; with `only_triggered` among those
 * with an open or running trigger. False: there is none. O(log n). */
bool lock_table_next_timetable(struct lock_table *table, const struct list_query *query, bool only_triggered,
                               struct timetable_view *view);
/* The newest `max` records of the ledger, newest first. Returns how many: FIRINGS_MAX at most. */
size_t lock_table_firings(struct lock_table *table, struct slice schedule_id, size_t max, struct firing_view *views);

/* For the leader. None of the three unpacks a schedule, and each costs O(log of the timetables). False: there is none. */
bool lock_table_plan(const struct lock_table *table, struct slice schedule_id, struct timetable_plan *plan);
/* In the order of schedule ids, for a sweep; `after_id` absent: the first. */
bool lock_table_plan_after(const struct lock_table *table, struct slice after_id, struct timetable_plan *plan);
/* In the order of due_s. `*position` is 0 for the first, and is moved behind the plan that is returned. It stays valid when the
 * table changes, and means nothing to another table. */
bool lock_table_next_due(const struct lock_table *table, uint64_t *position, struct timetable_plan *plan);

/* True when applying the command at this wall clock would be DONE and change nothing. `outcome` is then its answer. The command's
 * facts are not looked at. */
bool lock_table_put_is_unchanged(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms,
                                 struct outcome *outcome);

/* True when the acquire's declaration, which is within its ranges, would be installed if there is room for it. */
bool lock_table_acquire_declares(struct lock_table *table, const struct acquire_command *command);

/* ---- what happens ---- */

/* Calls `event` for everything that happens in advance and apply, in order; slices are valid until it returns. It may look
 * at nothing of the table. NULL: nobody listens. */
void lock_table_observe(struct lock_table *table, void (*event)(void *arg, const struct event *event), void *arg);

/* XXH3-128 over the whole logical state in the order of schedule ids: equal on two nodes exactly when they hold the same
 * state, however their builds lay it out in memory: the bytes that are hashed are fixed for each rules_version, the
 * state's own (digest.c), so that builds of different versions agree. O(state); for tests and --state-hash-every. */
struct digest128 lock_table_digest(struct lock_table *table);

/* Aborts when an invariant of the table is broken. O(state); for tests and the simulator. */
void lock_table_check(const struct lock_table *table);

/* ---- snapshots ----
 * lock_table_take_snapshot costs well under a millisecond at a million locks (copy-on-write); the snapshot may be read on
 * another thread while the table goes on. There is one snapshot at a time. Release it on the loop's thread after the
 * reader is done. */

struct lock_table_snapshot;
struct lock_table_snapshot *lock_table_take_snapshot(struct lock_table *table);
void lock_table_release_snapshot(struct lock_table *table, struct lock_table_snapshot *snapshot);

void lock_table_snapshot_table(const struct lock_table_snapshot *snapshot, struct table_image *image);
uint64_t lock_table_snapshot_schedules(const struct lock_table_snapshot *snapshot);
uint64_t lock_table_snapshot_groups(const struct lock_table_snapshot *snapshot);
uint64_t lock_table_snapshot_freezes(const struct lock_table_snapshot *snapshot);
/* The next group, or freeze, in order; false at the end. Slices are valid until the snapshot is released. */
bool lock_table_snapshot_next_group(struct lock_table_snapshot *snapshot, struct group_image *image);
bool lock_table_snapshot_next_freeze(struct lock_table_snapshot *snapshot, struct freeze_image *image);
/* The same for drains, job lists and agents. */
uint64_t lock_table_snapshot_fleet_items(const struct lock_table_snapshot *snapshot);
bool lock_table_snapshot_next_fleet_item(struct lock_table_snapshot *snapshot, struct fleet_item *item);
/* The next schedule, in no particular order; false at the end. */
bool lock_table_snapshot_next(struct lock_table_snapshot *snapshot, struct schedule_image *image);

/* Filling an empty table from a snapshot: first the numbers, then every group, freeze and fleet item once, then every schedule once, and
 * then the end, which makes the indexes: before it nothing else may be done with a table that has schedules, but to close it.
 * Input is hostile until checked: ERROR_CORRUPT for what apply could never have made (unknown outcome, token not below
 * next_token, lengths over the limits, a grant without its run, …; at the end, for an id that came twice), ERROR_VERSION for
 * rules that are newer than this build; the table may then only be closed. Usable off the loop's thread. */
enum error lock_table_load_table(struct lock_table *table, const struct table_image *image) MUST_CHECK;
enum error lock_table_load_group(struct lock_table *table, const struct group_image *image) MUST_CHECK;
enum error lock_table_load_freeze(struct lock_table *table, const struct freeze_image *image) MUST_CHECK;
enum error lock_table_load_fleet_item(struct lock_table *table, const struct fleet_item *item) MUST_CHECK;
enum error lock_table_load_schedule(struct lock_table *table, const struct schedule_image *image) MUST_CHECK;
enum error lock_table_load_end(struct lock_table *table) MUST_CHECK;

/* ---- another cluster ----
 * Makes of a state that was saved, or that a lost majority left behind, the first one of a new cluster, whose only member has
 * the id that `next_member_id` was before. The newest rules are in force, and no lock is granted for LIMIT_TTL_MS, which is
 * as long as one that is missing here may live. Where another freeze of everything lasts longer, so does this one; when there
 * are LIMIT_FREEZES, it takes the place of the one that would end first. Locks are kept, with the time that they had left. */
#define REVIVAL_ACTOR "batond" /* a freeze of this actor is only ever put for longer, until it is deleted */
struct revival {
    uint64_t next_token; /* at least; 0: by the clock */
    int64_t wall_ms;     /* tokens go on above all that were granted until then, as far as it is right */
    struct slice reason; /* of the freeze */
};
void lock_table_revive(struct lock_table *table, const struct revival *revival);

#endif
