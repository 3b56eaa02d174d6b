/* zone_file: finds a time zone's TZif file and checks that it is whole. The C library silently takes UTC for a zone that it
 * can't read, so zone.c asks here first. */
#ifndef BATON_TIME_ZONE_FILE_H
#define BATON_TIME_ZONE_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

/* Looks in TZDIR, else in /usr/share/zoneinfo. `name` is a relative path without "..", in any letter case; `path` becomes
 * absolute. False: `why` says what is wrong. */
bool zone_file_find(const char *name, char path[PATH_MAX], char *why, size_t why_size);

#endif
