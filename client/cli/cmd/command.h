/* command: the entry points of the subcommands, and their dispatcher. */
#ifndef BATON_CLI_CMD_COMMAND_H
#define BATON_CLI_CMD_COMMAND_H

#include "shared/system/errors.h"

/* argv[0] is the subcommand's name. Returns the exit code. */
struct command {
    const char *name;
    const char *summary;               /* NULL: an alias, which --help omits */
    int (*run)(int argc, char **argv); /* NULL: the name is empty, and the summary heads a group in --help */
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

/* Runs the one of `table` (ended by a NULL name) that argv[1] names, and knows help, --help and --version. `program` is what
 * stands before the name: "baton", "baton schedule". */
int command_dispatch(const char *program, const struct command *table, int argc, char **argv);

#endif
