/* job_state: one job of the configuration as it lives in the agent: when it is due next, its pending firings, and its counts.
 * It decides which firings this host takes up. It starts and logs nothing, and takes the time as it is given. */
#ifndef BATON_AGENT_JOB_STATE_H
#define BATON_AGENT_JOB_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "agent/pending.h"

enum {
    JOB_STATE_STEP_MS = 3 * 3600 * 1000, /* a change of the clock up to this makes nobody late */
    JOB_STATE_PENDING_MAX = 16,          /* firings that don't run; beyond it the oldest is dropped */
    JOB_STATE_TRIGGERS = 16,             /* twice as many as the service keeps open */
    JOB_STATE_TRIGGER_BYTES = 64,
};

struct job_state {
    char *schedule;
    const struct config_job *job; /* borrowed; NULL: it left the configuration, and only its processes remain */
    const char *holder;           /* borrowed; who draws the delay */
    struct config *former;        /* retained by reload.c: the owner of `job` while an edited line retires; else NULL */
    bool outlives_timetable;      /* it was removed with firings under way, whose requests may declare it again */

    /* The plan: `next_s` is the first firing after `after_s`, under the zone's rules that gave the two offsets. */
    int64_t early_ms; /* the plan runs so far behind this host's clock, which is early */
    bool has_next;
    int64_t next_s;
    int64_t after_s;
    int64_t next_offset_s;
    int64_t after_offset_s;
    int64_t excused_ms;   /* wall clock; until then a firing was not due, or the clock was set forward over it */
    int64_t dealt_from_s; /* firings that followed one another, and were dealt with one by one, … */
    int64_t dealt_to_s;   /* … the last of them; 0: none yet */

    /* Which past firings are this schedule's. */
    int64_t since_s;       /* those up to then may have run under another id; 0: none did */
    int64_t switched_s;    /* those up to then were this host's under the job's other schedule; see job_state_switch */
    int64_t new_until_s;   /* those up to then count only … */
    int64_t known_since_s; /* … if the cluster knew the id by then */
    int64_t changed_ms;    /* when expression or zone last changed in the service; 0: never */
    bool is_accepted;      /* the service has ever taken its declaration, or keeps none */
    bool is_declared;      /* the service has answered its declaration, if only with a refusal */
    bool was_ever_declared;
    uint64_t trusted_until_ms; /* CLOCK_BOOTTIME; until then no refusal has it declared again */

    struct pending *pendings; /* owned */
    unsigned recent_runs;     /* bit N: this host ran the firing N before the newest */
    unsigned recent_losses;   /* bit N: another host had it */
    char triggers[JOB_STATE_TRIGGERS][JOB_STATE_TRIGGER_BYTES]; /* a ring of those that were taken up */
    unsigned trigger_count;

    bool lacks_service; /* the last request got no answer … */
    char why[512];      /* … for this reason */
    bool cannot_start;  /* by the last check of obstacles.c */
    bool is_unlisted;   /* it did not fit into the heartbeat */
    bool has_timetable_warning;
    bool has_overlap_warning;

    uint64_t runs[RUN_KINDS];
    uint64_t skips[SKIP_KINDS];
    bool has_run;
    enum outcome_run last_run;
    uint64_t last_duration_ms;
    int64_t last_end_s;
    int64_t last_success_s; /* 0: none yet */
};

/* For a job that is new to this agent. Its latest firing is due if it is on time, or with misfire: run within its window. */
void job_state_begin(struct job_state *job_state, const struct moment *now);
/* After that, for a job that had another schedule here, because `hosts` or the holder has changed. Of the past firings, it only
 * takes over those that `previous` was still waiting for. That is NULL after a restart. */
void job_state_switch(struct job_state *job_state, struct job_state *previous, const struct moment *now);
/* After the timetable changed, or the clock was set back far: what is due begins at `now`. Pending firings stay. */
void job_state_plan(struct job_state *job_state, const struct moment *now);
/* The wall clock was set by `by_ms`. A firing that the step has skipped is still due, and none is due twice. */
void job_state_clock_set(struct job_state *job_state, int64_t by_ms, const struct moment *now);
/* This host's clock is `early_ms` ahead of the cluster's. Returns whether that changes the job's plan. */
bool job_state_follow_cluster(struct job_state *job_state, int64_t early_ms, const struct moment *now);
int job_state_compare(const void *one, const void *other); /* by schedule, for tsearch */
void job_state_close(struct job_state *job_state);         /* frees what it owns */

/* A firing that was not taken up. */
struct job_state_miss {
    char occurrence[32];
    enum outcome_skip reason;
    const char *text; /* details, or "" */
};

/* Makes what is due pending. True: it dropped and counted a firing instead; call it again. */
bool job_state_advance(struct job_state *job_state, const struct moment *now, struct job_state_miss *miss);

/* Cancels the firings of a job that was removed or has an error, and the oldest ones beyond JOB_STATE_PENDING_MAX. */
void job_state_cancel_surplus(struct job_state *job_state);

/* How long the pending firings may still keep their edited line in force; 0: no longer. */
uint64_t job_state_retirement_ms(const struct job_state *job_state, const struct moment *now);

/* Until its next firing, or the end of its retirement. */
uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now);

/* ---- what the service says ---- */

/* The declaration was answered. Catch-ups go on, unless they are older than the id, or than `changed_ms` by over a minute. */
void job_state_declared(struct job_state *job_state, int64_t changed_ms);

/* How far a firing has come that the ledger shows as open or running. */
enum job_state_progress {
    JOB_STATE_UNASKED,
    JOB_STATE_SERVICE_DOWN,
    JOB_STATE_REBOOTING, /* a planned reboot has kept a host from starting it */
    JOB_STATE_SKIPPED,
    JOB_STATE_PAUSED,  /* the job itself, not one in its `after` */
    JOB_STATE_BLOCKED, /* for all hosts, by its earlier run or cool-down */
    JOB_STATE_REFUSED, /* only drained hosts asked, or a condition was not met */
    JOB_STATE_WAITING, /* for a constraint or a limit */
    JOB_STATE_ATTEMPTED
};

/* Takes up a firing from before the agent's start, if an agent that had stayed up would still ask for it. */
void job_state_resume(struct job_state *job_state, int64_t planned_s, enum job_state_progress progress,
                      const struct moment *now);
/* Takes up a trigger, once. `planned_at_s` is the instant that the job is to work for. */
void job_state_trigger(struct job_state *job_state, const char *occurrence, int64_t planned_at_s, bool is_rerun,
                       const struct moment *now);

/* ---- what becomes of a firing ---- */

struct pending *job_state_find(const struct job_state *job_state, const char *occurrence); /* NULL: none */
int job_state_count(const struct job_state *job_state, bool (*matches)(const struct pending *pending));

/* Adds a copy of `model` for an attempt that is under way already. It replaces one that is waiting for the same firing. NULL: no
 * memory. */
struct pending *job_state_adopt(const struct pending *model);
void job_state_started(struct pending *pending);
void job_state_lost(struct job_state *job_state); /* another host has a firing */
/* The next firing is not delayed for this host's recent runs, unless another host has had one of the last 32. */
void job_state_drop_handicap(struct job_state *job_state);
void job_state_attempt_ended(struct pending *pending, const struct outcome *outcome, const struct moment *now);
/* Frees it. Without an attempt on this host it counts as skipped for `reason`. */
void job_state_finish(struct pending *pending, enum outcome_skip reason);

#endif
