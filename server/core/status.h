/* status: derives the state of each job (ok, failing, stuck, …) and its cause from the lock table.
 * docs/reference/status.md has the rules, and core/status the implementation.
 *
 * server/service calls it for the status routes, and server/metrics for each scrape. Long reads are split into steps,
 * so that they don't stall the event loop; the caller owns the struct that holds their progress. Nothing here changes
 * replicated state, and the current time is an argument. Slices are valid until the table's next change.
 *
 * In a job's history, a *problem* is a firing or run that failed or was missed. */
#ifndef BATON_CORE_STATUS_H
#define BATON_CORE_STATUS_H

#include "core/lock_table.h"
#include "core/model/permit.h"
#include "core/rounds.h"

#define STATUS_NO_HOST_MS 120000 /* a job becomes `no_host` after this long without an available agent */
#define STATUS_STOPPED_MS 30000  /* how long a participant's stopped agent may take to restart */
#define STATUS_OVERRUN_MS 60000  /* a run overruns after a multiple of its expected duration, plus this */
#define STATUS_START_MS   30000  /* how long other hosts get to start a firing after a failed start */
#define STATUS_RETRY_MS   90000  /* how long the next attempt may take to begin after the retry delay */
#define STATUS_UNASKED_MS 900000 /* how much later than usual hosts without an agent may request a firing */
#define STATUS_REPEAT_MS  60000  /* how much later than before a host may ask that causes double runs */
#define STATUS_DETAILS    20u    /* the limit on one job's lists of recent firings, upcoming firings and hosts */
#define STATUS_NAMED      3u     /* the most hosts that a note names */
#define STATUS_RECENT     100u   /* the limit on the recent firings of all hosts of a rolling job together */

/* A run overruns after this long if its job has a timetable, but neither an estimate nor a known duration of a success.
 * The limit is enough for a long first backup, and still reports a hang on the same day. */
#define STATUS_FIRST_RUN_MS (11 * 3600000LL)

/* Earlier successes may have had nothing to do. So a limit that is guessed from them is at least this long, unless the
 * job's next planned firing comes sooner. */
#define STATUS_LEAST_GUESS_MS 3600000LL

/* A job has the first of these states that applies. */
enum job_state { JOB_PAUSED, JOB_NO_HOST, JOB_STUCK, JOB_FAILING, JOB_NEW, JOB_OK };
#define JOB_STATES         (JOB_OK + 1)
#define JOB_STATE_BIT(s)   (1u << (s))
#define JOB_STATES_ALL     (JOB_STATE_BIT(JOB_STATES) - 1)
#define JOB_STATES_PROBLEM (JOB_STATE_BIT(JOB_NO_HOST) | JOB_STATE_BIT(JOB_STUCK) | JOB_STATE_BIT(JOB_FAILING))
extern const char *const job_state_names[JOB_STATES]; /* "paused", … */

struct status_time {
    uint64_t now_ms; /* cluster time; must not be earlier than the table's state time */
    int64_t wall_ms;
};

/* ---- one job ---- */

enum job_cause_kind {
    CAUSE_NONE,
    CAUSE_FROZEN,
    CAUSE_NO_HOST,
    CAUSE_HOST_DOWN,
    CAUSE_OVERRUN,
    CAUSE_HALT,             /* a host failed with `on_error: stop`, and counts towards max_failures */
    CAUSE_PARTICIPANT_DOWN, /* a participant's agent is down or, with `on_error: stop`, has stopped */
    CAUSE_LAST_PROBLEM,
    CAUSE_OVERDUE,
    CAUSE_SIDES,        /* hosts keep asking for the firings of different timetables (ledger/sides.h) */
    CAUSE_RUNS_TWICE,   /* a host names its firings without regard to the timetable, and so runs the job again */
    CAUSE_CANNOT_START, /* no available agent can start the job; in the states new and ok, only a warning */
};

/* What the time limit of a run is derived from. A run that exceeds the limit *overruns*. */
enum overrun_basis { OVERRUN_BY_ESTIMATE, OVERRUN_BY_SUCCESS, OVERRUN_BY_DEFAULT };

/* Whether `freeze` describes a pause or drain. The structs below hold a zeroed view where there is none. */
static inline bool freeze_is_in_force(const struct freeze_view *freeze)
{
    return slice_is_present(freeze->scope);
}

