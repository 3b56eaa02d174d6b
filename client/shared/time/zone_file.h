/* zone_file: finds and reads a time zone's file. */
#ifndef BATON_SHARED_TIME_ZONE_FILE_H
#define BATON_SHARED_TIME_ZONE_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shared/time/tzif.h"

/* Looks in TZDIR, else in the system's folder. `name` is a relative path without "..", in any letter case. Returns the
 * file's bytes, which `tzif` borrows and the caller frees. NULL: `why` says what is wrong. */
uint8_t *zone_file_read(const char *name, struct tzif *tzif, char *why, size_t why_size);

/* The same for the file at `path`. NULL: it is missing or damaged. */
uint8_t *zone_file_read_path(const char *path, struct tzif *tzif);

/* Corrects the letter case of `name` to that of the zone's file. False: there is no such zone. */
bool zone_file_respell(char *name);

#endif
