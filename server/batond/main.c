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

/* Until node_run has its loop going, nothing has to be put in order: nobody was answered, and what is on the disk
 * survives a kill -9. So a start that takes long needs no waiting for. */
static void leave_at_once(int number)
{
    (void)number;
    _exit(EXIT_ASKED);
}

/* Before anything else: by default these end a process with another code than the one of the contract. Whoever started
 * us may have left them blocked. SIGHUP waits until node_run can tell what it means. */
static void signals_catch(void)
{
    struct sigaction action = {.sa_handler = leave_at_once};
    sigset_t both;
    CHECK(sigemptyset(&both) == 0 && sigaddset(&both, SIGTERM) == 0 && sigaddset(&both, SIGINT) == 0);
    action.sa_mask = both;
    CHECK(sigaction(SIGTERM, &action, NULL) == 0 && sigaction(SIGINT, &action, NULL) == 0);
    CHECK(pthread_sigmask(SIG_UNBLOCK, &both, NULL) == 0);
    sigset_t reload;
    CHECK(sigemptyset(&reload) == 0 && sigaddset(&reload, SIGHUP) == 0);
    CHECK(pthread_sigmask(SIG_BLOCK, &reload, NULL) == 0);
}

static void print_versions(void)
{
    (void)printf("batond %s\nlibraft %s\ndata format %u, rules %u, protocol %u\n", BATON_VERSION, BATON_LIBRAFT_VERSION,
                 STORAGE_FORMAT, (unsigned)rules_version_newest(), PROTOCOL_VERSION_NEWEST);
}

int main(int argc, char *argv[])
{
    (void)prctl(PR_SET_NAME, "batond"); /* who started itself again (--rejoin) would be called "exe" */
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
        /* Looked at once before anything is created, and again when the data directory has told its SPEC. */
        if (options_resolve(&options, options.has_cluster ? &options.cluster : NULL, &endpoints, &error) !=
            ERROR_NONE) {
            exit_code = EXIT_USAGE;
            break;
        }
        CHECK(signal(SIGPIPE, SIG_IGN) != SIG_ERR); /* a peer that is gone is an error of write(2) */
        /* libuv has 4 threads unless it is told otherwise before its first work. Taking, receiving and dropping a snapshot
         * and preparing a segment can hold as many at once, and with --disk-io=pool the log's writes would wait for them. */
        CHECK(setenv("UV_THREADPOOL_SIZE", "8", 0) == 0);
        /* glibc gives each thread memory of its own. A table that was loaded on the pool would stay there, and the loop could
         * use nothing of what it frees: after a start, each lock that is renewed would take its memory a second time. */
        (void)mallopt(M_ARENA_MAX, 1); /* refused by sanitizers, whose allocators have none */
        /* Small blocks that are freed would pile up unmerged until some later request merges them all: 25 ms of one turn, after
         * 100,000 locks have ended. */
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
