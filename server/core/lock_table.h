/* lock_table: the replicated state machine, and the entry header of server/core.
 *
 * The table owns all replicated state: each schedule's grants, runs, occurrences, policy and timetable, as well as
 * groups, freezes, agents and the counter for fencing tokens.
 *
 * Every node has its own table. For each committed log entry, replica/requests/apply.c calls lock_table_advance once,
 * and then lock_table_apply for each command. The log holds commands, not their results: apply is deterministic, so the
 * leader and each follower compute the same outcome, fencing token and deadline. Apply never fails, because a refusal
 * is an outcome too. The other functions serve reads, the leader's previews and snapshots. Unless a comment says
 * otherwise, call them on the event loop's thread.
 *
 * The table does no I/O, reads no clock, and knows nothing of Raft, JSON or the encoding (codec). Time reaches it only
 * through the entries. A lock expires when an entry moves the state time to its deadline or beyond, so it never expires
 * between entries or by the wall clock. */
#ifndef BATON_CORE_LOCK_TABLE_H
#define BATON_CORE_LOCK_TABLE_H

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

struct lock_table *lock_table_open(void);        /* empty: state time 0, next fencing token 1. Never NULL */
void lock_table_close(struct lock_table *table); /* NULL is allowed; its snapshot must have been released */

/* Begins an entry; call it once, before the entry's commands. It moves the state time forward to context->now_ms,
 * forgets schedules that have been idle for too long, and expires every lock whose deadline has been reached, in the
 * order of deadline and then fencing token. After that it begins the planned pauses and ends the freezes and drains
 * that are due. */
void lock_table_advance(struct lock_table *table, const struct apply_context *context);

/* Applies one command of the current entry, whose context must be the one given to lock_table_advance, and fills
 * `outcome`. The outcome's slices are valid until the table's next change. The table checks only the length of the
 * schedule id, holder, idempotency key, occurrence and metadata (INVALID_FIELD); api and codec check their syntax. */
void lock_table_apply(struct lock_table *table, const struct apply_context *context, const struct command *command,
                      struct outcome *outcome);

/* ---- reading ---- */

/* The state time at which the next lock, freeze or drain ends or the next schedule is forgotten. UINT64_MAX: none. */
uint64_t lock_table_next_deadline(const struct lock_table *table);

/* Like lock_table_next_deadline, but ignores the forgetting of schedules, which is not urgent. An idle leader proposes
 * a no-op entry at this time, so that the lock expires promptly. */
uint64_t lock_table_next_lock_deadline(const struct lock_table *table);
/* Whether an entry with this agreed time would begin or drop a planned pause, or end a freeze or a drain. */
bool lock_table_is_due_by_wall(const struct lock_table *table, int64_t wall_ms);

/* Helps the leader to split a mass expiry over several entries. Returns the latest state time, up to `until_ms`, that
 * an entry can advance to so that at most `most` schedules lose a lock or are forgotten. To ensure progress, the
 * earliest deadline up to `until_ms` is always included, even if more than `most` schedules share it. */
uint64_t lock_table_portion_ms(const struct lock_table *table, uint64_t until_ms, size_t most);

struct lock_table_counts {
    uint64_t now_ms; /* state time */
    int64_t wall_ms; /* wall clock of the last entry */
    uint64_t index;  /* log index of the last entry applied */
    uint64_t next_token;
    uint64_t next_member_id;
    uint64_t schedules; /* all schedules that the table stores */
    uint64_t policies;  /* schedules that have a policy */
    uint64_t held;      /* live grants, those that are being revoked included */
    uint64_t ending;    /* schedules with a lock that has a deadline */
    uint64_t groups;
    uint64_t freezes;
    uint64_t timetables;
    uint64_t agents;
    uint64_t agents_up;
    uint64_t drains;
    uint64_t state_bytes; /* the size of the state, counted the same way on every node */
    uint64_t expirations; /* runs that ended as `expired`, since this process loaded the table */
    uint32_t rules_version;
    bool wall_is_agreed; /* a majority of voters agreed on the last entry's wall clock */
};
void lock_table_count(const struct lock_table *table, struct lock_table_counts *counts);

/* What GET /locks/{id} shows. `holders` and `last_run` point into the table, and are valid until its next change or the
 * next view. `last_run` is the newest run that has ended. An unknown schedule has no holders and no run. */
struct schedule_view {
    const struct grant_view *holders;
    size_t n_holders;
    bool frozen;
    bool has_last_run;
    struct run_view last_run;
};
void lock_table_view(struct lock_table *table, struct slice schedule_id, struct schedule_view *view);

