/* fence_file: the highest fencing token that was ever accepted, in a file of one line, for resources that have no place for
 * one of their own.
 *
 * What it promises: once a token was accepted, no lower one ever is, whatever runs at the same time and whenever processes or
 * the machine die. The file is locked, replaced whole (write, sync, rename, sync of the directory), and never empty. So its directory has to be writable. A process
 * that is killed may leave PATH.next there, which is used again, or, from the very first time, a PATH.new-XXXXXX. */
#ifndef BATON_CLI_CMD_FENCE_FILE_H
#define BATON_CLI_CMD_FENCE_FILE_H

#include <stdint.h>

enum fence_verdict {
    FENCE_ACCEPTED,
    FENCE_REFUSED, /* *highest is higher */
    FENCE_TROUBLE, /* it can't be known; `why` is a sentence */
};

enum { FENCE_WHY_BYTES = 1024 };

/* The file is made when there is none. Waits for other processes at most `timeout_ms`. */
enum fence_verdict fence_file_check(const char *path, uint64_t token, uint64_t timeout_ms, uint64_t *highest,
                                    char why[FENCE_WHY_BYTES]);

#endif
