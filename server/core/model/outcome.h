/* outcome: the result of one command, whether a success or a refusal.
 *
 * lock_table_apply fills an outcome on every node. The leader hands its outcome to the waiting request, through a frame
 * if a follower forwarded the command, and api renders it as an HTTP response. An outcome is a plain value that owns no
 * memory and is never written to the log. Its parts are views, which reads and events use too. */
#ifndef BATON_CORE_MODEL_OUTCOME_H
#define BATON_CORE_MODEL_OUTCOME_H

#include "core/model/command.h"

/* The outcome codes and their names in the API, where server/api gives each an HTTP status. For the order in which
 * refusals are checked, see "Order of checks" in openapi/baton.yaml. */
#define OUTCOME_TABLE(X)                                                                                               \
    X(DONE, "done")                                                                                                    \
    X(INVALID_FIELD, "invalid_field")                                                                                  \
    X(FORBIDDEN, "forbidden")                                                                                          \
    X(IDEMPOTENCY_CONFLICT, "idempotency_conflict")                                                                    \
    X(GRANT_ENDED, "grant_ended")                                                                                      \
    X(TTL_TOO_SHORT, "ttl_too_short")                                                                                  \
    X(TTL_TOO_LONG, "ttl_too_long")                                                                                    \
    X(OCCURRENCE_DONE, "occurrence_done")                                                                              \
    X(ATTEMPTS_EXHAUSTED, "attempts_exhausted")                                                                        \
    X(FROZEN, "frozen")                                                                                                \
    X(LOCK_HELD, "lock_held")                                                                                          \
    X(COOLING_DOWN, "cooling_down")                                                                                    \
    X(GROUP_FULL, "group_full")                                                                                        \
    X(CAPACITY, "capacity")                                                                                            \
    X(LOCK_LOST, "lock_lost")                                                                                          \
    X(NOT_FOUND, "not_found")                                                                                          \
    X(UNKNOWN_GROUP, "unknown_group")                                                                                  \
    X(GROUP_IN_USE, "group_in_use")                                                                                    \
    X(CHANGE_IN_PROGRESS, "change_in_progress")                                                                        \
    X(NAME_IN_USE, "name_in_use")                                                                                      \
    X(LAST_VOTER, "last_voter")                                                                                        \
    X(WOULD_LOSE_QUORUM, "would_lose_quorum")                                                                          \
    X(NO_TIMETABLE, "no_timetable")                                                                                    \
    X(OUTSIDE_WINDOW, "outside_window")                                                                                \
    X(NOT_READY, "not_ready")                                                                                          \
    X(UNKNOWN_REVISION, "unknown_revision")                                                                            \
    X(HOST_IS_UP, "host_is_up")                                                                                        \
    X(FIRING_OPEN, "firing_open")                                                                                      \
    X(NONE_REMAINING, "none_remaining")                                                                                \
    X(TIMETABLE_OUTDATED, "timetable_outdated")

/* Refusals that have no code of their own in the API or between members. released_outcome.h says how each appears
 * there. */
#define OUTCOME_CORE_TABLE(X)                                                                                          \
    X(DRAINED, "drained")                                                                                              \
    X(HALTED, "halted")                 /* a failed run has halted the job */                                          \
    X(HOST_DOWN, "host_down")           /* an absent participant has halted the job */                                 \
    X(HOST_REBOOTING, "host_rebooting") /* the holder's own host is rebooting */                                       \
    X(PARENT_PENDING, "parent_pending")                                                                                \
    X(PARENT_SKIPPED, "parent_skipped")                                                                                \
    X(PARENT_FROZEN, "parent_frozen")                                                                                  \
    X(DECLINED, "declined")                                                                                            \
    X(RERUN_UNSUPPORTED, "rerun_unsupported") /* the client does not support reruns */                                 \
    X(STAGE_REPORT_DUE, "stage_report_due")                                                                            \
    X(TURN_PAUSE, "turn_pause")                  /* the pause between turns, or a new job's initial wait */            \
    X(JOB_FULL, "job_full")                      /* `parallel` participants are running */                             \
    X(PARTICIPANT_REBOOTING, "member_rebooting") /* another host of the job is rebooting */                            \
    X(EARLIER_STAGE, "earlier_stage")                                                                                  \
    X(OUT_OF_ORDER, "out_of_order") /* participants with an older last start go first */

