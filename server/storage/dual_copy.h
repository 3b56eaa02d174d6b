/* dual_copy: small files that store their values twice, so that they survive a torn write or a flipped bit. There are
 * three: the term and vote, the highest segment's number, and the newest snapshot's index. */
#ifndef BATON_STORAGE_DUAL_COPY_H
#define BATON_STORAGE_DUAL_COPY_H

#include "storage/file.h"

/* One dual-copy file, and its values. Each copy takes one block. A change writes both copies, one after the other, so
 * that a torn write or a flipped bit damages only one. A read uses the newest intact copy. */
struct storage_slot {
    enum storage_file kind;
    const char *path;
    uint64_t sequence;  /* incremented by each change */
    uint64_t values[2]; /* term and vote; or, in [0] only, a segment number or a snapshot index */
    struct disk_file *file;
    unsigned repair; /* bit N is set if storage_slot_read found copy N damaged or outdated */
};
/* Loads the newest intact copy into `slot`, and notes in `repair` whether the other needs rewriting. Changes nothing on
 * disk. */
enum error storage_slot_read(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                             struct error_text *text) MUST_CHECK;
/* Opens the file for later writes. Rewrites and syncs a copy that storage_slot_read found damaged or outdated. */
enum error storage_slot_repair(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                               struct storage_failure *failure) MUST_CHECK;
enum error storage_slot_create(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                               struct storage_failure *failure) MUST_CHECK;
/* Writes `values` to both copies, which are durable on return. Updates `slot` only on success. */
enum error storage_slot_write(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                              const uint64_t values[2], struct storage_failure *failure) MUST_CHECK;
void storage_slot_close(struct storage_slot *slot, const struct disk *disk);

#endif