/* A firing of a child job. These fields decide which firings of its parents it waits for. */
struct waiting_firing {
    int64_t at_s;     /* its instant (a rerun: the original's); 0: assume a trigger opened now */
    uint64_t trigger; /* its trigger number; 0: it is a planned firing */
    bool is_rerun;
    bool is_solo;          /* it is a trigger for a single host of a rolling job */
    bool waits_for_parent; /* it was last refused because of a job in `after` */
};

/* Whether a schedule is running, or will run without another trigger. */
struct pending_run {
    bool is_running;              /* a firing is running, and no newer firing has ended */
    bool is_waiting;              /* a host is expected to request an open firing */
    struct waiting_firing firing; /* the newest such open firing; zero unless `is_waiting` */
};

/* What has become of the last trigger that followed a problem. See retry_state_of in status/retry.c. */
enum retry_state { RETRY_NONE, RETRY_WAITING, RETRY_RUNNING, RETRY_SKIPPED };

/* The facts that decide whether status advises a trigger. For a job that is not rolling, only the fields up to `job`
 * are set, and also `host` and `drain` if a drain leaves the job no host. */
struct retry_facts {
    enum retry_state state;
    struct pending_run pending;
    uint64_t seen_token;  /* for a trigger of this schedule (status/seen_token.c) */
    bool has_open_firing; /* a firing is open, and an acquire for `@firing` would get it */
    /* The name of the newest open firing, which may be a rerun; empty: none is open. */
    char open_firing[FIRING_NAME_BYTES];
    struct slice job;
    struct slice host;
    bool has_agent; /* `host` has an agent that would run a trigger of JOB@HOST when it is up */
    bool is_away;   /* that agent is down or has stopped, and the host is not rebooting */
    struct freeze_view drain;
    struct freeze_view pause;
    bool is_unfinished;           /* the host's last turn has failed, or still has its lock */
    bool is_unfinished_elsewhere; /* the host is away, and `is_unfinished` holds in another job */
    bool has_left;                /* the host no longer takes part in the job */
    bool has_stage;
    bool has_other_failures;     /* other hosts of the job have failed too */
    struct slice missing_canary; /* a host of an earlier stage that is away; absent: none */
};

/* A job in a child's `after` that keeps the child from starting. */
struct blocking_parent {
    struct slice id; /* absent: there is none */
    bool is_rolling;
    bool is_skipped;      /* the firing that the child needs was skipped */
    bool is_hidden;       /* the permit does not cover the job, so the following fields are not set */
    bool lacks_timetable; /* so it can't be triggered, and never counts as succeeded */
    bool has_problem;     /* a problem of its own, even if a pause hides it */
    bool has_round;       /* the job is rolling, and `--remaining` would continue the round that the child needs */
    bool may_still_run;   /* see job_may_still_run */
    struct pending_run pending;
    uint64_t seen_token;
    struct freeze_view hold; /* the drain or else the pause that keeps the job from succeeding */
    struct slice held_host;  /* the host that `hold` is about; absent: the whole job is paused */
};

struct job_cause {
    enum job_cause_kind kind;
    struct slice holder;  /* the host that the cause is about; absent: none */
    uint64_t expected_ms; /* OVERRUN: the estimate or the longest success. OVERDUE: expected_every_ms */
    enum overrun_basis basis;
    size_t n_others; /* OVERDUE: the number of such hosts besides `holder` */
    /* The expiry, in Unix seconds, of a certificate of this node that was expired when the job's hosts stopped reaching
     * the service, and so may be the reason. 0: there is no such certificate. server/service sets this field. */
    int64_t certificate_expired_s;
    uint64_t token;         /* HOST_DOWN, OVERRUN: the lock's fencing token */
    bool is_revoked;        /* that lock is revoked, but stays until its release or expiry */
    bool is_scripted;       /* a script holds that lock, and goes on if the lock is revoked */
    int64_t absent_wall_ms; /* HOST_DOWN, PARTICIPANT_DOWN: since when `holder` is absent; else 0 */
    /* Only status_of_job fills the following fields. */
    enum agent_state agent; /* rolling job: the state of `holder`'s agent; AGENT_UP if none, or rebooting */
    struct retry_facts retry;
    bool is_unlisted;     /* `holder` has agents, but none of them lists the job */
    struct slice message; /* CANNOT_START: the error that `holder` reports */
    /* Only status_find_parent fills the following fields. */
    struct blocking_parent parent; /* it blocks the job's waiting firing, or else the trigger that the job needs */
    bool is_rerun_blocked;         /* a rerun would wait for a parent's firing that has not succeeded */
};

