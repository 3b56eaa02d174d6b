/* ttl: the TTL that is requested for a run. Pure. */
#ifndef BATON_RUN_TTL_H
#define BATON_RUN_TTL_H

#include "lib/acquire.h"
#include "run/options.h"

struct ttl {
    uint64_t ms;    /* 0: the service adds its margin to the estimate */
    bool may_adapt; /* nobody chose it */
};

struct ttl ttl_choose(const struct run_options *options);

/* Moves it into the policy's bounds after `refusal`. Returns whether it has changed. */
bool ttl_adapt(struct ttl *ttl, const struct run_options *options, const struct acquire_reply *refusal);

#endif
