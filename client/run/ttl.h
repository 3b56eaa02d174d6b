/* ttl: the TTL that is requested for a run. Pure.
 *
 * The *estimate* is the job's expected duration. */
#ifndef BATON_RUN_TTL_H
#define BATON_RUN_TTL_H

#include "lib/acquire.h"
#include "run/options.h"

struct ttl {
    uint64_t ms;      /* 0: the service computes the TTL from the estimate and its margin */
    bool may_adapt;   /* the user didn't choose the TTL, so `ttl_adapt` may change it */
    bool may_shorten; /* the user chose the TTL, but `ttl_adapt` may lower it to the policy's maximum */
};

struct ttl ttl_choose(const struct run_options *options);

/* If `refusal` rejects the TTL as missing or outside the bounds of the schedule's policy, replaces the TTL with the
 * default or with that bound, as far as the flags of `ttl` allow. Returns whether the TTL has changed. */
bool ttl_adapt(struct ttl *ttl, const struct run_options *options, const struct acquire_reply *refusal);

#endif