/* These causes lie in how the hosts are set up, so no run ends them. They never hide another cause. */
static inline bool cause_is_double_runs(enum job_cause_kind kind)
{
    return kind == CAUSE_SIDES || kind == CAUSE_RUNS_TWICE;
}

struct side_view {
    struct timetable_definition definition;
    struct slice holder; /* a host that has asked for its latest firing */
};

struct double_runs {
    enum job_cause_kind kind; /* CAUSE_SIDES, CAUSE_RUNS_TWICE or CAUSE_NONE */
    int64_t since_wall_ms;
    struct slice holder; /* RUNS_TWICE: the host of the latest extra run */
    bool has_two_lines;  /* `sides` are two crontab lines that all hosts have, which is only worth a note */
    bool may_lack_sides; /* the hosts may have more times than the table stores */
    size_t n_sides;
    struct side_view sides[LIMIT_SIDES];
};

/* A failed firing that has attempts left becomes a problem if its next attempt is late. This enum tells whether the
 * late attempt has yet to begin or is running. NEXT_ATTEMPT_NONE: no attempt is late, or none will follow. */
enum next_attempt { NEXT_ATTEMPT_NONE, NEXT_ATTEMPT_LATE, NEXT_ATTEMPT_RUNNING };

/* How long a lock with release=no lasts. Its holder leaves such a lock to expire. The table forgets the TTL at the
 * expiry, and then knows only how long the lock was held, which exceeds the TTL if the lock was renewed or the leader
 * was frozen. */
struct expiring_lock {
    uint64_t length_ms; /* the TTL or, after the expiry, how long the lock was held; 0: there is no such lock */
    bool has_expired;
};

/* A firing as status shows it. Where the ledger has no record, the struct is filled from a run, and `is_run` is set. */
struct job_firing {
    struct firing_view view;
    struct slice host; /* set only in the list of a rolling job's recent firings */
    bool is_run;
    bool is_open;            /* for a problem: the ledger has not yet closed this firing, or a rerun of it */
    bool has_expired;        /* for a run: its lock expired */
    bool is_unreturned;      /* for a problem: its lock expired during a reboot */
    bool may_still_run;      /* for a problem: the last script has lost its lock, and has not reported since */
    struct slice occurrence; /* for a run: its occurrence; absent: none */
    enum next_attempt next_attempt;
    struct expiring_lock blocking_lock; /* for a problem: the release=no lock that caused the miss */
};

/* True if the participant has declined the firing because its stage command failed. */
static inline bool firing_lacks_stage(const struct firing_view *view)
{
    return view->record.reason == FIRING_REASON_DECLINED && view->cause.has_stage_failed;
}

struct job_history {
    uint64_t n_problems; /* problems since the last success; the job is failing unless this is 0 */
    int64_t since_wall_ms;
    bool has_finished;
    uint64_t success_ms;     /* duration of the ledger's newest success; 0: none */
    int64_t problem_wall_ms; /* when the firing in `problem` became a problem; 0: there is none */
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
    struct slice host; /* the host that causes the halt; absent: there is no halt */
    struct slice job;
    struct slice group;
    enum firing_reason reason; /* why the host failed; NONE: the halt is due to its absence */
    int64_t since_wall_ms;
    enum agent_state agent; /* the state of the host's agent, as in struct job_cause */
    struct retry_facts retry;
};

struct job_host {
    struct slice name;
    enum agent_state state; /* the state of the host's agents that list the job (agent_deciding) */
    bool has_agent;         /* false for a participant without an agent; `state` is then meaningless */
    bool is_drained;
    bool is_rebooting;
    struct slice cannot_start; /* the agent's reason why it can't start the job; absent: it can */
};

struct overdue {
    int64_t since_wall_ms; /* 0: the job is not overdue */
    uint64_t expected_ms;  /* expected_every_ms; 0: an `@at` job has missed its only firing during a pause */
};