#define OUTCOME_ALL(X) OUTCOME_TABLE(X) OUTCOME_CORE_TABLE(X)

enum outcome_code {
#define X(name, text) OUTCOME_##name,
    OUTCOME_ALL(X)
#undef X
};

/* A live grant as responses show it. The wall-clock times (Unix ms) are for display only. */
struct grant_view {
    struct slice schedule_id;
    struct slice holder;
    struct slice occurrence; /* absent: none */
    struct slice metadata;   /* compact JSON; absent: none */
    uint64_t token;
    uint64_t ttl_ms; /* the TTL of the acquire or renewal that set the deadline; 0: the grant never expires */
    /* The time until the deadline, rounded down, and > 0 while the grant is live. Without a deadline it is
     * GRANT_ENDLESS_MS, or a little less. */
    uint64_t remaining_ms;
    int64_t acquired_wall_ms;
    int64_t expires_wall_ms; /* the entry's wall clock + `remaining_ms`; 0 if the grant never expires */
    uint32_t attempt;        /* 1 …; 0 when the grant has no occurrence */
    bool is_revoking;        /* revoked, but its slot stays taken until its holder releases or its deadline passes */
    bool is_provisional;     /* unconfirmed: it lapses after `remaining_ms`, and gets `ttl_ms` once confirmed */
    bool lets_expire;        /* its holder will not release it; since feature version 8 */
    bool awaits_locks;       /* only in the outcome of a renewal to PHASE_REBOOTING: the host must not reboot yet */
    enum grant_phase phase;
    int64_t phase_wall_ms; /* when the phase began; 0 with PHASE_NONE */
    /* What the reboot waits for, if `awaits_locks` is set. Since feature version 7. */
    struct reboot_obstacle reboot_obstacle;
};
#define GRANT_ENDLESS_MS (UINT64_MAX / 2) /* longer than any TTL, and safe to add to a time */

static inline bool grant_is_endless(const struct grant_view *grant)
{
    return grant->ttl_ms == 0;
}

/* The policy of one schedule, with the schedule's last success. */
struct policy_view {
    struct slice schedule_id;
    struct policy policy;
    bool has_success;             /* a run has succeeded, even if it was reported late */
    int64_t last_success_wall_ms; /* when the newest successful run ended */
    /* The state time at which the schedule becomes overdue: `expected_every_ms` after its newest success or the
     * policy's creation, whichever is later, minus the cluster's downtime since then. UINT64_MAX: never. This field is
     * not sent between members. */
    uint64_t overdue_ms;
};

/* One kept run. While it runs, ended_wall_ms and duration_ms are 0 and outcome is RUN_RUNNING. */
struct run_view {
    struct slice schedule_id;
    struct slice holder;
    struct slice occurrence;
    struct slice actor;  /* who revoked it; absent if nobody did, or the table had no room for the text */
    struct slice reason; /* why it was revoked; absent if `actor` is */
    uint64_t token;
    uint64_t duration_ms; /* see run_duration_ms */
    int64_t acquired_wall_ms;
    int64_t ended_wall_ms;
    enum run_outcome outcome;
    int late_outcome; /* enum run_outcome or RUN_OUTCOME_NONE */
    uint32_t attempt;
    /* In the outcome of a revoke and in EVENT_REVOKED, the next two fields say what the command did to this run.
     * Elsewhere, and in a repeat, both are false. A revoke ends the run unless it was revoked before. It frees the slot
     * only if it is forced, or if the grant has no deadline. */
    bool is_newly_revoked;    /* this command ended the run */
    bool is_newly_freed;      /* this command freed the run's slot */
    bool has_lapsed;          /* set only in the event for a provisional grant that was not confirmed in time */
    bool is_unreported;       /* see run_is_unreported; since feature version 8 */
    bool has_outlived_lock;   /* `duration_ms` is an upper bound; since feature version 11 */
    struct run_report report; /* the details that its release reported, even if that came late */
};

struct group_view {
    struct slice name;
    uint32_t slots;
    uint64_t held;      /* live grants that take its slots; may exceed `slots` after that was lowered */
    uint64_t schedules; /* schedules whose policies or constraints name the group */
};

