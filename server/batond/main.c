/* batond: runs a subcommand (tools.h) if the first argument names one. Otherwise parses the options and runs a node. */
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/check.h"
#include "batond/node.h"
#include "codec/frame.h"
#include "config/options.h"
#include "core/model/feature_version.h"
#include "storage/storage.h"
#include "tools/tools.h"

/* Handles SIGTERM and SIGINT until node_run starts its event loop, so that a slow start can be interrupted. No cleanup
 * is needed: no request has had a response yet, and the data on disk survives even a kill -9. */
static void leave_at_once(int number)
{
    (void)number;
    _exit(EXIT_ASKED);
}

/* Installs leave_at_once for SIGTERM and SIGINT, and unblocks them in case the parent process had blocked them. This
 * must come first, because their default action would end the process without the documented exit code 0. SIGHUP stays
 * blocked until node_run has decided whether to handle it. */
static void signals_catch(void)
{
    struct sigaction action = {.sa_handler = leave_at_once};
    sigset_t both;
    CHECK(sigemptyset(&both) == 0 && sigaddset(&both, SIGTERM) == 0 && sigaddset(&both, SIGINT) == 0);
    action.sa_mask = both;
    CHECK(sigaction(SIGTERM, &action, nullptr) == 0 && sigaction(SIGINT, &action, nullptr) == 0);
    CHECK(pthread_sigmask(SIG_UNBLOCK, &both, nullptr) == 0);
    sigset_t reload;
    CHECK(sigemptyset(&reload) == 0 && sigaddset(&reload, SIGHUP) == 0);
    CHECK(pthread_sigmask(SIG_BLOCK, &reload, nullptr) == 0);
}

static void print_versions(void)
{
    (void)printf("batond %s\nlibraft %s\ndata format %u, rules %u, protocol %u\n", BATON_VERSION, BATON_LIBRAFT_VERSION,
                 STORAGE_FORMAT, (unsigned)rules_version_newest(), PROTOCOL_VERSION);
}

int main(int argc, char *argv[])
{
    (void)prctl(PR_SET_NAME, "batond"); /* after the exec for --rejoin, the name would be "exe" */
    if (argc > 1 && tool_is_named(argv[1])) {
        return tool_run(argc, argv);
    }
    signals_catch();
    struct options options;
    struct error_text error = {{0}};
    struct endpoints endpoints;
    int exit_code = EXIT_ASKED;
    switch (options_parse(&options, argc, argv, getenv, &error)) {
    case OPTIONS_HELP:
        options_print_help(stdout);
        break;
    case OPTIONS_VERSION:
        print_versions();
        break;
    case OPTIONS_WRONG:
        exit_code = EXIT_USAGE;
        break;
    case OPTIONS_RUN:
        /* Check the addresses before anything is created on disk. startup.c checks them again with the member list that
         * is stored in the data directory. */
        if (options_resolve(&options, options.has_cluster ? &options.cluster : nullptr, &endpoints, &error) !=
            ERROR_NONE) {
            exit_code = EXIT_USAGE;
            break;
        }
        CHECK(signal(SIGPIPE, SIG_IGN) != SIG_ERR); /* a write to a closed connection fails with EPIPE instead */
        /* libuv's pool has 4 threads unless this is set before its first use. Taking, receiving and dropping a snapshot
         * and preparing a segment can occupy all four, and with --disk-io=pool the log's writes would then have to
         * wait. */
        CHECK(setenv("UV_THREADPOOL_SIZE", "8", 0) == 0);
        /* By default, glibc gives each thread its own malloc arena. A lock table that a pool thread has loaded would
         * stay in that thread's arena, where the event loop can't reuse the memory that it frees. After a restart, each
         * lock that is renewed would then take its memory a second time. */
        (void)mallopt(M_ARENA_MAX, 1); /* fails under sanitizers, whose allocators have no arenas */
        /* Disable glibc's fast bins. Small freed blocks would pile up there until a later allocation merges them all,
         * which stalls the event loop for 25 ms after 100,000 locks have ended. */
        (void)mallopt(M_MXFAST, 0);
        exit_code = node_run(&options);
        break;
    }
    if (exit_code == EXIT_USAGE && error.text[0] != 0) {
        (void)fprintf(stderr, "batond: %s\n", error.text);
    }
    options_close(&options);
    return exit_code;
}
