/* zone_file: finds and reads a time zone's file. */
#ifndef BATON_SHARED_TIME_ZONE_FILE_H
#define BATON_SHARED_TIME_ZONE_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "shared/time/tzif.h"

/* Reads and parses the file of the zone `name`, from TZDIR if that is set, else from the system's zoneinfo folder.
 * `name` is a relative path without "..", in any letter case. A name without a file is looked up among the links in the
 * folder's tzdata.zi. Returns the file's bytes, which `tzif` points into and the caller frees. On failure, returns NULL
 * and writes the reason to `why`. */
uint8_t *zone_file_read(const char *name, struct tzif *tzif, char *why, size_t why_size);

/* Like `zone_file_read`, for the file at `path`. Returns NULL if the file is missing or damaged. */
uint8_t *zone_file_read_path(const char *path, struct tzif *tzif);

/* Corrects the letter case of `name` to that of the zone's file. Returns false if the zone has no file of its own. */
bool zone_file_respell(char *name);

#endif
