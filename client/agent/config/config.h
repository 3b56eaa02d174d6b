/* config: the YAML file or crontab of `baton agent`, accepted or rejected as a whole. keys.c has the table of keys, and
 * docs/reference/agent.md their meaning. A configuration owns everything that it and its jobs point to. */
#ifndef BATON_AGENT_CONFIG_H
#define BATON_AGENT_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "agent/monitor/log.h"
#include "baton.h"
#include "time/timetable.h"

enum {
    CONFIG_JOBS_MAX = 10000,
    CONFIG_ARGUMENTS_MAX = 1024,
    CONFIG_FILE_BYTES_MAX = 16 << 20,
    CONFIG_WHY_BYTES = 1024
};

#define CONFIG_LISTEN "127.0.0.1:7480"

struct config_job {
    const char *schedule;
    const char *cron; /* as written, but a crontab line may gain the DST marker; unused if timetable.every_s is set */
    struct timetable timetable;
    const char *user;                          /* NULL: the agent's own */
    const char *directory;                     /* NULL: the agent's own */
    const struct config_variable *environment; /* shared between jobs: see config_job_environment */
    char **command;                            /* ends with NULL */
    char **on_failure;                         /* ends with NULL; NULL: none */
    char *input;                               /* the command's standard input; NULL: /dev/null */
    bool has_clean_environment;                /* the command inherits none of the agent's variables */
    uint64_t attempts;                         /* at least 1 */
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
    bool skips_if_blocked;   /* in spite of a window */
    bool is_crontab_line;
};

struct config {
    const char *holder; /* never NULL */
    char *endpoints;    /* comma-separated; NULL: the default */
    const char *token_file;
    const char *ca_file;
    const char *awaited; /* "FILE:LINE: reason" if client_check_files found a file empty or absent; else NULL */
    const char *listen;  /* NULL: off */
    bool is_listen_given;
    enum log_level log_level;
    struct config_job *jobs;
    int job_count;
    struct zone **zones; /* each once; jobs point to them */
    int zone_count;
    char **warnings; /* "FILE:LINE: warning: …" for what is valid but probably a mistake */
    int warning_count;
    struct config_arena *arena; /* holds the texts, lists, variables and zones */
    int retained;               /* config_close calls that it outlives */
};

enum config_format { CONFIG_YAML, CONFIG_CRONTAB, CONFIG_SYSTEM_CRONTAB /* with a user column */ };

/* NULL: `why` is "FILE:LINE: reason", or without the line when it is about the file. `now_s` is where the time zones' tables
 * begin. */
struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES]);
struct config *config_retain(struct config *config); /* it takes one more config_close to free it */
void config_close(struct config *config);            /* NULL is allowed */

/* The job's variables as "NAME=value", each name once, sorted, ending with NULL. The caller frees the list, but not its
 * strings. NULL: no memory. */
char **config_job_environment(const struct config_job *job);

/* Who asks, and where: the file's settings, else the environment's. Borrows from `config`. */
struct baton_options config_client_options(const struct config *config);

/* Updates each zone in place if its file has changed or its table is a day old. It looks once per value of `now_s`, with
 * one stat for an unchanged zone. A zone whose file is missing or damaged keeps its rules. */
void config_refresh_zones(struct config *config, int64_t now_s);

#endif
