/* agent: what the parts of `baton agent` share: its configuration, and what it knows of each job.
 *
 * One loop (loop.c) owns all of it. It wakes for a signal, a clock that was set, a request for its page, the progress of a
 * `baton run`, a notice of the sync thread, a response of the link, or a time that has come. */
#ifndef BATON_AGENT_AGENT_H
#define BATON_AGENT_AGENT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "agent/config/config.h"
#include "agent/job_state.h"
#include "agent/link/link.h"
#include "agent/monitor/log.h"
#include "agent/monitor/web.h"
#include "agent/spawn/spawner.h"
#include "agent/sync/sync.h"

struct child; /* child.h */
struct hook;  /* hook.c */

enum { AGENT_GATHER_MS = 100 }; /* firings that come due within at most this time after a request share the next one */

struct agent {
    const char *path; /* of the configuration */
    enum config_format format;
    struct config *config;
    struct job_state **job_states; /* one for each job, in the file's order, then those that only run to their end */
    int job_state_count;
    struct log log;
    struct moment now;
    struct moment began;
    int64_t loaded_s;               /* when the configuration in force was read */
    char refused[CONFIG_WHY_BYTES]; /* why the last reload was refused; "": it wasn't */
    char *directory;                /* for status files */
    uint64_t launches;
    struct web *web; /* NULL: none */
    int signals;     /* signalfd */
    int clock;       /* timerfd that tells when somebody sets the wall clock */
    int progress;    /* epoll set of the children's progress pipes */
    struct child *children;
    struct hook *hooks;
    struct sync *sync;
    struct link *link;
    struct spawner spawner;
    uint64_t gather_until_ms; /* CLOCK_BOOTTIME */
    uint64_t gather_ms;       /* how long that was after the last request */
    uint64_t unrivalled_runs; /* in a row, of any job, without a firing that another host had */
    bool stops;
    bool drains;      /* while it stops: running commands get their `drain` */
    uint64_t stop_ms; /* CLOCK_BOOTTIME of the last signal to stop */
};

/* agent.c: the directory for status files, made again when somebody removed it, as a logout or a cleaner does. */
void agent_keep_directory(struct agent *agent);

/* loop.c */
struct moment moment_now(void);
/* To be told when somebody sets the wall clock, or the machine wakes up. */
void agent_watch_clock(struct agent *agent);
/* Until a signal asks for the end, and then until nothing runs any more. */
void agent_loop(struct agent *agent);

/* child.c */
void child_start(struct agent *agent, struct job_state *job_state, struct firing *firing);
void children_read(struct agent *agent);
/* After a reload: marks those whose job was edited. */
void children_compare(struct agent *agent);
/* Drains those that are marked or cancelled, and all during a stop. When a marked one has ended, its firing starts again with the present job. */
void children_drain(struct agent *agent);
/* Sends the lock requests that are due. Returns the time until the next. */
uint64_t children_ask(struct agent *agent);
bool children_reap(struct agent *agent, pid_t pid, int wait_status); /* false: it isn't one */

/* hook.c */
enum { HOOK_LIMIT_MS = 60000 };
void hook_start(struct agent *agent, const struct config *config, const struct config_job *job, const char *occurrence,
                const struct outcome *outcome);
void hooks_reap(struct agent *agent, pid_t pid, int wait_status);
/* Kills those that are over their limit. Returns the time until the next limit. */
uint64_t hooks_tend(struct agent *agent, bool kills_all);

/* stop.c */
void stop_begin(struct agent *agent, int signal_number);
uint64_t stop_tend(struct agent *agent); /* returns the time until its next step */

/* ledger.c */
void ledger_declare(struct agent *agent); /* the timetables of the configuration in force */
void ledger_take_notices(struct agent *agent);

/* firing_log.c. `text` is a reason, or a whole sentence of the service's, or "". */
#define FIRING_LOG_STOPPING "the agent is stopping"
void firing_log_refusal(struct agent *agent, const struct job_state *job_state, const char *occurrence,
                        const struct outcome *refusal);
void firing_log_drop(struct agent *agent, const struct job_state *job_state, const char *occurrence,
                     enum outcome_skip reason, const char *text);
void firing_log_run(struct agent *agent, const struct job_state *job_state, const char *occurrence,
                    const struct outcome *outcome);
/* Also makes the job's health degraded. */
void firing_log_unavailable(struct agent *agent, struct job_state *job_state, const char *occurrence, const char *text);
/* Once, until a declaration has succeeded. */
void firing_log_timetable(struct agent *agent, struct job_state *job_state, const char *text);

/* report.c: GET /health and /metrics. A web_answer, whose context is the agent. */
bool report_answer(void *context, const char *path, struct web_page *page);

/* reload.c */

/* Puts `config` in force, and keeps what goes on: runs, counts, and what waits. False: no memory, and nothing has changed. */
bool agent_take_config(struct agent *agent, struct config *config);
/* A client for the configuration in force. NULL: `result` says why not. */
struct baton *agent_open_client(const struct agent *agent, struct baton_result *result);
/* Reads the file again; what is wrong with it is logged, and the old configuration stays. */
void agent_reload(struct agent *agent);
/* Opens the page where the configuration wants it, unless it is there. False: `why` says what is in the way. */
bool agent_open_web(struct agent *agent, const char *listen_before, char *why, size_t why_size);
struct job_state *agent_find_job_state(const struct agent *agent, const char *schedule); /* NULL: none */
/* The configuration that a state's job belongs to. */
struct config *agent_config_of(const struct agent *agent, const struct job_state *job_state);
/* Removes the edited crontab lines whose due firings have ended. */
void agent_end_retirements(struct agent *agent);
void agent_free_job_states(struct agent *agent);
/* Forgets the jobs that aren't in the configuration and have no firing left. */
void agent_forget_job_states(struct agent *agent);

#endif
