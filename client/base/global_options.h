/* global_options: the options that are common to all subcommands which use the service, and the libbaton client that is
 * opened from them. The client file (client.env, see client_file.h) supplies defaults for the connection options. */
#ifndef BATON_BASE_GLOBAL_OPTIONS_H
#define BATON_BASE_GLOBAL_OPTIONS_H

#include <stdint.h>

#include "base/options.h"
#include "baton.h"

struct common {
    const char *endpoints;    /* --endpoint, BATON_ENDPOINT; NULL: the client file's, or the library's default */
    const char *holder;       /* --holder, BATON_HOLDER; NULL: the client file's, or the host name */
    const char *token_file;   /* --token-file, BATON_TOKEN_FILE */
    const char *ca_file;      /* --ca-file, BATON_CA_FILE */
    uint64_t timeout_ms;      /* --timeout, BATON_TIMEOUT; 0: the library's default */
    bool is_patient;          /* tolerate a missing token file or CA file: see client_open_patient */
    bool ignores_client_file; /* the caller has already dealt with the client file */
    bool json;                /* --json */
    bool verbose;             /* -v: the same as --log-level debug */
    const char *log_level_text;
    enum baton_level log_level; /* parsed from --log-level, BATON_LOG_LEVEL or -v; default: warning */
};

enum { COMMON_OPTIONS = 9 }; /* the entries in the table of common options, including the terminator */

/* Resets `common`, and fills `table` with the option entries that store their values in it. For options.c. */
void common_options(struct common *common, struct option_entry table[COMMON_OPTIONS]);

/* Validates and completes `common` after parsing. If a value is invalid, prints an error and returns false. */
bool common_check(struct common *common);

/* Opens a client from the options and the client file. Returns OPTIONS_GO_ON, or prints an error and returns the exit
 * code. The client logs messages of at least `common->log_level` to standard error, so `common` must outlive it. */
int common_open(const struct common *common, struct baton **client);

/* Returns the exit code (`enum command_exit`) for the result of a call. */
int common_exit(const struct baton_result *result);

#endif
