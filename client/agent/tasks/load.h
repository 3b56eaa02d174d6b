/* load: one reload of the agent's configuration files. A `struct load` owns all the data that this needs, so it can run
 * on a thread of its own (task.h). */
#ifndef BATON_AGENT_LOAD_H
#define BATON_AGENT_LOAD_H

#include <jansson.h>

#include "agent/reader/reader.h"

enum load_kind {
    LOAD_ALL,        /* reads all files, after a reload signal */
    LOAD_SETTLED,    /* files that are still being changed keep their previous text */
    LOAD_SAME_TEXTS, /* parses the previous texts again, to switch crontab lines' legacy ids */
};

struct load {
    enum load_kind kind;
    struct config_options options; /* has its own copies of `settings` and `legacy_ids` */
    struct config *previous;       /* the configuration in force; a reference from config_retain */
    json_t *unread;                /* its keys are the paths that are not read again */
    int64_t now_s;

    json_t *stamps;        /* for LOAD_ALL: the result of config_stamps from before the files were read */
    struct config *config; /* the result; NULL if it was rejected, and then `why` and `verdict` give the reason */
    char why[CONFIG_WHY_BYTES];
    struct config_verdict verdict;
};

/* Prepares a load. It copies `options` and `changing`, and retains `previous`. The keys of `changing` are the paths
 * that LOAD_SETTLED does not read again. Returns NULL without memory. */
struct load *load_open(enum load_kind kind, const struct config_options *options, struct config *previous,
                       const json_t *changing, int64_t now_s);
/* Runs the `struct load` in `data`. Any thread may call it, but only one at a time, because it calls getpwnam. */
void load_run(void *data);
struct config *load_take_config(struct load *load);
void load_close(void *data);

#endif
