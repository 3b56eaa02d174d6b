/* target: what a `baton run` asks for: its schedule id, with prefix and host, and the constraints of its job. */
#ifndef BATON_COMMAND_RUN_TARGET_H
#define BATON_COMMAND_RUN_TARGET_H

#include "baton.h"
#include "command/run/options.h"
#include "common/run_defaults.h"

struct target {
    struct baton_constraints constraints; /* points into the rest */
    char job[BATON_NAME_MAX + 1];
    char member[BATON_NAME_MAX + 1];
    char group[BATON_NAME_MAX + 1];
    char parents[RUN_PARENTS_MAX][BATON_NAME_MAX + 1];
    const char *after[RUN_PARENTS_MAX + 1];
};

/* Fills a zeroed `target`, and makes options->schedule the whole id. False: the error was printed. */
bool target_open(struct target *target, struct run_options *options, const char *holder);

#endif
