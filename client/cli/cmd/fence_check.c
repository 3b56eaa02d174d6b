/* baton fence-check: decides by a job's fencing token whether the job may still write. It compares the token with a
 * local file, and does not contact the service. */
#include <inttypes.h>

#include "base/options.h"
#include "cli/cmd/command.h"
#include "cli/cmd/fence_file.h"
#include "lib/result.h"

int command_fence_check(int argc, char **argv)
{
    uint64_t timeout_ms = 10000;
    const struct option_entry options[] = {
        {"timeout", 0, "DUR", "wait for other processes that use FILE (default: 10s)", .duration_ms = &timeout_ms},
        {0},
    };
    const struct usage usage = {
        .name = "fence-check",
        .arguments = "FILE TOKEN",
        .about =
            "Accepts TOKEN unless it is lower than the highest one stored in FILE, and stores it. Run it on the host\n"
            "of a resource before each write: a job that lost its lock unnoticed is rejected once its successor has\n"
            "passed the check. FILE is created if it does not exist.",
        .example = "baton fence-check /var/lib/vault/fence \"$BATON_TOKEN\" && tar -xf - -C /var/lib/vault",
        .exits = "1    rejected: FILE has a higher token\n"
                 "74   FILE can't be read or written, so the job must not write",
        .options = options};
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    if (name_has_control(arguments.list[0])) {
        command_complain("FILE requires a path without control characters, not \"%.200s\"", arguments.list[0]);
        return EXIT_USAGE;
    }
    const char *text = arguments.list[1];
    uint64_t token = 0;
    if (text[0] == '0' || !options_parse_number(text, &token)) {
        command_complain("\"%.100s\" is not a fencing token: pass the job's BATON_TOKEN", text);
        return EXIT_USAGE;
    }
    uint64_t highest = 0;
    char why[FENCE_WHY_BYTES];
    switch (fence_file_check(arguments.list[0], token, timeout_ms, &highest, why)) {
    case FENCE_ACCEPTED:
        return EXIT_DONE;
    case FENCE_REFUSED:
        command_complain("token %" PRIu64 " is stale, the highest is %" PRIu64
                         ": the lock has another holder, so this job must stop writing",
                         token, highest);
        return EXIT_REFUSED;
    case FENCE_TROUBLE:
        break;
    }
    command_complain("%s", why);
    return EXIT_OUTPUT;
}
