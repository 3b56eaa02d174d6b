/* baton fence-check: may this job still write? Asks a file, not the service. */
#include <inttypes.h>
#include <stdlib.h>

#include "command/cmd/command.h"
#include "command/cmd/fence_file.h"
#include "common/options.h"
#include "lib/result.h"

int command_fence_check(int argc, char **argv)
{
    uint64_t timeout_ms = 10000;
    const struct option_entry options[] = {
        {"timeout", 0, "DUR", "for other processes that use FILE (default: 10s)", .duration_ms = &timeout_ms},
        {0},
    };
    const struct usage usage = {
        .name = "fence-check",
        .arguments = "FILE TOKEN",
        .about =
            "Accepts TOKEN when it isn't lower than the highest that FILE has seen, and remembers it there. Put it in\n"
            "front of what a job does to a resource, on the machine of the resource: a job that has lost its lock\n"
            "without noticing is refused as soon as the next one has been here. FILE is made when there is none.",
        .example = "baton fence-check /var/lib/vault/fence \"$BATON_TOKEN\" && tar -xf - -C /var/lib/vault",
        .exits = "1    refused: a higher token was here\n"
                 "74   trouble with FILE: nothing is known, so nothing may be written",
        .options = options,
        .least = 2,
        .most = 2};
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    if (name_has_control(arguments.list[0])) {
        command_complain("FILE wants a path without control characters, not \"%.200s\"", arguments.list[0]);
        return EXIT_USAGE;
    }
    const char *text = arguments.list[1];
    char *end = NULL;
    uint64_t token = text[0] >= '1' && text[0] <= '9' ? strtoull(text, &end, 10) : 0;
    if (end == NULL || *end != 0 || token >> 53 != 0) {
        command_complain("\"%.100s\" is no token: give the number that the job got with its lock (BATON_TOKEN)", text);
        return EXIT_USAGE;
    }
    uint64_t highest = 0;
    char why[FENCE_WHY_BYTES];
    switch (fence_file_check(arguments.list[0], token, timeout_ms, &highest, why)) {
    case FENCE_ACCEPTED:
        return EXIT_DONE;
    case FENCE_REFUSED:
        command_complain("token %" PRIu64 " is refused, since %" PRIu64
                         " was here: the lock has gone to somebody else, "
                         "so this job must not write any more",
                         token, highest);
        return EXIT_REFUSED;
    case FENCE_TROUBLE:
        break;
    }
    command_complain("%s", why);
    return EXIT_OUTPUT;
}
