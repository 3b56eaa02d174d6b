/* `baton adopt`: moves lines of this host's crontabs from cron to an agent, and back. */
#ifndef BATON_CLI_ADOPT_COMMAND_H
#define BATON_CLI_ADOPT_COMMAND_H

int command_adopt(int argc, char **argv);

#endif
