/* agent: the state of `baton agent`, and the functions that its source files share.
 *
 * One event loop (loop.c) owns all of this state. Other threads serve it: the *link* sends lock requests, the *sync
 * thread* declares timetables and follows the service's events, and *tasks* access the disk. A *pending* is a firing
 * that this host has not finished with. A turn is stored on disk to outlast a reboot.
 *
 * The functions are grouped by file, and each file calls only the files listed before it. Details are at the
 * definitions. A function that returns a `uint64_t` returns the milliseconds until the loop must call it again, or
 * UINT64_MAX for no deadline. */
#ifndef BATON_AGENT_AGENT_H
#define BATON_AGENT_AGENT_H

#include <search.h>
#include <stdint.h>
#include <sys/types.h>

#include "agent/adopt/agent_side.h"
#include "agent/agenda/visits.h"
#include "agent/config/config.h"
#include "agent/job_state.h"
#include "agent/link.h"
#include "agent/monitor/web.h"
#include "agent/sync/given_up.h"
#include "agent/sync/sync.h"
#include "agent/tasks/host_files.h"
#include "agent/tasks/load.h"
#include "agent/tasks/preparation.h"
#include "agent/tasks/state_writer.h"
#include "base/log/log.h"
#include "base/words.h"
#include "run/job/user.h"

struct hook;      /* defined in hook.c */
struct obstacles; /* defined in obstacles.c */
struct survivor;  /* defined in survivors.c */

struct watch {
    json_t *stamps;   /* the configuration files' stamps at the last poll; a stamp changes whenever its file does */
    json_t *changing; /* maps each changed file's path to the value of `polls` at which it counts as stable */
    json_int_t polls;
    uint64_t due_ms;
    struct task *poll, *load;                           /* at most one of the two is running */
    bool has_signal, has_other_ids, has_settled_change; /* the reasons for which a load is wanted */
};

/* State that is only used if the agent runs crontab lines that `baton adopt` has taken over from cron. */
struct adopted {
    bool is_active;
    struct receipts receipts;
    char stale[CONFIG_WHY_BYTES]; /* describes how cron's files differ from the adopted lines; "" if they don't */
};

struct agent {
    struct watch watch;
    struct adopted adopted;
    struct config_options options;
    struct config *config;
    struct job_state **job_states; /* the configured jobs in file order, then removed jobs that still have firings */
    int job_state_count;
    void *job_index; /* a tsearch tree of the job states, by schedule id */
    struct visits visits;
    struct log log;
    struct moment now;
    struct moment began;
    int64_t booted_ms;                /* boot time by the cluster's clock; 0 unless the host is over a minute ahead */
    int64_t early_ms;                 /* how far the host's clock is ahead of the cluster's; 0 if `booted_ms` is 0 */
    int64_t loaded_s;                 /* when the active configuration was loaded */
    char refused[CONFIG_WHY_BYTES];   /* the last load's error, for monitoring; "" if it had none */
    char rejection[CONFIG_WHY_BYTES]; /* why the last reload failed, for the heartbeat; otherwise `adopted.stale` */
    json_t *kept_jobs;                /* jobs that an error keeps from loading; see warnings/file_errors.h */
    uint64_t instance;                /* identifies this process, so that the service can detect cloned agents */
    struct web *web;                  /* the monitoring server, or NULL */
    int signals;                      /* signalfd */
    int clock;                        /* timerfd that becomes readable when the wall clock is set */
    int channels;                     /* epoll set of the sockets to the `baton run` processes */
    int checks;                       /* epoll set of the running checks */
    struct pending *children;         /* list of the firings that have a `baton run` process */
    struct hook *hooks;
    struct survivor *survivors;
    struct sync *sync;
    struct link *link;
    struct tasks *tasks;
    struct host_files host_files;
    struct state_writer given_up_writer;
    struct obstacles *obstacles;
    struct given_up given_up;
    uint64_t unrivalled_runs; /* runs of any job on this host since it last lost a firing to another host */
    bool stops;
    int stop_signal;  /* while stopping: the signal, which selects the `drain` time; SIGINT after a second one */
    bool detaches;    /* while stopping: running commands are neither stopped nor awaited */
    uint64_t stop_ms; /* when the last stop signal arrived, on CLOCK_BOOTTIME */
};

/* Returns the configuration that owns `job_state->job`: an older one for the old id of an edited crontab line. */
static inline struct config *agent_config_of(const struct agent *agent, const struct job_state *job_state)
{
    return job_state->former != nullptr ? job_state->former : agent->config;
}

/* Returns the state of the job with this schedule id, or NULL. */
static inline struct job_state *agent_find_job_state(const struct agent *agent, const char *schedule)
{
    struct job_state key;
    key.schedule = (char *)schedule;
    struct job_state *const *found = tfind(&key, &agent->job_index, job_state_compare);
    return found != nullptr ? *found : nullptr;
}

