/* tz_variable: checks the environment variable TZ. If it names no time zone, the C library uses UTC and reports no
 * error. */
#ifndef BATON_SHARED_TIME_TZ_VARIABLE_H
#define BATON_SHARED_TIME_TZ_VARIABLE_H

#include <stddef.h>

/* True if TZ is unset or empty, or is a zone's exact name, a zone file, a POSIX rule or a name of UTC. */
bool tz_variable_is_valid(void);

/* For an invalid TZ: writes what is wrong and how to correct it, such as "TZ=Europe/berlin names no time zone: write
 * …". */
void tz_variable_explain(char *text, size_t size);

#endif
