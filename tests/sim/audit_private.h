/* audit_private: state shared by the audit's files.
 * - audit.c records the requests.
 * - audit_state.c compares the nodes with the reference model and with each other.
 * - audit_answer.c checks the responses.
 * - audit_belief.c checks mutual exclusion in real time.
 * - audit_living.c checks liveness.
 * - audit_firings.c and audit_ledger.c compare grants and ledgers with what really ran.
 * - audit_hosts.c checks heartbeats and drains. */
#ifndef BATON_SIM_AUDIT_PRIVATE_H
#define BATON_SIM_AUDIT_PRIVATE_H

#include <inttypes.h>

#include "audit.h"
#include "contract_core_private.h"
#include "contract_shown.h"
#include "jobs.h"

#define AUDIT_CLOCK_ERROR_MS 3000 /* the tolerance between voters, and the error of a correct clock */

/* A renewal whose response the client has not received. It may take effect at any time after it was sent. */
struct unheard {
    uint64_t asked_ns;
    uint64_t from_ns; /* the earliest time at which its effect can still matter */
};

/* What the audit knows about one grant. Times in nanoseconds are real time. */
struct grant {
    uint64_t token;
    char schedule[CONTRACT_TEXT];
    char group[CONTRACT_TEXT];
    char holder[CONTRACT_TEXT];
    uint64_t ttl_ms;         /* of the grant or the renewal that set the deadline */
    uint64_t deadline_ms;    /* in cluster time */
    uint64_t set_ns;         /* the earliest time at which the deadline can have been set */
    uint64_t belief_ns;      /* until then its holder may believe that it has the slot */
    size_t belief_by;        /* the application that set belief_ns; older ones don't change it */
    bool given_back;         /* its holder has sent a release */
    bool declared_dead;      /* a forced revocation has freed its slot */
    struct unheard *unheard; /* renewals without a response */
    size_t n_unheard;
    size_t unheard_capacity;
};

struct due {
    int64_t planned_s;
    int64_t window_ms; /* an upper bound of the firing's window */
};

/* What is known of a job from the commands that were applied. */
struct followed_job {
    const struct job *job;
    struct job_timetable timetable; /* the one in force; period_s is 0 if there is none */
    int64_t next_s;                 /* its cursor */
    int64_t longest_window_ms;      /* of all its timetables so far */
    int64_t ticked_wall_ms;         /* of the last tick */
    int64_t closed_wall_ms;         /* ticked_wall_ms before the current entry */
    struct due *due;
    size_t n_due;
    size_t due_capacity;
    size_t n_uncounted; /* misses that a range spans but no longer counts */
    bool may_add;       /* the current entry may have made a record that no tick will open */
    bool may_drop;      /* the current entry changed the period or deleted the timetable */
    bool is_trimmed;    /* its ledger has been full */
};

/* What happened to one firing, over all its grants. */
struct truth {
    uint32_t allowed;   /* the highest max_attempts in force at any of the grants */
    uint32_t confirmed; /* grants that were confirmed and not abandoned */
    uint32_t started;
    uint32_t succeeded;
    uint32_t failed;
    bool is_closed; /* the service has recorded a success */
};

/* One grant of a firing of a job. */
struct attempt {
    const struct followed_job *job;
    uint32_t allowed; /* max_attempts at the time of the grant */
    uint64_t token;
    uint64_t granted_ms;
    char occurrence[CONTRACT_TEXT];
    bool is_confirmed; /* this and the next two fields are the service's view */
    bool is_abandoned;
    bool has_closed;  /* its success was recorded */
    bool has_started; /* this field and `result` are what really happened */
    enum contract_result result;
};

struct followed_agent {       /* all times are real time */
    uint64_t sent_ns;         /* when its last heartbeat was sent */
    uint64_t acknowledged_ns; /* when its last acknowledged heartbeat was sent */
    uint64_t ended_ns;        /* when its process last died or began to stop */
    uint64_t down_index;      /* of the entry that last marked it as down */
    char jobs[CONTRACT_TEXT]; /* its job list according to the log; "" unless it is up */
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
    size_t last_application; /* index into audit.applications; 0: none */
    size_t last_refusal;     /* index into audit.refusals; 0: none */
};

struct application { /* one time that an ask was applied; numbered from 1 */
    uint64_t index;
    uint64_t fingerprint; /* of its outcome */
    bool answered;
    size_t previous; /* the same ask's previous application; 0: none */
};

struct unlogged_refusal { /* an ask answered without a log entry; numbered from 1 */
    uint64_t index;       /* of the table that it came from */
    uint64_t at_ns;
    uint64_t fingerprint;
    size_t previous; /* the same ask's previous refusal; 0: none */
};

struct point { /* what the first node produced at one log index */
    bool known;
    struct digest128 digest; /* of the state */
    uint64_t commands;       /* hash of the entry's commands and outcomes; 0: not observed */
    struct audit_content content;
};

