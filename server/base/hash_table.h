/* hash_table: an intrusive hash table with chaining. Each item embeds a struct hashed_link, and the caller owns the
 * items and computes their hashes, with a seed if clients choose the keys. The number of buckets is fixed, so no resize
 * ever stalls the event loop. A zeroed struct is an empty table. */
#ifndef BATON_BASE_HASH_TABLE_H
#define BATON_BASE_HASH_TABLE_H

#include <stddef.h>
#include <stdint.h>

struct hashed_link {
    struct hashed_link *next;
    uint64_t hash;
};

struct hashed {
    struct hashed_link **buckets; /* NULL until the first put */
    size_t n;
};

void hashed_close(struct hashed *hashed); /* frees the buckets, but not the items */
void hashed_put(struct hashed *hashed, struct hashed_link *link, uint64_t hash);
void hashed_remove(struct hashed *hashed, struct hashed_link *link); /* `link` must be in the table */
/* These two functions iterate over the items with the given hash, newest first, and return NULL at the end. Different
 * keys can have the same hash, so the caller must compare the keys. */
struct hashed_link *hashed_first(const struct hashed *hashed, uint64_t hash);
struct hashed_link *hashed_next(const struct hashed_link *link);

#endif
