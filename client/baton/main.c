/* The `baton` program: finds the subcommand and hands over. */
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/command.h"
#include "command/cmd/command.h"
#include "common/environment.h"

/* In the order of --help. */
static const struct command commands[] = {
    {"run", "run a command while holding a lock, and never beyond it", command_run},
    {"agent", "run jobs by a timetable, each firing on one node", command_agent},
    {"acquire", "take a lock and print its token, for shell scripts", command_acquire},
    {"renew", "make a lock last longer", command_renew},
    {"release", "give a lock back, and say how the job ended", command_release},
    {"revoke", "take a lock away from its holder", command_revoke},
    {"show", "who holds a lock, and what ran last", command_show},
    {"list", "the locks that are held", command_list},
    {"runs", "the last runs of a schedule", command_runs},
    {"watch", "what happens, while it happens", command_watch},
    {"schedule", "policies: set, get, list, rm", command_schedule},
    {"group", "how many may run at once: set, get, list, rm", command_group},
    {"freeze", "grant no locks for a while", command_freeze},
    {"unfreeze", "lift a freeze", command_unfreeze},
    {"freezes", "the freezes in force", command_freezes},
    {"cluster", "who leads, and how each node is", command_cluster},
    {"member", "the nodes: rm", command_member},
    {"health", "whether a node can serve", command_health},
    {"fence-check", "refuse a job that has lost its lock, by a file", command_fence_check},
    {"token", "secrets for clients, when the service asks for them: new", command_token},
    {NULL, NULL, NULL},
};

/* A descriptor that is closed would be given to the next file or connection, and what is printed would go there. To this one
 * nothing can be written, so that a closed standard output is still noticed. */
static void open_standard_files(void)
{
    int file;
    do {
        file = open("/dev/null", O_RDONLY);
    } while (file >= 0 && file <= STDERR_FILENO);
    (void)close(file);
}

int main(int argc, char **argv)
{
    open_standard_files();
    environment_trim();
    /* For the widths of characters. Texts are UTF-8 whatever the user's locale is: so the service sends them. */
    (void)setlocale(LC_CTYPE, "C.UTF-8");
    int code = command_dispatch("baton", commands, argc, argv);
    if (fflush(stdout) != 0 && code == EXIT_DONE) { /* of --help; the others have looked themselves */
        command_complain("can't write the output: %s", strerror(errno));
        code = EXIT_OUTPUT;
    }
    return code;
}
