/* baton setup and baton service: their options and help. client/shared/setup does the work. */
#include "shared/setup/setup.h"

#include <string.h>

#include "base/options.h"
#include "cli/cmd/command.h"

int command_setup(int argc, char **argv)
{
    struct setup_request request = {0};
    const struct option_entry options[] = {
        {"webhook-file", 0, "FILE", "run a notifier that posts to the URL in this file", .text = &request.webhook_file},
        {"notify-command", 0, "LINE", "run a notifier that pipes its messages to this shell command",
         .text = &request.notify_command},
        {"root", 0, "DIR", "install below this directory, without root or units", .text = &request.root},
        {"wait", 0, "DUR", "how long the check waits (default: 3s for the cluster,\n30s for the agent)",
         .text = &request.wait},
        {"downgrade", 0, nullptr, "install this archive although a newer one is installed",
         .flag = &request.may_downgrade},
        {"uninstall", 0, nullptr, "stop and remove what an archive has installed", .flag = &request.is_uninstall},
        {0},
    };
    const struct usage usage = {
        .name = "setup",
        .arguments = "[FILE]",
        .about = "Installs a bundle from baton init, and checks that the cluster accepts it. As root, a job host's\n"
                 "bundle goes to /etc/baton and starts the agent. The admin's bundle, and that of any other user,\n"
                 "goes to ~/.config/baton. It is safe to repeat, and keeps files that you edited.\n"
                 "Run by root from an unpacked archive, it first installs or upgrades the programs and units in\n"
                 "/usr/local. Without FILE, it does only that.",
        .example = "baton setup hosts.bundle\nbaton setup admin.bundle\n./baton setup",
        .exits = "1    the bundle was refused, a unit failed, or an edited file needs merging\n"
                 "77   a node does not accept the token\n"
                 "125  the bundle is installed, but the check failed",
        .options = options,
    };
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    request.file = arguments.list[0];
    return setup_run(&request);
}

int command_service(int argc, char **argv)
{
    const char *root = nullptr;
    bool is_test = false;
    const struct option_entry options[] = {
        {"root", 0, "DIR", "the directory that setup was given", .text = &root},
        {"test", 0, nullptr, "check the agent's jobs, or send a sample notification, and exit", .flag = &is_test},
        {0},
    };
    const struct usage usage = {
        .name = "service",
        .arguments = "NAME",
        .about =
            "Runs a service in the foreground, as setup configured it, for hosts without the systemd units.\n"
            "NAME is agent or notify. Started by root, it runs as baton-agent or baton-notify if that user exists.",
        .example = "baton service agent\nbaton service notify --test",
        .exits = "74   setup has not installed the service, or its files can't be read",
        .options = options,
    };
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    bool is_agent = strcmp(arguments.list[0], "agent") == 0;
    if (!is_agent && strcmp(arguments.list[0], "notify") != 0) {
        command_complain("the service is agent or notify; a node starts with batond service");
        return EXIT_USAGE;
    }
    const char *test = is_agent ? "--check" : "--test";
    return setup_exec_service(is_agent ? SETUP_AGENT : SETUP_NOTIFIER, root,
                              (char *[]){is_test ? (char *)test : nullptr, nullptr});
}
