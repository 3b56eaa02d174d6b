/* setup: parses the command lines of `batond setup` and `batond service`. The installer is in client/shared/setup. */
#include "shared/setup/setup.h"

#include <stdio.h>
#include <string.h>

#include "tools/common.h"
#include "tools/tools.h"

static const char setup_help[] =
    "usage: batond setup [FILE] [options]\n\n"
    "Installs a node's bundle from baton init in /etc/baton, starts or reloads the\n"
    "units, and checks the node. It is safe to repeat, and keeps files that you\n"
    "edited. Your own settings belong in /etc/baton/batond.env. Run from an unpacked\n"
    "archive, it first installs or upgrades the programs and units in /usr/local.\n"
    "Without FILE, it does only that.\n\n"
    "  --webhook-file FILE\n      run a notifier that posts to the URL in this file\n"
    "  --notify-command LINE\n      run a notifier that pipes its messages to this shell command\n"
    "  --nat\n      accept a node address that this host does not have\n"
    "  --root DIR\n      install below this directory, without root or units\n"
    "  --wait DUR\n      how long the check waits (default: 30s)\n"
    "  --downgrade\n      install this archive although a newer one is installed\n"
    "  --uninstall\n      stop and remove what an archive has installed\n\n"
    "Exit codes: 0 done, also while waiting for other nodes; 1 refused, a unit\n"
    "failed, or an edited file needs merging; 64 usage error; 74 a file can't be\n"
    "written; 77 not root, or the token is rejected; 125 the check failed.\n";

static const char service_help[] = "usage: batond service [--root DIR] [flags]\n\n"
                                   "Runs the node in the foreground with /etc/baton/node.env and batond.env, for\n"
                                   "hosts without the systemd unit. Started by root, it runs as the user batond if\n"
                                   "that exists. Variables and batond's flags override the files.\n\n"
                                   "  --root DIR\n      the directory that batond setup was given\n";

int tool_setup(int argc, char *argv[])
{
    struct setup_request request = {.is_batond = true};
    bool wants_help = false;
    const struct tool_flag flags[] = {
        {.name = "--webhook-file", .value = &request.webhook_file},
        {.name = "--notify-command", .value = &request.notify_command},
        {.name = "--nat", .is_given = &request.is_behind_nat},
        {.name = "--root", .value = &request.root},
        {.name = "--wait", .value = &request.wait},
        {.name = "--downgrade", .is_given = &request.may_downgrade},
        {.name = "--uninstall", .is_given = &request.is_uninstall},
        {.name = "--help", .is_given = &wants_help},
    };
    struct error_text text = {{0}};
    enum error error = tool_take_flags(&argc, argv, flags, _Countof(flags), &text);
    if (wants_help) {
        (void)fputs(setup_help, stdout);
        return EXIT_ASKED;
    }
    for (int i = 1; error == ERROR_NONE && i < argc; i++) {
        if (argv[i][0] == '-' && argv[i][1] != 0) {
            error = error_set(&text, ERROR_INVALID, "there is no option %.*s: see batond setup --help",
                              (int)strcspn(argv[i], "="), argv[i]);
        }
    }
    if (error == ERROR_NONE && argc > 2) {
        error = error_set(&text, ERROR_INVALID, "give one bundle, as in: batond setup n1.bundle");
    }
    if (error != ERROR_NONE) {
        return tool_fail(error, "setup", &text);
    }
    request.file = argc == 2 ? argv[1] : nullptr;
    return setup_run(&request);
}

int tool_service(int argc, char *argv[])
{
    const char *root = nullptr;
    bool wants_help = false;
    const struct tool_flag flags[] = {{.name = "--root", .value = &root}, {.name = "--help", .is_given = &wants_help}};
    struct error_text text = {{0}};
    enum error error = tool_take_flags(&argc, argv, flags, _Countof(flags), &text);
    if (error != ERROR_NONE) {
        return tool_fail(error, "service", &text);
    }
    if (wants_help) {
        (void)fputs(service_help, stdout);
        return EXIT_ASKED;
    }
    argv[argc] = nullptr;
    return setup_exec_service(SETUP_NODE, root, argv + 1);
}
