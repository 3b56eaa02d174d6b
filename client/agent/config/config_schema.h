/* config_schema: which keys the configuration has, and of what kind their values are; libcyaml holds files against it.
 * Values are texts here. What they mean is for config.c, which has a sentence for each mistake. */
#ifndef BATON_AGENT_CONFIG_SCHEMA_H
#define BATON_AGENT_CONFIG_SCHEMA_H

#include <stddef.h>
#include <stdint.h>

#include "agent/config/yaml_positions.h"

#define CONFIG_COMMAND_HINT "write [program, argument, ...], or use \"shell\" for a shell line"

/* Also the defaults, which have the first part only. NULL: not given. `environment` and `on_failure` are read from the
 * outline. */
struct config_raw_job {
    char *timezone;
    char *window;
    char *estimate;
    char *margin;
    char *ttl;
    char *misfire;
    char *retry;
    char *wait;
    char *jitter;
    char *kill_after;
    char *max_runtime;
    char *user;
    char *attempts;
    char *retry_delay;
    char *drain;
    char *directory;
    char *shell;
    char *schedule;
    char *cron;
    char *every;
    char **command;
    uint32_t command_count;
};

struct config_raw {
    char *holder;
    char **endpoints;
    uint32_t endpoints_count;
    char *token_file;
    char *ca_file;
    char *listen;
    char *log_level;
    struct config_raw_job *defaults;
    struct config_raw_job *jobs;
    uint32_t jobs_count;
};

/* NULL: `why` says what is wrong at *line (0: unknown). */
struct config_raw *config_schema_load(struct outline *outline, const uint8_t *text, size_t len, int *line, char *why,
                                      size_t why_size);
void config_schema_free(struct config_raw *raw);

#endif
