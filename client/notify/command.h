/* command: the entry point of `baton notify`. Other modules use nothing else from this folder. */
#ifndef BATON_NOTIFY_COMMAND_H
#define BATON_NOTIFY_COMMAND_H

/* argv[0] is the subcommand's name. Returns the exit code. */
int command_notify(int argc, char **argv);

#endif
