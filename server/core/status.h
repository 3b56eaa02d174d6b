/* status: derives the state of each job (ok, failing, stuck, …) and its cause from the lock table.
 * docs/reference/status.md has the rules, and core/status the implementation.
 *
 * service calls it for the status routes, and metrics for each scrape. Long reads are split into steps, so that they
 * don't stall the event loop; the caller owns the struct that holds their progress. Nothing here changes replicated
 * state, and the current time is an argument. Slices are valid until the table's next change. */
#ifndef BATON_CORE_STATUS_H
#define BATON_CORE_STATUS_H

#include "core/lock_table.h"
#include "core/model/permit.h"
#include "core/rounds.h"

#define STATUS_NO_HOST_MS 120000 /* without an available agent */
#define STATUS_STOPPED_MS 30000  /* for the agent of a participant to restart */
#define STATUS_OVERRUN_MS 60000  /* added to the multiple of the expected duration */
#define STATUS_START_MS   30000  /* for another host to start a firing that one could not */
#define STATUS_RETRY_MS   90000  /* for the next attempt to begin, after the retry delay */
#define STATUS_DETAILS    20u    /* recent firings, upcoming ones, and hosts */
#define STATUS_NAMED      3u     /* hosts in a note */
#define STATUS_RECENT     100u   /* recent firings of all hosts of a rolling job */

/* The limit for a run without an expected duration. A long first backup fits, and a hang is reported the same day. */
#define STATUS_FIRST_RUN_MS (11 * 3600000LL)

/* In the order of precedence. */
enum job_state { JOB_PAUSED, JOB_NO_HOST, JOB_STUCK, JOB_FAILING, JOB_NEW, JOB_OK };
#define JOB_STATES         (JOB_OK + 1)
#define JOB_STATE_BIT(s)   (1u << (s))
#define JOB_STATES_ALL     (JOB_STATE_BIT(JOB_STATES) - 1)
#define JOB_STATES_PROBLEM (JOB_STATE_BIT(JOB_NO_HOST) | JOB_STATE_BIT(JOB_STUCK) | JOB_STATE_BIT(JOB_FAILING))
extern const char *const job_state_names[JOB_STATES]; /* "paused", … */

struct status_time {
    uint64_t now_ms; /* cluster time; not before the table's */
    int64_t wall_ms;
};

/* ---- one job ---- */

enum job_cause_kind {
    CAUSE_NONE,
    CAUSE_FROZEN,
    CAUSE_NO_HOST,
    CAUSE_HOST_DOWN,
    CAUSE_OVERRUN,
    CAUSE_HALT,             /* the last problem counts towards max_failures */
    CAUSE_PARTICIPANT_DOWN, /* or, with `on_error: stop`, its agent has stopped */
    CAUSE_LAST_PROBLEM,
    CAUSE_OVERDUE,
    CAUSE_CANNOT_START, /* a warning in the states new and ok: every available agent says so */
};

/* What the limit of an overrun is derived from. */
enum overrun_basis { OVERRUN_BY_ESTIMATE, OVERRUN_BY_SUCCESS, OVERRUN_BY_DEFAULT };

/* In the structs below, a zeroed view stands for no pause or drain. */
static inline bool freeze_is_in_force(const struct freeze_view *freeze)
{
    return slice_is_present(freeze->scope);
}

#define STATUS_ANCESTORS LIMIT_PARENTS

/* Each job comes after those that it waits for. */
struct ancestors {
    struct ancestor {
        struct slice id;
        bool is_rolling;
        bool has_round;           /* it is rolling, and its newest round is that of its last planned instant */
        bool is_scripted;         /* as in struct job_status */
        bool is_pending;          /* it is running or may be waiting to run, so it gets no trigger */
        bool lacks_host;          /* a host that has a stage is absent */
        struct freeze_view pause; /* hidden if the permit does not cover the job */
    } list[STATUS_ANCESTORS];
    size_t count;
};

