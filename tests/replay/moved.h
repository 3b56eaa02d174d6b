/* moved: moves gates of the lock table, in the build of `replay` that choose.py makes. Each line of standard input
 * moves one: FILE LINE VERSION WRONG_VERSION. */
#ifndef BATON_TESTS_REPLAY_MOVED_H
#define BATON_TESTS_REPLAY_MOVED_H

#include <stdint.h>

/* Stands in for each name of feature_version.h. Returns `version`, unless the gate is moved. */
uint32_t moved_version(const char *file, unsigned line, uint32_t version);

#endif
