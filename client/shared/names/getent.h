/* getent: looks up users, groups and hosts by running the host's `getent` program. That program uses the host's C
 * library, so it can load the host's name service modules, such as LDAP. */
#ifndef BATON_SHARED_NAMES_GETENT_H
#define BATON_SHARED_NAMES_GETENT_H

#include <stdio.h>

/* Runs `getent DATABASE KEY`, and returns its output as a stream that the caller closes. Thread-safe. Waits at most 5 s
 * for the output.
 *
 * Returns NULL with errno 0 if the host has no such entry, no getent, or a getent without that database, or if `key` is
 * empty or begins with "-". Returns NULL with another errno if the lookup failed, so the entry may or may not exist.
 * ETIMEDOUT means that the name service hangs. After a lookup of a user or group has timed out, further such lookups
 * fail at once with ETIMEDOUT for 20 s. */
FILE *getent_ask(const char *database, const char *key);

/* Whether nsswitch.conf lists only "files" and "dns" for `database`. This program reads those sources itself, so getent
 * would find nothing more. */
bool getent_is_redundant(const char *database);

#endif
