/* getent: asks the host's `getent` program, which has the host's C library and so can load its name service modules. */
#ifndef BATON_SHARED_NAMES_GETENT_H
#define BATON_SHARED_NAMES_GETENT_H

#include <stdbool.h>
#include <stdio.h>

/* The output of `getent DATABASE KEY`, which the caller closes. Any thread; blocks for at most 5 s.
 *
 * NULL with errno 0: the host has no such entry, no getent, or a getent without that database.
 * NULL with another errno: the answer is unknown. ETIMEDOUT means that the name service hangs. */
FILE *getent_ask(const char *database, const char *key);

/* Whether nsswitch.conf lists only "files" and "dns" for `database`, so that getent knows no more than this program. */
bool getent_is_redundant(const char *database);

#endif
