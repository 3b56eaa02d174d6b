/* config_reader: what the parts of reading a configuration share: config.c has the file and its head, config_job.c the
 * jobs, and config_command.c what they run. */
#ifndef BATON_AGENT_CONFIG_READER_H
#define BATON_AGENT_CONFIG_READER_H

#include "agent/config/config.h"
#include "agent/config/config_schema.h"

/* What is being read. The first complaint stops it: the functions return false from then on. */
struct reader {
    const char *path;
    struct outline outline;
    struct config *config;
    int defaults; /* nodes of the outline */
    int jobs;
    int64_t now_s;
    char *why; /* CONFIG_WHY_BYTES */
    /* Only for a crontab (config_crontab.h): */
    struct crontab *crontab;
    int *lines; /* for each line of the YAML, the crontab's; 0: none */
    int line_count;
    bool is_translated; /* the lines that the reader is given are the YAML's */
};

/* The line in the user's file. */
int config_line(const struct reader *reader, int line);

/* "FILE:LINE: …", without the line when it is 0. Returns false. */
bool config_complain(struct reader *reader, int line, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Adds "FILE:LINE: warning: …" to config->warnings. */
void config_warn(struct reader *reader, int line, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* The command, user and environment of the job at `node`. */
bool config_read_command(struct reader *reader, int node, const struct config_raw_job *raw, struct config_job *job);

/* Sets a variable in the job's environment, which grows. False: out of memory. */
bool config_set_variable(struct config_job *job, const char *name, const char *value);
const char *config_get_variable(const struct config_job *job, const char *name); /* NULL: not set */

/* config->jobs[index] from the file's; everything before it is there. */
bool config_read_job(struct reader *reader, int index);

#endif
