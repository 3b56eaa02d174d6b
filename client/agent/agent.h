/* agent: what the parts of `baton agent` share: its configuration, and what it knows of each job.
 *
 * One loop (loop.c) owns all of it. It wakes for a signal, a clock that was set, a request for its page, an event of a
 * `baton run`, a notice of the sync thread, a response of the link, the end of a task, or a time that has come. Each file below calls only those
 * that precede it. */
#ifndef BATON_AGENT_AGENT_H
#define BATON_AGENT_AGENT_H

#include <search.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "agent/adopt/agent_side.h"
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

struct hook;      /* hook.c */
struct obstacles; /* obstacles.c */
struct survivor;  /* survivors.c */

struct watch {
    json_t *stamps;   /* config_stamps at the last poll */
    json_t *changing; /* by path: the poll at which a changed file counts as complete */
    json_int_t polls;
    uint64_t due_ms;
    struct task *poll, *load;                           /* at most one of them */
    bool has_signal, has_other_ids, has_settled_change; /* each asks for a load */
};

/* For an agent that runs the lines of `baton adopt`. */
struct adopted {
    bool is_active;
    struct receipts receipts;
    char stale[CONFIG_WHY_BYTES]; /* how cron's files differ from the agent's; "": they don't */
};

struct agent {
    struct watch watch;
    struct adopted adopted;
    struct config_options options;
    struct config *config;
    struct job_state **job_states; /* one for each job, in the file's order, then those that only run to their end */
    int job_state_count;
    void *job_index; /* a tsearch tree of the same, by schedule */
    struct log log;
    struct moment now;
    struct moment began;
    int64_t booted_ms;                /* as in struct heartbeat_news */
    int64_t early_ms;                 /* what follows from it for the host's clock as it is now */
    int64_t loaded_s;                 /* when the configuration in force was read */
    char refused[CONFIG_WHY_BYTES];   /* why the last reload was refused; "": it wasn't */
    char rejection[CONFIG_WHY_BYTES]; /* the same for the service; if there is none, a copy of `adopted.stale` */
    json_t *kept_jobs;                /* see warnings/file_errors.h */
    enum rejection_support rejection_support;
    uint64_t instance;        /* of this process, for the service to find clones */
    struct web *web;          /* NULL: none */
    int signals;              /* signalfd */
    int clock;                /* timerfd that tells when somebody sets the wall clock */
    int channels;             /* epoll set of the children's channels */
    int checks;               /* epoll set of the running checks */
    struct pending *children; /* those that have a process */
    struct hook *hooks;
    struct survivor *survivors;
    struct sync *sync;
    struct link *link;
    struct tasks *tasks;
    struct host_files host_files;
    struct state_writer given_up_writer, reboot_checks_writer;
    struct obstacles *obstacles;
    struct given_up given_up;
    uint64_t unrivalled_runs; /* in a row, of any job, without a firing that another host had */
    bool stops;
    int stop_signal;  /* while it stops: the one that says which `drain` applies; SIGINT after a second one */
    bool detaches;    /* while it stops: running commands are neither stopped nor awaited */
    uint64_t stop_ms; /* CLOCK_BOOTTIME of the last signal to stop */
};

/* The configuration that a state's job belongs to. */
static inline struct config *agent_config_of(const struct agent *agent, const struct job_state *job_state)
{
    return job_state->former != NULL ? job_state->former : agent->config;
}

/* NULL: none. */
static inline struct job_state *agent_find_job_state(const struct agent *agent, const char *schedule)
{
    struct job_state key;
    key.schedule = (char *)schedule;
    struct job_state *const *found = tfind(&key, &agent->job_index, job_state_compare);
    return found != NULL ? *found : NULL;
}

/* firing_log.c. `text` is a reason, or a whole sentence of the service's, or "". */
void firing_log_drop(struct agent *agent, const struct job_state *job_state, const char *occurrence,
                     enum outcome_skip reason, const char *text);
