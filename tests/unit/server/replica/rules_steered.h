/* rules_steered: replaces core's feature_version.c at link time, so that one process can simulate different builds.
 * cluster.c sets `rules_steered_newest` to the newest feature version of the node that runs next. Here, setting a
 * policy needs version 13, and an acquire with `lets_expire` version 14. */
#ifndef BATON_TESTS_REPLICA_RULES_STEERED_H
#define BATON_TESTS_REPLICA_RULES_STEERED_H

#include "core/model/feature_version.h"

extern uint32_t rules_steered_newest;

#endif
