/* firing: a record of a schedule's ledger, and the rules by which records change. Since rules 4.
 *
 * A record is about an instant in whole seconds or about a trigger. The ledger is sorted newest first, by planned_s and then
 * by trigger number. "Wall" is the wall clock of the entry. A window ends at planned + window_ms, or else at the next instant.
 * It is *over* when the wall is agreed and has reached that end, or when the schedule has no timetable any more.
 *
 * A run *counts* as an attempt if it succeeded or `ended`, be it late. Otherwise it counts unless it was abandoned, be it late,
 * or ended unconfirmed. A release of a live grant with an outcome other than abandoned confirms it.
 *
 * Records are created, only while there is a timetable,
 *  - by a tick, for each of its instants that has none and is remembered or above the floor: open, with the
 *    reason service_down if outage_from ≤ planned and outage_to ≥ min(planned + 1 s, end of window), else nobody_asked;
 *  - by a grant whose facts have the timetable's hash. It is marked `unplanned` by the facts, and `ahead` when it lies more than
 *    LIMIT_AHEAD_MS after the wall; since rules 5, while the wall is not agreed, only if it also lies that far after the cursor.
 *    A planned instant within a range takes one off its count, and starts as missed;
 *  - by a recorded refusal (below) of a planned instant that is not ahead, lies in no range and whose window is not over, while
 *    fewer than LIMIT_OPEN_FIRINGS are open;
 *  - by a trigger. Its number is the table's next token, which is used up. Since rules 5 so are the tokens before it whose
 *    names, trigger-N, the occurrence memory has.
 *
 * A record is *settled* when it is created, and whenever a run of its occurrence is granted, confirmed, ends, loses its slot or
 * gets a late outcome. A succeeded record stays so. Otherwise, by the occurrence memory and the kept runs:
 *  1. It succeeded or `ended`: succeeded.
 *  2. It is not remembered: no change.
 *  3. A confirmed run of it is running: running.
 *  4. An unconfirmed one is running: the record is *claimed*. It keeps its state, and no tick closes it.
 *  5. It has attempts: the reason is that of the newest run that counts (revoked; what a failure reported, be it late, or else
 *     exit_code; holder_lost). It is failed if no attempt is left or the window is over, else open.
 *  6. It has none: the reason is could_not_start. It is missed if it was or if the window is over, else open. But if it is
 *     unplanned, or ahead and not yet reached by the cursor, it is removed.
 * `attempts` leaves out an unconfirmed run. Holder, token, times and exit code are those of the run that decided.
 *
 * Since rules 5 a running record keeps the reason of a miss that it had, which views hide. If a record has such a reason in case
 * 6, the first of these applies to the newest run:
 *  a. The record has been missed, or the run was granted at or after the window's end: the reason stays. The record is missed if
 *     it has been or if there is no timetable, else open.
 *  b. The run reported an exit code or a message: could_not_start.
 *  c. The reason is not nobody_asked: it stays.
 *  d. During the run the wall gained OUTAGE_MIN_MS or more over cluster time, and as much as was left of the window at the grant:
 *     service_down.
 *  e. Otherwise: could_not_start.
 *
 * A refusal is *recorded* as the reason of an open record without attempts or claim: frozen, group_full, cooling_down, and
 * previous_running for lock_held while that occurrence itself is not running. The last one wins. Since rules 5 none is
 * recorded once the window is over; and a drain is recorded as drained, which replaces only nobody_asked and counts as that in c.
 *
 * A tick does nothing unless the wall is agreed, and its hash and expected cursor are the timetable's. In this order it
 *  - places the cursor if that was 0, or rewinds if its cursor is below the old one;
 *  - records its gap as one missed range, less its records that are not `unplanned` and its remembered instants (these get a
 *    record). The reason is service_down if the outage overlaps the gap, else nobody_asked. A gap that begins at or
 *    below the floor gets no range, since its firings may have run;
 *  - opens its instants. One that has a record already is no longer `unplanned`;
 *  - since rules 5, replaces nobody_asked by service_down in the records that its instants and its gap had already, by the same
 *    condition as for a new record, unless they have been missed;
 *  - takes the mark `ahead` off the open and running records of those instants, and of those that its gap left out;
 *  - closes, oldest first, each open unclaimed record whose window ended FIRING_GRACE_MS ago, and the oldest ones beyond
 *    LIMIT_OPEN_FIRINGS (triggers and ahead ones aside): failed if it has attempts, else missed.
 *
 * A *rewind* changes the records that reach the new cursor. Unclaimed ones without attempts are dropped, except triggers. Of the
 * rest, those more than LIMIT_AHEAD_MS after the wall are marked `ahead`; such a trigger keeps its state, and its instant and
 * window start at the wall instead. *Placing* the cursor is a rewind that keeps single records up to FIRING_EARLY_MS after the
 * wall, and marks the remaining later ones, except triggers, `unplanned`.
 *
 * Since rules 5 the leader may give a planned instant its *local time*: the time of day and the date that the expression matched,
 * counted like Unix time. It stays the same when other rules of the zone move the instant. A record gets it from the tick or the
 * facts that create it, or from its tick if it has none, and loses it in a range or when a timetable with another expression or
 * zone is installed. The following looks at the other records with a local time that are not `unplanned`, newest first, down to
 * the first whose instant and local time are both earlier. Under one set of rules it finds none.
 *  - A record *supersedes* an instant if it has the same local time, or a later one although it lies before the next instant. A
 *    tick creates no record for such an instant. An acquire that the service names asks for the first superseding record that is
 *    *granted*: it has attempts or is claimed.
 *  - A record is the *twin* of an instant if it has the same local time, and the instant cannot be a firing by its rules too: the
 *    shift between the two, applied once more, stays between the instant's neighbors. An acquire that names the instant asks for
 *    the twin if that is granted. Otherwise, if the instant has no record, a refusal is recorded in the twin; and a grant, unless a
 *    range covers the instant, moves the twin there.
 *
 * EVENT_FAILED and EVENT_MISSED are sent when a record enters that state, after the event of the run that caused it; since
 * rules 5 EVENT_MISSED only the first time. Then, and when a tick passes them,
 * adjacent unmarked, unclaimed misses with one reason become one range if their counts add up to more than LIMIT_SINGLE_MISSES.
 * Only misses before the cursor of a timetable are merged.
 *
 * At the end of a command the oldest closed records are dropped (the oldest of any state if none is closed) while more than
 * LIMIT_FIRINGS are not ahead. If the state is at half of LIMIT_STATE_BYTES that bound is their number before the command, or
 * LIMIT_FIRINGS_ASSURED; and a ledger never grows beyond the room that is left. Of more than LIMIT_AHEAD_FIRINGS that are ahead
 * the one with the lowest token other than 0 goes. */
