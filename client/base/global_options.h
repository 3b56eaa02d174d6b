/* global_options: the options that every subcommand takes which talks to the service, and the client that they make. */
#ifndef BATON_BASE_GLOBAL_OPTIONS_H
#define BATON_BASE_GLOBAL_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/options.h"
#include "baton.h"

struct common {
    const char *endpoints;    /* --endpoint, BATON_ENDPOINT; NULL: the client file's, or the library's default */
    const char *holder;       /* --holder, BATON_HOLDER; NULL: the host's name */
    const char *token_file;   /* --token-file, BATON_TOKEN_FILE */
    const char *ca_file;      /* --ca-file, BATON_CA_FILE */
    uint64_t timeout_ms;      /* --timeout, BATON_TIMEOUT; 0: the library's default */
    bool is_patient;          /* see client_open_patient */
    bool ignores_client_file; /* the caller has applied it already */
    bool json;                /* --json */
    bool verbose;             /* -v: as BATON_LOG_LEVEL=debug */
    const char *log_level_text;
    enum baton_level log_level; /* BATON_LOG_LEVEL; "warning" when neither is given */
};

enum { COMMON_OPTIONS = 9 }; /* with the one that ends them */

/* Their table, with places in `common`; for options.c. */
void common_options(struct common *common, struct option_entry table[COMMON_OPTIONS]);

/* After they were parsed. False: it was said what is wrong. */
bool common_check(struct common *common);

/* The endpoints that --endpoint or its default names. OPTIONS_GO_ON, or the exit code after the reason was said. The client
 * logs to standard error, from common->log_level on; `common` must outlive it. */
int common_open(const struct common *common, struct baton **client);

/* The exit code for what became of a call: as `enum command_exit` has them. */
int common_exit(const struct baton_result *result);

#endif