/* How long a job takes, computed from its kept runs that succeeded, failed, expired or were released as `ended`. Other
 * runs don't count: abandoned runs never started, revoked ones were cut short, and a lock that was meant to expire
 * (release=no) does not show how long its job ran. Percentiles use the nearest-rank method. */
struct schedule_statistics {
    size_t n_runs; /* runs that count; if 0, the durations are meaningless */
    uint64_t p50_ms;
    uint64_t p95_ms;
    uint64_t p99_ms;
    uint64_t last_ms;  /* the duration of the newest run that counts */
    size_t n_failures; /* runs that failed or expired since the newest success */
    bool has_expired;
    int64_t last_expired_wall_ms; /* when a lock last ended by its deadline */
};
void lock_table_statistics(struct lock_table *table, struct slice schedule_id, struct schedule_statistics *statistics);
/* Whether the job's p99 duration exceeds the policy's estimate, so that a lock whose TTL is based on the estimate may
 * expire before the job ends. False if the policy has no estimate, or no run counts. */
bool schedule_estimate_is_risky(const struct policy *policy, const struct schedule_statistics *statistics);

/* Selects one page of a list. In the lists of this header, a page costs O(limit + log n) for n items in the table,
 * however few of them match. */
struct list_query {
    struct slice prefix;   /* what the schedule id, name or scope must begin with; absent: anything */
    struct slice holder;   /* only for lists of locks: their holder; absent: any */
    struct slice after_id; /* the page begins after this id; absent: at the first */
    uint64_t after_token;  /* if not 0, the page begins with after_id's own grants above this fencing token */
    size_t limit;          /* 1 … LIMIT_LIST */
};
/* Look up one group or freeze (false: there is none), or list a page of them in the order of names or scopes. The list
 * functions return the number of views, which are valid until the table's next change. */
bool lock_table_group(struct lock_table *table, struct slice name, struct group_view *view);
size_t lock_table_list_groups(struct lock_table *table, const struct list_query *query, struct group_view *views,
                              bool *more);
bool lock_table_freeze_of(struct lock_table *table, struct slice scope, struct freeze_view *view);
size_t lock_table_list_freezes(struct lock_table *table, const struct list_query *query, struct freeze_view *views,
                               bool *more);
bool lock_table_is_frozen(struct lock_table *table, struct slice schedule_id);
/* Reads the state that a notifier has stored; `state` is absent if there is none. False: the schedule is not a
 * notifier's lock. */
bool lock_table_notifier(struct lock_table *table, struct slice schedule_id, struct slice *state);
/* Estimates the work of a command on this schedule, in bytes that are unpacked and packed again. Views stay valid. */
uint64_t lock_table_schedule_cost(const struct lock_table *table, struct slice id);

/* The pending change of the Raft membership. It is replicated, so that a new leader can complete it. Valid until the
 * table's next change. */
const struct member_change *lock_table_member_change(const struct lock_table *table);

/* The cause of OUTCOME_TURN_PAUSE. */
enum turn_pause {
    TURN_PAUSE_NONE,
    TURN_PAUSE_OWN,     /* the pause after the participant's own turn, which holds back nobody else */
    TURN_PAUSE_SHARED,  /* pauses occupy the remaining slots of the job or its group */
    TURN_PAUSE_ROLLOUT, /* the wait for the hosts of a new job (rolling/rollout.h), which leaves the slots free */
};

/* A preview of the outcome that an acquire would have at the current state time. The leader's wait queue uses it to
 * decide which waiter to propose. Probing changes nothing, and the result is only a hint: apply may still refuse an
 * acquire whose probe says DONE. */
struct probe {
    enum outcome_code code;     /* DONE: a new grant, or a repeat of an idempotency key */
    uint64_t remaining_ms;      /* if outcome_is_delay(code): the time until the refusal ends */
    uint64_t free_slots;        /* DONE: how many grants the schedule and its group have room for */
    bool is_repeat;             /* DONE: the key's grant is still live, so no slot is needed */
    bool is_full;               /* LOCK_HELD: every slot is taken, so any holder would be refused */
    enum turn_pause turn_pause; /* TURN_PAUSE */
    /* How many more grants the whole rolling job has room for, given its `parallel` setting, its group and the pauses
     * between turns. UINT64_MAX: the job is not rolling. */
    uint64_t free_job_slots;
    struct slice group; /* the group in force; absent: none; valid until the table's next change */
    /* True if the acquire needs a log entry even if it is refused, because the refusal would store something: the
     * request's timetable, constraints or stage report, the reason why the firing didn't start, or an occurrence that
     * the timetable doesn't plan. The other fields are computed as if the request's timetable had not been stored. */
    bool needs_entry;
    /* For a participant of a rolling job, `round` identifies the round that it wants to run in (0: none), and `rank` is
     * its place in that round. The lowest rank goes first. */
    uint64_t round;
    uint64_t rank;
    int64_t round_s; /* the round's planned instant, or the time of its trigger */
};
void lock_table_probe(struct lock_table *table, const struct acquire_command *command, struct probe *probe);

