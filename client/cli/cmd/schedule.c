/* baton schedule: dispatches the subcommands that manage a job's policy and its timetable. */
#include "cli/schedule/schedule.h"

#include "cli/cmd/command.h"

int command_schedule(int argc, char **argv)
{
    static const struct command commands[] = {
        {"set", "set a job's policy, its timetable, or both", schedule_set},
        {"get", "show a job's policy, timetable and recent results", schedule_get},
        {"list", "list jobs, with their next firings and last problems", schedule_list},
        {"rm", "remove a policy, a timetable, the occurrence memory, or all", schedule_rm},
        {"delete", nullptr, schedule_rm},
        {nullptr, nullptr, nullptr},
    };
    return command_dispatch("baton schedule", commands, argc, argv);
}