struct freeze_view {
    struct slice scope;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;       /* the requested duration */
    uint64_t remaining_ms; /* rounded down */
    int64_t created_wall_ms;
    int64_t expires_wall_ms; /* wall clock of the last entry + remaining_ms */
    /* This struct is also used for a drain, which has `is_drain` and the scope "*". A drain without an end has
     * `is_endless`, and a `remaining_ms` of LIMIT_FREEZE_MS. */
    bool is_drain;
    bool is_endless;
};

/* The job and the host that keep a firing from starting. */
struct blocker_view {
    struct slice job;     /* the halting job, the parent, or else the schedule's own job */
    struct slice host;    /* the halting host, or else the holder */
    struct slice message; /* a human-readable explanation */
    int64_t wall_ms;      /* the time of the refusal */
};

struct ack_view {
    struct slice job;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;
    int64_t created_wall_ms;
    int64_t expires_wall_ms;
};

/* The steps of a membership change, as events report them. */
enum member_step {
    MEMBER_JOINING,
    MEMBER_JOINED,
    MEMBER_LEAVING,
    MEMBER_REMOVED,
};
struct member_view {
    struct slice name;
    uint64_t id;
    enum member_step step;
};

/* What the response to an acquire says about its firing. All zero before feature version 4. */
struct acquire_notes {
    /* `attempts_left` is the number of allowed attempts minus those used, including a running one. It is set if the
     * acquire has an occurrence, and the code is DONE, LOCK_HELD or a delay (outcome_is_delay). */
    bool has_attempts_left;
    uint32_t attempts_left;
    bool is_same_occurrence; /* LOCK_HELD: the requested occurrence itself is running */
    bool is_retry_delay;     /* COOLING_DOWN: the retry delay is the cause; `min_hold_ms` ends no later */
    bool is_below_floor;     /* OCCURRENCE_DONE: the instant is not remembered, but is at or below the floor */
    bool is_ahead;           /* the occurrence lies more than LIMIT_AHEAD_MS after table_estimated_wall_ms */
    bool is_unplanned;       /* the occurrence is an instant that the timetable does not plan */
    /* The acquire had `is_standby`, but was not allowed to wait in the queue. The leader or the service sets this flag,
     * never the table. */
    bool is_surplus_standby;
    int64_t next_s;                      /* OUTSIDE_WINDOW: the next firing; 0 or FIRING_NEVER_S: none */
    enum declaration_status declaration; /* the result of declaring a timetable; also for PUT_TIMETABLE */
    const struct slice *conflicts;       /* with a declaration: the declarers that disagree; at most LIMIT_DECLARERS */
    size_t n_conflicts;
    /* Since feature version 5. */
    int64_t planned_s; /* if a trigger was granted: its `rerun_of_s`, or else its own time; otherwise 0 */
    bool is_rerun;
    /* Since feature version 7. */
    int64_t refused_wall_ms; /* OUTSIDE_WINDOW because of `start_within_ms`: the cluster's wall clock; otherwise 0 */
    uint64_t start_left_ms;  /* DONE: how much of `start_within_ms` is left; 0: unknown */
    /* Since feature version 11. */
    bool is_in_doubt; /* ATTEMPTS_EXHAUSTED: the cluster from before a restore may have run the occurrence */
};

/* The result of a command. `code` decides which other fields are set: the comment on a field names the codes for which
 * it is set. Slices and arrays point into the table, and are valid until its next change. In an outcome that was
 * decoded from a frame, they point into the frame's arena. */
struct outcome {
    enum outcome_code code;
    const char *field; /* a string literal: the invalid field for INVALID_FIELD; the limit, or NULL, for CAPACITY */
    bool repeated;     /* DONE: the command repeats an earlier one, and nothing changed */

    bool has_policy; /* DONE of PUT_SCHEDULE, and of DELETE_SCHEDULE with the deleted policy */
    struct policy_view policy;

    bool has_grant; /* DONE of acquire and renew */
    struct grant_view grant;

    /* Set for DONE of a release, unless it had no fencing token and found no grant. Also set for GRANT_ENDED,
     * LOCK_LOST, OCCURRENCE_DONE and ATTEMPTS_EXHAUSTED if the run is still kept. */
    bool has_run;
    struct run_view run;

