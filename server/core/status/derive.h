/* derive: what the files of core/status share. The functions work on the schedule in the table's draft. */
#ifndef BATON_CORE_STATUS_DERIVE_H
#define BATON_CORE_STATUS_DERIVE_H

#include "core/status.h"
#include "core/store/index.h"

#define STEP_SCHEDULES 128u

struct derivation {
    struct lock_table *table;
    struct status_time now;
    bool is_brief;     /* only the state and the time of the last problem are wanted */
    bool is_part;      /* of a rolling job */
    uint64_t until_ms; /* cluster time from which the result may differ although the table does not */
};

/* Whether an instant of cluster time has come. If not, the result holds only until then. */
static inline bool derivation_has_reached(struct derivation *derivation, uint64_t now_ms, uint64_t at_ms)
{
    if (now_ms < at_ms && at_ms < derivation->until_ms) {
        derivation->until_ms = at_ms;
    }
    return now_ms >= at_ms;
}

/* No agent can come back while the service is down. If `due_wall_ms` came during a long outage or just after it, agents first get a
 * full time-out. Returns the cluster time at which that ends; 0: there is none. */
uint64_t outage_grace_end_ms(const struct derivation *derivation, int64_t due_wall_ms);
/* Whether the time for an agent or a notifier to return is over. An outage of the service extends it. */
bool return_is_overdue(struct derivation *derivation, int64_t due_wall_ms);

static inline bool state_is_problem(enum job_state state)
{
    return (JOB_STATE_BIT(state) & JOB_STATES_PROBLEM) != 0;
}

/* False if either has no occurrence. */
static inline bool run_has_occurrence(const struct run_image *run, struct slice occurrence)
{
    return slice_is_present(run->occurrence) && slice_is_present(occurrence) &&
           occurrence_is_same(run->occurrence, occurrence);
}

/* Its lock expired during a reboot, and its host has not reported a failure since. */
static inline bool run_is_unreturned(const struct run_image *run)
{
    return run->outcome == RUN_EXPIRED && run->report.failure == FIRING_REASON_UNVERIFIED &&
           run->late_outcome != RUN_FAILED;
}

/* ---- state.c ---- */

/* Fills state, since, cause and history as if there were no freeze. False: it is no job. */
bool job_derive_state(struct derivation *derivation, struct job_status *status);
/* The same for any schedule, and as if it had a host. Returns whether it has none. */
bool job_derive_own_state(struct derivation *derivation, struct job_status *status);
bool job_check_overdue(struct derivation *derivation, struct job_status *status); /* if so, it adds that cause */
/* Visits each lock that overruns, and each whose holder is down. */
typedef void cause_visit(void *arg, int64_t since_wall_ms, struct job_cause cause);
void job_visit_stuck(struct derivation *derivation, const struct job_history *history, cause_visit *visit, void *arg);
int64_t
participant_absence_wall_ms(struct derivation *derivation); /* since when that has been a problem; 0: it is none */
uint64_t job_estimate_ms(const struct lock_table *table,
                         const struct grant_image *grant); /* NULL: of the job. 0: none */
int64_t job_usual_ms(const struct schedule_image *image, const struct job_history *history); /* -1: unknown */
/* NULL: the grant is provisional, so the job has not started. */
const struct run_image *job_started_run(const struct schedule_image *image, const struct grant_image *grant);

/* ---- job.c ---- */

/* The schedule has no agent, but its last client would take a trigger if somebody started that client again. */
bool job_is_scripted(const struct lock_table *table, const struct schedule_image *image);

/* ---- history.c ---- */

bool firing_is_excused(const struct firing_image *record, bool is_participant); /* such a miss is no problem */
enum blame reason_blame(enum firing_reason reason);
size_t job_recent_firings(struct lock_table *table, size_t most, struct job_firing *firings);
struct job_history job_derive_history(struct derivation *derivation);
/* If the job has a problem, visits its failures since the last success, some of them twice. `run` is NULL if it is no longer kept. */
typedef void failure_visit(void *arg, const struct firing_image *failure, const struct run_image *run);
void job_visit_failures(struct schedule_draft *draft, const struct job_history *history, failure_visit *visit,
                        void *arg);
bool job_has_run_outside_ledger(struct schedule_draft *draft);

