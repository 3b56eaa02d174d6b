/* audit_private: what the files of the audit share. audit.c keeps the account of what is asked, audit_state.c holds what
 * nodes do and show against the model of the contract, audit_answer.c what clients are told; audit_belief.c knows who may
 * believe in real time that he has a lock, audit_living.c what must happen soon, audit_firings.c what really ran,
 * audit_ledger.c which firings need a record, and audit_hosts.c which agents live. */
#ifndef BATON_SIM_AUDIT_PRIVATE_H
#define BATON_SIM_AUDIT_PRIVATE_H

#include <inttypes.h>

#include "audit.h"
#include "contract_core_private.h"
#include "contract_shown.h"
#include "jobs.h"

#define AUDIT_CLOCK_ERROR_MS 3000 /* the tolerance between voters, and the error of a correct clock */

/* A renewal whose answer nobody has heard. It may take effect at any time from when it was asked for, and under rules before 4 it
 * may set an earlier deadline than the one that the holder knows. */
struct unheard {
    uint64_t asked_ns;
    uint64_t from_ns; /* an effect before this was overtaken by that of a later renewal */
    uint64_t ttl_ms;
};

/* What is known in real time of one token that was given out. */
struct grant {
    uint64_t token;
    char schedule[CONTRACT_TEXT];
    char group[CONTRACT_TEXT];
    char holder[CONTRACT_TEXT];
    uint64_t granted_ttl_ms;
    uint64_t ttl_ms;         /* of the grant or the renewal that set the deadline */
    uint64_t deadline_ms;    /* in cluster time */
    bool may_be_shortened;   /* granted under rules before 4 */
    uint64_t set_ns;         /* before which the deadline can't have been set */
    uint64_t belief_ns;      /* until then its holder may believe that it has the slot */
    size_t belief_by;        /* … by the application with this number: what was applied before doesn't change it */
    bool given_back;         /* its holder has sent a release */
    bool declared_dead;      /* somebody has stated that its job is dead */
    struct unheard *unheard; /* renewals */
    size_t n_unheard;
    size_t unheard_capacity;
};

struct due {
    int64_t planned_s;
    int64_t window_ms; /* at most */
};

/* What is known of a job from the commands that were applied. */
struct followed_job {
    const struct job *job;
    struct job_timetable timetable; /* in force; none has a period of 0 */
    int64_t next_s;                 /* its cursor */
    int64_t longest_window_ms;      /* so far */
    int64_t ticked_wall_ms;         /* of the last tick */
    int64_t closed_wall_ms;         /* … before the current entry */
    struct due *due;
    size_t n_due;
    size_t due_capacity;
    size_t n_uncounted; /* misses that a range spans but no longer counts */
    bool may_add;       /* the current entry may have made a record that no tick will open */
    bool may_drop;      /* … or has changed the expression */
    bool is_trimmed;    /* its ledger has been full */
};

/* What happened to one firing, over all its grants. */
struct truth {
    uint32_t allowed;   /* the most attempts that were in force at one of them */
    uint32_t confirmed; /* and not abandoned: those that may have started */
    uint32_t started;
    uint32_t succeeded;
    uint32_t failed;
    bool is_closed; /* the service has recorded a success */
};

/* One grant of a firing of a job. */
struct attempt {
    const struct followed_job *job;
    uint32_t allowed; /* attempts, at its grant */
    uint64_t token;
    uint64_t granted_ms;
    char occurrence[CONTRACT_TEXT];
    bool is_confirmed; /* as the service knows it, like the next two */
    bool is_abandoned;
    bool has_closed;  /* its success was recorded */
    bool has_started; /* in truth, like its result */
    enum contract_result result;
};

struct followed_agent {       /* in real time */
    uint64_t sent_ns;         /* its last heartbeat */
    uint64_t acknowledged_ns; /* when the last one that was acknowledged was sent */
    uint64_t ended_ns;        /* its last process */
    uint64_t down_index;      /* of the entry that last marked it as down */
    char jobs[CONTRACT_TEXT]; /* by the log, while it is up there; else "" */
};

