/* publish: makes a finished snapshot the newest one, and drops the files that it replaces.
 *
 * On the thread pool, it writes the header block, which records where the log begins. It then syncs and renames the
 * file, syncs the directory, and updates snapshot/newest. Back on the loop, the segments before the log's new beginning
 * become spares (beyond LIMIT_SPARE_SEGMENTS, they are deleted), and older snapshots are deleted once no reader has
 * them open. If a crash comes in between, the next startup does that cleanup.
 *
 * This node's own snapshot keeps the log's checksum chain. The log then begins with the first record of the oldest
 * segment that still holds an entry to keep.
 *
 * An install replaces the whole log. It begins a new chain in the segment after the current one, which exists before
 * the rename. So a crash leaves either the old snapshot with the old log, or the new snapshot with an empty log. An
 * install starts when all earlier appends are acknowledged, and later appends wait for it.
 *
 * If the disk has no room for that segment, the install keeps the chain too, and the old log stays on disk. That log
 * ends before the snapshot's index or has another term there, so a startup drops it (replay.c). The next record with
 * entries is a STORAGE_RECORD_RESTART, which discards it for good. */
#include <stdlib.h>
#include <string.h>

#include "storage/storage_private.h"

static void publish_run(struct work *work)
{
    struct storage_publish *request = work->data;
    struct storage *storage = request->impl;
    struct storage_publishing *publishing = &storage->publishing;
    struct storage_snapshot_writer *writer = publishing->writer;
    struct storage_failure *failure = &publishing->failure;
    const struct disk *disk = storage->disk;
    const uint64_t values[2] = {writer->info.index, 0};
    char path[STORAGE_PATH_BYTES];
    uint8_t block[LIMIT_BLOCK_BYTES];
    storage_path_snapshot(path, writer->info.index);
    storage_snapshot_header_encode(block, writer, &publishing->begin, &storage->owner);
    enum error error = storage_io_write(disk, writer->file, writer->path, 0, block, sizeof block, failure);
    if (error == ERROR_NONE) {
        error = storage_io_sync(disk, writer->file, writer->path, failure);
    }
    if (error == ERROR_NONE) {
        error = storage_io_rename(disk, writer->path, path, failure);
    }
    if (error == ERROR_NONE) {
        error = storage_io_sync_directory(disk, STORAGE_PATH_SNAPSHOT, failure);
    }
    if (error == ERROR_NONE) {
        error = storage_slot_write(&storage->newest, disk, &storage->owner, values, failure);
    }
    CHECK(error == failure->error); /* publish_done looks only at `failure` */
}

/* Adds the newly published snapshot to the front of storage->snapshots. */
static void snapshots_push(struct storage *storage, struct storage_snapshot_writer *writer)
{
    struct storage_snapshot_file *snapshot = calloc(1, sizeof *snapshot);
    CHECK(snapshot != nullptr);
    snapshot->info = writer->info;
    snapshot->configuration = writer->configuration;
    buffer_init(&writer->configuration);
    snapshot->next = storage->snapshots;
    storage->snapshots = snapshot;
}

static void publish_drop(struct storage *storage, const struct storage_begin *begin)
{
    size_t n = (size_t)(begin->segment - storage->segments[0].number);
    if (n > 0) {
        storage_segment_drop(storage, n);
    }
}

/* Updates the state in memory once the snapshot is durable, drops the covered segments, and frees the writer. */
static void publish_take(struct storage *storage)
{
    struct storage_publishing *publishing = &storage->publishing;
    struct storage_snapshot_writer *writer = publishing->writer;
    storage->begin = publishing->begin;
    snapshots_push(storage, writer);
    if (publishing->install) {
        storage_log_install(storage, &publishing->begin);
    } else {
        storage_spans_drop(&storage->spans, writer->info.index, publishing->trailing);
    }
    publish_drop(storage, &publishing->begin);
    storage->disk->close(writer->file);
    storage_snapshot_writer_free(writer);
}

static void publish_done(struct work *work)
{
    struct storage_publish *request = work->data;
    struct storage *storage = request->impl;
    struct storage_publishing *publishing = &storage->publishing;
    if (!storage->dead && publishing->failure.error != ERROR_NONE) {
        storage_fail(storage, &publishing->failure);
    }
    if (storage->dead) {
        storage->disk->close(publishing->writer->file);
        storage_snapshot_writer_free(publishing->writer);
        *publishing = (struct storage_publishing){0};
    } else {
        publish_take(storage);
        *publishing = (struct storage_publishing){0};
        request->done(request, storage->closing ? ERROR_CANCELED : ERROR_NONE);
        if (!storage->dead && !storage->closing) {
            storage_sweep_start(storage);
            storage_segment_prepare(storage);
            if (storage->queue.first != nullptr) {
                loop_post(storage->loop, &storage->flush);
            }
        }
    }
    storage_settle(storage);
}

static void publish_start(struct storage *storage)
{
    struct storage_publishing *publishing = &storage->publishing;
    publishing->running = true;
    publishing->request->work = (struct work){.run = publish_run, .done = publish_done, .data = publishing->request};
    storage->pending++;
    loop_work(storage->loop, &publishing->request->work);
}

/* Returns where the log must begin to keep all entries above `index`: at the oldest segment that may hold such an entry
 * or has a write in flight. */
static struct storage_begin publish_begin(const struct storage *storage, uint64_t index)
{
    const struct storage_segment *segments = storage->segments;
    size_t i = 0;
    while (i < storage->current && segments[i].last_index <= index && segments[i].writes == 0 &&
           segments[i + 1].first_sequence != 0) {
        i++;
    }
    if (i == 0) {
        return storage->begin;
    }
    return (struct storage_begin){
        .segment = segments[i].number, .sequence = segments[i].first_sequence, .chain = segments[i].first_chain};
}

