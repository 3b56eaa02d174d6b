/* dual_copy: the two-slot files: vote, highest segment, newest snapshot. */
#ifndef BATON_STORAGE_DUAL_COPY_H
#define BATON_STORAGE_DUAL_COPY_H

#include "storage/file.h"

/* Two copies of a few numbers, a block each. Both are written at each change, one after the other, so that neither a
 * torn write nor one flipped bit forgets: whichever is whole and newer counts. */
struct storage_slot {
    enum storage_file kind;
    const char *path;
    uint64_t sequence;  /* of the last change */
    uint64_t values[2]; /* vote: term, vote; highest: number; newest: index */
    struct disk_file *file;
    unsigned repair; /* bit 0, 1: that copy is bad or older; found by read */
};
/* Reads and judges; changes nothing. */
enum error storage_slot_read(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                             struct error_text *text) MUST_CHECK;
/* Writes the copies that read found wanting, and syncs. */
enum error storage_slot_repair(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                               struct storage_failure *failure) MUST_CHECK;
enum error storage_slot_create(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                               struct storage_failure *failure) MUST_CHECK;
/* Durable on return. `values` are taken over when it succeeded. */
enum error storage_slot_write(struct storage_slot *slot, const struct disk *disk, const struct storage_owner *owner,
                              const uint64_t values[2], struct storage_failure *failure) MUST_CHECK;
void storage_slot_close(struct storage_slot *slot, const struct disk *disk);

#endif