/* The overdue hosts of a rolling job. `longest`, `id` and `host` describe the host that has been overdue longest. */
struct overdue_hosts {
    size_t n;
    struct overdue longest;
    int64_t all_since_wall_ms; /* since when all `n` hosts have been overdue */
    struct name_copy id;
    struct name_copy host;
};

struct slow_run {
    uint64_t duration_ms; /* 0: there is no slow run */
    uint64_t usual_ms;
    int64_t ended_wall_ms;
    struct name_copy holder;
};

/* A run whose script reported its result after the lock had expired. */
struct outlived_lock {
    uint64_t duration_ms; /* from the grant to the report; 0: there is no such run */
    uint64_t held_ms;     /* from the grant to the expiry */
    int64_t expired_wall_ms;
    struct name_copy holder;
};

/* A lock with release=no whose TTL is so long that it is still held when the next firing is due. */
struct long_lock {
    struct expiring_lock newest;
    uint64_t gap_ms; /* the shortest time between two firings that such a lock has covered */
};

struct job_notes {
    size_t n_differing;                   /* hosts whose settings or job definition disagree with the others' */
    struct slice differing[STATUS_NAMED]; /* the first of these hosts; unused elements are absent */
    struct slice reference;               /* a host whose definition they differ from; may be absent */
    /* The hosts that are overdue because they skip the job, while other hosts succeed; NULL: there are none. The
     * pointer leads into the `job_summary`. */
    const struct overdue_hosts *skipping;
    /* The newest successful run, if it was unusually slow. In a rolling job, each host's newest success is judged, and
     * the longest of the slow ones is kept. */
    struct slow_run slow_run;
    /* The run that ended last, if it outlived its lock. In a rolling job, the longest such run of any host is kept. */
    struct outlived_lock outlived_lock;
    int64_t closed_s; /* the first future firing that is already closed; 0: none */
    struct long_lock long_lock;
    /* The job's script keeps requesting the lock this long before a firing is due, and so gets the previous firing.
     * 0: it does not. */
    uint64_t early_lead_ms;
};

/* The causes of a job's problems, as an acknowledgement stores them: one hash for each pair of a cause and a host. In a
 * rolling job, each host with a problem adds its own causes. */
struct job_causes {
    uint8_t hashes[LIMIT_ACK_CAUSES][ACK_CAUSE_BYTES];
    size_t n;
    bool is_for_new_ack;  /* for a new acknowledgement, which also stores a failed firing's earlier attempts */
    bool has_more;        /* there are more causes than fit */
    bool has_new_failure; /* a failure has occurred that the stored acknowledgement does not cover */
    uint64_t success_ms;  /* cluster time of the newest success among the schedules with a problem; 0: none */
};

/* How the newest run of a job with a timetable and no agent named its firing. That shows what kind of client runs the
 * job, and so how the job can be retried. */
enum run_naming {
    NAMING_UNKNOWN,    /* the job has an agent, no timetable or no run */
    NAMING_BY_SERVICE, /* a script asked for `@firing`, and so takes a trigger when it next runs */
    NAMING_BY_CLIENT,  /* as `baton run --cron` does, which takes a trigger only with --occurrence */
    NAMING_OMITTED,    /* the run named no firing, and so counted for none */
};

