/* command: the entry point of `baton agent`. Other modules use no other header in this folder. */
#ifndef BATON_AGENT_COMMAND_H
#define BATON_AGENT_COMMAND_H

/* argv[0] is the subcommand's name. Returns the exit code. */
int command_agent(int argc, char **argv);

#endif
