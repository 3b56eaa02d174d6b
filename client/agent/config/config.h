/* config: the file of `baton agent`, read whole or refused whole.
 *
 *     holder: node-a                     # default: BATON_HOLDER, else the host's name
 *     endpoints: ["http://10.0.0.1:7420", "http://10.0.0.2:7420"]     # default: BATON_ENDPOINT, else this host
 *     token_file: /etc/baton/token       # default: BATON_TOKEN_FILE
 *     ca_file: /etc/baton/ca.pem         # default: BATON_CA_FILE
 *     listen: 127.0.0.1:7480             # GET /health and /metrics; "off": none
 *     log_level: info                    # error, warning, info, debug
 *     defaults: {timezone: Europe/Berlin}  # whatever a job may say besides its schedule, timetable and command
 *     jobs:
 *       - schedule: compaction
 *         cron: "0 3 * * *"              # cron.h; or `every: 15m`, aligned to 1970-01-01T00:00:00Z
 *         timezone: Europe/Berlin        # default: UTC on every node, whatever its own is
 *         command: ["/usr/bin/compact", "--all"]
 *         shell: compact --all | logger  # in place of command
 *         user: backup                   # default: the agent's own
 *         directory: /var/lib/app        # default: the agent's own
 *         window: 4h                     # the time for it, from the planned instant on
 *         estimate: 45m                  # no start when estimate + margin no longer fits into what is left of the window
 *         margin: 30s                    # as in the schedule's policy
 *         ttl: 2h                        # of the lock; default: the window's length, else estimate + margin
 *         misfire: skip                  # or run: what this node missed is made up for while the window lasts
 *         attempts: 3                    # starts of one firing, on any host
 *         retry_delay: 1m                # least time between two attempts
 *         drain: 10m                     # how long a running command may go on after the agent got SIGTERM
 *         on_failure: notify-ops         # a list or a shell line
 *         retry: 2                       # runs a command that failed again, under the same lock
 *         wait: 1h                       # (at most) for a lock or a group's slot that is taken; default: the firing is skipped
 *         jitter: 5s                     # starts up to so much later, on each node by another time
 *         kill_after: 10s                # from SIGTERM to SIGKILL
 *         max_runtime: 1h
 *         environment: {NICE: "10"} */
#ifndef BATON_AGENT_CONFIG_H
#define BATON_AGENT_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "agent/monitor/log.h"
#include "baton.h"
#include "time/timetable.h"

enum { CONFIG_JOBS_MAX = 10000, CONFIG_ARGUMENTS_MAX = 1024, CONFIG_FILE_BYTES_MAX = 1 << 20, CONFIG_WHY_BYTES = 1024 };

#define CONFIG_LISTEN "127.0.0.1:7480"

struct config_raw; /* config_schema.h: the file as libcyaml gives it */

struct config_job {
    const char *schedule;
    const char *cron; /* the expression as written; unused if timetable.every_s is set */
    struct timetable timetable;
    const char *user;      /* NULL: the agent's own */
    const char *directory; /* NULL: the agent's own */
    /* These lists end with NULL. They, their strings and `input` are malloc'd and owned by the job. */
    char **command;
    char **on_failure;          /* NULL: none */
    char **environment;         /* "NAME=value" */
    char *input;                /* the command's standard input; NULL: /dev/null */
    bool has_clean_environment; /* the command inherits none of the agent's variables */
    uint64_t attempts;          /* at least 1 */
    uint64_t retry_delay_ms;
    uint64_t drain_ms;
    uint64_t margin_ms;
    uint64_t window_ms; /* 0: until the next firing */
    uint64_t ttl_ms;    /* 0: see firing_ttl_ms */
    uint64_t estimate_ms;
    uint64_t needs_ms; /* what has to be left for a start: estimate + margin, and time to stop the command */
    uint64_t jitter_ms;
    uint64_t wait_ms;
    uint64_t retry;
    uint64_t kill_after_ms;  /* 0: as `baton run` has it */
    uint64_t max_runtime_ms; /* 0: none */
    bool makes_up;           /* misfire: run */
    bool is_crontab_line;
};

struct config {
    char *holder;    /* never NULL */
    char *endpoints; /* comma-separated; NULL: the default */
    const char *token_file;
    const char *ca_file;
    const char *listen; /* NULL: off */
    bool is_listen_given;
    enum log_level log_level;
    struct config_job *jobs;
    int job_count;
    struct zone **zones; /* each once; jobs point to them */
    int zone_count;
    char **warnings; /* "FILE:LINE: warning: …" for what is valid but probably a mistake */
    int warning_count;
    struct config_raw *raw; /* owns most of the texts */
    int retained;           /* config_close calls that it outlives */
};

enum config_format { CONFIG_YAML, CONFIG_CRONTAB, CONFIG_SYSTEM_CRONTAB /* with a user column */ };

/* NULL: `why` is "FILE:LINE: reason", or without the line when it is about the file. `now_s` is where the time zones' tables
 * begin. */
struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES]);
struct config *config_retain(struct config *config); /* it takes one more config_close to free it */
void config_close(struct config *config);            /* NULL is allowed */

/* The job's variables as "NAME=value", each name once, ending with NULL. The caller frees the list, but not its strings.
 * NULL: no memory. */
char **config_job_environment(const struct config_job *job);

/* Who asks, and where: the file's settings, else the environment's. Borrows from `config`. */
struct baton_options config_client_options(const struct config *config);

/* Time zones are read anew when their tables are a day old, so that new rules from tzdata count without a restart. */
void config_refresh_zones(struct config *config, int64_t now_s);

#endif
