/* deferred_free: spreads what libraft frees at once over several loop turns. */
#ifndef BATON_REPLICA_LIBRAFT_DEFERRED_FREE_H
#define BATON_REPLICA_LIBRAFT_DEFERRED_FREE_H

#include <stddef.h>

/* Blocks of libraft's that are to be freed; the last one goes first. */
struct freeing {
    struct freeing_part *parts; /* the newest */
    size_t len;                 /* blocks in all */
};
/* Between these two, which no other call of them may come between, libraft frees nothing, but leaves it to `freeing`. */
void freeing_begin(struct freeing *freeing);
void freeing_end(void);
void freeing_turn(struct freeing *freeing); /* frees some */
void freeing_close(struct freeing *freeing);

#endif
