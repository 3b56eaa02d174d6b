/* publish: makes a snapshot the newest one, and unlinks the files that it replaces. */
#ifndef BATON_STORAGE_PUBLISH_H
#define BATON_STORAGE_PUBLISH_H

#include "storage/snapshot.h"

struct storage_publishing {
    struct storage_publish *request; /* NULL: none */
    struct storage_snapshot_writer *writer;
    bool install;
    bool in_place; /* an install that continues in the current segment */
    bool running;  /* on the pool */
    unsigned trailing;
    struct storage_begin begin;
    struct storage_failure failure;
};

/* Files that nobody needs any more, unlinked on the pool. */
struct storage_sweep {
    struct work work;
    bool running;
    struct storage_names paths;  /* being unlinked */
    struct storage_names wanted; /* next */
    struct storage_failure failure;
};

void storage_publish_install_try(struct storage *storage);
void storage_publish_cancel(struct storage *storage);
void storage_sweep_add(struct storage *storage, const char *path);
void storage_sweep_start(struct storage *storage);

#endif
