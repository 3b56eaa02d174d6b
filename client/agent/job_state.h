/* job_state: the agent's runtime state of one job: when it is due next, its pending firings, and its counters.
 *
 * This module decides which firings this host takes up, that is, creates a `struct pending` for. It starts no process,
 * logs nothing, and gets the time from its caller.
 *
 * A `limit` caps how many commands run at once on this host. */
#ifndef BATON_AGENT_JOB_STATE_H
#define BATON_AGENT_JOB_STATE_H

#include <stdint.h>

#include "agent/pending.h"

enum {
    JOB_STATE_STEP_MS = 3 * 3600 * 1000, /* a forward step of the clock up to this size is not counted as lateness */
    JOB_STATE_PENDING_MAX = 16,          /* limit on a job's firings that are not running; the oldest are cancelled */
    JOB_STATE_TRIGGERS = 16,             /* remembered triggers: twice as many as the service keeps open */
    JOB_STATE_TRIGGER_BYTES = 64,
};

struct job_state {
    char *schedule;
    int index; /* its place in `agent->job_states`; for a removed job, any place behind the configured ones */
    const struct config_job *job; /* borrowed; NULL if the job was removed, and only its firings remain */
    const char *holder;           /* borrowed; this host's name, which seeds the random delay of its requests */
    /* The older configuration that owns `job` while the job *retires*, otherwise NULL. An edit gives a crontab line a
     * new id, and the old id retires: it only finishes the firings that were already due. reload.c retains this
     * configuration. */
    struct config *former;
    /* The job was removed while it had pending firings. Their lock requests may recreate its timetable in the service,
     * so the timetable is withdrawn again once they have ended. */
    bool outlives_timetable;

    /* The *plan*: `next_s` is the first firing after `after_s`. The two offsets are the time zone's UTC offsets at
     * those instants when the plan was made, so that a change of the zone's rules can be detected. */
    int64_t early_ms; /* how far this host's clock is ahead of the cluster's; the plan subtracts it */
    bool has_next;
    int64_t next_s;
    int64_t after_s;
    int64_t next_offset_s;
    int64_t after_offset_s;
    int64_t late_firing_s; /* the past firing that the first plan included (`job_state_begin`); 0: none */
    /* A wall-clock time before which no lateness is counted. It is set when a step of the clock or new time zone rules
     * make a firing due at once, so that the firing is not dropped as too late. */
    int64_t excused_ms;
    int64_t dealt_from_s; /* the first of the latest unbroken series of firings that the plan has handled */
    int64_t dealt_to_s;   /* the last of that series; 0: none yet */

    /* The next five fields decide whether a past firing belongs to this schedule id, and so may be caught up. */
    int64_t since_s;       /* firings up to this time may have run under another id; 0: none did */
    int64_t switched_s;    /* firings up to this time belonged to the job's previous schedule (`job_state_switch`) */
    int64_t new_until_s;   /* firings up to this time count only if they are not before `known_since_s` */
    int64_t known_since_s; /* since when the cluster has known this id */
    int64_t changed_ms;    /* when the cron expression or time zone last changed in the service; 0: never */
    bool is_accepted;      /* the service has accepted a declaration of the timetable */
    /* The wait for a response to the latest declaration is over: the service has accepted or refused it, or the agent
     * has given up waiting. */
    bool is_declared;
    bool knows_ledger; /* the ledger was read since the agent started, and since the job last missed a firing */
    /* If a refusal names a group or parent that the job doesn't have on this host, the agent declares the job again
     * (request.c). It does not do so another time before this instant, on CLOCK_BOOTTIME. */
    uint64_t trusted_until_ms;

    struct pending *pendings; /* owned; a list in order of planned time */
    unsigned recent_runs;     /* bit N is set if this host ran the Nth most recent firing, where 0 is the newest */
    unsigned recent_losses;   /* likewise, bit N is set if another host got that firing */
    char triggers[JOB_STATE_TRIGGERS][JOB_STATE_TRIGGER_BYTES]; /* ring of the triggers already taken up */
    unsigned trigger_count;

    bool lacks_service; /* the last request failed because the service was unavailable */
    char why[512];      /* the error message for `lacks_service` */
    bool cannot_start;  /* the last check in obstacles.c found that the job cannot start on this host */
    bool is_unlisted;   /* the job did not fit into the heartbeat's list of jobs */
    bool has_timetable_warning;

    uint64_t runs[RUN_KINDS];
    uint64_t skips[SKIP_KINDS];
    bool has_run;
    enum outcome_run last_run;
    uint64_t last_duration_ms;
    int64_t last_end_s;
    int64_t last_success_s; /* 0: none yet */
};

/* Makes the first plan for a job that is new to this agent. The job's latest past firing is still due if it is *on
 * time*, that is, late by no more than a minute plus the job's `jitter` and `wait` (or plus its `window`, if that is
 * shorter). With `misfire: run`, it is due for as long as its window is open. For a crontab line, a firing up to
 * `since_s` is not due. */
void job_state_begin(struct job_state *job_state, const struct moment *now);
/* Moves a job from its old schedule id to a new one, after its `hosts` key or this host's name has changed. Call it
 * after `job_state_begin`. Of the past firings, the new id takes over only those that the old id was still waiting to
 * start. `previous` is the old id's state, or NULL after a restart. */
