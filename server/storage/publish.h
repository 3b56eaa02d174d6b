/* publish: makes a snapshot the newest one, and unlinks the files that it replaces. */
#ifndef BATON_STORAGE_PUBLISH_H
#define BATON_STORAGE_PUBLISH_H

#include "storage/snapshot.h"

struct storage_publishing {
    struct storage_publish *request; /* NULL: no snapshot is being published */
    struct storage_snapshot_writer *writer;
    bool install;
    bool in_place; /* an install that continues the log in the current segment, because the disk is full */
    bool running;  /* publish_run is queued or running on the thread pool */
    unsigned trailing;
    struct storage_begin begin;
    struct storage_failure failure;
};

/* The deletion of files that are no longer needed, which runs on the thread pool. */
struct storage_sweep {
    struct work work;
    bool running;
    struct storage_names paths;  /* the files that the running task unlinks */
    struct storage_names wanted; /* the files for the next task */
    struct storage_failure failure;
};

void storage_publish_install_try(struct storage *storage);
void storage_publish_cancel(struct storage *storage);
void storage_sweep_add(struct storage *storage, const char *path);
void storage_sweep_start(struct storage *storage);

#endif
