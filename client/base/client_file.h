/* client_file: the file that tells the `baton` program where its cluster is (docs/reference/client-file.md).
 *
 * Its token, CA and holder apply only to its own endpoints. So its values are never exported as variables: a job would inherit
 * them, and use them for any endpoint. */
#ifndef BATON_BASE_CLIENT_FILE_H
#define BATON_BASE_CLIENT_FILE_H

#include <limits.h>
#include <stdbool.h>

#include "baton.h"

#define CLIENT_FILE_VARIABLE "BATON_CLIENT_CONFIG"
#define CLIENT_FILE_SYSTEM   "/etc/baton/client.env"

enum client_file_state {
    CLIENT_FILE_ABSENT,
    CLIENT_FILE_USED,
    CLIENT_FILE_FOREIGN, /* a given endpoint is not among the file's */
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
    char why[768]; /* the file was not used, or client_file_apply failed */
};

/* Makes the variable's path absolute, for jobs that change their directory. Call it before any thread starts. */
void client_file_anchor_variable(void);

/* False: there is no client file. */
bool client_file_find(char path[PATH_MAX]);

/* Reads the client file, and points the unset fields of `options` into `file` where it applies. False: file->why says why no
 * client can be opened. An invalid file is an error only if `options` has no endpoints. */
bool client_file_apply(struct client_file *file, struct baton_options *options);

#endif