void firing_log_run(struct agent *agent, const struct pending *pending, const struct outcome *outcome);
/* Records a refusal or an outage as the firing's last one, and logs it unless it repeats that. */
void firing_record_refusal(struct agent *agent, struct pending *pending, const struct outcome *refusal);
void firing_record_decline(struct agent *agent, struct pending *pending, const struct decline *decline);
/* `code` as in acquire_warn, or "". */
void firing_log_warning(struct agent *agent, const struct pending *pending, const char *code, const char *text);
/* The end of what a check has printed, unless that is nothing. */
void firing_log_output(struct agent *agent, const struct pending *pending, enum log_level level, const char *check,
                       const char *output);
/* Also tells the service, unless the error is too small to matter. `early_ms` is negative for a late clock. */
void firing_report_clock(struct agent *agent, int64_t early_ms);
/* Once, until a declaration has succeeded. */
void firing_log_timetable(struct agent *agent, struct job_state *job_state, const char *text);

/* hook.c */
enum { HOOK_LIMIT_MS = 60000 };
/* A check or on_failure gets the variables of the firing, and then those of the job's command in their order of precedence. */
void hook_add_firing(struct words *environment, const struct pending *pending, const struct config *config,
                     const struct config_job *job);
void hook_add_job(struct words *environment, const struct preparation *preparation);
/* `*input` is a file for its standard input, or -1. A hook that takes the file sets it to -1. */
void hook_start(struct agent *agent, const struct pending *pending, const struct outcome *outcome, int *input);
void hooks_reap(struct agent *agent, pid_t pid, int wait_status);
/* Starts those that are prepared, and kills those that are over their limit. Returns the time until the next limit. */
uint64_t hooks_tend(struct agent *agent, bool kills_all);

/* condition.c. Each result goes to firing_decide. */
void condition_start(struct agent *agent, struct pending *pending); /* sets its `preparation` or `check`, or declines */
void condition_poll(struct agent *agent, struct pending *pending);  /* clears each once it has ended */
void condition_stop(struct agent *agent, struct pending *pending);  /* while it has one of them */
void condition_decline(struct agent *agent, struct pending *pending, const struct decline *decline);
void condition_decline_as_busy(struct agent *agent, struct pending *pending);

/* launch.c: starts the `baton run` for the grant in pending->request, and sets the child's pid and channel. The process holds
 * the lock, watches the command and ends it in time, also when the agent is gone. With `turn` it resumes that
 * stored one instead. False: errno says why. */
bool launch_start(const struct agent *agent, struct pending *pending, json_t *turn);

/* obstacles.c */
struct obstacles *obstacles_open(const char *agent_name); /* NULL: errno says why */
void obstacles_close(struct obstacles *obstacles);        /* NULL is allowed */
void obstacles_reset(struct obstacles *obstacles);        /* after a load: forgets failed starts, and checks at once */
json_t *obstacles_report(const struct agent *agent);      /* a heartbeat's `cannot_start` and `warnings` */
void obstacles_record_reboot_check(struct agent *agent, const struct config_job *job, int exit_code);
void obstacles_record_attempt(struct agent *agent, const char *schedule, const struct outcome *attempt);
uint64_t obstacles_work(struct agent *agent); /* returns the time until the next check */

/* child.c */
bool child_start(struct agent *agent, struct pending *pending, json_t *turn); /* false: the error was logged */
void children_read(struct agent *agent);
void child_drain(struct pending *pending);
/* After the process has ended: forgets it, and returns what follows for its firing. */
enum firing_event child_end(struct agent *agent, struct pending *pending, int wait_status);
void child_forget(struct agent *agent, struct pending *pending);

/* request.c */
struct baton_timetable request_timetable(const struct config_job *job);                    /* borrows from `job` */
struct baton *agent_open_client(const struct config *config, struct baton_result *result); /* NULL: `result` says why */
/* For --check: complains of each job whose ttl the service would refuse, or whose lock could not be extended for a reboot. */
bool request_check_policies(const struct config *config); /* false: it has */
/* Both give the request to the link, from which dispatch.c takes it back. */
void request_send(struct agent *agent, struct pending *pending, uint64_t wait_ms);
void request_return_grant(struct agent *agent, struct pending *pending);
struct firing_response request_read_refusal(struct agent *agent, struct pending *pending); /* borrows from the reply */
void request_log_refusal(struct agent *agent, struct pending *pending);
/* After a reload: takes the present job if that makes the same request, and else has the firing begin anew. */
void request_compare(const struct agent *agent, struct pending *pending);

