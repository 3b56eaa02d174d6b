/* segment: prepares the next WAL segment on the thread pool, and drops or recycles the segments that a snapshot covers.
 *
 * Before a segment gets its first record, its header and its name are durable, and so is its number in the file
 * log/highest. Startup can therefore detect a missing segment. One segment is kept ready, so an append normally doesn't
 * wait. A recycled file keeps its old records, but they carry another segment number, so they can't pass for new ones.
 *
 * On a nearly full disk, a new segment doesn't use the space that is reserved for a snapshot, because only a snapshot
 * frees segments. If the log has no room left, appends wait for a snapshot that is being written, or briefly for one to
 * start. Only then is the reserve used. When that is gone too, the process exits. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "storage/storage_private.h"

#define SEGMENT_NUMBER   STORAGE_PREFIX_BYTES
#define SEGMENT_SIZE     (STORAGE_PREFIX_BYTES + 8u)
#define SEGMENT_CHECKSUM (STORAGE_PREFIX_BYTES + 16u)
#define FILL_BYTES       (256u * 1024u)
#define SPACE_RETRY_MS   1000u
/* How long a log that is blocked by a full disk waits for a snapshot to start. The replica checks on every tick whether
 * a snapshot is due, so this gives it many chances. */
#define RECYCLE_WAIT_NS  2000000000ull

void storage_segment_header_encode(uint8_t *block, uint64_t number, uint64_t bytes, const struct storage_owner *owner)
{
    memset(block, 0, LIMIT_BLOCK_BYTES);
    storage_prefix_encode(block, STORAGE_FILE_SEGMENT, owner);
    bytes_put_u64(block + SEGMENT_NUMBER, number);
    bytes_put_u64(block + SEGMENT_SIZE, bytes);
    bytes_put_u64(block + SEGMENT_CHECKSUM, checksum_64(block, SEGMENT_CHECKSUM));
}

enum error storage_segment_header_check(const uint8_t *base, size_t len, uint64_t number, uint64_t bytes,
                                        const struct storage_owner *owner, struct error_text *text)
{
    char path[STORAGE_PATH_BYTES];
    storage_path_segment(path, number);
    enum error error =
        len < LIMIT_BLOCK_BYTES ? ERROR_CORRUPT : storage_prefix_check(base, STORAGE_FILE_SEGMENT, owner);
    if (error != ERROR_NONE) {
        return storage_prefix_refuse(error, base, path, text);
    }
    if (bytes_get_u64(base + SEGMENT_CHECKSUM) != checksum_64(base, SEGMENT_CHECKSUM)) {
        return storage_prefix_refuse(ERROR_CORRUPT, base, path, text);
    }
    if (bytes_get_u64(base + SEGMENT_NUMBER) != number) {
        return error_set(text, ERROR_CORRUPT,
                         "%s: offset 0: is segment %" PRIu64 " under another name; " STORAGE_ADVICE, path,
                         bytes_get_u64(base + SEGMENT_NUMBER));
    }
    if (bytes_get_u64(base + SEGMENT_SIZE) != bytes) {
        return error_set(text, ERROR_VERSION, "%s: is a segment of %" PRIu64 " bytes, this batond uses %" PRIu64, path,
                         bytes_get_u64(base + SEGMENT_SIZE), bytes);
    }
    if (len != bytes) {
        return error_set(text, ERROR_CORRUPT,
                         "%s: offset %zu: the file ends there instead of at %" PRIu64 "; " STORAGE_ADVICE, path, len,
                         bytes);
    }
    return ERROR_NONE;
}

static enum error segment_fill(const struct disk *disk, struct disk_file *file, const char *path, uint64_t bytes,
                               struct storage_failure *failure)
{
    uint8_t *zeros = calloc(1, FILL_BYTES);
    CHECK(zeros != nullptr);
    enum error error = ERROR_NONE;
    for (uint64_t at = LIMIT_BLOCK_BYTES; at < bytes && error == ERROR_NONE; at += FILL_BYTES) {
        size_t len = bytes - at < FILL_BYTES ? (size_t)(bytes - at) : FILL_BYTES;
        error = storage_io_write(disk, file, path, at, zeros, len, failure);
    }
    free(zeros);
    return error;
}

/* Writes a segment's header and syncs the file. With `fresh`, it creates the file and fills the rest with zeros. */
static enum error segment_write(const struct disk *disk, const struct storage_owner *owner, uint64_t number,
                                uint64_t bytes, const char *path, bool fresh, struct storage_failure *failure)
{
    uint8_t block[LIMIT_BLOCK_BYTES];
    struct disk_file *file = nullptr;
    enum error error = storage_io_open(disk, path, fresh ? DISK_CREATE : DISK_WRITE, &file, failure);
    if (error != ERROR_NONE) {
        return error;
    }
    storage_segment_header_encode(block, number, bytes, owner);
    error = storage_io_write(disk, file, path, 0, block, sizeof block, failure);
    if (error == ERROR_NONE && fresh) {
        error = segment_fill(disk, file, path, bytes, failure);
    }
    if (error == ERROR_NONE) {
        error = storage_io_sync(disk, file, path, failure);
    }
    disk->close(file);
    return error;
}

