/* firing: one record of a schedule's ledger. Since feature version 4.
 *
 * A record stands for a planned instant in whole seconds, a range of missed instants, or a trigger. A planned firing's
 * window ends `window_ms` after its instant, or at the next instant if the timetable has no `window_ms`. Wall-clock
 * times are taken from log entries.
 *
 * Ticks (commands/tick.c), acquires (ledger/settle.c) and triggers (commands/trigger.c) create records, and only while
 * the schedule has a timetable. ledger/settle.c derives a record's state from its runs. If several reasons explain a
 * miss, ledger/precedence.c chooses one. */
#ifndef BATON_CORE_MODEL_FIRING_H
#define BATON_CORE_MODEL_FIRING_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/slice.h"

#define FIRING_NEVER_S           253402300800 /* the year 10000; a record's instant is at least 0 and less than this */
#define FIRING_GRACE_MS          2000
/* When a timetable's expression or zone changes, an instant of the new timetable is still due if it lies at most this
 * long before the change. */
#define FIRING_CHANGE_MS         60000
/* From feature version 11 on, so is the firing of the acquire that makes the change, if it lies at most this long
 * before, and no later one has been granted. A script may sleep before it asks, and would take a refusal for a skip. */
#define FIRING_LATE_CHANGE_MS    3600000
#define FIRING_EARLY_MS          60000   /* a host with a correct clock may request a firing this early */
#define FIRING_TRIGGER_WINDOW_MS 3600000 /* a trigger's window if the timetable has no `window_ms` */
#define FIRING_NAME_BYTES        32u     /* "2027-03-01T03:00:00Z" or "trigger-N", and the terminating NUL */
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
    FIRING_REASON_NONE, /* the firing is running or has succeeded */
    /* Reasons for a failure. A firing that is open again after an attempt also has one of these. */
    FIRING_REASON_EXIT_CODE,
    FIRING_REASON_HOLDER_LOST,
    FIRING_REASON_REVOKED,
    FIRING_REASON_INTERRUPTED,
    FIRING_REASON_MAX_RUNTIME,
    /* Reasons for a miss. An open firing without an attempt also has one of these. */
    FIRING_REASON_NOBODY_ASKED,
    FIRING_REASON_PREVIOUS_RUNNING,
    FIRING_REASON_FROZEN,
    FIRING_REASON_GROUP_FULL,
    FIRING_REASON_COOLING_DOWN,
    FIRING_REASON_COULD_NOT_START,
    FIRING_REASON_SERVICE_DOWN,
    FIRING_REASON_DRAINED, /* this and the following reasons need feature version 5 */
    FIRING_REASON_HALTED,
    FIRING_REASON_DECLINED,
    FIRING_REASON_SKIPPED,
    FIRING_REASON_HOSTS_BUSY,
    FIRING_REASON_DEPENDENCY,
    FIRING_REASON_CANCELLED,
    /* Further reasons for a failure. */
    FIRING_REASON_STOPPED,
    FIRING_REASON_UNVERIFIED, /* this and the following reasons need feature version 6 */
    /* Further reasons for a miss. */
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

/* Whether a host may give this reason when it declines to run a firing. */
static inline bool firing_reason_is_decline(enum firing_reason reason)
{
    return reason >= FIRING_REASON_DECLINED && reason <= FIRING_REASON_HOSTS_BUSY;
}

/* The value of `reason=returned` in a release: the holder gives back an unused grant, and the firing stays as if the
 * holder had never requested it. */
#define FIRING_REASON_RETURNED FIRING_REASON_NOBODY_ASKED

/* Whether this reason in a release means that the holder chose not to start the job. The abandoned grant then does not
 * count as a failed start. */
static inline bool firing_reason_is_voluntary(enum firing_reason reason)
{
    return firing_reason_is_decline(reason) || reason == FIRING_REASON_RETURNED;
}

