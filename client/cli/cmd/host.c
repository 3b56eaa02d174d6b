/* baton host: the commands that change the list of hosts. */
#include <stddef.h>

#include "cli/cmd/command.h"
#include "cli/fleet/fleet.h"

int command_host(int argc, char **argv)
{
    static const struct command commands[] = {
        {"rm", "forget a host that is stopped or down", fleet_host_rm},
        {nullptr, nullptr, nullptr},
    };
    return command_dispatch("baton host", commands, argc, argv);
}