    /* DONE of a revoke: the runs of the affected grants, in the order of their fencing tokens; possibly none. For a
     * stop, there are at most LIMIT_SLOTS, ordered by schedule. */
    const struct run_view *runs;
    size_t n_runs;

    /* LOCK_HELD: all live grants, with the one that ends first at [0]. Their metadata is omitted, to keep the response
     * small. LOCK_LOST: only the live grant that ends first, if there is one. Outcomes may share one array. */
    const struct grant_view *holders;
    size_t n_holders;

    /* Set for:
     * - GROUP_FULL. `holders` then has at most LIMIT_GROUP_HOLDERS of the group's grants, oldest first and without
     *   their metadata.
     * - The codes of outcome_awaits_turn, in the same way. `group` then describes the slots of the rolling job.
     * - DONE of PUT_GROUP and DELETE_GROUP, and GROUP_IN_USE.
     * - UNKNOWN_GROUP, with only the name. */
    bool has_group;
    struct group_view group;

    /* FROZEN: of the freezes that cover the schedule, the one that ends last. DRAINED: the drain. Also set for DONE of
     * a command that puts or deletes a freeze or a drain. */
    bool has_freeze;
    struct freeze_view freeze;

    struct blocker_view blocker; /* set for the codes of outcome_has_blocker */

    bool has_ack; /* DONE of PUT_ACK */
    struct ack_view ack;

    /* DONE of adding or removing a member, and of a transfer (with id 0 if it named no target). CHANGE_IN_PROGRESS: the
     * member that the pending change is about. */
    bool has_member;
    struct member_view member;

    /* DONE of a batch of renewals: one result per renewal, in order. Each is a refusal, or DONE with a grant that has
     * no metadata. */
    const struct outcome *results;
    size_t n_results;

    uint64_t remaining_ms; /* for the codes of outcome_is_delay: the time until the delay ends */
    /* For DONE, the number of things that the command has affected:
     * - A stop: the firings that it has ended.
     * - A resume: the schedules whose halt or failure it has cleared.
     * - A trigger of a rolling job: the schedules that got the trigger, or with `cover` those that don't need it.
     * - A purge: the participants that it has removed. */
    uint32_t n_affected;

    struct acquire_notes notes;
    struct fleet_notes fleet;
    /* Set for DONE of PUT_TIMETABLE and DELETE_TIMETABLE, also if nothing changed (`repeated`), and for
     * TIMETABLE_OUTDATED; otherwise NULL. */
    const struct timetable_view *timetable;
    bool is_timetable_gone;           /* DELETE_TIMETABLE removed the timetable; `timetable` shows its last state */
    const struct firing_view *firing; /* DONE of a trigger; else NULL */
    enum trigger_cover cover;         /* if set, no trigger was opened because of `firing`, and `repeated` is set too */

    /* The remaining fields are set for TTL_TOO_SHORT and TTL_TOO_LONG. */
    uint64_t minimum_ms;
    uint64_t maximum_ms;
    uint64_t estimate_ms;
    uint64_t margin_ms;
};

bool outcome_is_halt(enum outcome_code code);
bool outcome_is_of_parent(enum outcome_code code);
bool outcome_has_blocker(enum outcome_code code);
bool outcome_is_delay(enum outcome_code code);          /* the refusal ends at a known time */
bool outcome_awaits_turn(enum outcome_code code);       /* other participants of the rolling job go first */
bool outcome_may_be_waited_out(enum outcome_code code); /* an acquire with `wait_ms` may be queued instead of refused */
const char *outcome_code_name(enum outcome_code code);  /* "lock_held", "halted", … */
const char *run_outcome_name(enum run_outcome outcome); /* "running", "succeeded", … */
const char *member_step_name(enum member_step step);    /* "joining", … */
bool run_outcome_parse(struct slice name, enum run_outcome *outcome);
/* Whether the outcome has the parts that a response to this command needs. An outcome that this node has computed
 * always has them. A follower calls this function before it uses an outcome that the leader sent. */
bool outcome_answers(const struct outcome *outcome, const struct command *command);

#endif
