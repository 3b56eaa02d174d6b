/* publish: makes a snapshot the newest one, deletes older snapshots, and drops the WAL segments that are no longer
 * needed. Up to LIMIT_SPARE_SEGMENTS dropped segments are kept for reuse, and the others are deleted. An *install*
 * publishes a snapshot from the leader, which replaces the whole log. */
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
