/* Finds a subcommand by its name and runs it. Commands with their own subcommands, such as `baton schedule`, use this
 * too. */
#include <stdio.h>
#include <string.h>

#include "base/options.h"
#include "base/options_hint.h"
#include "baton.h"
#include "cli/cmd/command.h"
#include "cli/cmd/synonyms.h"

static void print_commands(const char *program, const struct command *table)
{
    bool top = strchr(program, ' ') == nullptr;
    if (top) {
        printf("baton %s: client of a replicated lock service for scheduled jobs\n\n", baton_version());
    }
    printf("usage: %s COMMAND [options]\n%s", program, table->run != nullptr ? "\ncommands:\n" : "");
    for (; table->name != nullptr; table++) {
        if (table->run == nullptr) {
            printf("\n%s:\n", table->summary);
        } else if (table->summary != nullptr) {
            printf("  %-12s %s\n", table->name, table->summary);
        }
    }
    printf("\n%s COMMAND --help shows its options, an example and exit codes.\n", program);
    if (top) {
        printf("\n--endpoint, --token-file and the other common options may also precede\n"
               "COMMAND, or be set in the environment: BATON_ENDPOINT, BATON_TOKEN_FILE, …\n"
               "Their defaults come from one client file: $BATON_CLIENT_CONFIG,\n"
               "~/.config/baton/client.env or /etc/baton/client.env.\n");
    }
}

/* Reports an unknown command or option, and suggests the command that was probably meant. Returns the exit code. */
static int complain_unknown(const char *program, const struct command *table, const char *name)
{
    enum { MOST = 64 };
    const char *names[MOST + 1] = {nullptr};
    for (int n = 0; n < MOST && table->name != nullptr; table++) {
        if (table->run != nullptr) {
            names[n++] = table->name;
        }
    }
    const char *nearest = options_hint_typo(name + strspn(name, "-"), names);
    const char *meant = synonym_find(program, name);
    const char *what = name[0] == '-' ? "option" : "command";
    if (meant != nullptr) {
        command_complain("there is no %s \"%.200s\": did you mean %s? (see %s --help)", what, name, meant, program);
    } else if (nearest != nullptr) {
        command_complain("there is no %s \"%.200s\": did you mean %s %s? (see %s --help)", what, name, program, nearest,
                         program);
    } else {
        command_complain("there is no %s \"%.200s\" (see %s --help)", what, name, program);
    }
    return EXIT_USAGE;
}

/* Moves the subcommand's name in front of any common options, so that `baton --endpoint URL list` becomes `baton list
 * --endpoint URL`. Returns false if the command line has no subcommand. */
static bool name_to_front(int argc, char **argv)
{
    int at = options_skip_common(argc, argv);
    if (at > 1 && at < argc) {
        char *name = argv[at];
        memmove(argv + 2, argv + 1, (size_t)(at - 1) * sizeof *argv);
        argv[1] = name;
    }
    return at < argc;
}

int command_dispatch(const char *program, const struct command *table, int argc, char **argv)
{
    if (!name_to_front(argc, argv)) {
        command_complain("missing command: %s COMMAND (see %s --help)", program, program);
        return EXIT_USAGE;
    }
    const char *name = argv[1];
    bool asks_help = strcmp(name, "help") == 0; /* `baton help list` is `baton list --help` */
    if (strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0 || (asks_help && argc < 3)) {
        print_commands(program, table);
        return EXIT_DONE;
    }
    if (strcmp(name, "--version") == 0 && strchr(program, ' ') == nullptr) {
        printf("baton %s\n", baton_version());
        return EXIT_DONE;
    }
    for (const struct command *command = table; command->name != nullptr; command++) {
        if (command->run != nullptr && strcmp(command->name, argv[1 + asks_help]) == 0) {
            char option[] = "--help";
            char *help[] = {argv[1 + asks_help], option, nullptr};
            return asks_help ? command->run(2, help) : command->run(argc - 1, argv + 1);
        }
    }
    return complain_unknown(program, table, argv[1 + asks_help]);
}