/* firing_log.c: logs what happens to firings, and records their refusals. */
void firing_log_drop(struct agent *agent, const struct pending *pending, enum outcome_skip reason, const char *text);
void firing_log_miss(struct agent *agent, const struct job_state *job_state, const struct job_state_miss *miss);
void firing_log_run(struct agent *agent, const struct pending *pending, const struct outcome *outcome);
/* Stores a refusal or an outage as the firing's latest refusal. Most kinds are also logged, except for repeats. */
void firing_record_refusal(struct agent *agent, struct pending *pending, const struct outcome *refusal);
void firing_record_decline(struct agent *agent, struct pending *pending, const struct decline *decline);
/* Logs a warning about a firing, unless it is redundant. `code` is from `acquire_warn` (lib/acquire.h), or "". */
void firing_log_warning(struct agent *agent, const struct pending *pending, const char *code, const char *text);
/* Logs `output`, the end of what the check command named `check` has printed, unless it is empty. */
void firing_log_output(struct agent *agent, const struct pending *pending, enum log_level level, const char *check,
                       const char *output);
/* If the host's clock is over 2 s off, logs that and reports it to the service. `early_ms` > 0 means ahead. */
void firing_report_clock(struct agent *agent, int64_t early_ms);
/* Logs a warning about the job's timetable, but not another until the job has been declared without a warning. */
void firing_log_timetable(struct agent *agent, struct job_state *job_state, const char *text);

/* hook.c: runs a job's `on_failure` command (a hook), and builds the environment of hooks and checks. */
enum { HOOK_LIMIT_MS = 60000 };
/* These two add the firing's variables and the job's. The first value of a name wins, so call them in this order. */
void hook_add_firing(struct words *environment, const struct pending *pending, const struct config *config,
                     const struct config_job *job);
void hook_add_job(struct words *environment, const struct preparation *preparation);
/* Starts the hook for a failed attempt. `*input` is a descriptor for its stdin, or -1. If taken, it is set to -1. */
void hook_start(struct agent *agent, const struct pending *pending, const struct outcome *outcome, int *input);
void hooks_reap(struct agent *agent, pid_t pid, int wait_status);
/* Starts the hooks that are ready, and kills those that are over their time limit. `kills_all` ends every hook. */
uint64_t hooks_tend(struct agent *agent, bool kills_all);

/* condition.c: runs a firing's checks before its lock request, and passes each result to `firing_decide`. */
void condition_start(struct agent *agent, struct pending *pending); /* starts the checks, or declines the firing */
void condition_poll(struct agent *agent, struct pending *pending);  /* advances the checks, if any are under way */
void condition_stop(struct agent *agent, struct pending *pending);  /* aborts the checks, which must be under way */
void condition_decline(struct agent *agent, struct pending *pending, const struct decline *decline);
void condition_decline_as_busy(struct agent *agent, struct pending *pending);

/* launch.c: starts the `baton run` process for a grant or a stored turn. On failure, returns false and sets errno. */
bool launch_start(const struct agent *agent, struct pending *pending, json_t *turn);

/* obstacles.c: finds the jobs that this host cannot start, and warnings about the others. */
struct obstacles *obstacles_open(void);              /* on failure, returns NULL and sets errno */
void obstacles_close(struct obstacles *obstacles);   /* NULL is allowed */
void obstacles_reset(struct obstacles *obstacles);   /* after a load: forgets failed starts, and rechecks */
json_t *obstacles_report(const struct agent *agent); /* the heartbeat's `cannot_start` and `warnings` */
void obstacles_record_attempt(struct agent *agent, const char *schedule, const struct outcome *attempt);
uint64_t obstacles_work(struct agent *agent);

/* child.c: starts a firing's `baton run` process, and handles its events and its exit. */
bool child_start(struct agent *agent, struct pending *pending, json_t *turn); /* logs the error if it fails */
void children_read(struct agent *agent);
void child_drain(struct pending *pending);
/* Cleans up after the firing's process has exited, and returns the event to pass to `firing_decide`. */
enum firing_event child_end(struct agent *agent, struct pending *pending, int wait_status);
void child_forget(struct agent *agent, struct pending *pending);

/* request.c: builds a firing's acquire request, and interprets the reply. */
struct baton_timetable request_timetable(const struct config_job *job);                    /* borrows from `job` */
struct baton *agent_open_client(const struct config *config, struct baton_result *result); /* NULL: see `result` */
/* For --check: warns of each job whose `ttl` the service would refuse, or whose lock can't be extended for a reboot. */
bool request_check_policies(const struct config *config); /* returns false if it printed a warning */
/* These two submit a request to the link. dispatch.c collects the result with `link_take`. */
void request_send(struct agent *agent, struct pending *pending, uint64_t wait_ms);
void request_return_grant(struct agent *agent, struct pending *pending);
struct firing_response request_read_refusal(struct agent *agent, struct pending *pending); /* borrows from the reply */
void request_log_refusal(struct agent *agent, struct pending *pending);
/* After a reload: points the firing's request at the reloaded job, or makes the firing start over if necessary. */
void request_compare(const struct agent *agent, struct pending *pending);