/* A firing of a child job. These fields decide which firings of its parents it waits for. */
struct waiting_firing {
    int64_t at_s;     /* its instant, or the one that it repeats; 0: a trigger that is opened now */
    uint64_t trigger; /* 0: it is planned */
    bool is_rerun;
};

/* Whether a schedule is running, or will run without another trigger. */
struct pending_run {
    bool is_running;              /* and no newer firing has ended */
    bool is_waiting;              /* a host is expected to ask for an open firing */
    struct waiting_firing firing; /* the newest such firing; else zero */
    bool may_be_waiting;          /* a retry is late for no visible reason, so the hosts may have dropped it */
};

/* The state of the retry that followed a problem. */
enum retry_state { RETRY_NONE, RETRY_WAITING, RETRY_RUNNING, RETRY_SKIPPED };

/* What decides whether to advise a trigger. A job that is not rolling has only the fields up to `job`. */
struct retry_facts {
    enum retry_state state;
    struct pending_run pending;
    bool awaits_parent;   /* an open firing was last refused as `dependency` */
    bool has_open_firing; /* that a request for the current firing would get */
    struct slice job;
    struct slice host;
    bool has_agent; /* that takes a trigger of JOB@HOST while it is up */
    bool is_away;   /* that agent is down or has stopped, and the host is not rebooting */
    struct freeze_view drain;
    struct freeze_view pause;
    bool is_unfinished;           /* the host's last turn has failed, or still has its lock */
    bool is_unfinished_elsewhere; /* the same in another job, if the host is away */
    bool has_stage;
    bool has_other_failures;     /* other hosts of the job have failed too */
    struct slice missing_canary; /* an absent host of an earlier stage; absent: none */
};

struct job_cause {
    enum job_cause_kind kind;
    struct slice holder;  /* absent: none */
    uint64_t expected_ms; /* OVERRUN: the estimate or the longest success. OVERDUE: expected_every_ms */
    enum overrun_basis basis;
    size_t n_others;               /* OVERDUE: hosts beside `holder` */
    int64_t certificate_expired_s; /* added by service, if an expired certificate may explain the absence */
    uint64_t token;                /* HOST_DOWN, OVERRUN: of the lock */
    bool is_revoked;               /* that lock is revoked, but stays until its release or expiry */
    int64_t absent_wall_ms;        /* HOST_DOWN, PARTICIPANT_DOWN: since when `holder` is absent; else 0 */
    /* Only status_of_job fills these. */
    enum agent_state agent; /* of `holder` in a rolling job; AGENT_UP also if it has none */
    struct retry_facts retry;
    bool is_unlisted;     /* that host has agents, and none lists the job */
    struct slice message; /* CANNOT_START: what that host reports */
    /* service adds these for an overdue job, after a miss with the reason `dependency`, and with `retry.awaits_parent`.
     * The list may be empty. */
    struct ancestors ancestors;
};

/* The next attempt at a firing that is a problem although it has attempts left. NONE also if no host will request
 * one. */
enum next_attempt { NEXT_ATTEMPT_NONE, NEXT_ATTEMPT_LATE, NEXT_ATTEMPT_RUNNING };

/* A lock with release=no. The table forgets the TTL when the lock expires. The time for which the lock was held is then
 * all that is known, and exceeds the TTL after a renewal or if the leader was frozen. */
struct expiring_lock {
    uint64_t length_ms; /* the TTL, or once it has expired, the time for which it was held; 0: there is no such lock */
    bool has_expired;
};

/* A firing, or a run that is shown as one. */
struct job_firing {
    struct firing_view view;
    struct slice host; /* among the recent firings of a rolling job; else absent */
    bool is_run;
    bool is_open;            /* of a problem: the ledger has yet to close it, or a rerun of it */
    bool is_awaited;         /* a problem that could not start, and that agents try again */
    bool has_expired;        /* of a run */
    bool is_unreturned;      /* of a problem: its lock expired during a reboot */
    struct slice occurrence; /* of a run; absent: none */
    enum next_attempt next_attempt;
    struct expiring_lock blocking_lock; /* of a problem: the lock that made it a miss */
};

