/* command: the entry points of the subcommands, and their dispatcher. */
#ifndef BATON_CLI_CMD_COMMAND_H
#define BATON_CLI_CMD_COMMAND_H

#include "shared/system/errors.h"

/* An entry in a table of subcommands. `run` gets the subcommand's name in argv[0], and returns the exit code. */
struct command {
    const char *name;
    const char *summary; /* NULL for an alias, which --help omits */
    /* NULL if the entry is a heading in --help. `summary` then has the heading's text, and `name` is "". */
    int (*run)(int argc, char **argv);
};

int command_acquire(int argc, char **argv);
int command_renew(int argc, char **argv);
int command_release(int argc, char **argv);
int command_revoke(int argc, char **argv);
int command_show(int argc, char **argv);
int command_list(int argc, char **argv);
int command_runs(int argc, char **argv);
int command_firings(int argc, char **argv);
int command_logs(int argc, char **argv);
int command_watch(int argc, char **argv);
int command_schedule(int argc, char **argv);
int command_group(int argc, char **argv);
int command_freeze(int argc, char **argv);
int command_unfreeze(int argc, char **argv);
int command_freezes(int argc, char **argv);
int command_host(int argc, char **argv);
int command_cluster(int argc, char **argv);
int command_backup(int argc, char **argv);
int command_member(int argc, char **argv);
int command_member_sync(int argc, char **argv);
int command_health(int argc, char **argv);
int command_fence_check(int argc, char **argv);
int command_init(int argc, char **argv);
int command_bundle(int argc, char **argv);
int command_setup(int argc, char **argv);
int command_service(int argc, char **argv);
int command_token(int argc, char **argv);
int command_run(int argc, char **argv);

/* Runs the subcommand in `table` that argv[1] names, and handles help, --help and, at the top level, --version. `table`
 * ends with a NULL name. `program` is the part of the command line before the subcommand, such as "baton" or "baton
 * schedule". */
int command_dispatch(const char *program, const struct command *table, int argc, char **argv);

#endif
