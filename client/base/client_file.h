/* client_file: the file that tells the `baton` program where its cluster is (docs/operations/downloads.md).
 *
 * The file's token, CA and holder apply only to the endpoints that it lists. Its values are therefore never exported as
 * environment variables, which a job would inherit and use for any endpoint. The exception is BATON_HOLDER, which
 * `baton run` sets for its job: see `holder_is_inherited` in client_file.c. */
#ifndef BATON_BASE_CLIENT_FILE_H
#define BATON_BASE_CLIENT_FILE_H

#include <limits.h>

#include "baton.h"

#define CLIENT_FILE_VARIABLE "BATON_CLIENT_CONFIG"
#define CLIENT_FILE_SYSTEM   "/etc/baton/client.env"

enum client_file_state {
    CLIENT_FILE_ABSENT,
    CLIENT_FILE_USED,
    CLIENT_FILE_FOREIGN, /* not applied: the caller gave an endpoint that the file doesn't list */
    CLIENT_FILE_INVALID,
};

/* An unset value is "". */
struct client_file {
    enum client_file_state state;
    char path[PATH_MAX];
    char endpoints[PATH_MAX];
    char ca_file[PATH_MAX];
    char token_file[PATH_MAX];
    char holder[PATH_MAX];
    char why[768]; /* why the file was not used, or why client_file_apply failed */
};

/* Makes a relative path in CLIENT_FILE_VARIABLE absolute, so that it stays valid for jobs that change their directory.
 * Call it before any thread starts. */
void client_file_anchor_variable(void);

/* Writes the name of the client file to `path`. Returns false if there is none, or if CLIENT_FILE_VARIABLE is
 * /dev/null. Any other file that this variable names is taken without checking that it exists. */
bool client_file_find(char path[PATH_MAX]);

/* Reads the client file into `file`. If it applies, the unset fields of `options` then point to its values. Returns
 * false if no client can be opened, with the reason in `file->why`. An invalid file is an error only if `options` has
 * no endpoints. */
bool client_file_apply(struct client_file *file, struct baton_options *options);

#endif
