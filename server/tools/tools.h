/* tools: the subcommands of `batond`. main() runs one instead of a node if the first argument names it.
 *
 * `restore` and `recover` create a single-node cluster from a backup or from a surviving data directory. `inspect`
 * reports the contents of a data directory or a backup, and any damage. These three work offline. `health` asks the
 * local node whether it can serve, `setup` installs a node as a system service, and `service` runs an installed node on
 * a host without systemd. */
#ifndef BATON_TOOLS_TOOLS_H
#define BATON_TOOLS_TOOLS_H

/* Whether `word` is the name of a subcommand. */
bool tool_is_named(const char *word);
/* Runs the subcommand that `argv[1]` names, and returns the exit code. The subcommand prints its own errors. */
int tool_run(int argc, char *argv[]);

/* The subcommands, with the same arguments and result as tool_run. */
int tool_restore(int argc, char *argv[]);
int tool_recover(int argc, char *argv[]);
int tool_inspect(int argc, char *argv[]);
int tool_health(int argc, char *argv[]);
int tool_setup(int argc, char *argv[]);
int tool_service(int argc, char *argv[]);

#endif