/* ---- late_retry.c ---- */

struct late_retry {
    int64_t since_wall_ms;                /* when the first of a firing's retries was late; 0: none has been */
    const struct run_image *last_failure; /* the firing's newest attempt that has ended; NULL: none is kept */
};
/* For a firing that has not succeeded. */
struct late_retry firing_find_late_retry(struct derivation *derivation, const struct firing_image *record);

/* ---- lost.c ---- */

/* Since when no host has been going to ask for the firing again; 0: one may, or it is not open. */
int64_t firing_lost_wall_ms(struct derivation *derivation, const struct firing_image *record);
/* Whether agents that could not start this open firing still wait for its window, and so try again. */
bool firing_start_is_retried(struct derivation *derivation, const struct firing_image *record);

/* ---- job_hosts.c ---- */

/* Of the host's agents that list the job. NULL: it has none. */
const struct agent_image *job_deciding_agent(const struct lock_table *table, struct slice host, struct slice id);

/* Since when the holder's agents that list the job have been down; 0: they are not, or its host is drained or rebooting. */
int64_t job_holder_down_wall_ms(const struct lock_table *table, struct slice id, struct slice holder);

/* The deciding agent of a participant that is absent, as store/pools.h defines it; NULL: it is not. */
const struct agent_image *participant_absent_agent(const struct lock_table *table, struct slice id);
bool job_awaits_reboot(const struct lock_table *table, struct slice id); /* of an undrained host that lists it */

/* The job's available agents. */
struct job_starters {
    struct job_host unable; /* one that reports that it cannot start the job; its name is absent if none does */
    bool has_candidate;     /* one neither reports that, nor has `has_tried` */
};
struct job_starters job_find_starters(const struct lock_table *table, struct slice id,
                                      bool (*has_tried)(const void *arg, struct slice host), const void *arg);
struct slice job_unable_host(const struct lock_table *table,
                             struct slice id); /* absent unless no available agent can start it */
/* The hash of the job's definition on a host whose agent is up; 0: unknown. */
uint32_t job_definition_on(const struct lock_table *table, struct slice id, struct slice host);
/* Of a job that is not rolling: if its agents that are up differ, replaces the hosts of `notes` by the minority. */
void job_find_differing(const struct lock_table *table, struct slice id, struct job_notes *notes);
/* Visits the host of each agent that lists the job. */
void job_visit_hosts(const struct lock_table *table, struct slice id, void (*visit)(void *arg, struct slice host),
                     void *arg);
bool job_is_listed(const struct lock_table *table, struct slice id);
struct job_host job_host_named(const struct lock_table *table, struct slice id, struct slice host);
size_t job_list_hosts(const struct lock_table *table, struct slice id, struct job_host hosts[STATUS_DETAILS]);

/* ---- retry.c ---- */

/* Of a schedule, and in a rolling job of the host `name`; otherwise that is absent. Overwrites table->other. Leaves the schedule in
 * the draft. */
struct retry_facts retry_find_facts(struct derivation *derivation, struct slice id, struct slice name);
struct slice job_absent_host_before(const struct lock_table *table, struct slice job,
                                    uint32_t stage); /* absent: none */

/* ---- pending_run.c ---- */

struct pending_run schedule_find_pending_run(struct derivation *derivation,
                                             struct slice id); /* leaves it in the draft */

/* ---- notes.c ---- */

/* Adds the draft's notes to those of other participants. */
void job_find_notes(struct derivation *derivation, const struct job_history *history, struct job_notes *notes);
void notes_name_differing(struct job_notes *notes, struct slice host); /* if there is room */
/* Whether the draft by itself has a note. The participants of a job may also differ from each other. */
bool job_may_have_notes(struct derivation *derivation, const struct job_history *history);

/* ---- script_mistakes.c ---- */

void job_find_script_mistakes(struct lock_table *table, struct job_notes *notes); /* long_lock and early_lead_ms */
struct expiring_lock firing_blocking_lock(struct schedule_draft *draft, const struct firing_image *record);

/* ---- participant_walk.c ---- */

bool job_is_rolling(const struct lock_table *table, struct slice id);
/* The first rolling job from `prefix` on that comes after `last`; absent: none. */
struct slice job_next_rolling(const struct lock_table *table, struct slice prefix, struct slice last);
/* The same for a set of schedules. `at` has its table. */
const struct table_handle *table_seek_after(const struct ordered *set, struct slice prefix, struct slice last,
                                            struct table_cursor *at);