/* The details that a release reports besides its outcome. All zero: none. */
struct run_report {
    struct slice message; /* 1 … LIMIT_REASON_BYTES of UTF-8; absent: none */
    int32_t exit_code;    /* 0 unless has_exit_code */
    bool has_exit_code;
    /* The reason that the holder gives; FIRING_REASON_NONE is always allowed. With the outcome `failed`, the holder may
     * give a reason for a failure other than REVOKED and STOPPED. With `abandoned`, it may give a reason for declining
     * (firing_reason_is_decline; since feature version 5) or FIRING_REASON_RETURNED (since feature version 6). */
    enum firing_reason failure;
};

static inline bool run_report_is_empty(const struct run_report *report)
{
    return !slice_is_present(report->message) && !report->has_exit_code && report->failure == FIRING_REASON_NONE;
}

/* Returns the API name of the first field that is out of range, or NULL if all are valid. `has_failed` says whether the
 * release has the outcome `failed`. That a voluntary reason requires the outcome `abandoned` is not checked here, but
 * in apply. */
const char *run_report_field_out_of_range(const struct run_report *report, bool has_failed);

enum ttl_refusal { TTL_REFUSAL_NONE, TTL_REFUSAL_TOO_SHORT, TTL_REFUSAL_TOO_LONG };

/* What makes a trigger with `seen_token` needless: a success with a higher token, an open trigger with a higher number,
 * or a running firing. If several apply, the last in this list is reported. */
enum trigger_cover { COVER_NONE, COVER_SUCCEEDED, COVER_WAITING, COVER_RUNNING };

/* One record, as it is stored. A range stands for `count` missed firings from first_s to planned_s. */
struct firing_image {
    int64_t planned_s;
    int64_t first_s;       /* equal to `planned_s` unless the record is a range */
    uint64_t count;        /* 1 unless the record is a range */
    int64_t window_end_ms; /* wall clock */
    int64_t local_s;       /* the firing's local time (ledger/local_time.h); 0: none. Since feature version 5 */
    uint64_t trigger;      /* the trigger's number; 0: the record is not a trigger */
    uint64_t trigger_key;  /* checksum_64 of the trigger's idempotency key; otherwise 0 */
    int64_t rerun_of_s;    /* the instant that a trigger runs again; 0: none. Since feature version 5 */
    /* For a trigger for the remaining hosts of a rolling job: the instant of the round that it continues; otherwise 0.
     * Since feature version 6. */
    int64_t continues_s;
    /* For a trigger that shares one run with a waiting firing: that firing's firing_round (ledger/joined.h); otherwise
     * 0. Since feature version 12. */
    uint64_t joined_round;
    enum firing_state state;
    enum firing_reason reason; /* while the record is open or running: the reason to use if it is closed */
    uint32_t attempts;         /* does not include an unconfirmed grant */
    /* The firing was granted more than LIMIT_AHEAD_MS before its instant, or lies that far in the future because the
     * wall clock went back. */
    bool is_ahead;
    bool is_unplanned; /* the timetable does not plan this instant; cleared if a tick opens it later */
    bool is_claimed;   /* a live grant is unconfirmed; meanwhile the state stays, and no tick closes the record */
    /* A trigger that runs despite freezes, except the freeze that a restore sets. Since feature version 5. */
    bool is_forced;
    bool is_solo; /* a trigger for this participant alone, not for its whole job; since feature version 6 */
    /* The firing was recorded as missed, but was then granted late, and has not succeeded since. The flag keeps the
     * miss from being reported twice. Since feature version 5. */
    bool was_missed;
    /* The host has skipped the firing during a pause or drain, and has not requested it since, so hosts with later
     * stages don't wait for this host. Set only in an open record of a participant that has a stage. Since feature
     * version 6. */
    bool is_given_up;
    /* Only for a miss: a reboot delayed the firing until the next one was due, so the miss is not reported as a
     * problem. Since feature version 7. */
    bool is_excused;
    bool has_rebooted;  /* an attempt included a reboot (rolling/reboot_history.h); since feature version 7 */
    bool is_unreported; /* the success is only presumed (run_is_unreported); since feature version 8 */
    bool lacks_result;  /* FIRING_SUCCEEDED only stands for `ended` (run_lacks_result); since feature version 11 */
    /* The cluster from before a restore may have run the firing, so it is not granted, and the next tick closes it
     * (ledger/lost_periods.h). Since feature version 11. */
    bool is_in_doubt;
    /* The reason became `frozen` through a pause that began after the firing had come due. Set only in an open record.
     * Since feature version 11. */
    bool is_paused_later;
    /* The participant's host had a pause of its own when the record last got the reason `frozen`. The flag outlasts the
     * pause, and means nothing with another reason (firing_is_host_paused). Since feature version 12. */
    bool has_host_pause;
    /* A host has requested the firing, and was refused for its TTL. The reason stays `nobody_asked`, so that every
     * other reason takes precedence, as when a client asks again with another TTL. Since feature version 12. */
    enum ttl_refusal ttl_refusal;
    /* If a pause or drain blocks the firing: the time at which a tick will close the record, unless the block ends
     * first (rolling/skips.h); otherwise 0. Set only in an open record of a participant. Since feature version 7. */
    int64_t skip_s;
    /* The remaining fields describe the run that determined the record's state. If there is none, `holder` is absent
     * and the others are 0. */
    bool has_exit_code;
    int32_t exit_code;
    uint64_t token;
    struct slice holder;
    int64_t started_wall_ms;
    int64_t ended_wall_ms; /* 0 while the run lasts */
    uint64_t outlived_ms;  /* as in `struct run_image`; since feature version 11 */
};