void job_state_switch(struct job_state *job_state, struct job_state *previous, const struct moment *now);
/* Restarts the plan with the first firing after `now`, and keeps the pending firings. Used when the timetable has
 * changed, or the clock was set far back. */
void job_state_plan(struct job_state *job_state, const struct moment *now);
/* Adjusts the plan after the wall clock was stepped by `by_ms`. Firings that a forward step has jumped over come due,
 * though `job_state_advance` may drop them as missed. After a backward step of up to JOB_STATE_STEP_MS, the firings
 * just handled do not come due again. */
void job_state_clock_set(struct job_state *job_state, int64_t by_ms, const struct moment *now);
/* Corrects the plan for a host clock that is `early_ms` ahead of the cluster's. This applies only to rolling jobs and
 * jobs with a `window`. Returns whether the correction has changed. */
bool job_state_follow_cluster(struct job_state *job_state, int64_t early_ms, const struct moment *now);
int job_state_compare(const void *one, const void *other); /* orders by schedule id, for tsearch */
void job_state_close(struct job_state *job_state);         /* frees the contents, but not the struct */

/* A firing that came due, and that this host dropped without requesting the lock. */
struct job_state_miss {
    char occurrence[32];
    enum outcome_skip reason;
    const char *text;       /* details, or "" */
    bool predates_schedule; /* it never belonged to this schedule, and is not counted as skipped */
};

/* Creates pendings for the firings that have come due. When it drops a firing instead, for example as too late, it
 * describes the firing in `miss` and returns true. Call it until it returns false. */
bool job_state_advance(struct job_state *job_state, const struct moment *now, struct job_state_miss *miss);

/* Cancels all firings of a job that was removed or has an error. For any other job, cancels the oldest waiting firings
 * beyond JOB_STATE_PENDING_MAX. */
void job_state_cancel_surplus(struct job_state *job_state);

/* Returns how much longer the old id of an edited crontab line may stay active for its pending firings (see `former`).
 * 0 means that it is to be removed. */
uint64_t job_state_retirement_ms(const struct job_state *job_state, const struct moment *now);

/* Returns the time until the job's next firing, or for a retiring job until its removal. UINT64_MAX: never. */
uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now);

/* ---- notices from the service ---- */

/* Call when the wait for the response to the job's declaration is over. Releases the firings that were held back for
 * that response (`is_catch_up`). A held firing with `may_predate_schedule` is removed instead in two cases:
 * - It was planned over a minute before `changed_ms`, the timetable's last change.
 * - Or it was planned no later than `new_until_s`, and before the cluster knew the schedule id.
 * After a removal, it describes the firing in `miss` and returns true. Call it until it returns false. */
bool job_state_declared(struct job_state *job_state, int64_t changed_ms, struct job_state_miss *miss);

/* The progress of a firing that the ledger shows as open or running. */
enum job_state_progress {
    JOB_STATE_UNASKED,
    JOB_STATE_SERVICE_DOWN,
    JOB_STATE_REBOOTING, /* a planned reboot has kept a host from starting it */
    JOB_STATE_SKIPPED,
    JOB_STATE_PAUSED,  /* the job itself is paused, as opposed to a job in its `after` */
    JOB_STATE_BLOCKED, /* blocked on all hosts by the job's earlier run or cool-down */
    JOB_STATE_REFUSED, /* only drained hosts requested it, or a condition was not met */
    JOB_STATE_WAITING, /* waiting for a constraint, such as a group or a parent job, or for a `limit` */
    JOB_STATE_ATTEMPTED
};

/* Takes up a past firing that the service reports as still open, typically after the agent's start. It does so only if
 * an agent that had been running all along would still be requesting the lock. Adds no firing that the plan has already
 * handled, or that belongs to the job's previous schedule id. */
void job_state_resume(struct job_state *job_state, int64_t planned_s, enum job_state_progress progress,
                      const struct moment *now);
/* Creates a pending for a trigger, unless the trigger has one already or is remembered in `triggers`. `planned_at_s`
 * becomes the command's BATON_PLANNED_AT. */
void job_state_trigger(struct job_state *job_state, const char *occurrence, int64_t planned_at_s, bool is_rerun,
                       const struct moment *now);

/* ---- the progress and end of a firing ---- */

struct pending *job_state_find(const struct job_state *job_state, const char *occurrence); /* NULL if not found */
int job_state_count(const struct job_state *job_state, bool (*matches)(const struct pending *pending));

/* Adds a copy of `model` as the pending of an attempt that is already under way, such as a resumed turn. Cancels an
 * existing pending for the same firing. Returns NULL without memory. */
struct pending *job_state_adopt(const struct pending *model);
void job_state_started(struct pending *pending);
void job_state_lost(struct job_state *job_state); /* records that another host got the newest firing */
/* Clears `recent_runs`, so that this host's recent runs don't lengthen the delay before its next lock request. Does
 * nothing if another host got one of the job's last 32 firings. */
void job_state_drop_handicap(struct job_state *job_state);
void job_state_attempt_ended(struct pending *pending, const struct outcome *outcome, const struct moment *now);
/* Removes and frees `pending`. Counts it as skipped for `reason`, unless `is_accounted` is set. */
void job_state_finish(struct pending *pending, enum outcome_skip reason);

#endif