/* The participant has declined because its stage command failed. */
static inline bool firing_lacks_stage(const struct firing_view *view)
{
    return view->record.reason == FIRING_REASON_DECLINED && view->cause.has_stage_failed;
}

struct job_history {
    uint64_t n_problems; /* since the last success; the job is failing unless 0 */
    int64_t since_wall_ms;
    bool has_finished;
    uint64_t success_ms;     /* duration of the ledger's newest success; 0: none */
    int64_t problem_wall_ms; /* when `problem` became one; 0: there is none */
    struct job_firing problem;
};

struct job_holder {
    struct slice holder;
    struct slice occurrence;
    uint64_t token;
    int64_t started_wall_ms;
    enum grant_phase phase;
    int64_t phase_wall_ms;
};

struct halt_status {
    struct slice host; /* absent: there is none */
    struct slice job;
    struct slice group;
    enum firing_reason reason; /* NONE: the host is absent */
    int64_t since_wall_ms;
    enum agent_state agent; /* as in a cause */
    struct retry_facts retry;
};

struct job_host {
    struct slice name;
    enum agent_state state; /* of its agents that list the job */
    bool has_agent;         /* a participant may have none, and then no state */
    bool is_drained;
    bool is_rebooting;
    struct slice cannot_start; /* the message; absent: it can */
};

struct overdue {
    int64_t since_wall_ms; /* 0: it is not overdue */
    uint64_t expected_ms;  /* 0: a pause has cost an `@at` job its firing */
};

/* The overdue hosts of a rolling job. `longest`, `id` and `host` describe the host that has been overdue longest. */
struct overdue_hosts {
    size_t n;
    struct overdue longest;
    int64_t all_since_wall_ms; /* since when all of them have been */
    struct name_copy id;
    struct name_copy host;
};

struct slow_run {
    uint64_t duration_ms; /* 0: there is none */
    uint64_t usual_ms;
    int64_t ended_wall_ms;
    struct name_copy holder;
};

/* A lock with release=no that lasts until the next firing. */
struct long_lock {
    struct expiring_lock newest;
    uint64_t gap_ms; /* the shortest time between two firings that such a lock has covered */
};

struct job_notes {
    size_t n_differing;                   /* hosts with a conflict, or whose definition is not that of the majority */
    struct slice differing[STATUS_NAMED]; /* the first of them; the rest are absent */
    struct slice reference;               /* a host whose definition they differ from; may be absent */
    /* Overdue hosts that skip the job while others succeed. It points into the summary; NULL: none. */
    const struct overdue_hosts *skipping;
    struct slow_run slow_run; /* the newest success; of a rolling job the slowest of these */
    int64_t closed_s;         /* the first coming firing that is already closed; 0: none */
    struct long_lock long_lock;
    uint64_t early_lead_ms; /* its script keeps asking this long before a firing is due; 0: it does not */
};

/* What an acknowledgement covers: a hash of each cause with its host. A rolling job has one for each host with a problem. */
struct job_causes {
    uint8_t hashes[LIMIT_ACK_CAUSES][ACK_CAUSE_BYTES];
    size_t n;
    bool is_for_new_ack;  /* with the earlier attempts of a failed firing */
    bool has_more;        /* there are more causes than fit */
    bool has_new_failure; /* a failure has occurred that the stored acknowledgement does not cover */
    uint64_t success_ms;  /* cluster time of the newest success where there is a problem now; 0: none */
};