/* Identifies the wait queue that an acquire belongs to, by its job and the group in force (absent: none). The names are
 * valid until the table's next change. */
struct queue_names {
    struct slice job;
    struct slice group;
};
struct queue_names lock_table_queue_of(struct lock_table *table, const struct acquire_command *command);

/* The timetables of an acquire's parents. From these, the leader computes which firing of each parent the acquire
 * depends on (struct parent_facts). A parent without a timetable has a plan whose hash is 0. */
struct parent_query {
    uint64_t hash; /* a hash of the parents' ids and timetables; never 0 */
    int64_t at_s;  /* the instant at which the parents are judged; 0: the acquire names no instant or trigger */
    size_t n_parents;
    struct timetable_plan plans[LIMIT_PARENTS];
};
/* Fills `query`, or returns false if the acquire has no parents. */
bool lock_table_parents(struct lock_table *table, const struct acquire_command *command, struct parent_query *query);

/* Lets the leader refuse an acquire without a log entry. Returns true if the acquire, applied alone at the time in
 * `context`, would be refused and would change nothing but the table's time. `outcome` (may be NULL) is then what apply
 * would return, and is valid until the next change or view. False does not mean that the acquire will be granted, only
 * that it has to go through the log. The function changes nothing, and ignores the context's `index` and
 * `no_growth`. */
bool lock_table_refuses(struct lock_table *table, const struct apply_context *context,
                        const struct acquire_command *command, struct outcome *outcome);

/* Reads the schedule's policy, or returns false if it has none. `view` points into the table, and is valid until its
 * next change. */
bool lock_table_policy(struct lock_table *table, struct slice schedule_id, struct policy_view *view);

/* Fills `runs` with the newest `max` kept runs, newest first, and returns their number. `runs` must have room for
 * LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS views, which are valid until the table's next change. */
size_t lock_table_runs(struct lock_table *table, struct slice schedule_id, size_t max, struct run_view *runs);

/* What follows the last item of a page. */
enum list_rest {
    LIST_REST_NONE,
    LIST_REST_OTHERS, /* the next item belongs to another schedule */
    LIST_REST_SAME,   /* the next item belongs to the same schedule, so the next page needs after_token */
};
/* Lists a page of live grants, ordered by schedule id and then by fencing token. Fills at most `query->limit` views,
 * and returns their number. The views are valid until the table's next change. */
size_t lock_table_list_locks(struct lock_table *table, const struct list_query *query, struct grant_view *views,
                             enum list_rest *rest);
/* Lists a page of policies in the same way, ordered by schedule id. */
size_t lock_table_list_policies(struct lock_table *table, const struct list_query *query, struct policy_view *views,
                                bool *more);

/* ---- timetables and firings ----
 * Slices are valid until the table's next change. */

bool lock_table_timetable(struct lock_table *table, struct slice schedule_id,
                          struct timetable_view *view); /* false: none */
/* Finds the first timetable after query->after_id whose schedule id begins with query->prefix. With `only_triggered`,
 * it must have an open or running trigger. False: there is none. O(log n). */
bool lock_table_next_timetable(struct lock_table *table, const struct list_query *query, bool only_triggered,
                               struct timetable_view *view);
/* Fills `views` with the newest `max` records of the schedule's ledger, newest first. Returns their number, which is at
 * most FIRINGS_MAX. */
size_t lock_table_firings(struct lock_table *table, struct slice schedule_id, size_t max, struct firing_view *views);

/* The next three functions read a timetable's plan, from which the leader builds ticks. They unpack no schedule, and
 * cost O(log n) for n timetables. They return false if there is no such timetable. */
bool lock_table_plan(const struct lock_table *table, struct slice schedule_id, struct timetable_plan *plan);
/* Finds the next timetable after `after_id` (absent: the first) in the order of schedule ids, for a sweep over all
 * timetables. */
