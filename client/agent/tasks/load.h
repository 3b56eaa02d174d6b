/* load: one reading of the agent's files after the first, with all that it needs, so that it can run as a task. */
#ifndef BATON_AGENT_LOAD_H
#define BATON_AGENT_LOAD_H

#include <jansson.h>

#include "agent/config/config.h"

enum load_kind {
    LOAD_ALL,        /* after a signal */
    LOAD_SETTLED,    /* files that are still changing keep their text */
    LOAD_SAME_TEXTS, /* all files keep their text, and the legacy ids have changed */
};

struct load {
    enum load_kind kind;
    struct config_options options; /* with its own settings and legacy ids */
    struct config *previous;       /* retained */
    json_t *unread;                /* its keys are the paths that keep their text */
    int64_t now_s;

    json_t *stamps;        /* of LOAD_ALL: config_stamps from before the files were read */
    struct config *config; /* NULL: it was rejected, and the next two say why */
    char why[CONFIG_WHY_BYTES];
    struct config_verdict verdict;
};

/* Copies its arguments. `changing` is for LOAD_SETTLED. NULL: no memory. */
struct load *load_open(enum load_kind kind, const struct config_options *options, struct config *previous,
                       const json_t *changing, int64_t now_s);
void load_run(void *data); /* on any thread, but only one at a time, since it calls getpwnam */
struct config *load_take_config(struct load *load);
void load_close(void *data);

#endif