/* The status of one job, as status_of_job fills it. */
struct job_status {
    struct slice id;
    enum job_state state;
    int64_t since_wall_ms; /* 0: unknown */
    struct job_cause cause;
    struct job_history history;
    int64_t success_wall_ms;  /* 0: never */
    bool is_unreported;       /* that success is only presumed, after a planned expiry */
    int64_t hostless_wall_ms; /* since when the rule of the state no_host has applied; 0: it does not */
    bool is_policy_overdue;   /* even if another cause is shown */
    bool has_timetable;
    struct timetable_definition definition;
    int64_t next_s; /* 0: none */
    size_t n_conflicts;
    struct job_info info;
    struct slice group;
    int64_t usual_ms;               /* -1: unknown */
    struct constraints constraints; /* in force */
    struct halt_status halt;
    bool is_halted; /* by its own hosts */
    /* These three point into the summary. */
    const struct round *round;       /* the newest that is running, or else the newest; it may be a retry */
    const struct round *whole_round; /* the same among those for all hosts, with its retries counted */
    const struct round *problem_round;
    struct freeze_view freeze;   /* while it is paused, or overdue in a pause; else its scope is absent */
    bool is_participant;         /* its id is JOB@HOST */
    bool is_caused_by_plain;     /* it is rolling, but has its state from a host that uses plain JOB */
    bool has_agent;              /* an agent would run a trigger */
    bool is_scripted;            /* it has no agent, and a trigger waits until somebody runs its script */
    struct job_host absent_host; /* for NO_HOST: one that is down, or else a drained one that is up */
    struct freeze_view absent_host_drain;
    size_t n_planned_pauses;
    const struct planned_pause *planned_pauses[LIMIT_JOB_PLANNED_PAUSES]; /* earliest first */
    struct job_notes notes;
    struct overdue overdue;
    uint64_t success_ms;            /* cluster time of the last success; 0: never */
    const struct action_image *ack; /* the acknowledgement that covers all its problems; NULL: none */
    size_t n_failed_hosts; /* that failed for the shown reason since the last success; none for a rolling job */
    struct slice failed_hosts[STATUS_DETAILS];
    size_t n_holders;
    struct job_holder holders[LIMIT_SLOTS];
};

/* The parts of a rolling job are its participants, and plain JOB while a host uses that. The job has the worst state among the parts of
 * the highest precedence, so hosts that are paused or left out decide only if there are no others. */
enum precedence { PRECEDENCE_DRAINED, PRECEDENCE_SKIPPED, PRECEDENCE_PAUSED, PRECEDENCE_COUNTED };

struct part_tally {
    unsigned flags;             /* PART_* of all parts; 0: there is none */
    enum precedence precedence; /* the highest */
    enum job_state state;       /* the worst of that precedence */
};

/* How far a host caused its own problem. A higher value is shown first, because that host needs repair. */
enum blame {
    BLAME_OTHERS,  /* a halt, an earlier stage or an admin kept it from starting */
    BLAME_NO_TURN, /* the window closed before its turn */
    BLAME_MISSED,  /* for any other reason */
    BLAME_FAILED,
};
#define BLAMES (BLAME_FAILED + 1u)

/* Decides which part's problem a rolling job shows: see rank_is_higher. */
struct problem_rank {
    unsigned severity;
    bool has_halt;
    bool is_down;
    int64_t planned_s;
    enum blame blame;
    int64_t problem_wall_ms;
};

/* The last problem of the part with the highest rank so far, with a copy of its texts. */
struct part_problem {
    struct problem_rank rank;
    struct job_history history;
    uint8_t holder[LIMIT_NAME_BYTES];
    uint8_t message[LIMIT_REASON_BYTES];
    uint8_t halting_host[LIMIT_NAME_BYTES];
    uint8_t occurrence[LIMIT_OCCURRENCE_BYTES];
};

/* Accumulates the data of one job. Call job_summary_begin, then job_summary_step until it returns true, and pass the
 * summary to status_of_job. Only a rolling job needs several steps. The fields are private, and the slices point into
 * the struct itself. */
