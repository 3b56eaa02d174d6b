/* acquire: the working state of one acquire, shared by the files acquire*.c. Private to core.
 *
 * acquire_decide (acquire_checks.c) runs the checks and records the decision in a struct acquisition. apply_acquire
 * (acquire.c) then stores the grant and fills the outcome. The leader's previews (acquire_preview.c) run the same
 * checks and store nothing. */
#ifndef BATON_CORE_COMMANDS_ACQUIRE_H
#define BATON_CORE_COMMANDS_ACQUIRE_H

#include "core/ledger/settle.h"
#include "core/rolling/stages.h"
#include "core/store/table.h"

/* The trigger that the acquire's occurrence names. All zero: it names none. */
struct asked_trigger {
    int64_t planned_s; /* for a rerun the original firing's instant, and otherwise `triggered_s` */
    int64_t triggered_s;
    uint64_t number;
    bool is_rerun;
    bool is_forced;
    bool is_solo;
};

/* The caller sets the first four fields, and acquire_decide fills the rest. Fields of checks that were not reached
 * stay zero. A name in capitals beside a field is the outcome code with which that field is set. */
struct acquisition {
    struct lock_table *table;
    const struct acquire_command *command;
    /* If set, the acquire is decided as if the command's constraints had been stored. The draft must not be stored
     * then. */
    bool is_preview;
    /* The host may not run a firing that only its own declaration has (`is_outdated` in struct declared). A preview
     * finds that out itself. */
    bool is_outdated;

    /* The decision. DONE is a new grant, unless `repeated` is set. */
    enum outcome_code code;
    bool repeated;
    const char *field; /* INVALID_FIELD */
    /* The run that the outcome shows: that of the idempotency key, or the occurrence's newest. NULL: none is kept. */
    const struct run_image *run;
    const struct table_freeze *freeze; /* FROZEN */
    const struct planned_pause *pause; /* FROZEN by a planned pause that has not begun, so `freeze` is NULL */
    const struct table_drain *drain;   /* DRAINED */
    struct slice blocking_job;         /* this and the next: as in struct blocker_view */
    struct slice blocking_host;
    enum turn_pause turn_pause; /* TURN_PAUSE */
    bool restates;              /* in a preview: the request's constraints are invalid, or would change the state */
    uint64_t minimum_ms;        /* TTL_TOO_SHORT, TTL_TOO_LONG */
    uint64_t remaining_ms;      /* if outcome_is_delay(code): the time until the refusal ends */
    bool is_overlap_skip;       /* LOCK_HELD */
    bool is_retry_delay;        /* COOLING_DOWN */
    bool is_below_floor;        /* OCCURRENCE_DONE */
    bool is_in_doubt;           /* ATTEMPTS_EXHAUSTED */
    bool is_too_early;          /* OUTSIDE_WINDOW: the requested instant is far in the future */
    int64_t next_s;             /* OUTSIDE_WINDOW */
    int64_t refused_wall_ms;    /* this and the next: as in struct acquire_notes */
    uint64_t start_left_ms;

    const struct policy *policy; /* points to `stored_policy`, or to a default */
    struct policy stored_policy;
    struct constraints in_force; /* the constraints in force; a group in the policy replaces theirs */
    bool has_two_groups;
    struct asked_trigger trigger;
    struct turn turn;
    bool is_retry;       /* a failed host tries again, while its job is halted or by a trigger for it alone */
    bool has_new_report; /* the draft holds a new stage report from this request */
    struct stage_hold hold;
    const struct table_group *group; /* the group in force; NULL: none */
    struct table_handle *handle;     /* NULL: the table doesn't have this schedule */
    struct schedule_draft *draft;
    struct digest128 fingerprint;
    uint64_t estimate_ms;
    uint64_t added_estimate_ms; /* as in struct grant_image */
    uint64_t ttl_ms;
    struct occurrence_key key;         /* the occurrence, named by the client or the service; no name: there is none */
    char name[FIRING_NAME_BYTES];      /* storage for the key's name if the client didn't send that name */
    struct occurrence_history history; /* points into the draft */
};

/* Sets the refusal and returns true, so that a check can end with `return refuse(...)`. */
static inline bool refuse(struct acquisition *acquisition, enum outcome_code code)
{
    acquisition->code = code;
    return true;
}

/* Sets the refusal if `is_refused`, and returns `is_refused`. */
static inline bool refuse_if(bool is_refused, struct acquisition *acquisition, enum outcome_code code)
{
    if (is_refused) {
        acquisition->code = code;
    }
    return is_refused;
}

/* ---- acquire_checks.c ---- */

/* Whether all fields that the table stores are within their limits and fit together. */
bool acquire_is_well_formed(const struct acquire_command *command);

