/* derive: declarations that the files of core/status share. A function that takes no schedule or id works on the
 * table's draft. Further descriptions are at the functions' definitions.
 *
 * status.h says what the parts of a rolling job are. An open firing is *lost* once no host is expected to request it
 * again. In `retry_facts`, a retry is a trigger. */
#ifndef BATON_CORE_STATUS_DERIVE_H
#define BATON_CORE_STATUS_DERIVE_H

#include "core/status.h"
#include "core/store/index.h"

#define STEP_SCHEDULES 128u

struct derivation {
    struct lock_table *table;
    struct status_time now;
    bool is_brief;     /* only the state and the time of the last problem are wanted */
    bool is_part;      /* the schedule is judged as a part of a rolling job (see rolling_state.c) */
    uint64_t until_ms; /* cluster time until which the result may be cached, if the table doesn't change */
};

/* Whether `now_ms` has reached `at_ms`, both in cluster time. If not, lowers `until_ms` to at most `at_ms`. */
static inline bool derivation_has_reached(struct derivation *derivation, uint64_t now_ms, uint64_t at_ms)
{
    if (now_ms < at_ms && at_ms < derivation->until_ms) {
        derivation->until_ms = at_ms;
    }
    return now_ms >= at_ms;
}

/* The same for the present and a time of day. */
static inline bool derivation_has_reached_wall(struct derivation *derivation, int64_t wall_ms)
{
    int64_t left_ms = wall_ms - derivation->now.wall_ms;
    uint64_t now_ms = derivation->now.now_ms;
    return left_ms <= 0 || derivation_has_reached(derivation, now_ms, now_ms + (uint64_t)left_ms);
}

/* If a recent cluster outage extends the deadline `due_wall_ms`, returns the new one in cluster time; otherwise 0. */
uint64_t outage_grace_end_ms(const struct derivation *derivation, int64_t due_wall_ms);
/* Whether the deadline for an agent, notifier or holder to act has passed. An outage of the cluster extends it. */
bool return_is_overdue(struct derivation *derivation, int64_t due_wall_ms);

static inline bool state_is_problem(enum job_state state)
{
    return (JOB_STATE_BIT(state) & JOB_STATES_PROBLEM) != 0;
}

/* Whether the run belongs to `occurrence`. False if the run has no occurrence, or `occurrence` is absent. */
static inline bool run_has_occurrence(const struct run_image *run, struct slice occurrence)
{
    return slice_is_present(run->occurrence) && slice_is_present(occurrence) &&
           occurrence_is_same(run->occurrence, occurrence);
}

/* Whether the run's lock expired during a reboot, and its host has not reported a failure since. */
static inline bool run_is_unreturned(const struct run_image *run)
{
    return run->outcome == RUN_EXPIRED && run->report.failure == FIRING_REASON_UNVERIFIED &&
           run->late_outcome != RUN_FAILED;
}

/* ---- state.c ---- */

/* Fills `state`, `cause`, `since_wall_ms` and `history`, ignoring pauses. False: the schedule is not a job. */
bool job_derive_state(struct derivation *derivation, struct job_status *status);
/* Like `job_derive_state`, for any schedule. Instead of setting the state `no_host`, it returns true. */
bool job_derive_own_state(struct derivation *derivation, struct job_status *status);
/* Whether the schedule has had no success within its policy's `expected_every_ms`. That alone makes no job failing. */
bool policy_is_overdue(struct derivation *derivation);
/* Gives `status` the cause CAUSE_OVERDUE, unless it has an earlier one. `policy_is_overdue` must hold. */
void status_add_policy_cause(struct job_status *status, const struct lock_table *table);
/* `job_visit_stuck` calls this for locks that overran or whose holder is down, except endless or `release=no` ones. */
typedef void cause_visit(void *arg, int64_t since_wall_ms, struct job_cause cause);
void job_visit_stuck(struct derivation *derivation, const struct job_history *history, cause_visit *visit, void *arg);
/* Returns the time since which the participant's absence has been a problem, or 0 if it is not a problem. */
int64_t participant_absence_wall_ms(struct derivation *derivation);
/* Returns the estimated duration of the run of `grant`, or of the job if `grant` is NULL; 0: no estimate. */
uint64_t job_estimate_ms(const struct lock_table *table, const struct grant_image *grant);
int64_t job_usual_ms(const struct schedule_image *image, const struct job_history *history);
/* Returns the grant's run, or NULL if the grant is still provisional, so that the job has not started. */
const struct run_image *job_started_run(const struct schedule_image *image, const struct grant_image *grant);