/* Sets `path` to the file in which a segment is prepared: the spare segment number `spare`, or a temporary file if
 * `spare` is 0. */
static void segment_source(char path[STORAGE_PATH_BYTES], uint64_t spare)
{
    if (spare != 0) {
        storage_path_segment(path, spare);
    } else {
        memcpy(path, STORAGE_PATH_SEGMENT_TMP, sizeof STORAGE_PATH_SEGMENT_TMP);
    }
}

/* Prepares the contents of segment `number` in a spare or a temporary file. Nothing depends on that file until
 * segment_place renames it. */
static enum error segment_make_ready(const struct disk *disk, const struct storage_owner *owner, uint64_t number,
                                     uint64_t bytes, uint64_t spare, struct storage_failure *failure)
{
    char path[STORAGE_PATH_BYTES];
    segment_source(path, spare);
    enum error error = spare != 0 ? ERROR_NONE : storage_io_unlink(disk, path, true, failure);
    return error != ERROR_NONE ? error : segment_write(disk, owner, number, bytes, path, spare == 0, failure);
}

static enum error segment_place(const struct disk *disk, uint64_t number, uint64_t spare,
                                struct storage_failure *failure)
{
    char from[STORAGE_PATH_BYTES];
    char to[STORAGE_PATH_BYTES];
    segment_source(from, spare);
    storage_path_segment(to, number);
    enum error error = storage_io_rename(disk, from, to, failure);
    return error != ERROR_NONE ? error : storage_io_sync_directory(disk, STORAGE_PATH_LOG, failure);
}

enum error storage_segment_make_first(const struct disk *disk, const struct storage_owner *owner, uint64_t bytes,
                                      struct storage_failure *failure)
{
    enum error error = segment_make_ready(disk, owner, 1, bytes, 0, failure);
    return error != ERROR_NONE ? error : segment_place(disk, 1, 0, failure);
}

void storage_segment_add(struct storage *storage, const struct storage_segment *segment)
{
    if (storage->n_segments == storage->segments_capacity) {
        storage->segments_capacity = storage->segments_capacity == 0 ? 16 : storage->segments_capacity * 2;
        storage->segments = realloc(storage->segments, storage->segments_capacity * sizeof *storage->segments);
        CHECK(storage->segments != nullptr);
    }
    CHECK(storage->n_segments == 0 || storage->segments[storage->n_segments - 1].number + 1 == segment->number);
    storage->segments[storage->n_segments++] = *segment;
}

/* ---- preparation of the next segment ---- */

/* Prepares the next segment, on the thread pool. Without a spare to recycle, it first checks for free space. A full
 * disk sets `no_space` instead of counting as a failed write, because the log may still have room in its current
 * segment. */
static void prepare_run(struct work *work)
{
    struct storage *storage = work->data;
    struct storage_prepare *prepare = &storage->prepare;
    const struct disk *disk = storage->disk;
    const uint64_t values[2] = {prepare->number, 0};
    char path[STORAGE_PATH_BYTES];
    storage_path_segment(path, prepare->number);
    if (prepare->spare == 0) {
        uint64_t free_bytes = 0;
        int os_error = 0;
        enum error error = disk->free_bytes(disk->impl, &free_bytes, &os_error);
        if (error != ERROR_NONE) {
            (void)storage_failure_set(&prepare->failure, error, path, 0, "free space check", os_error);
            return;
        }
        if (free_bytes < storage->options.segment_bytes + prepare->keep_bytes) {
            prepare->no_space = true;
            (void)storage_failure_set(&prepare->failure, ERROR_NO_SPACE, path, 0, "creating the segment", ENOSPC);
            return;
        }
    }
    enum error error = segment_make_ready(disk, &storage->owner, prepare->number, storage->options.segment_bytes,
                                          prepare->spare, &prepare->failure);
    if (error == ERROR_NO_SPACE && prepare->spare == 0) {
        /* The disk filled up after the check. Delete the unfinished file to release its space. */
        struct storage_failure unlinking = {0};
        prepare->no_space = storage_io_unlink(disk, STORAGE_PATH_SEGMENT_TMP, true, &unlinking) == ERROR_NONE;
        return;
    }
    if (error == ERROR_NONE) {
        error = segment_place(disk, prepare->number, prepare->spare, &prepare->failure);
    }
    if (error == ERROR_NONE) {
        error = storage_slot_write(&storage->highest, disk, &storage->owner, values, &prepare->failure);
    }
    if (error == ERROR_NONE) {
        error = storage_io_open(disk, path, DISK_LOG, &prepare->file, &prepare->failure);
    }
    CHECK(error == prepare->failure.error); /* prepare_done looks only at `failure` */
}

