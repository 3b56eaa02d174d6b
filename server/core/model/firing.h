/* firing: one record of a schedule's ledger. Since rules 4.
 *
 * A record stands for a planned instant in whole seconds, a range of missed instants, or a trigger. Its window ends
 * window_ms after the planned instant, or else at the next instant. "Wall" is the wall clock of the log entry.
 *
 * Ticks (commands/tick.c), acquires (ledger/settle.c) and triggers (commands/trigger.c) create records, and only while
 * the schedule has a timetable. ledger/settle.c derives a record's state from its runs, and ledger/precedence.c decides
 * between its reasons. */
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
    FIRING_REASON_DRAINED, /* from here on since rules 5 */
    FIRING_REASON_HALTED,
    FIRING_REASON_DECLINED,
    FIRING_REASON_SKIPPED,
    FIRING_REASON_HOSTS_BUSY,
    FIRING_REASON_DEPENDENCY,
    FIRING_REASON_CANCELLED,
    /* Failed. */
    FIRING_REASON_STOPPED,
    FIRING_REASON_UNVERIFIED, /* from here on since rules 6 */
    /* Missed. */
    FIRING_REASON_STAGE,
    FIRING_REASON_REBOOTING,
};
#define FIRING_REASONS (FIRING_REASON_REBOOTING + 1)

const char *firing_state_name(enum firing_state state);    /* "open", … */
const char *firing_reason_name(enum firing_reason reason); /* "exit_code", …; "" for NONE */
bool firing_reason_parse(struct slice name, enum firing_reason *reason);

static inline bool firing_reason_is_failure(enum firing_reason reason)
{
    return (reason >= FIRING_REASON_EXIT_CODE && reason <= FIRING_REASON_MAX_RUNTIME) ||
           reason == FIRING_REASON_STOPPED || reason == FIRING_REASON_UNVERIFIED;
}

static inline bool firing_reason_is_miss(enum firing_reason reason)
{
    return (reason >= FIRING_REASON_NOBODY_ASKED && reason <= FIRING_REASON_CANCELLED) ||
           reason == FIRING_REASON_STAGE || reason == FIRING_REASON_REBOOTING;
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
    int64_t local_s;       /* see ledger/local_time.h; since rules 5; 0: none */
    uint64_t trigger;      /* its number; 0: it is about an instant */
    uint64_t trigger_key;  /* checksum_64 of the trigger's idempotency key; else 0 */
    int64_t rerun_of_s;    /* of a trigger, since rules 5; 0: none */
    int64_t continues_s;   /* of a trigger for the remaining hosts, since rules 6: the instant of their round; else 0 */
    enum firing_state state;
    enum firing_reason reason; /* while it is open or running: the pending one */
    uint32_t attempts;         /* without an unconfirmed grant */
    bool is_ahead;     /* it was granted more than LIMIT_AHEAD_MS before its instant, or the wall clock went back */
    bool is_unplanned; /* its instant is no firing of the timetable, unless a tick opens it later */
    bool is_claimed;   /* an unconfirmed grant is live: the state stays, and no tick closes the record */
    bool is_forced;    /* of a trigger, since rules 5: it passes freezes */
    bool is_solo;      /* of a trigger, since rules 6: it was for this participant alone */
    bool was_missed;   /* since rules 5: a late grant has taken it out of the state missed, and it has not succeeded */
    /* Of an open record, since rules 6: its participant, which has a stage, has skipped it during a pause or drain and not asked since. */
    bool is_given_up;
    bool is_excused;    /* of a miss, since rules 7: a reboot held it back until the next firing, so it is no problem */
    bool has_rebooted;  /* since rules 7: one of its attempts included a reboot (ledger/reboot_history.h) */
    bool is_unreported; /* of a success, since rules 8: it is only presumed, see run_is_unreported */
    /* Of an open record, since rules 7: a tick closes it then, if its pause or drain still holds (ledger/skips.h); 0: none does. */
    int64_t skip_s;
    /* The run that decided. Without one the token and the rest are 0, and the holder is absent. */
    bool has_exit_code;
    int32_t exit_code;
    uint64_t token;
    struct slice holder;
    int64_t started_wall_ms;
    int64_t ended_wall_ms; /* 0 while it runs */
};

/* Identifies the record's round among the participants of a job. Triggers sort after planned firings. */
static inline uint64_t firing_round(const struct firing_image *record)
{
    return record->trigger != 0 ? (uint64_t)FIRING_NEVER_S + record->trigger : (uint64_t)record->planned_s;
}

static inline bool firing_has_been_missed(const struct firing_image *record)
{
    return record->state == FIRING_MISSED || record->was_missed;
}

/* What status needs to know about a refusal, beyond its reason. */
struct refusal_cause {
    struct slice halting_host; /* HALTED. Empty: it belongs to another job, and is not disclosed */
    bool has_stage_failed;     /* DECLINED: the participant's stage command has failed */
};

static inline bool refusal_cause_is_stated(const struct refusal_cause *cause)
{
    return slice_is_present(cause->halting_host) || cause->has_stage_failed;
}

struct firing_view {
    struct slice schedule_id;
    struct firing_image record;
    struct slice message;       /* of the run, while that is kept, or of the newest refusal; absent: none */
    struct refusal_cause cause; /* of that refusal. Valid only in a read: events and outcomes do not keep it */
    bool awaits_reboot;         /* see ledger/reboots.h. Set only in a read of the ledger */
};

/* The occurrence of a record, written into `name`. */
struct slice firing_name(const struct firing_image *record, char name[FIRING_NAME_BYTES]);

#endif
