#include "tools/tools.h"

#include <signal.h>
#include <string.h>

#include "base/check.h"
#include "config/options.h"

static const struct {
    const char *name;
    int (*run)(int argc, char *argv[]);
} tools[] = {{"restore", tool_restore}, {"recover", tool_recover}, {"inspect", tool_inspect},
             {"health", tool_health},   {"setup", tool_setup},     {"service", tool_service}};
#define N_TOOLS _Countof(tools)

bool tool_is_named(const char *word)
{
    for (size_t i = 0; i < N_TOOLS; i++) {
        if (strcmp(tools[i].name, word) == 0) {
            return true;
        }
    }
    return false;
}

int tool_run(int argc, char *argv[])
{
    /* A node exits with 0 on these signals. An interrupted subcommand has failed, so let them kill the process
     * instead. */
    CHECK(signal(SIGTERM, SIG_DFL) != SIG_ERR && signal(SIGINT, SIG_DFL) != SIG_ERR);
    for (size_t i = 0; i < N_TOOLS; i++) {
        if (strcmp(tools[i].name, argv[1]) == 0) {
            return tools[i].run(argc, argv);
        }
    }
    return EXIT_USAGE;
}