/* Returns a number that identifies the record's round, and is the same for all participants of a rolling job. Triggers
 * sort after planned firings. */
static inline uint64_t firing_round(const struct firing_image *record)
{
    return record->trigger != 0 ? (uint64_t)FIRING_NEVER_S + record->trigger : (uint64_t)record->planned_s;
}

static inline bool firing_has_been_missed(const struct firing_image *record)
{
    return record->state == FIRING_MISSED || record->was_missed;
}

/* Returns the refusal that explains why the firing has not started, if no other reason does. */
static inline enum ttl_refusal firing_ttl_refusal(const struct firing_image *record)
{
    return record->reason == FIRING_REASON_NOBODY_ASKED ? record->ttl_refusal : TTL_REFUSAL_NONE;
}

/* Returns the reason that users see: the code of the refusal if there is one, and otherwise the name of `reason`. */
const char *firing_shown_reason(enum firing_reason reason, enum ttl_refusal refusal);

/* The details of a refused acquire that status needs in addition to the firing's reason. */
struct refusal_cause {
    /* For FIRING_REASON_HALTED: the host that caused the halt. The name is empty if the halt comes from another job in
     * the same group, because that job may be another team's. */
    struct slice halting_host;
    bool has_stage_failed; /* for FIRING_REASON_DECLINED: the participant's stage command has failed */
};

static inline bool refusal_cause_is_stated(const struct refusal_cause *cause)
{
    return slice_is_present(cause->halting_host) || cause->has_stage_failed;
}

struct firing_view {
    struct slice schedule_id;
    struct firing_image record;
    struct slice message;       /* the run's message if the run is still kept, or the newest refusal's; absent: none */
    struct refusal_cause cause; /* that refusal's cause; valid only in reads, not in events or outcomes */
    bool awaits_reboot;         /* see firing_awaits_reboot; set only when the ledger is read */
    bool is_result_unknown;     /* set by lost_periods_annotate, in reads and in events */
};

/* Writes the record's occurrence, an instant or "trigger-N", into `name`, and returns it as a slice. */
struct slice firing_name(const struct firing_image *record, char name[FIRING_NAME_BYTES]);

#endif