struct job_summary {
    struct participant_walk walk;
    const struct permit *permit; /* a halt by a job that it doesn't cover is shown without names */
    bool is_rolling;
    bool wants_causes; /* the job has an acknowledgement, or gets one */
    bool is_counting;  /* in the second walk */
    struct part_tally tally;
    /* The part that gives the job its state. */
    struct name_copy worst;
    enum job_state worst_state;
    uint64_t worst_success_ms; /* 0: none */
    struct part_problem worst_problem;
    struct job_cause cause;
    uint8_t cause_holder[LIMIT_NAME_BYTES];
    int64_t since_wall_ms;
    /* The highest-ranked last problem of any part, whatever its state. It is shown if `worst` has no problem now. */
    struct part_problem newest_problem;
    struct job_history history;
    struct round problem_round;
    /* The participant whose definition is shown. */
    struct name_copy typical;
    uint64_t typical_hash;
    size_t n_votes;
    uint32_t typical_definition;
    struct name_copy typical_group; /* of the participants with that definition */
    size_t n_definition_votes;
    struct overdue_hosts overdue;
    struct overdue_hosts overdue_skipping;
    /* Of all parts. */
    uint64_t n_problems[PRECEDENCE_COUNTED + 1];
    struct job_causes causes;
    uint64_t success_ms;
    int64_t success_wall_ms;
    int64_t hostless_wall_ms;
    int64_t next_s;
    int64_t usual_ms;
    size_t n_conflicts;
    struct job_notes notes;
    struct name_copy differing[STATUS_NAMED]; /* the storage of its hosts */
    struct name_copy reference;
    struct name_copy unable; /* a host that cannot start the job */
    struct round_key newest;
    struct round round;
    struct round_choice whole;
    struct round whole_round;
    size_t n_shown;
    struct {
        struct name_copy id;
        unsigned weight;
    } shown[STATUS_DETAILS];
};
void job_summary_begin(struct job_summary *summary, const struct lock_table *table, const struct permit *permit,
                       struct slice id);
bool job_summary_step(struct job_summary *summary, struct lock_table *table,
                      struct status_time now); /* true: it is complete */

bool status_of_job(struct lock_table *table, const struct job_summary *summary, struct status_time now,
                   struct job_status *status); /* false: the id is not a job */

struct ancestor_query {
    const struct permit *permit;
    struct slice after; /* the parents */
    struct waiting_firing child;
    struct status_time now;
    /* A timetable's last instant up to `at_s`, which the core can't compute. 0: there is none. */
    int64_t (*last_instant_s)(void *arg, const struct timetable_definition *definition, int64_t at_s);
    void *arg;
};
/* The jobs that keep a child from starting: the parents that have not succeeded, and the ancestors that those would wait for. */
struct ancestors status_find_ancestors(struct lock_table *table, const struct ancestor_query *query);

/* Makes the summary collect the causes for a new acknowledgement. Call it before the first step. */
void job_summary_prepare_ack(struct job_summary *summary);
/* Collects the causes of a job's problems, including those that are not shown. The job must have an acknowledgement, or
 * job_summary_prepare_ack must have been called. */
void status_job_causes(struct lock_table *table, const struct job_summary *summary, struct status_time now,
                       const struct job_status *status, struct job_causes *causes);
bool causes_cover_absence(struct slice hashes, struct slice host); /* of an acknowledgement */

/* The first job after `after` that has an unexpired acknowledgement; absent: none. */
struct slice status_next_acknowledged(const struct lock_table *table, struct slice after, struct status_time now);

/* Fills `firings` with the job's recent firings, or with its runs if it has none, newest first. Returns their number.
 * For a rolling job, they come only from the hosts that status_job_hosts returns. */
size_t status_recent_firings(struct lock_table *table, const struct job_summary *summary,
                             struct job_firing firings[STATUS_RECENT]);

/* Returns whichever of a host's two agents determines the host's state: the one that has been up longest, or else the
 * one that left last. `a` may be NULL. */
