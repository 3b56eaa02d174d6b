/* history: what the journal implies about hosts, jobs and firings. The promises are judged on it, and it judges nothing
 * itself.
 *
 * The journal does not say when the service learned of an event, so a fact has two sets of instants: when it is surely
 * true, and when it is possibly true. A rule demands something only for what is surely true.
 *
 * The judge's terms (journal.h has those that it shares with the simulator):
 *   excuse    a situation in which the judge reports nothing. Comments name it as in excuses.txt
 *   member    a job on one host. In a rolling job, that is a participant
 *   turn      a host's part of a round, or the whole firing of a job that is not rolling
 *   claimed   of a job's definition: an agent or the service may be using it
 *   settled   of a job: a host surely has it, and exactly one definition is claimed
 *   hold      an obstacle that keeps a machine from starting a job, such as a pause or a full group
 *   chance    2 minutes in which a machine was free to start a firing */
#ifndef BATON_FLEET_JUDGE_HISTORY_H
#define BATON_FLEET_JUDGE_HISTORY_H

#include "spans.h"

/* Excuse: close-call. */
#define EDGE_MS     (2 * SECOND_MS)  /* clock skew and the latency of a request */
#define NOTICE_MS   (45 * SECOND_MS) /* 30 s without a heartbeat, the 10 s between two, and a retry */
#define GRACE_MS    (2 * MINUTE_MS)  /* the 2 minutes that promises 4 and 5 allow */
#define ON_TIME_MS  MINUTE_MS        /* a firing is on time for this long, plus its jitter and wait */
#define MARGIN_MS   (30 * SECOND_MS) /* the default of the key `margin` */
#define RECOVERY_MS (3 * HOUR_MS)    /* how much of the calm period the operator gets to follow a chain of advice */

struct fact {
    struct spans surely;
    struct spans possibly;
};

/* ---- machines and hosts ---- */

/* A valid job file, and the period until the agent loaded the next one. */
struct load {
    const struct job_file *file;
    struct span span;
};

struct machine {
    int host; /* the index of the first machine with the same holder, so clones are one host */
    struct load *loads;
    size_t load_count;
    struct spans alive;  /* the agent's process exists */
    struct spans active; /* the agent is alive, and has not been told to stop */
    struct spans frozen;
    struct spans cut_off;
    struct spans heard;     /* the agent is alive, and neither frozen nor cut off */
    struct spans connected; /* `heard`, while the service is up */
    struct spans rejecting; /* the agent is alive, and the last file that it read was invalid */
    struct spans stopped;   /* the agent has exited cleanly */
    struct spans powered;
    struct spans restarting; /* from the order to reboot until the agent is due back, or the host is late */
    struct spans run_kills;
    struct spans mistimed; /* its clock is wrong, or shows a time that it has shown before */
    struct spans conditions[JOBS_MAX][CONDITION_COUNT];
};

struct host {
    struct spans heard; /* any of the host's machines is `heard` */
    struct spans connected;
    struct spans cloned; /* two of its machines are connected */
    struct fact away;    /* the service has recorded that its agent is not up */
    struct fact drained;
    struct fact forgotten;
    struct fact rebooting; /* from the service's permission to reboot until the host is verified or late */
};

/* ---- runs and firings ---- */

struct grant {
    const struct run *run;
    const struct job_spec *spec; /* from the job file of its machine; NULL for a one-off run */
    int host;
    int64_t running_until_ms; /* includes checks and reboot; a frozen or cut-off host counts until its lock ends */
    int64_t booted_ms;        /* the host's next boot, if the run needed a reboot */
    int64_t succeeded_ms;     /* when the run really succeeded: after its command, any reboot, and `verify` */
    size_t oldest_live;       /* all grants before this index had ended and freed their slots when this one was made */
    const struct firing *firing; /* NULL for a plain lock, or if the job's definition was not settled */
};

/* What became of a firing on one host of a rolling job, or on all hosts of another job. */
struct turn {
    bool is_possible; /* false: the host had no part in the firing */
    bool is_owed;     /* the host surely had the job when the firing came due */
    int attempts;
    int64_t granted_ms;         /* when the first attempt was granted */
    int64_t unlocked_ms;        /* when the last attempt's lock ended; 0: no attempt */
    int64_t succeeded_ms;       /* when an attempt really succeeded */
    int64_t success_granted_ms; /* when the last such attempt was granted; 0: none */
    int64_t recorded_ms;
    int64_t cancelled_ms; /* the first `baton stop` within the window */
    int64_t shared_ms;    /* when a firing that may share its run was recorded as a success (seen_triggers.c) */
};