/* The status of one job, as status_of_job fills it. */
struct job_status {
    struct slice id;
    enum job_state state;
    int64_t since_wall_ms; /* when the state began; 0: unknown */
    struct job_cause cause;
    struct job_history history;
    struct double_runs double_runs; /* set even if another cause is shown */
    int64_t success_wall_ms;        /* the time of the last success; 0: never */
    bool is_unreported;             /* that success is only presumed, because a lock with release=no expired */
    bool lacks_result;              /* the newest finished run was released without a result */
    int64_t hostless_wall_ms;       /* since when the job has met the condition for `no_host`; 0: it does not */
    bool is_policy_overdue;         /* overdue by the policy's expected_every_ms, even if another cause is shown */
    bool has_timetable;
    struct timetable_definition definition;
    int64_t next_s; /* the next planned firing; 0: none */
    size_t n_conflicts;
    struct job_info info;
    struct slice group;
    /* The median duration of a successful run, in a rolling job on its slowest host; -1: unknown. */
    int64_t usual_ms;
    struct constraints constraints; /* the constraints in force */
    struct halt_status halt;
    bool is_halted;       /* halted by one of its own hosts, rather than through its group */
    bool has_host_failed; /* the id is JOB@HOST, and a failure of that host counts towards max_failures */
    /* The next three pointers point into the `job_summary`. */
    const struct round *round;       /* the newest running round, or else the newest; it may be a retry */
    const struct round *whole_round; /* like `round`, but among rounds for all hosts; includes its retries */
    const struct round *problem_round;
    struct freeze_view freeze; /* the pause, if the job is paused or is overdue in a pause; else zero */
    bool is_participant;       /* the id is JOB@HOST */
    bool is_caused_by_plain;   /* the job is rolling, but its state comes from a host that uses plain JOB */
    bool has_agent;            /* an agent would run a trigger */
    uint64_t seen_token;       /* for a trigger of the whole job; set only if the job is failing or halted */
    enum run_naming naming;
    /* In the state `no_host`, the host to name as the reason: one that is down and not drained, or else one that is up
     * but drained. Zeroed if neither is found. */
    struct job_host absent_host;
    struct freeze_view absent_host_drain;
    bool has_only_forgotten_hosts; /* the state is `no_host`, and no agent lists the job, not even one that is down */
    size_t n_planned_pauses;
    const struct planned_pause *planned_pauses[LIMIT_JOB_PLANNED_PAUSES]; /* earliest first */
    struct job_notes notes;
    struct overdue overdue;
    uint64_t success_ms;            /* cluster time of the last success; 0: never */
    const struct action_image *ack; /* the acknowledgement that covers all of the job's problems; NULL: none */
    /* The hosts that have failed since the last success, for the same reason as in `history.problem`. The list is empty
     * for a rolling job and for a participant. */
    size_t n_failed_hosts;
    struct slice failed_hosts[STATUS_DETAILS];
    size_t n_holders;
    struct job_holder holders[LIMIT_SLOTS];
};

/* A rolling job's state is derived from its *parts*: its participants, and plain JOB while a host uses it. The job gets
 * the worst state among the parts with the highest precedence. So a host that is drained, skips the job or is paused
 * decides the state only if no host is PRECEDENCE_COUNTED. A host with CAUSE_PARTICIPANT_DOWN, or whose failure counts
 * towards a halt, is PRECEDENCE_COUNTED even if it is drained or paused. If all hosts are drained, the best state
 * counts instead of the worst. */
enum precedence { PRECEDENCE_DRAINED, PRECEDENCE_SKIPPED, PRECEDENCE_PAUSED, PRECEDENCE_COUNTED };

struct part_tally {
    unsigned flags;             /* the union of all parts' PART_* flags (status/derive.h); 0: no part yet */
    enum precedence precedence; /* the highest precedence of any part */
    enum job_state state;       /* the deciding state among the parts with that precedence */
};

/* How far a host's problem is its own fault. Hosts with a higher value are shown first, because they are the ones that
 * need repair. */
enum blame {
    BLAME_OTHERS,  /* a halt, an earlier stage or an admin kept it from starting */
    BLAME_NO_TURN, /* the window closed before its turn */
    BLAME_MISSED,  /* it missed its turn for any other reason */
    BLAME_FAILED,
};
#define BLAMES (BLAME_FAILED + 1u)

/* The sort key that decides which part's problem a rolling job shows. See rank_is_higher in
 * status/rolling_summary.c. */
struct problem_rank {
    unsigned severity;
    bool has_halt;
    bool is_down;
    int64_t planned_s;
    enum blame blame;
    int64_t problem_wall_ms;
};