/* Starts an install on a full disk. It uses no new segment, so the old log stays on disk.
 *
 * If the old log has an entry at the snapshot's index, that entry must be kept: replay recognizes the log as stale only
 * because the entry's term differs from the snapshot's. If an earlier install or replay has already discarded the log
 * (`restart`), the segments' `last_index` fields are cleared and don't show where that entry is, so all segments are
 * kept. */
static void install_in_place(struct storage *storage)
{
    struct storage_publishing *publishing = &storage->publishing;
    publishing->in_place = true;
    publishing->begin = storage->restart ? storage->begin : publish_begin(storage, publishing->writer->info.index - 1);
    publish_start(storage);
}

void storage_publish_install_try(struct storage *storage)
{
    struct storage_publishing *publishing = &storage->publishing;
    if (!publishing->install || publishing->running || storage->queue.first != nullptr ||
        storage_log_in_flight(storage)) {
        return;
    }
    if (storage->current + 1 == storage->n_segments) {
        if (!storage->prepare.running && storage->prepare.no_space) {
            install_in_place(storage);
        } else {
            storage_segment_prepare(storage);
        }
        return;
    }
    uint64_t segment = storage->segments[storage->current + 1].number;
    publishing->begin =
        (struct storage_begin){.segment = segment,
                               .sequence = storage->sequence,
                               .chain = storage_chain_begin(&storage->owner, segment, storage->sequence)};
    publish_start(storage);
}

void storage_snapshot_publish(struct storage *storage, struct storage_publish *publish,
                              struct storage_snapshot_writer *writer, const struct storage_snapshot_info *info,
                              unsigned trailing)
{
    struct storage_publishing *publishing = &storage->publishing;
    CHECK(publishing->request == nullptr && writer->file_bytes != 0);
    CHECK(info->index == writer->info.index && info->index > 0);
    CHECK(storage->snapshots == nullptr || info->index > storage->snapshots->info.index);
    if (storage->dead) {
        storage->disk->close(writer->file);
        storage_snapshot_writer_free(writer);
        return;
    }
    publish->impl = storage;
    *publishing = (struct storage_publishing){
        .request = publish, .writer = writer, .install = trailing == 0, .trailing = trailing};
    if (publishing->install) {
        storage->next_index = info->index + 1;
        storage_log_pump(storage);
        storage_publish_install_try(storage);
        return;
    }
    publishing->begin = publish_begin(storage, info->index > trailing ? info->index - trailing : 0);
    publish_start(storage);
}

void storage_publish_cancel(struct storage *storage)
{
    struct storage_publishing *publishing = &storage->publishing;
    struct storage_publish *request = publishing->request;
    if (request == nullptr || publishing->running) {
        return;
    }
    storage_snapshot_discard(publishing->writer);
    *publishing = (struct storage_publishing){0};
    if (!storage->dead) {
        request->done(request, ERROR_CANCELED);
    }
}

/* ---- deletion of unneeded files ---- */

/* Unlinks the files, on the thread pool. If segments are among them, it syncs their directory too: segments are deleted
 * to free space, and a file system may not release that space before the sync. */
static void sweep_run(struct work *work)
{
    struct storage *storage = work->data;
    struct storage_sweep *sweep = &storage->sweep;
    bool has_segments = false;
    for (size_t i = 0; i < sweep->paths.n_names; i++) {
        if (storage_io_unlink(storage->disk, sweep->paths.names[i], false, &sweep->failure) != ERROR_NONE) {
            return;
        }
        has_segments =
            has_segments || strncmp(sweep->paths.names[i], STORAGE_PATH_LOG "/", sizeof STORAGE_PATH_LOG) == 0;
    }
    if (has_segments) {
        enum error error = storage_io_sync_directory(storage->disk, STORAGE_PATH_LOG, &sweep->failure);
        CHECK(error == sweep->failure.error); /* sweep_done looks only at `failure` */
    }
}

static void sweep_done(struct work *work)
{
    struct storage *storage = work->data;
    struct storage_sweep *sweep = &storage->sweep;
    sweep->running = false;
    storage_names_close(&sweep->paths);
    if (!storage->dead && sweep->failure.error != ERROR_NONE) {
        storage_fail(storage, &sweep->failure);
    }
    storage_sweep_start(storage);
    storage_settle(storage);
}

void storage_sweep_add(struct storage *storage, const char *path)
{
    storage_names_add(&storage->sweep.wanted, path);
}

/* Queues the older snapshots for deletion, except those that a reader has open. */
static void sweep_snapshots(struct storage *storage)
{
    struct storage_snapshot_file **link = storage->snapshots == nullptr ? nullptr : &storage->snapshots->next;
    while (link != nullptr && *link != nullptr) {
        struct storage_snapshot_file *snapshot = *link;
        if (snapshot->readers > 0) {
            link = &snapshot->next;
            continue;
        }
        char path[STORAGE_PATH_BYTES];
        storage_path_snapshot(path, snapshot->info.index);
        storage_sweep_add(storage, path);
        *link = snapshot->next;
        storage_snapshot_file_free(snapshot);
    }
}

void storage_sweep_start(struct storage *storage)
{
    struct storage_sweep *sweep = &storage->sweep;
    if (sweep->running || storage->dead || storage->closing) {
        return;
    }
    sweep_snapshots(storage);
    if (sweep->wanted.n_names == 0) {
        return;
    }
    sweep->paths = sweep->wanted;
    sweep->wanted = (struct storage_names){0};
    sweep->failure = (struct storage_failure){0};
    sweep->running = true;
    sweep->work = (struct work){.run = sweep_run, .done = sweep_done, .data = storage};
    storage->pending++;
    loop_work(storage->loop, &sweep->work);
}