/* A firing that came due while the hosts agreed on its job's definition. */
struct firing {
    int job;
    const struct job_spec *spec;
    struct firing_id id;
    int64_t due_ms;
    int64_t closes_ms;
    int64_t settled_until_ms;
    int64_t rerun_ms; /* the planned time of the firing that this one reruns; 0: none */
    int target;       /* the host of `trigger JOB@HOST`, or NONE */
    bool is_for_remaining;
    int64_t began_ms;                /* when its round began: `due_ms`, unless it continues a round; 0: unknown */
    struct turn turns[MACHINES_MAX]; /* see firing_find_turn() */
    struct spans stage_holds[MACHINES_MAX]; /* by machine: when HOLD_STAGE applies because of this round alone */
};

/* ---- jobs ---- */

/* One definition of a job. */
struct version {
    const struct job_spec *spec;
    struct spans claimed; /* an agent or the service may be using this definition */
    struct spans settled; /* no other definition is claimed */
};

enum { STAGE_UNDECLARED = STAGES_MAX }; /* a host without a stage goes last */

/* A job on a host. */
struct member {
    struct fact listed;                        /* the service knows that the host has the job */
    struct fact paused;                        /* by any pause or freeze that covers it */
    struct fact missing;                       /* its agent is not up, and its host is neither drained nor rebooting */
    struct fact unsound;                       /* its last attempt has failed, and no `resume --halt` has followed */
    struct fact absent;                        /* `missing`, in a job with `on_error: stop` */
    struct fact failed;                        /* `unsound`, in a job with `on_error: stop` */
    struct spans stages[STAGE_UNDECLARED + 1]; /* by stage: when the service possibly has that stage on record */
    bool has_stage_command;
    struct spans reports; /* the instants at which the stage command ran */
    struct spans reboots; /* its host is possibly rebooting for this job */
};

/* What can keep a machine from starting a job, apart from parents. */
enum hold {
    HOLD_AGENT_AWAY, /* no agent that has the job is active */
    HOLD_FROZEN,
    HOLD_CUT_OFF,
    HOLD_OUTAGE,
    HOLD_CLOCK,
    HOLD_PAUSE,
    HOLD_DRAIN,
    HOLD_HALT,
    HOLD_OWN_RUN,
    HOLD_MIN_HOLD,
    HOLD_PARALLEL,
    HOLD_GROUP,
    HOLD_LIMIT,
    HOLD_DECLINE,
    HOLD_SKIP,
    HOLD_NO_PROGRAM,
    HOLD_OWN_REBOOT,
    HOLD_REBOOT, /* another host of the job is rebooting */
    HOLD_STAGE,
    HOLD_COUNT,
};

/* A count of hosts over time: `at_least[n]` is when at least n of a job's hosts are in some state. */
struct census {
    struct spans at_least[MACHINES_MAX + 2];
};

struct job {
    struct version *versions;
    size_t version_count;
    struct spans settled;
    struct fact paused; /* the whole job, not just one host */
    struct fact acknowledged;
    struct fact halted;                  /* by its own hosts, not by another job of its group */
    struct member members[MACHINES_MAX]; /* by host */
    bool has_stages;
    struct census fewest_undrained;
    struct census most_undrained;
    const struct grant **grants; /* in order */
    size_t grant_count;
    struct firing *firings; /* in order of `due_ms` */
    size_t firing_count;
    struct spans holds[MACHINES_MAX][HOLD_COUNT]; /* by machine and hold: when that hold possibly applies */
};

/* ---- what the operator saw ---- */

/* A `baton status` that reached the service. A job or host without a line has NULL. */
struct probe {
    int64_t at_ms;
    const struct status *status;
    const struct finding *jobs[JOBS_MAX];
    const struct finding *hosts[MACHINES_MAX];
};

struct history {
    const struct journal *journal;
    struct arena *arena;
    int64_t calm_ms;
    struct spans service;
    struct spans nodes_down[NODES_MAX];
    struct spans reboots;   /* any host is possibly rebooting */
    struct spans notifying; /* a notifier runs */
    struct spans refusing;  /* the webhook refuses messages */
    struct machine machines[MACHINES_MAX];
    struct host hosts[MACHINES_MAX]; /* indexed by the host's first machine */
    struct job jobs[JOBS_MAX];
    struct grant *grants; /* one for each of the journal's runs */
    struct probe *probes;
    size_t probe_count;
};

/* The steps that fill in a history, in this order. NAME_derive is in NAME.c. */
void hosts_derive(struct history *history);
void jobs_derive(struct history *history);
void grants_derive(struct history *history);
void firings_derive(struct history *history);
void probes_derive(struct history *history);
void seen_triggers_derive(struct history *history);
void halts_derive(struct history *history);
void holds_derive(struct history *history);
void stages_derive(struct history *history);

/* The action of an entry if it has this verb and took effect, or else NULL. */
const struct action *entry_find_action(const struct journal_entry *entry, enum verb verb);

/* Update a fact for an operator's command. fact_begin is for a command that sets a state until its `until_ms`, such as
 * a pause. fact_end is for one that ends the state. */