const struct agent_image *agent_deciding(const struct agent_image *a, const struct agent_image *b);

/* The first hosts by name that list the job; of a rolling job preferably those with a problem. Returns how many. */
size_t status_job_hosts(struct lock_table *table, const struct job_summary *summary,
                        struct job_host hosts[STATUS_DETAILS]);

bool status_is_restored(const struct lock_table *table); /* the freeze after a restore is in force */
bool freeze_is_of_restore(const struct freeze_view *freeze);

/* ---- jobs that were removed from all hosts ---- */

#define STATUS_REMOVAL_MS (7 * 86400000LL)

bool status_has_removals(const struct lock_table *table); /* the feature version records them */
/* Visits the removals of the last STATUS_REMOVAL_MS, oldest first. */
void status_visit_removals(const struct lock_table *table, int64_t wall_ms,
                           void (*visit)(void *arg, const struct removal_image *removal), void *arg);

/* ---- notifiers ---- */

#define STATUS_UNDELIVERED_MS 300000
#define STATUS_NO_REPORT_MS   120000

/* A notifier that can't deliver alerts. */
struct notifier_fault {
    struct slice id;
    struct slice holder; /* who has or last had its lock; absent: unknown */
    bool is_held;
    bool is_silent; /* it has stopped reporting; else a receiver refuses its messages */
    int64_t since_wall_ms;
    struct slice error; /* of the receiver */
};

/* Calls `visit` for each faulty notifier whose id begins with `prefix`. False: the walk stopped after LIMIT_LIST
 * notifiers. */
bool status_visit_notifiers(struct lock_table *table, struct slice prefix, struct status_time now,
                            void (*visit)(void *arg, const struct notifier_fault *fault), void *arg);

/* ---- all jobs ---- */

/* Which jobs a scan returns. It may be changed between two steps. */
struct status_filter {
    unsigned states;         /* JOB_STATE_BITs */
    struct slice after_id;   /* absent: any */
    int64_t problem_wall_ms; /* the last problem came later; 0: any */
    bool only_declared;      /* rolling, or with a policy or a timetable */
    /* Also return jobs after `after_id` that the fields above don't select, if they have a problem or may have a
     * note. */
    bool wants_problems;
    bool wants_notes;
};

/* A scan of all jobs in the order of their ids. The table may change or be replaced between steps. Set the first five
 * fields, and zero the rest. */
struct status_scan {
    const struct permit *permit; /* these four choose the jobs that are counted */
    struct slice prefix;
    struct slice search;  /* part of the id, in any letter case */
    bool only_timetabled; /* the scan then never visits a schedule without a timetable, except in a rolling job */
    struct status_filter filter;
    uint64_t counts[JOB_STATES];
    int64_t quiet_since_wall_ms; /* no job that was counted has a later last problem; 0: none has one */
    bool is_done;
    uint32_t slot; /* of status_count_step */
    size_t range;  /* among the permit's prefixes */
    struct name_copy last;
    /* The rolling job that is being counted, unless its id is empty. */
    struct {
        struct participant_walk walk;
        struct part_tally tally;
        bool has_later_problem;
        bool may_have_notes;
        uint32_t fingerprint; /* of the first participant */
    } rolling;
};

struct status_match {
    struct slice id;
    enum job_state state;
    bool is_selected; /* these three say which parts of the filter it matches */
    bool has_problem;
    bool may_have_notes;
};
/* Counts up to about a hundred schedules; repeat it until scan->is_done. True: the step stopped at a job that the
 * filter selects, or wants for its problem or notes, and filled `match`. */
bool status_scan_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                      struct status_match *match);
/* Like status_scan_step, but in memory order, and ignoring `prefix` and `only_timetabled`. An unchanged job takes
 * nanoseconds, so that a scrape of the metrics stays fast with many locks. */
bool status_count_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                       struct status_match *match);

#endif