struct followed_drain {
    char holder[CONTRACT_TEXT]; /* "": this place is free */
    uint64_t until_ms;          /* in cluster time */
    int64_t until_wall_ms;      /* the agreed wall clock may end it from then on */
};

struct ask {
    struct contract_command command;
    uint64_t fingerprint;
    uint64_t attempts;
    uint64_t applications;
    uint64_t first_ns;
    bool waits;              /* refusals that can be waited out aren't counted as applications */
    bool repeats;            /* see audit_allow_repeats */
    bool is_settled;         /* see audit_script_settled */
    size_t last_application; /* its number, 0: none */
    size_t last_refusal;     /* without an entry; likewise */
};

struct application { /* of an ask; they are numbered from 1 */
    uint64_t index;
    uint64_t fingerprint; /* of its outcome */
    bool answered;
    size_t previous; /* 0: none */
};

struct unlogged_refusal { /* of an ask; they are numbered from 1 */
    uint64_t index;       /* of the table that it came from */
    uint64_t at_ns;
    uint64_t fingerprint;
    size_t previous; /* 0: none */
};

struct point { /* one index */
    bool known;
    struct digest128 digest; /* of the state */
    uint64_t commands;       /* fingerprint of what was applied and what came out of it; 0: not heard */
    struct audit_content content;
};

struct hearing { /* the entry that some node is at */
    const struct lock_table *table;
    uint64_t index;
    uint64_t fingerprint;
    int64_t wall_ms;
    uint64_t now_ms; /* state time; only of the first */
    bool is_first;   /* nobody has applied it before */
};

struct audit {
    struct sim_world *world;
    struct counts *counts;
    struct rng rng; /* of what is looked at */
    struct contract_model *model;
    struct contract_promise *promise; /* NULL: it is no rolling run */
    uint64_t next_member_id;          /* the model knows no members */
    uint32_t rules_in_force;
    uint32_t rules_version; /* that fingerprints are made with, whatever build the node has that runs */

    struct ask *asks;
    size_t n_asks;
    size_t asks_capacity;
    uint64_t *buckets; /* 1 + ask, by fingerprint; 0: free */
    size_t n_buckets;
    struct application *applications;
    size_t n_applications;
    size_t applications_capacity;
    struct unlogged_refusal *refusals;
    size_t n_refusals;
    size_t refusals_capacity;
    struct grant *grants; /* tokens ascend */
    size_t n_grants;
    size_t grants_capacity;
    struct attempt *attempts; /* tokens ascend */
    size_t n_attempts;
    size_t attempts_capacity;
    struct followed_job jobs[JOBS];
    struct followed_agent agents[PROCESSES];
    struct followed_drain drains[CONTRACT_DRAINS];
    uint64_t host_written_ns; /* when a command about any agent was last applied */
    uint64_t disagreed_ns;    /* when the cluster last had no agreed time */
    uint64_t turn_kept_ns;    /* when a waiter last had to leave its turn to a member that had not asked */
    uint64_t leader_index;    /* of the first entry of the newest leader */
    uint64_t leader_ms;       /* … and its cluster time */
    bool clocks_are_sound;
    int64_t agreed_wall_ms; /* of the newest entry that had one */

    struct hearing hearing;
    struct point *points; /* by index */
    size_t points_capacity;
    uint64_t index;
    uint64_t floor;
    uint64_t *leaders; /* by term: 1 + what identifies the node */
    size_t n_terms;
    bool capacity_allowed;

    uint64_t moved_ns; /* when the model's time was moved last */
    uint64_t lives_ns; /* since when a leader has lived undisturbed; 0: none does */

    char touched[CONTRACT_TEXT]; /* the schedule of the last command */
    struct buffer encoded;
    struct contract_text told;
    struct contract_text expected; /* by the model */
    struct contract_text found;
};