/* The highest-ranked problem found so far among a rolling job's parts. The arrays hold copies of the strings that
 * `history.problem` refers to. */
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
    const struct permit *permit; /* a halt by a job that the permit doesn't cover is shown without names */
    bool is_rolling;
    bool wants_causes; /* the job has an acknowledgement, or is about to get one */
    bool is_counting;  /* the second of the two walks over the job's parts has begun */
    struct part_tally tally;
    /* The part that gives the job its state. */
    struct name_copy worst;
    enum job_state worst_state;
    uint64_t worst_success_ms; /* cluster time of that part's last success; 0: none */
    struct part_problem worst_problem;
    struct job_cause cause;
    uint8_t cause_holder[LIMIT_NAME_BYTES];
    int64_t since_wall_ms;
    /* The highest-ranked of the parts' last problems, including parts that have recovered. It is shown if the part
     * `worst` has had no problem since its last success. */
    struct part_problem newest_problem;
    struct job_history history;
    struct round problem_round;
    /* The id of the participant from which status takes the job's definition. It has the timetable of the majority of
     * participants, if there is a majority. */
    struct name_copy typical;
    uint64_t typical_hash;
    size_t n_votes;
    uint32_t typical_definition;
    /* The `group` setting of the participants with the usual job definition. A majority vote among the participants
     * finds that definition, and `typical_definition` is its hash. */
    struct name_copy typical_group;
    size_t n_definition_votes;
    struct overdue_hosts overdue;
    struct overdue_hosts overdue_skipping;
    uint64_t overdue_seen_token; /* the highest seen token (status/seen_token.c) of the hosts in these two sets */
    struct overdue_hosts policy_skipping; /* hosts that skip, and have no success within the policy's interval */
    /* The following fields combine the values of all parts. */
    uint64_t n_problems[PRECEDENCE_COUNTED + 1];
    struct job_causes causes;
    uint64_t success_ms;
    int64_t success_wall_ms;
    int64_t hostless_wall_ms;
    int64_t next_s;
    int64_t usual_ms;
    size_t n_conflicts;
    struct job_notes notes;
    struct name_copy differing[STATUS_NAMED]; /* the storage for `notes.differing` */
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
                      struct status_time now); /* true: the summary is complete */

bool status_of_job(struct lock_table *table, const struct job_summary *summary, struct status_time now,
                   struct job_status *status); /* false: the id is not a job */

struct parent_search {
    const struct permit *permit;
    int64_t rerun_s; /* the instant of the child's firing that should be rerun; 0: none */
    struct status_time now;
    /* Returns a timetable's last instant up to `at_s`, or 0 if there is none. The caller supplies this, because core
     * does not evaluate cron expressions. */
    int64_t (*last_instant_s)(void *arg, const struct timetable_definition *definition, int64_t at_s);
    void *arg;
};
/* Sets `parent` and `is_rerun_blocked` in the cause of a failing job. It looks only at the jobs in `after`, and not at
 * their own parents. Of several that block the job, it prefers one that the operator can do something about. */
void status_find_parent(struct lock_table *table, const struct parent_search *search, struct job_status *child);
/* For a job without a problem: sets `parent` and the pending run in its cause, if the job waits for a parent that is
 * neither running nor skipped. The advice for that job's own children leads here. */
void status_find_idle_parent(struct lock_table *table, const struct parent_search *search, struct job_status *child);

/* Makes the summary collect the causes for a new acknowledgement. Call it before the first step. */
void job_summary_prepare_ack(struct job_summary *summary);
/* Fills `causes` with the causes of all of a job's problems, not just the one in `status->cause`. The job must have had
 * an acknowledgement when the summary was begun, or job_summary_prepare_ack must have been called. */
void status_job_causes(struct lock_table *table, const struct job_summary *summary, struct status_time now,
                       const struct job_status *status, struct job_causes *causes);
/* True if an acknowledgement's `hashes` include the cause `host_down` or `no_host` for `host`. */
bool causes_cover_absence(struct slice hashes, struct slice host);

/* Returns the first job after the id `after` that has an unexpired acknowledgement; absent if there is none. */
struct slice status_next_acknowledged(const struct lock_table *table, struct slice after, struct status_time now);

/* Fills `firings` with the job's recent firings, newest first, and returns their number. It lists runs instead where
 * the ledger doesn't describe them (see job_recent_firings). For a rolling job, it reads only the hosts that
 * status_job_hosts returns. */
size_t status_recent_firings(struct lock_table *table, const struct job_summary *summary,
                             struct job_firing firings[STATUS_RECENT]);

/* Of two agents on one host, returns the agent whose state counts as the host's. An agent that is up wins. If both are
 * up, the one that has been up longer wins, and if neither is, the one that stopped or went down later. `a` may be
 * NULL. */
const struct agent_image *agent_deciding(const struct agent_image *a, const struct agent_image *b);