/* declaration.c: the jobs and timetables of the configuration in force. */
void agent_declare(struct agent *agent);
void agent_declare_rejection(struct agent *agent, const char *rejection); /* after a reload */
void agent_set_rejection_support(struct agent *agent, enum rejection_support support);
/* At the start, where no configuration is in force. It does nothing unless the file or the environment names the service. */
void agent_declare_failed_start(const struct agent *agent, const char *rejection);

/* survivors.c */
void survivors_find(struct agent *agent); /* at the start */
int survivors_count(const struct agent *agent, const char *limit);
uint64_t survivors_prune(struct agent *agent); /* returns the time until the next call */

/* slots.c */
void slots_assign(struct agent *agent);                                     /* sets each pending firing's `slot` */
bool slots_admit(const struct agent *agent, const struct pending *pending); /* whether its grant may start */

/* dispatch.c */
void dispatch_plan(struct agent *agent);           /* makes what is due pending */
void dispatch_compare_clocks(struct agent *agent); /* sets `early_ms` */
/* Acts on responses and on all pending firings. Returns how long that will do. */
uint64_t dispatch_work(struct agent *agent);
bool dispatch_reap(struct agent *agent, pid_t pid, int wait_status); /* false: it isn't a `baton run` */
bool dispatch_is_idle(const struct agent *agent);

/* stop.c */
void stop_begin(struct agent *agent, int signal_number);
uint64_t stop_tend(struct agent *agent); /* returns the time until its next step */
/* Once the port and the threads are closed: forks a process that logs the end of the remaining runs and starts their on_failure. */
void stop_detach(struct agent *agent);

/* report.c: GET /health and /metrics. A web_answer, whose context is the agent. */
bool report_answer(void *context, const char *path, struct web_page *page);

/* reload.c */

/* Puts `config` in force, and keeps what goes on: runs, counts, and what waits. False: no memory, and nothing has changed. */
bool agent_take_config(struct agent *agent, struct config *config);
/* Puts the result of the load in force. If that was rejected, the reason is logged, and the old configuration stays. */
void agent_reload(struct agent *agent, struct load *load);
/* Opens the page where the configuration wants it, unless it is there. False: `why` says what is in the way. */
bool agent_open_web(struct agent *agent, const char *listen_before, char *why, size_t why_size);
/* Removes the edited crontab lines whose due firings have ended. */
void agent_end_retirements(struct agent *agent);
void agent_free_job_states(struct agent *agent);
/* Adds a state without a job if the schedule has none. NULL: no memory. */
struct job_state *agent_get_job_state(struct agent *agent, const char *schedule);
/* Forgets the jobs that aren't in the configuration and have no firing left. */
void agent_forget_job_states(struct agent *agent);

/* legacy_ids.c */
void legacy_ids_set(struct agent *agent, const char *id, bool is_used);
void legacy_ids_apply(struct agent *agent, struct load *load); /* the LOAD_SAME_TEXTS that has followed */
/* At the start: returns `config`, or replaces it by one with the legacy ids that the agent's last run used. */
struct config *legacy_ids_restore(struct agent *agent, struct config *config);

/* resume.c. `record` is a name in the directory of records. */
void agent_resume_turn(struct agent *agent, const char *record);

/* notice.c */
void agent_read_notices(struct agent *agent);

/* watch.c */
void watch_open(struct agent *agent); /* before the first load */
void watch_close(struct watch *watch);
uint64_t watch_work(struct agent *agent); /* returns the time until the next poll */

/* loop.c: until a signal asks for the end, and then until nothing runs any more. */
void agent_loop(struct agent *agent);

#endif