/* ---- audit.c ---- */

/* Makes room for element `n`; what is new is zero. */
void *audit_grow(void *base, size_t n, size_t *capacity, size_t size);
uint64_t audit_fingerprint_command(struct audit *audit, const struct command *command);
/* NULL: nobody has asked for it. */
struct ask *audit_find_ask(struct audit *audit, uint64_t fingerprint);
bool audit_may_be_waited_out(const char *code);
/* The command as a person would write it; valid until the next one. */
const char *audit_tell(struct audit *audit, const struct ask *ask);

/* ---- audit_count.c ---- */

/* Of each command that the first node applies, and of each renewal of a batch. */
void audit_count_answer(struct audit *audit, const struct contract_command *command,
                        const struct contract_answer *answer);
/* With or without a log entry. */
void audit_count_refusal(struct counts *counts, const char *code, bool is_below_floor);

/* ---- audit_firings.c: of the first node to apply an index ---- */

void audit_check_wall_clock(struct audit *audit, const struct apply_context *context);
void audit_follow_jobs(struct audit *audit, const struct command *command, const struct outcome *outcome);
struct truth audit_truth_of(const struct audit *audit, const struct followed_job *job, struct slice occurrence);

/* ---- audit_ledger.c: likewise ---- */

void audit_hear_tick(struct audit *audit, struct followed_job *job, const struct tick_command *tick);
/* It was put in force. */
void audit_hear_declaration(struct audit *audit, struct followed_job *job, const struct declaration *declaration,
                            const struct firing_facts *facts);
void audit_hear_deletion(struct audit *audit, struct followed_job *job, bool is_withdrawal);
void audit_hear_request(struct followed_job *job, const struct firing_facts *facts);
/* After each entry. */
void audit_follow_ledgers(struct audit *audit, struct lock_table *table);
/* `table` has the newest index, and the cluster is at rest. */
void audit_check_ledgers(struct audit *audit, struct lock_table *table);

/* ---- audit_hosts.c ---- */

void audit_heartbeat_sent(struct audit *audit, const struct contract_command *heartbeat);
/* `index` is that of the table that the answer came from. */
void audit_heartbeat_answered(struct audit *audit, const struct audit_answer *answer, uint64_t index);
/* Of the first node to apply an index, after the model has applied the command. */
void audit_end_drains_by_wall(struct audit *audit, int64_t agreed_wall_ms);
void audit_follow_hosts(struct audit *audit, const struct contract_command *command, const struct outcome *outcome);
/* A leader has served undisturbed since `healthy_ns`. */
void audit_watch_hosts(struct audit *audit, uint64_t healthy_ns);

/* ---- audit_rolling.c ---- */

/* Of the first node to apply an index, after the model has applied the command. */
void audit_follow_rolling(struct audit *audit, const struct contract_command *command, const struct outcome *outcome);
bool audit_is_same_job(const char *a, const char *b); /* by the names of two schedules */
struct contract_parent_facts audit_parent_facts(const struct parent_facts *facts, const struct outcome *outcome);

/* ---- audit_script.c ---- */

/* Call this for each requested command that the first node applies. */
void audit_check_late_grant(struct audit *audit, const struct ask *ask, const struct outcome *outcome);

/* ---- audit_belief.c ---- */

/* NULL: there is none. */
struct grant *audit_find_grant(struct audit *audit, uint64_t token);
void audit_believe_asked(struct audit *audit, const struct contract_command *command);
/* What came of the renewals that were sent at `asked_ns` is known. */
void audit_believe_settled(struct audit *audit, const struct contract_command *command, uint64_t asked_ns);
void audit_believe_heard(struct audit *audit, const struct audit_answer *answer, size_t application);
/* What the first node did: a command with this answer, by the model, or a lock's end. */
void audit_believe_applied(struct audit *audit, const struct ask *ask, const struct contract_answer *answer);
void audit_believe_expired(struct audit *audit, uint64_t token);

#endif