void fact_begin(const struct history *history, struct fact *fact, const struct journal_entry *entry);
void fact_end(struct fact *fact, const struct journal_entry *entry);

/* Whether the command line has the option `--seen`. */
bool command_has_seen(const char *line);

/* Whether an action on a job covers this host. */
bool action_covers_host(const struct history *history, const struct action *action, int host);

/* Whether the host's last agent has exited cleanly, as opposed to being killed, frozen or cut off. */
bool host_is_stopped(const struct history *history, int host, int64_t at_ms);

/* Whether the cluster has no majority without this machine's nodes, even if all other nodes are up. */
bool machine_is_indispensable(const struct journal *journal, int machine);

/* The file in force, also while the agent is down. NULL before the first. */
const struct job_file *machine_find_file(const struct machine *machine, int64_t at_ms);

/* When the machine's file in force has the job. */
struct spans machine_find_listing(struct arena *arena, const struct machine *machine, int job);

/* Returns the job's definition if it is the only one in use throughout this period, or else NULL. */
const struct job_spec *job_find_spec(const struct job *job, int64_t from_ms, int64_t to_ms);

/* Whether any of the job's definitions has this group. */
bool job_has_group(const struct job *job, int group);

/* The effective values of `parallel` and `max_failures` for this number of undrained hosts. */
int spec_count_slots(const struct job_spec *spec, int undrained);
int spec_count_tolerated(const struct job_spec *spec, int undrained);

/* Adds one host to the count during `spans`. */
void census_add(struct arena *arena, struct census *census, struct spans spans);
int census_count(const struct census *census, int64_t at_ms);

/* Returns when a start of this firing on the host counts as a failed host's retry, which ignores stages and parents. */
struct fact member_find_retries(const struct history *history, const struct firing *firing, int host);

/* The lowest and the highest stage that the member possibly has in this period. */
struct stage_range {
    int least;
    int most;
};
struct stage_range member_find_stages(const struct member *member, int64_t from_ms, int64_t to_ms);

/* Whether the grant used up one of its firing's attempts. */
bool run_is_attempt(const struct run *run);

/* The entry of the `baton trigger` that opened the run's firing, or NULL. */
const struct journal_entry *run_find_trigger(const struct journal *journal, const struct run *run);

/* Returns when the run's firing was due, also while the hosts' files disagree. For a trigger, that is when the command
 * that opened it ended. Returns NEVER if the run belongs to no firing. */
int64_t run_find_due(const struct journal *journal, const struct run *run);

/* Returns when the reboot that the turn waited for was ordered, possibly by another job, or NEVER. */
int64_t grant_find_reboot(const struct history *history, const struct grant *grant);

/* Returns when the turn gives up waiting to reboot. The grant must have a spec. */
int64_t grant_find_reboot_limit(const struct grant *grant);

/* The first planned instant that is not before `at_ms`, or NEVER. */
int64_t spec_find_planned(const struct job_spec *spec, int64_t at_ms);

/* The length of a firing's window: the key `window`, or its default. */
int64_t spec_find_window(const struct job_spec *spec, struct firing_id id);

/* Whether the job sets `window` or is an `@at` job, which always has one. */
bool spec_has_window(const struct job_spec *spec);

/* Whether a host waits until the window ends for a firing that is blocked or declined. */
bool spec_waits_for_window(const struct job_spec *spec);

/* For how long after its planned time a firing counts as on time. */
int64_t spec_find_on_time(const struct job_spec *spec);

/* The last instant at which the estimate and the margin still fit into the firing's window. */
int64_t firing_find_last_start(const struct firing *firing);

/* Whether `later` reruns a firing that is older than `firing`. */
bool firing_reruns_older(const struct firing *later, const struct firing *firing);

/* The index of a host's turn. A job that is not rolling has a single turn, with the index 0. */
int firing_find_turn(const struct firing *firing, int host);

/* Returns the time from which the turn has no running attempt and can get no further one. */
int64_t turn_find_end(const struct firing *firing, int turn);

/* How many of the job's firings were due up to this instant. */
size_t job_count_firings(const struct job *job, int64_t until_ms);

/* The index of the first probe that is not before this instant. */
size_t probes_search(const struct history *history, int64_t at_ms);

/* The problem with this name, or NULL. */
const struct finding *probe_find_problem(const struct probe *probe, const char *name);

/* The index of the job, or of the host, with this name, or NONE. */
int history_find_job(const struct history *history, const char *name);
int history_find_host(const struct history *history, const char *name);

/* Whether a state of status or of a message is a problem. */
bool state_is_problem(const char *state);

/* `finding` may be NULL. */
bool finding_is_problem(const struct finding *finding);

/* Whether the cause itself names the host, and not just the summary of the round or the path that follow it. */
bool finding_names_host(const struct finding *finding, const char *host);

/* Whether a name occurs in the text as a whole word. */
bool text_has_name(const char *text, const char *name);

#endif