typedef void participant_visit(void *arg, struct derivation *derivation, uint32_t slot);
void participant_walk_step(struct participant_walk *walk, struct derivation *derivation, participant_visit *visit,
                           void *arg);
/* Only the first LIMIT_SLOTS that have a grant. */
void participant_walk_held(struct participant_walk *walk, struct derivation *derivation, participant_visit *visit,
                           void *arg);
/* Fills the draft. False: only its id looks like a participant's. */
bool participant_walk_open(const struct participant_walk *walk, struct lock_table *table, uint32_t slot);

static inline void participant_walk_rewind(struct participant_walk *walk)
{
    walk->last.len = 0;
    walk->is_done = false;
}

/* ---- rolling_state.c ---- */

/* What a part contributes to its job beside its state. The cache keeps these flags in one byte. */
#define PART_HOSTED           1u
#define PART_HOSTLESS         2u  /* by the rule of the state no_host */
#define PART_SKIPPED          4u  /* its host skipped the last firing */
#define PART_PLANNED          8u  /* it has a timetable */
#define PART_BLOCKS           16u /* it has a halt or is down, which nothing hides */
#define PART_OVERDUE          32u /* by its timetable's expected_every_ms, like the next two */
#define PART_OVERDUE_SKIPPING 64u /* that counts only if no part is on time */
#define PART_ON_TIME          128u
#define PART_ANY_OVERDUE      (PART_OVERDUE | PART_OVERDUE_SKIPPING)
/* job_derive_own_state, which returns the flags. 0: it is no part. */
unsigned part_derive(struct derivation *derivation, struct job_status *status);
struct slice part_host(const struct lock_table *table); /* of plain JOB, the first one */

struct part {
    struct slice id;
    struct slice host;
    enum job_state state;
    unsigned flags;
};

/* Orders parts by precedence, and then by how bad their state is. Above 0. */
static inline unsigned part_severity(enum precedence precedence, enum job_state state)
{
    return precedence * JOB_STATES + (JOB_STATES - state);
}

enum precedence tally_add(struct part_tally *tally, const struct lock_table *table, const struct part *part);
/* After all parts, with plain JOB in the draft. True: the job is overdue and has no other problem; `status` has cause and time. */
bool tally_add_policy(struct part_tally *tally, struct derivation *derivation, struct job_status *status);
enum job_state tally_state(const struct part_tally *tally); /* as if no freeze covered the whole job */

/* ---- overdue.c ---- */

/* Returns PART_OVERDUE, PART_OVERDUE_SKIPPING, PART_ON_TIME or 0, also for a job that is not rolling. The first two fill `overdue`. */
unsigned overdue_derive(struct derivation *derivation, struct overdue *overdue);
bool flags_are_overdue(unsigned flags);        /* of a schedule, or of all undrained parts of a job */
bool flags_have_covered_skips(unsigned flags); /* a host is overdue by skipping, and another is on time */
enum job_state state_if_overdue(enum job_state state, unsigned flags);

/* ---- acknowledgement.c ---- */

void summary_add_causes(struct job_summary *summary, struct derivation *derivation); /* in the second walk */
const struct action_image *job_find_ack(const struct derivation *derivation, const struct job_summary *summary,
                                        const struct job_status *status);

/* ---- rounds.c ---- */

static inline struct round_key round_key_of(const struct firing_image *record)
{
    return (struct round_key){record->planned_s, record->trigger};
}

/* Both move `key` forward to that of the draft's newest such record. `before` may be none. */
void round_find_newest(struct schedule_draft *draft, struct round_key before, struct round_key *key);
void round_find_running(const struct schedule_draft *draft, struct round_key *key);
void round_find_whole(struct schedule_draft *draft, struct round_choice *choice);
struct round_note round_note_of(const struct lock_table *table, const struct permit *permit, struct slice host,
                                const struct firing_image *record);
/* Counts the draft's record, and returns its host. Absent: it has no part in this round. */
struct slice round_add_host(struct round *round, struct lock_table *table, const struct permit *permit,
                            struct firing_view *view);

#endif