/* ---- job.c ---- */

/* Whether a script runs the job: it has a timetable but no agent, and its last run's client accepts triggers. */
bool job_is_scripted(const struct lock_table *table, const struct schedule_image *image);

/* ---- history.c ---- */

bool firing_is_excused(const struct firing_image *record, bool is_participant);
enum blame reason_blame(enum firing_reason reason);
size_t job_recent_firings(struct lock_table *table, size_t most, struct job_firing *firings);
struct job_history job_derive_history(struct derivation *derivation);
/* `job_visit_failures` calls this for a job's failures since its last success. `run` is NULL if it is not retained. */
typedef void failure_visit(void *arg, const struct firing_image *failure, const struct run_image *run);
void job_visit_failures(struct schedule_draft *draft, const struct job_history *history, failure_visit *visit,
                        void *arg);
bool job_has_run_outside_ledger(struct schedule_draft *draft);

/* ---- double_runs.c ---- */

void job_find_double_runs(struct derivation *derivation, struct double_runs *found);

/* ---- late_retry.c ---- */

struct late_retry {
    int64_t since_wall_ms;                /* the first missed deadline for a retry; 0: no retry was late */
    const struct run_image *last_failure; /* the firing's newest attempt that has ended; NULL: none is kept */
};
/* Finds out whether a retry of the firing is or was late. The firing must not have succeeded. */
struct late_retry firing_find_late_retry(struct derivation *derivation, const struct firing_image *record);

/* ---- lost.c ---- */

/* Returns since when the open firing counts as lost; 0: hosts may still request it, or it is not open. */
int64_t firing_lost_wall_ms(struct derivation *derivation, const struct firing_image *record);
/* Whether agents that could not start this open firing keep trying until the job's `window` ends. */
bool firing_start_is_retried(struct derivation *derivation, const struct firing_image *record);

/* ---- unasked.c ---- */

/* For a job without agents: returns when the firing became a problem because no host had started it, or 0 if it did
 * not. The firing may since have been closed, or granted for its first attempt. */
int64_t firing_unasked_wall_ms(struct derivation *derivation, const struct firing_image *record);

/* ---- job_hosts.c ---- */

/* Of the host's agents that list the job, returns the one that `agent_deciding` chooses; NULL: none lists it. */
const struct agent_image *job_deciding_agent(const struct lock_table *table, struct slice host, struct slice id);

/* Returns when the holder's agents for the job went down; 0: they are not down, or the host is drained or rebooting. */
int64_t job_holder_down_wall_ms(const struct lock_table *table, struct slice id, struct slice holder);

/* If the participant `id` is absent, returns the `job_deciding_agent` of its host; else NULL. */
const struct agent_image *participant_absent_agent(const struct lock_table *table, struct slice id);
bool job_awaits_reboot(const struct lock_table *table, struct slice id);

/* Which hosts can start a job. Only undrained hosts count, and their agent must be up unless they are rebooting. */
struct job_starters {
    struct job_host unable; /* a host that reports that it cannot start the job; name absent: none was found */
    bool has_candidate;     /* some host reports no such obstacle, and `has_tried` is false for it */
};
struct job_starters job_find_starters(const struct lock_table *table, struct slice id,
                                      bool (*has_tried)(const void *arg, struct slice host), const void *arg);