/* Runs the checks and sets `code`. It unpacks the schedule into the table's draft, and changes no stored state. */
void acquire_decide(struct acquisition *acquisition, bool no_growth);
bool acquire_refuses_slot(struct acquisition *acquisition);
/* Returns how many grants the schedule may have, for this request. That is the policy's `slots`, or LIMIT_SLOTS if the
 * default policy applies and this request and every live grant have `may_overlap`. */
uint32_t acquire_count_own_slots(const struct acquisition *acquisition);
/* The first step of acquire_decide: opens the draft, and finds the policy and the constraints in force. The command
 * needs only a schedule id. */
void acquire_open(struct acquisition *acquisition);

/* ---- acquire.c: the steps that previews share with apply ---- */

/* Returns the acquire's declaration and constraints as a PUT of a timetable. */
struct put_timetable_command acquire_as_put(const struct acquire_command *command);
bool acquire_declares_as_admin(const struct acquire_command *command); /* the command must have a declaration */
struct acquire_notes acquire_notes_of(const struct acquisition *acquisition);
/* Fills the outcome of a refusal or a repeat. */
void acquire_show(struct acquisition *acquisition, struct outcome *outcome);

/* What a request has recorded in the draft, whether or not it is granted: an occurrence that the timetable doesn't
 * plan, the reason for a refusal, or a stage report. If any field is set, the draft must be stored. */
struct traces {
    bool is_mismatch;
    bool is_refusal;
    bool is_report;
};
struct traces acquire_leave_traces(const struct acquisition *acquisition);

/* ---- acquire_firing.c: checks, which return true if they refuse ---- */

/* Sets `trigger` if the occurrence names one. */
void acquire_find_trigger(struct acquisition *acquisition, struct slice occurrence);
/* Sets `key`. Returns true if the request can't have that occurrence. */
bool acquire_refuses_firing(struct acquisition *acquisition);
bool acquire_refuses_rerun(struct acquisition *acquisition);
bool acquire_refuses_time(struct acquisition *acquisition);
bool acquire_refuses_replaced_firing(struct acquisition *acquisition);
bool acquire_refuses_skipped_turn(struct acquisition *acquisition);
bool acquire_refuses_freeze(struct acquisition *acquisition);
bool acquire_refuses_overlap(struct acquisition *acquisition);
bool acquire_refuses_planned_expiry(struct acquisition *acquisition);
uint64_t acquire_retry_delay_end_ms(const struct acquisition *acquisition); /* 0: no attempt has to wait */

/* ---- acquire_constraints.c: checks, which return true if they refuse ---- */

struct constraints acquire_own_constraints(struct acquisition *acquisition);
bool acquire_refuses_drain(struct acquisition *acquisition);
bool acquire_refuses_other_host(struct acquisition *acquisition);
/* Refuses with `code` if `applies`, and names the request's own job and holder as the blocker. */
bool acquire_refuses_request(struct acquisition *acquisition, bool applies, enum outcome_code code);
bool acquire_refuses_halt(struct acquisition *acquisition);
bool acquire_refuses_parents(struct acquisition *acquisition);
bool acquire_refuses_shared_slots(struct acquisition *acquisition);

/* ---- acquire_turn.c: checks of a participant's turn, which return true if they refuse ---- */

/* Sets `turn` and `is_retry`. Call it once the occurrence is known. */
void acquire_find_turn(struct acquisition *acquisition);
bool acquire_refuses_rebooting_host(struct acquisition *acquisition);
void acquire_keep_first_stage(struct acquisition *acquisition);
bool acquire_refuses_stage_report(struct acquisition *acquisition);
bool acquire_refuses_stage(struct acquisition *acquisition);
bool acquire_refuses_rollout(struct acquisition *acquisition);
bool acquire_refuses_order(struct acquisition *acquisition);
uint64_t acquire_rank(const struct acquisition *acquisition); /* see `rank` in struct probe */

/* ---- acquire_constraints.c: parents, free slots and details of refusals ---- */

/* Fills `query`, or returns false if the acquire has no parents. */
bool acquire_find_parents(const struct acquisition *acquisition, struct parent_query *query);
/* Count the free slots of the rolling job, of a group, or the smaller of both ("shared"). UINT64_MAX: the acquire has
 * no job or group that limits it. */
uint64_t acquire_count_shared_slots(const struct acquisition *acquisition);
uint64_t acquire_count_job_slots(const struct acquisition *acquisition);
uint64_t acquire_count_group_slots(const struct lock_table *table, struct slice group);
/* Requires outcome_has_blocker(acquisition->code). */
struct blocker_view acquire_blocker_view(const struct acquisition *acquisition);
void acquire_show_full_job(const struct acquisition *acquisition, struct outcome *outcome);

#endif