/* Fills `hosts` with up to STATUS_DETAILS hosts of the job, and returns their number. These are the first hosts, by
 * name, whose agents list the job. For a rolling job they are the hosts of its parts, and hosts with a problem are
 * preferred. */
size_t status_job_hosts(struct lock_table *table, const struct job_summary *summary,
                        struct job_host hosts[STATUS_DETAILS]);

bool status_is_restored(const struct lock_table *table); /* true while the freeze that a restore has set is in force */
bool freeze_is_of_restore(const struct freeze_view *freeze);

/* ---- jobs that were removed from all hosts ---- */

#define STATUS_REMOVAL_MS (7 * 86400000LL)

/* Visits the removals of the last STATUS_REMOVAL_MS, oldest first. */
void status_visit_removals(const struct lock_table *table, int64_t wall_ms,
                           void (*visit)(void *arg, const struct removal_image *removal), void *arg);

/* ---- notifiers ---- */

#define STATUS_UNDELIVERED_MS 300000
#define STATUS_NO_REPORT_MS   120000

/* A notifier that can't deliver alerts. */
struct notifier_fault {
    struct slice id;
    struct slice holder; /* the current or last holder of its lock; absent: unknown */
    bool is_held;
    bool is_silent; /* true: it has stopped reporting; false: a receiver refuses its messages */
    int64_t since_wall_ms;
    struct slice error; /* the error from delivering to the receiver */
};

/* Calls `visit` for each faulty notifier whose id begins with `prefix`. False: the walk stopped after LIMIT_LIST
 * notifiers. */
bool status_visit_notifiers(struct lock_table *table, struct slice prefix, struct status_time now,
                            void (*visit)(void *arg, const struct notifier_fault *fault), void *arg);

/* ---- all jobs ---- */

/* Which jobs a scan returns. It may be changed between two steps. */
struct status_filter {
    unsigned states;         /* a mask of JOB_STATE_BIT values */
    struct slice after_id;   /* only jobs after this id; absent: any */
    int64_t problem_wall_ms; /* only jobs whose last problem came after this time; 0: any */
    bool only_declared;      /* only jobs that are rolling, or have a policy or a timetable */
    /* These two flags add jobs that the scan would otherwise not return: the first adds jobs in a problem state, and
     * the second jobs that may have a note. `after_id` applies to the added jobs too. */
    bool wants_problems;
    bool wants_notes;
};

/* A scan of all jobs in the order of their ids. The table may change or be replaced between steps. Set the first five
 * fields, and zero the rest. */
struct status_scan {
    const struct permit *permit; /* this and the next three fields choose the jobs that are counted */
    struct slice prefix;
    struct slice search;  /* a substring of the id, in any letter case */
    bool only_timetabled; /* skips schedules without a timetable, except within a rolling job */
    struct status_filter filter;
    uint64_t counts[JOB_STATES];
    int64_t quiet_since_wall_ms; /* no counted job has had a problem after this time; 0: none has had one */
    bool is_done;
    uint32_t slot; /* the next table slot that status_count_step reads */
    size_t range;  /* the index of the permit's prefix that is being scanned */
    struct name_copy last;
    /* The rolling job that is being counted. There is none while `walk.job` is empty. */
    struct {
        struct participant_walk walk;
        struct part_tally tally;
        bool has_later_problem;
        bool may_have_notes;
        uint32_t fingerprint; /* a hash of the first participant's settings, to compare the others with */
    } rolling;
};

struct status_match {
    struct slice id;
    enum job_state state;
    bool is_selected; /* this and the next two fields say which parts of the filter the job matches */
    bool has_problem;
    bool may_have_notes;
};
/* Advances the scan by at most about a hundred schedules, and adds their jobs to `scan->counts`. Repeat the call until
 * `scan->is_done`. The step ends early at a job that `scan->filter` asks for. It then fills `match`, and returns
 * true. */
bool status_scan_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                      struct status_match *match);
/* A faster status_scan_step for the metrics, which takes nanoseconds for an unchanged job. It visits the rolling jobs
 * first, and then the other jobs in memory order rather than by id. It ignores `prefix`, and `only_timetabled` must be
 * false. */
bool status_count_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                       struct status_match *match);

#endif
