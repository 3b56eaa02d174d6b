/* command: the `baton` program: what its subcommands share, and their entry points. Each subcommand has a file of its own.
 *
 * May include baton.h, lib/call.h and job/job.h; `run.c` is the only one that starts processes. */
#ifndef BATON_COMMAND_CMD_COMMAND_H
#define BATON_COMMAND_CMD_COMMAND_H

/* `baton run` has the command's own beside these. Where sysexits.h has a number for it, it is that one. */
enum command_exit {
    EXIT_DONE = 0,
    EXIT_REFUSED = 1, /* the service said no: held by somebody else, frozen, not found, … */
    EXIT_USAGE = 64,  /* the command line, or a value that the service doesn't take */
    EXIT_OUTPUT = 74, /* a file or standard output couldn't be written or read */
    EXIT_LOST = 76,   /* the lock isn't held any more */
    EXIT_DENIED = 77, /* 401 or 403 */
    EXIT_MAX_RUNTIME = 124,
    EXIT_UNAVAILABLE = 125, /* no answer, or none that decides */
};

/* argv[0] is the subcommand's name. Returns the exit code. */
struct command {
    const char *name;
    const char *summary;
    int (*run)(int argc, char **argv);
};

/* One line on standard error, "baton: …", in which nothing can harm a terminal. */
void command_complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

int command_acquire(int argc, char **argv);
int command_renew(int argc, char **argv);
int command_release(int argc, char **argv);
int command_revoke(int argc, char **argv);
int command_show(int argc, char **argv);
int command_list(int argc, char **argv);
int command_runs(int argc, char **argv);
int command_watch(int argc, char **argv);
int command_schedule(int argc, char **argv);
int command_group(int argc, char **argv);
int command_freeze(int argc, char **argv);
int command_unfreeze(int argc, char **argv);
int command_freezes(int argc, char **argv);
int command_cluster(int argc, char **argv);
int command_member(int argc, char **argv);
int command_health(int argc, char **argv);
int command_fence_check(int argc, char **argv);
int command_token(int argc, char **argv);
int command_run(int argc, char **argv);   /* run.c */
int command_agent(int argc, char **argv); /* agent/agent.c */

/* Runs the one of `table` (ended by a NULL name) that argv[1] names, and knows help, --help and --version. `program` is what
 * stands before the name: "baton", "baton schedule". */
int command_dispatch(const char *program, const struct command *table, int argc, char **argv);

#endif
