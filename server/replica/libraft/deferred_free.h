/* deferred_free: spreads what libraft frees at once over several loop turns. */
#ifndef BATON_REPLICA_LIBRAFT_DEFERRED_FREE_H
#define BATON_REPLICA_LIBRAFT_DEFERRED_FREE_H

#include <stddef.h>

/* Blocks of libraft's that are to be freed; the last one goes first. */
struct deferred_free {
    struct deferred_free_part *parts; /* the newest */
    size_t len;                       /* blocks in all */
};
/* Between these two, which no other call of them may come between, libraft frees nothing, but leaves it to `deferred_free`. */
void deferred_free_begin(struct deferred_free *deferred_free);
void deferred_free_end(void);
void deferred_free_turn(struct deferred_free *deferred_free); /* frees some */
void deferred_free_close(struct deferred_free *deferred_free);

#endif