#ifndef BATON_CORE_MODEL_FIRING_H
#define BATON_CORE_MODEL_FIRING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/slice.h"

#define FIRING_NEVER_S           253402300800 /* the year 10000; records are of instants from 0 up to before this */
#define FIRING_GRACE_MS          2000
#define FIRING_CHANGE_MS         60000   /* an instant this long before a change of expression or zone is still due */
#define FIRING_EARLY_MS          60000   /* hosts whose clocks are right may ask for a firing this early */
#define FIRING_TRIGGER_WINDOW_MS 3600000 /* without window_ms */
#define FIRING_NAME_BYTES        32u     /* "2027-03-01T03:00:00Z" or "trigger-N", with a zero byte */
#define FIRING_TRIGGER_PREFIX    "trigger-"
#define FIRINGS_MAX              (LIMIT_FIRINGS + LIMIT_AHEAD_FIRINGS)

enum firing_state {
    FIRING_OPEN,
    FIRING_RUNNING,
    FIRING_SUCCEEDED,
    FIRING_FAILED,
    FIRING_MISSED,
};

enum firing_reason {
    FIRING_REASON_NONE, /* running, succeeded */
    /* Failed; or open after an attempt. */
    FIRING_REASON_EXIT_CODE,
    FIRING_REASON_HOLDER_LOST,
    FIRING_REASON_REVOKED,
    FIRING_REASON_INTERRUPTED,
    FIRING_REASON_MAX_RUNTIME,
    /* Missed; or open without an attempt. */
    FIRING_REASON_NOBODY_ASKED,
    FIRING_REASON_PREVIOUS_RUNNING,
    FIRING_REASON_FROZEN,
    FIRING_REASON_GROUP_FULL,
    FIRING_REASON_COOLING_DOWN,
    FIRING_REASON_COULD_NOT_START,
    FIRING_REASON_SERVICE_DOWN,
    FIRING_REASON_DRAINED, /* from here on since rules 5; see constraints.h for the others */
    FIRING_REASON_HALTED,
    FIRING_REASON_DECLINED,
    FIRING_REASON_SKIPPED,
    FIRING_REASON_HOSTS_BUSY,
    FIRING_REASON_DEPENDENCY,
    FIRING_REASON_CANCELLED,
    /* Failed. */
    FIRING_REASON_STOPPED,
};
#define FIRING_REASONS (FIRING_REASON_STOPPED + 1)

