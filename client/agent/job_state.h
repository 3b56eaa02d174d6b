/* job_state: one job of the configuration as it lives in the agent: when it is due next, and what is under way of it. Decides
 * about starts; starts, logs and waits for nothing itself, and takes the time as it is given.
 *
 * A firing goes IDLE → WAITING → RUNNING → IDLE. It waits for its jitter, and after an attempt that found no service. At most
 * one is under way: one that comes while another waits takes its place, one that comes while another runs is skipped. */
#ifndef BATON_AGENT_JOB_STATE_H
#define BATON_AGENT_JOB_STATE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "agent/config.h"
#include "agent/outcome.h"
#include "lib/random.h"

enum {
    JOB_STATE_LATE_MS = 60000,          /* who comes so late, or less, is on time; beyond it a firing is missed */
    JOB_STATE_STEP_MS = 3 * 3600 * 1000 /* a change of the clock up to this makes nobody late */
};

struct moment {
    int64_t wall_ms;
    uint64_t boot_ms; /* CLOCK_BOOTTIME, which goes on while the machine sleeps, and which nobody sets */
    int64_t
        forward_ms; /* by how much the wall clock was set forward since the moment before; 0 beyond JOB_STATE_STEP_MS */
};

enum job_phase { JOB_STATE_IDLE, JOB_STATE_WAITING, JOB_STATE_RUNNING };

struct job_state {
    char *schedule;
    const struct config_job *job; /* borrowed; NULL: not in the configuration any more, and RUNNING */
    const char *holder;           /* borrowed; who draws the jitter */
    bool has_next;
    int64_t next_s;
    int64_t dealt_from_s; /* firings that followed one another, and were dealt with one by one, … */
    int64_t dealt_to_s;   /* … the last of them; 0: none yet */
    enum job_phase phase;
    int64_t firing_s;     /* WAITING, RUNNING: the planned instant, which is the occurrence */
    uint64_t start_at_ms; /* WAITING: until then, on CLOCK_BOOTTIME */
    unsigned in_vain;     /* attempts that found no service … */
    char why[512];        /* … and what the last of them said */
    bool lacks_service;   /* the last attempt was one of them */
    /* What the firing is asked for with, the same at each attempt: of one that got no answer the service may know more than we
     * do, and gives who repeats it the lock that it granted. An empty key: none was sent yet. */
    char key[RANDOM_KEY_BYTES];
    uint64_t ttl_ms;
    pid_t pid; /* RUNNING: `baton run` */
    char *status_file;

    uint64_t runs[RUN_KINDS];
    uint64_t skips[SKIP_KINDS];
    bool has_run;
    enum outcome_run last_run;
    uint64_t last_duration_ms;
    int64_t last_end_s;
    int64_t last_success_s; /* 0: none yet */
};

/* From the start, or with a timetable of its own: what is due begins a little before `now`, and with misfire: run a window
 * before it. */
void job_state_begin(struct job_state *job_state, const struct moment *now);
/* After a reload, or when the clock was set back far: what is due begins at `now`. */
void job_state_plan(struct job_state *job_state, const struct moment *now);
/* When the clock was set back by less: what it had been set forward over comes after all, what was dealt with doesn't come
 * again. */
void job_state_set_back(struct job_state *job_state, const struct moment *now);

enum job_state_step {
    JOB_STATE_NOTHING, /* until job_state_wake_ms is over */
    JOB_STATE_START,   /* start firing_s now, then call job_state_started or job_state_ended */
    JOB_STATE_SKIP,    /* `skip` says which firing, and why; ask again */
};

struct job_state_skip {
    enum outcome_skip reason;
    int64_t firing_s;
};

enum job_state_step job_state_next(struct job_state *job_state, const struct moment *now, struct job_state_skip *skip);

/* How long the lock lasts and how long to wait for it, for a start now; 0: not given. */
uint64_t job_state_ttl_ms(const struct job_state *job_state, const struct moment *now);
uint64_t job_state_wait_ms(const struct job_state *job_state, const struct moment *now);

/* Counts it. True: there was no service, and another attempt follows. */
bool job_state_ended(struct job_state *job_state, const struct outcome *outcome, const struct moment *now);

/* How long job_state_next has nothing to say unless something happens. */
uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now);

#endif