/* For a log that is blocked by a full disk: whether a snapshot may soon free a segment to recycle. That needs a segment
 * before the current one, and a snapshot that is in progress or may start within RECYCLE_WAIT_NS. The install of the
 * leader's snapshot doesn't help, because it waits for the blocked appends itself. */
static bool recycling_may_come(const struct storage *storage)
{
    const struct storage_publishing *publishing = &storage->publishing;
    if (storage->current == 0 || publishing->install) {
        return false;
    }
    return publishing->running || atomic_load(&storage->writers[0]) != nullptr || storage->starved_ns == 0 ||
           loop_mono_ns(storage->loop) - storage->starved_ns < RECYCLE_WAIT_NS;
}

static bool prepare_is_urgent(const struct storage *storage)
{
    return storage->blocked && !recycling_may_come(storage);
}

static void prepare_no_space(struct storage *storage)
{
    if (storage->closing) {
        return;
    }
    if (storage->blocked && storage->prepare.urgent) {
        storage_fail(storage, &storage->prepare.failure);
        return;
    }
    if (prepare_is_urgent(storage)) {
        storage_segment_prepare(storage);
        return;
    }
    if (storage->blocked && storage->starved_ns == 0) {
        storage->starved_ns = loop_mono_ns(storage->loop);
    }
    loop_timer_start(storage->loop, storage->space, SPACE_RETRY_MS);
    storage_publish_install_try(storage);
}

static void prepare_done(struct work *work)
{
    struct storage *storage = work->data;
    struct storage_prepare *prepare = &storage->prepare;
    prepare->running = false;
    if (storage->dead) {
        storage->disk->close(prepare->file);
    } else if (prepare->no_space) {
        prepare_no_space(storage);
    } else if (prepare->failure.error != ERROR_NONE) {
        storage_fail(storage, &prepare->failure);
    } else {
        storage_segment_add(storage, &(struct storage_segment){.number = prepare->number, .file = prepare->file});
        storage->blocked = false;
        storage->starved_ns = 0;
        if (!storage->closing) {
            storage_publish_install_try(storage);
            storage_log_pump(storage);
        }
    }
    storage_settle(storage);
}

bool storage_segment_ready(const struct storage *storage)
{
    return storage->current + 1 < storage->n_segments || storage->n_spares > 0 ||
           (storage->prepare.running && storage->prepare.spare != 0);
}

void storage_segment_prepare(struct storage *storage)
{
    struct storage_prepare *prepare = &storage->prepare;
    if (prepare->running || storage->dead || storage->closing || storage->current + 1 < storage->n_segments) {
        return;
    }
    *prepare = (struct storage_prepare){.running = true,
                                        .number = storage->segments[storage->n_segments - 1].number + 1,
                                        .urgent = prepare_is_urgent(storage)};
    prepare->keep_bytes = prepare->urgent ? 0 : storage_reserve_bytes(storage);
    if (storage->n_spares > 0) { /* recycle the oldest spare */
        prepare->spare = storage->spares[0];
        memmove(storage->spares, storage->spares + 1, --storage->n_spares * sizeof storage->spares[0]);
    }
    prepare->work = (struct work){.run = prepare_run, .done = prepare_done, .data = storage};
    storage->pending++;
    loop_timer_stop(storage->loop, storage->space);
    loop_work(storage->loop, &prepare->work);
}

/* ---- dropped segments and spares ---- */

static void segment_sweep(struct storage *storage, uint64_t number)
{
    char path[STORAGE_PATH_BYTES];
    storage_path_segment(path, number);
    storage_sweep_add(storage, path);
}

static void spare_add(struct storage *storage, uint64_t number)
{
    if (storage->n_spares < LIMIT_SPARE_SEGMENTS) {
        storage->spares[storage->n_spares++] = number;
    } else {
        segment_sweep(storage, number);
    }
}

void storage_release_spares(struct storage *storage)
{
    while (storage->n_spares > 0) {
        segment_sweep(storage, storage->spares[--storage->n_spares]);
    }
    storage_sweep_start(storage);
}

void storage_segment_drop(struct storage *storage, size_t n)
{
    CHECK(n < storage->n_segments && n <= storage->current);
    for (size_t i = 0; i < n; i++) {
        CHECK(storage->segments[i].writes == 0);
        storage->disk->close(storage->segments[i].file);
        spare_add(storage, storage->segments[i].number);
    }
    storage->n_segments -= n;
    storage->current -= n;
    memmove(storage->segments, storage->segments + n, storage->n_segments * sizeof *storage->segments);
    storage_segment_prepare(storage); /* on a full disk, the next segment may have been waiting for a spare */
}