bool lock_table_plan_after(const struct lock_table *table, struct slice after_id, struct timetable_plan *plan);
/* Iterates over the plans in the order of their `due_s`. Set `*position` to 0 for the first plan; each call moves it
 * past the plan that it returns. A position survives changes of the table, but is meaningless in another table. */
bool lock_table_next_due(const struct lock_table *table, uint64_t *position, struct timetable_plan *plan);

/* True if applying the command at this wall-clock time would be DONE and change nothing, so that it needs no log entry.
 * `outcome` is then its result. The command's `facts`, which the leader computes from the cron expression, are
 * ignored. */
bool lock_table_put_is_unchanged(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms,
                                 struct outcome *outcome);

/* True if applying the acquire at `wall_ms` would store the timetable that it carries, provided that the table has
 * room. The caller must have checked that the fields of that declaration are within their ranges. */
bool lock_table_acquire_declares(struct lock_table *table, const struct acquire_command *command, int64_t wall_ms);

/* ---- events ---- */

/* Sets the one listener (NULL: none). lock_table_advance and lock_table_apply call `event` for each change, in order.
 * The event's slices are valid until the callback returns, and the callback must not use the table. */
void lock_table_observe(struct lock_table *table, void (*event)(void *arg, const struct event *event), void *arg);

/* The state hash: XXH3-128 over the whole logical state, in the order of schedule ids. The hashed bytes are fixed for
 * each feature version (digest.c), so nodes with the same state have the same hash even if their builds differ.
 * O(state); for tests and --state-hash-every. */
struct digest128 lock_table_digest(struct lock_table *table);

/* Aborts when an invariant of the table is broken. O(state); for tests and the simulator. */
void lock_table_check(const struct lock_table *table);

/* ---- snapshots ----
 * A snapshot is copy-on-write, so lock_table_take_snapshot costs well under a millisecond at a million locks. Another
 * thread may read the snapshot while the table continues to change. There can be only one snapshot at a time. Release
 * it on the event loop's thread after the reader is done. */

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
/* Like the above, for fleet items such as drains, job lists and agents (struct fleet_item). */
uint64_t lock_table_snapshot_fleet_items(const struct lock_table_snapshot *snapshot);
bool lock_table_snapshot_next_fleet_item(struct lock_table_snapshot *snapshot, struct fleet_item *item);
/* The next schedule, in no particular order; false at the end. */
bool lock_table_snapshot_next(struct lock_table_snapshot *snapshot, struct schedule_image *image);

/* ---- loading a snapshot ----
 * These functions fill an empty table, and may run on a worker thread. Load the table's numbers first, then every
 * group, freeze and fleet item, then every schedule. lock_table_load_end builds the indexes; until then, a table with
 * schedules may only be loaded further or closed.
 *
 * The input is untrusted. ERROR_CORRUPT: apply could never have produced it, as with a fencing token that is not below
 * next_token, a grant without its run, or a duplicate id. ERROR_VERSION: its feature version is newer than this build.
 * After an error, the table may only be closed. */
enum error lock_table_load_table(struct lock_table *table, const struct table_image *image) MUST_CHECK;
enum error lock_table_load_group(struct lock_table *table, const struct group_image *image) MUST_CHECK;
enum error lock_table_load_freeze(struct lock_table *table, const struct freeze_image *image) MUST_CHECK;
enum error lock_table_load_fleet_item(struct lock_table *table, const struct fleet_item *item) MUST_CHECK;
enum error lock_table_load_schedule(struct lock_table *table, const struct schedule_image *image) MUST_CHECK;
enum error lock_table_load_end(struct lock_table *table) MUST_CHECK;

/* ---- restore and recovery ----
 * lock_table_revive turns a backup, or the state left after the loss of a majority, into the first state of a new
 * cluster. The tools in server/tools call it offline. The new cluster has the newest feature version and one member,
 * whose id is the previous `next_member_id`. Known locks keep their remaining time.
 *
 * The old cluster may have granted locks that this state lacks. So a freeze of "*" blocks all jobs for LIMIT_TTL_MS,
 * the longest that such a lock can live, or until an existing freeze of "*" ends if that is later. If there are already
 * LIMIT_FREEZES, it replaces the freeze that would end first. */
#define REVIVAL_ACTOR "batond" /* the actor of that freeze, which a later freeze can extend but not shorten */
struct revival {
    uint64_t next_token; /* a lower bound for fencing tokens; 0: only `wall_ms` decides */
    int64_t wall_ms;     /* the current time, from which a fencing token above all earlier ones is derived */
    struct slice reason; /* the reason to store in the freeze */
};
void lock_table_revive(struct lock_table *table, const struct revival *revival);

#endif
