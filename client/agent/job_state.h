/* job_state: one job of the configuration as it lives in the agent: when it is due next, and its firings that are under way.
 * It decides what starts and what is dropped. It starts and logs nothing itself, and takes the time as it is given.
 *
 * Firings are independent of each other: one that stands by or runs never keeps the next one from being asked for. */
#ifndef BATON_AGENT_JOB_STATE_H
#define BATON_AGENT_JOB_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "agent/config/config.h"
#include "agent/firing.h"
#include "agent/outcome.h"

enum {
    JOB_STATE_LATE_MS = 60000,           /* a firing is on time for so long after its jitter and wait */
    JOB_STATE_STEP_MS = 3 * 3600 * 1000, /* a change of the clock up to this makes nobody late */
    JOB_STATE_PENDING_MAX = 16,          /* firings that don't run; beyond it the oldest is dropped */
    JOB_STATE_TRIGGERS = 16,             /* twice as many as the service keeps open */
};

struct moment {
    int64_t wall_ms;
    uint64_t boot_ms; /* CLOCK_BOOTTIME, which goes on while the machine sleeps, and which nobody sets */
    int64_t
        forward_ms; /* by how much the wall clock was set forward since the moment before; 0 beyond JOB_STATE_STEP_MS */
};

struct job_state {
    char *schedule;
    const struct config_job *job; /* borrowed; NULL: it left the configuration, and only its processes remain */
    const char *holder;           /* borrowed; who draws the delay */
    struct config *former;        /* retained by reload.c: the owner of `job` while an edited line retires; else NULL */
    int64_t since_s;              /* firings up to then may have run under another id; 0: none did */
    bool outlives_timetable;      /* it was removed with firings under way, whose requests may declare it again */
    bool has_next;
    int64_t next_s;
    int64_t dealt_from_s;   /* firings that followed one another, and were dealt with one by one, … */
    int64_t dealt_to_s;     /* … the last of them; 0: none yet */
    struct firing *firings; /* owned; oldest first */
    bool is_declared;       /* the service has answered its declaration, if only with a refusal */
    unsigned recent_runs;   /* bit N: this host ran the firing N before the newest */
    unsigned recent_losses; /* bit N: another host had it */
    char triggers[JOB_STATE_TRIGGERS][FIRING_NAME_BYTES]; /* a ring of those that were taken up */
    unsigned trigger_count;

    bool lacks_service; /* the last request got no answer … */
    char why[512];      /* … for this reason */
    bool has_timetable_warning;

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
/* After the timetable changed, or the clock was set back far: what is due begins at `now`. Firings under way stay. */
void job_state_plan(struct job_state *job_state, const struct moment *now);
/* When the clock was set back by less: what it had been set forward over comes after all, what was dealt with doesn't come
 * again. */
void job_state_set_back(struct job_state *job_state, const struct moment *now);
void job_state_close(struct job_state *job_state); /* frees what it owns */

enum job_state_step {
    JOB_STATE_NOTHING, /* until job_state_wake_ms is over */
    JOB_STATE_START,   /* give `firing` a child and its phase, or finish it; ask again */
    JOB_STATE_SKIP,    /* `occurrence` was dropped and counted; ask again */
};

struct job_state_action {
    struct firing *firing;
    char occurrence[FIRING_NAME_BYTES];
    enum outcome_skip reason;
    const char *text; /* details, or "" */
};

enum job_state_step job_state_next(struct job_state *job_state, const struct moment *now,
                                   struct job_state_action *action);

/* How long the firings under way may still keep their edited line in force; 0: no longer. */
uint64_t job_state_retirement_ms(const struct job_state *job_state, const struct moment *now);

/* How long job_state_next has nothing to say unless something happens. */
uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now);

/* ---- what the service says ---- */

/* The declaration was answered. Held firings go on, but for those more than a minute before `changed_ms`, the wall-clock time
 * at which expression or zone last changed (INT64_MIN: never). */
void job_state_declared(struct job_state *job_state, int64_t changed_ms);

/* How far a firing has come that the ledger shows as open or running. */
enum job_state_progress { JOB_STATE_UNASKED, JOB_STATE_SERVICE_DOWN, JOB_STATE_REFUSED, JOB_STATE_ATTEMPTED };

/* Takes up a firing from before the agent's start, if an agent that had stayed up would still ask for it. */
void job_state_resume(struct job_state *job_state, int64_t planned_s, enum job_state_progress progress,
                      const struct moment *now);
/* Takes up a trigger, once. */
void job_state_trigger(struct job_state *job_state, const char *occurrence, const struct moment *now);

/* ---- what becomes of a firing ---- */

struct firing *job_state_find(const struct job_state *job_state, const char *occurrence); /* NULL: none */
int job_state_count(const struct job_state *job_state, enum firing_phase phase);

void job_state_started(struct job_state *job_state, struct firing *firing);
void job_state_lost(struct job_state *job_state); /* another host has a firing */
/* The next firing is not delayed for this host's recent runs, unless another host has had one of the last 32. */
void job_state_drop_handicap(struct job_state *job_state);
void job_state_attempt_ended(struct job_state *job_state, struct firing *firing, const struct outcome *outcome,
                             const struct moment *now);
/* Its process ended too early. True: another one follows, after a growing pause if `is_error`. False: it is too late. */
bool job_state_restart(struct job_state *job_state, struct firing *firing, bool is_error, const struct moment *now);
/* Frees it. Without an attempt on this host it counts as skipped for `reason`. */
void job_state_finish(struct job_state *job_state, struct firing *firing, enum outcome_skip reason);

#endif