struct hearing { /* the entry that a node is applying now */
    const struct lock_table *table;
    uint64_t index;
    uint64_t fingerprint;
    int64_t wall_ms;
    uint64_t now_ms; /* state time; set only if is_first */
    bool is_first;   /* no node has applied this entry before */
};

struct audit {
    struct sim_world *world;
    struct counts *counts;
    struct rng rng; /* chooses which parts of a table are compared */
    struct contract_model *model;
    struct contract_promise *promise; /* NULL unless the run is --rolling */
    uint64_t next_member_id;          /* tracked here, because the model has no Raft members */
    uint32_t rules_version;           /* the feature version for fingerprints, the same for all builds */

    struct ask *asks;
    size_t n_asks;
    size_t asks_capacity;
    uint64_t *buckets; /* hash table of asks by fingerprint: index + 1, or 0 if free */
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
    uint64_t turn_kept_ns;    /* when a waiter was last held back for a participant ahead of it in order */
    uint64_t leader_index;    /* of the first entry of the newest leader */
    uint64_t leader_ms;       /* the cluster time of that entry */
    bool clocks_are_sound;
    int64_t agreed_wall_ms; /* of the newest entry that had one */

    struct hearing hearing;
    struct point *points; /* by index */
    size_t points_capacity;
    uint64_t index;
    uint64_t floor;
    uint64_t *leaders; /* by term: 1 + the digit in the leader's name; 0: none */
    size_t n_terms;
    bool capacity_allowed;

    uint64_t moved_ns; /* when the model's time was moved last */
    uint64_t lives_ns; /* since when the leader has been undisturbed; 0: it isn't */

    char touched[CONTRACT_TEXT]; /* the schedule of the last command */
    struct buffer encoded;
    struct contract_text told;
    struct contract_text expected; /* by the model */
    struct contract_text found;
};

/* ---- audit.c ---- */

/* Grows the array to hold element `n`, and zeroes the new elements. */
void *audit_grow(void *base, size_t n, size_t *capacity, size_t size);
uint64_t audit_fingerprint_command(struct audit *audit, const struct command *command);
/* Returns NULL if no client has sent such a command. */
struct ask *audit_find_ask(struct audit *audit, uint64_t fingerprint);
bool audit_may_be_waited_out(const char *code);
/* Formats the command for a failure message. The text is valid until the next call. */
const char *audit_tell(struct audit *audit, const struct ask *ask);

/* ---- audit_count.c ---- */

/* Counts an outcome: once per command that the first node applies, and once per renewal of a batch. */
void audit_count_answer(struct audit *audit, const struct contract_command *command,
                        const struct contract_answer *answer);
/* Counts a refusal, with or without a log entry. */
void audit_count_refusal(struct counts *counts, const char *code, bool is_below_floor);

/* ---- audit_firings.c: called for the first node to apply an index ---- */

void audit_check_wall_clock(struct audit *audit, const struct apply_context *context);
void audit_follow_jobs(struct audit *audit, const struct command *command, const struct outcome *outcome);
struct truth audit_truth_of(const struct audit *audit, const struct followed_job *job, struct slice occurrence);

/* ---- audit_ledger.c: called for the first node to apply an index ---- */

void audit_hear_tick(struct audit *audit, struct followed_job *job, const struct tick_command *tick);
/* Call this when a declaration has taken effect. */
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
/* Call these two for the first node to apply an index, as the model applies the same entry. */
void audit_end_drains_by_wall(struct audit *audit, int64_t agreed_wall_ms);
void audit_follow_hosts(struct audit *audit, const struct contract_command *command, const struct outcome *outcome);
/* A leader has served undisturbed since `healthy_ns`. */
void audit_watch_hosts(struct audit *audit, uint64_t healthy_ns);

/* ---- audit_rolling.c ---- */

/* Call this for the first node to apply an index, after the model has applied the command. */
void audit_follow_rolling(struct audit *audit, const struct contract_command *command, const struct outcome *outcome);
bool audit_is_same_job(const char *a, const char *b); /* `a` and `b` are schedule ids */
struct contract_parent_facts audit_parent_facts(const struct parent_facts *facts, const struct outcome *outcome);

/* ---- audit_script.c ---- */

/* Call this for each requested command that the first node applies. */
void audit_check_late_grant(struct audit *audit, const struct ask *ask, const struct outcome *outcome);

/* ---- audit_belief.c ---- */

/* Returns NULL for an unknown token. */
struct grant *audit_find_grant(struct audit *audit, uint64_t token);
void audit_believe_asked(struct audit *audit, const struct contract_command *command);
/* Stops tracking the renewals that were sent at `asked_ns`, because their fate is now known. */
void audit_believe_settled(struct audit *audit, const struct contract_command *command, uint64_t asked_ns);
void audit_believe_heard(struct audit *audit, const struct audit_answer *answer, size_t application);
/* The first node has applied a command, to which the model gave `answer`, or has expired a lock. */
void audit_believe_applied(struct audit *audit, const struct ask *ask, const struct contract_answer *answer);
void audit_believe_expired(struct audit *audit, uint64_t token);

#endif