/* declaration.c: declares the jobs and timetables of the active configuration to the service. */
void agent_declare(struct agent *agent);
void agent_declare_rejection(struct agent *agent, const char *rejection); /* reports a failed reload */
/* Tries to report to the service that the agent could not start, because its configuration is invalid. */
void agent_declare_failed_start(const struct agent *agent, const char *rejection);

/* survivors.c: tracks the `baton run` processes that an earlier agent has left running, for jobs with a `limit`. */
void survivors_find(struct agent *agent); /* call once, at startup */
int survivors_count(const struct agent *agent, const char *limit);
uint64_t survivors_prune(struct agent *agent); /* forgets the processes that have exited, or all during a stop */

/* slots.c: enforces `limit`, which caps how many commands run at once on this host. */
void slots_assign(struct agent *agent);            /* sets `slot` in the firings of the visited jobs */
bool slots_concern(const struct pending *pending); /* whether it has a `limit`, so that its job must be visited */
bool slots_admit(const struct agent *agent, const struct pending *pending); /* whether its `limit` has a free slot */

/* dispatch.c: drives each pending firing through its checks, its request and its process. */
void dispatch_plan(struct agent *agent);           /* creates a pending for each firing that has come due */
void dispatch_compare_clocks(struct agent *agent); /* recomputes `agent->early_ms` */
/* Calls `dispatch_plan`, handles the link's responses, and takes the next step for each pending firing. */
uint64_t dispatch_work(struct agent *agent);
bool dispatch_reap(struct agent *agent, pid_t pid, int wait_status); /* false if `pid` is not a `baton run` */
bool dispatch_is_idle(const struct agent *agent);

/* stop.c: shuts the agent down after a stop signal. */
void stop_begin(struct agent *agent, int signal_number);
uint64_t stop_tend(struct agent *agent); /* stops the commands whose `drain` time is over */
/* If runs remain at exit, forks a process that logs their end and starts their `on_failure`. */
void stop_detach(struct agent *agent);

/* report.c: serves GET /health and /metrics. This is a `web_answer` callback, whose context is the agent. */
bool report_answer(void *context, const char *path, struct web_page *page);

/* reload.c: activates a configuration, and maintains the list of job states. */

/* Activates `config`, and takes ownership of it. If memory runs out, returns false and changes nothing. */
bool agent_take_config(struct agent *agent, struct config *config);
/* Activates the configuration that `load` has read. If it is rejected, logs the reason and keeps the old one. */
void agent_reload(struct agent *agent, struct load *load);
/* Opens, moves or closes the monitoring server to match `listen`. On failure, returns false and fills `why`. */
bool agent_open_web(struct agent *agent, const char *listen_before, char *why, size_t why_size);
/* Removes each retiring job (see `former` in job_state.h) whose time is up, and then declares the jobs again. */
void agent_end_retirements(struct agent *agent);
void agent_free_job_states(struct agent *agent);
/* Returns the schedule's state, and adds one without a job if there is none. Returns NULL without memory. */
struct job_state *agent_get_job_state(struct agent *agent, const char *schedule);
/* Frees the states of jobs that have left the configuration and have no pending firing. */
void agent_forget_job_states(struct agent *agent);

/* legacy_ids.c: switches a crontab line between its current id and the id that older releases gave it. */
void legacy_ids_set(struct agent *agent, const char *id, bool is_used);
void legacy_ids_apply(struct agent *agent, struct load *load); /* `load` is a finished LOAD_SAME_TEXTS */
/* At startup: returns `config`. If the previous agent used legacy ids, closes it and returns a copy with those ids. */
struct config *legacy_ids_restore(struct agent *agent, struct config *config);

/* resume.c: after a reboot, continues this host's turn, which `baton run` saved to disk before the reboot. `record` is
 * the name of the saved file, in the directory of lock records. */
void agent_resume_turn(struct agent *agent, const char *record);

/* notice.c: handles the notices that the sync thread sends to the loop. */
void agent_read_notices(struct agent *agent);

/* watch.c: decides when the configuration is reloaded. */
void watch_open(struct agent *agent); /* call before the first load */
void watch_close(struct watch *watch);
uint64_t watch_work(struct agent *agent);

/* loop.c: runs the event loop. Returns after a stop signal, once no firing or hook is left to wait for. */
void agent_loop(struct agent *agent);

#endif