/* Returns a host that cannot start the job, if all available agents report that they can't; else an absent slice. */
struct slice job_unable_host(const struct lock_table *table, struct slice id);
/* Returns the hash of the job's definition on `host`; 0: its agent is not up, or reports no hash. */
uint32_t job_definition_on(const struct lock_table *table, struct slice id, struct slice host);
void job_find_differing(const struct lock_table *table, struct slice id, struct job_notes *notes);
/* Visits the host of each agent that lists the job. */
void job_visit_hosts(const struct lock_table *table, struct slice id, void (*visit)(void *arg, struct slice host),
                     void *arg);
bool job_is_listed(const struct lock_table *table, struct slice id);
struct job_host job_host_named(const struct lock_table *table, struct slice id, struct slice host);
size_t job_list_hosts(const struct lock_table *table, struct slice id, struct job_host hosts[STATUS_DETAILS]);

/* ---- retry.c ---- */

/* Collects the facts about the schedule `id` that decide whether status advises a trigger. */
struct retry_facts retry_find_facts(struct derivation *derivation, struct slice id, struct slice name);

/* ---- pending_run.c ---- */

/* Finds out whether the schedule `id` is running or waiting to run. Leaves it in the draft, if it exists. */
struct pending_run schedule_find_pending_run(struct derivation *derivation, struct slice id);

/* ---- seen_token.c ---- */

/* Covers only this schedule, and unpacks its whole ledger. */
uint64_t schedule_find_seen_token(struct schedule_draft *draft);
/* For a rolling job, the result covers all hosts. Overwrites `table->other`. */
uint64_t job_find_seen_token(struct lock_table *table, struct slice id);

/* ---- notes.c ---- */

/* Adds the notes about the draft to `notes`, which may already hold those about other participants of the job. */
void job_find_notes(struct derivation *derivation, const struct job_history *history, struct job_notes *notes);
void notes_name_differing(struct job_notes *notes, struct slice host);
/* Whether the draft has a note. It does not look for differences between the participants of a rolling job. */
bool job_may_have_notes(struct derivation *derivation, const struct job_status *status);

/* ---- script_mistakes.c ---- */

void job_find_script_mistakes(struct lock_table *table, struct job_notes *notes);
struct expiring_lock firing_blocking_lock(struct schedule_draft *draft, const struct firing_image *record);

/* ---- acknowledgement.c ---- */

void summary_add_causes(struct job_summary *summary, struct derivation *derivation);
const struct action_image *job_find_ack(const struct derivation *derivation, const struct job_summary *summary,
                                        const struct job_status *status);

/* ---- rounds.c ---- */

static inline struct round_key round_key_of(const struct firing_image *record)
{
    return (struct round_key){record->planned_s, record->trigger};
}

void round_find_newest(struct schedule_draft *draft, struct round_key before, struct round_key *key);
void round_find_running(const struct schedule_draft *draft, struct round_key *key);
void round_find_whole(struct schedule_draft *draft, struct round_choice *choice);
struct round_note round_note_of(const struct lock_table *table, const struct permit *permit, struct slice host,
                                const struct firing_image *record);
/* Adds the draft's turn to `round`, fills `view` with it, and returns its host; absent: no turn in that round. */
struct slice round_add_host(struct round *round, struct lock_table *table, const struct permit *permit,
                            struct firing_view *view);

/* ---- script_overrun.c: each `run` belongs to the schedule in the draft ---- */

bool run_is_of_script(const struct lock_table *table, const struct run_image *run);
/* Whether the run's script has lost its lock and has not reported since. False if `run` is NULL. */
bool run_may_go_on(const struct lock_table *table, const struct run_image *run);
/* Whether run_may_go_on holds for the newest ended run of the schedule in the draft. */
bool job_may_still_run(const struct lock_table *table);
/* Stores the schedule's last run in `outlived`, if it outlived its lock and took longer than the run stored there. */
void job_find_outlived_lock(const struct schedule_image *image, struct outlived_lock *outlived);

#endif