const char *firing_state_name(enum firing_state state);    /* "open", … */
const char *firing_reason_name(enum firing_reason reason); /* "exit_code", …; "" for NONE */
bool firing_reason_parse(struct slice name, enum firing_reason *reason);

static inline bool firing_reason_is_failure(enum firing_reason reason)
{
    return (reason >= FIRING_REASON_EXIT_CODE && reason <= FIRING_REASON_MAX_RUNTIME) ||
           reason == FIRING_REASON_STOPPED;
}

static inline bool firing_reason_is_miss(enum firing_reason reason)
{
    return reason >= FIRING_REASON_NOBODY_ASKED && reason <= FIRING_REASON_CANCELLED;
}

/* A host may give it for not running a firing. */
static inline bool firing_reason_is_decline(enum firing_reason reason)
{
    return reason >= FIRING_REASON_DECLINED && reason <= FIRING_REASON_HOSTS_BUSY;
}

/* In a release, `reason=returned`: the holder withdraws its request, and leaves the firing as if it had not asked. */
#define FIRING_REASON_RETURNED FIRING_REASON_NOBODY_ASKED

/* In a release: the holder chose not to start the job, so the abandoned grant is no failed start. */
static inline bool firing_reason_is_voluntary(enum firing_reason reason)
{
    return firing_reason_is_decline(reason) || reason == FIRING_REASON_RETURNED;
}

/* What a release says besides its outcome. All zero: nothing. */
struct run_report {
    struct slice message; /* 1 … LIMIT_REASON_BYTES of UTF-8; absent: none */
    int32_t exit_code;    /* 0 unless has_exit_code */
    bool has_exit_code;
    /* NONE. With the outcome `failed` also a reason of failure other than REVOKED and STOPPED; with `abandoned`, a decline
     * (since rules 5) or RETURNED (since rules 6). */
    enum firing_reason failure;
};

static inline bool run_report_is_empty(const struct run_report *report)
{
    return !slice_is_present(report->message) && !report->has_exit_code && report->failure == FIRING_REASON_NONE;
}

/* The first field, by its name in the contract, that is out of its range; NULL: none is. That a voluntary reason comes with
 * `abandoned` is left to apply. */
const char *run_report_field_out_of_range(const struct run_report *report, bool has_failed);

/* One record, as it is stored. A range stands for `count` missed firings from first_s to planned_s. */
struct firing_image {
    int64_t planned_s;
    int64_t first_s;       /* planned_s unless it is a range */
    uint64_t count;        /* 1 unless it is a range */
    int64_t window_end_ms; /* wall clock */
    int64_t local_s;       /* since rules 5; 0: none */
    uint64_t trigger;      /* its number; 0: it is about an instant */
    uint64_t trigger_key;  /* checksum_64 of the trigger's idempotency key; else 0 */
    int64_t rerun_of_s;    /* of a trigger, since rules 5; 0: none */
    enum firing_state state;
    enum firing_reason reason; /* while it is open or running: the pending one */
    uint32_t attempts;
    bool is_ahead;
    bool is_unplanned;
    bool is_claimed;
    bool is_forced;  /* of a trigger, since rules 5: it passes freezes */
    bool was_missed; /* since rules 5: a late grant has taken it out of the state missed, and it has not succeeded */
    /* The run that decided. Without one the token and the rest are 0, and the holder is absent. */
    bool has_exit_code;
    int32_t exit_code;
    uint64_t token;
    struct slice holder;
    int64_t started_wall_ms;
    int64_t ended_wall_ms; /* 0 while it runs */
};

static inline bool firing_has_been_missed(const struct firing_image *record)
{
    return record->state == FIRING_MISSED || record->was_missed;
}

struct firing_view {
    struct slice schedule_id;
    struct firing_image record;
    struct slice message; /* of the run, while that is kept, or of the newest refusal; absent: none */
};

/* The occurrence of a record, written into `name`. */
struct slice firing_name(const struct firing_image *record, char name[FIRING_NAME_BYTES]);

#endif
