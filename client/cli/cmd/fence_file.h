/* fence_file: a one-line file that holds the highest fencing token ever accepted. It is for resources that
 * can't store a token themselves.
 *
 * Once a token has been accepted, no lower one ever is, even with concurrent checks and crashes of a process or the
 * machine. The file is locked during a check, is replaced atomically (write, sync, rename, sync the directory), and is
 * never empty. Its directory must therefore be writable. A killed process may leave behind PATH.next, which the next
 * update reuses, or PATH.new-XXXXXX if it was creating the file. */
#ifndef BATON_CLI_CMD_FENCE_FILE_H
#define BATON_CLI_CMD_FENCE_FILE_H

#include <stdint.h>

enum fence_verdict {
    FENCE_ACCEPTED,
    FENCE_REFUSED, /* the token is lower than the stored one, which is in `*highest` */
    FENCE_TROUBLE, /* the check could not be done; `why` has the error message */
};

enum { FENCE_WHY_BYTES = 1024 };

/* Accepts `token` and stores it, unless the file at `path` has a higher one. Creates the file if it is missing. Waits
 * at most `timeout_ms` for other processes to unlock it. */
enum fence_verdict fence_file_check(const char *path, uint64_t token, uint64_t timeout_ms, uint64_t *highest,
                                    char why[FENCE_WHY_BYTES]);

#endif
