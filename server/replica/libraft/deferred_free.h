/* deferred_free: spreads the freeing of many of libraft's memory blocks over several iterations of the event loop. */
#ifndef BATON_REPLICA_LIBRAFT_DEFERRED_FREE_H
#define BATON_REPLICA_LIBRAFT_DEFERRED_FREE_H

#include <stddef.h>

/* The blocks that libraft has released and that aren't freed yet. The newest is freed first. */
struct deferred_free {
    struct deferred_free_part *parts; /* a list of arrays of blocks, newest first */
    size_t len;                       /* the total number of blocks */
};
/* Between these two calls, the blocks that libraft frees are collected in `deferred_free` instead. Pairs of calls must
 * not nest or overlap. */
void deferred_free_begin(struct deferred_free *deferred_free);
void deferred_free_end(void);
void deferred_free_turn(struct deferred_free *deferred_free); /* frees some of the collected blocks */
void deferred_free_close(struct deferred_free *deferred_free);

#endif
