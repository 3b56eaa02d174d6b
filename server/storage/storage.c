/* storage: opens and closes a storage, and reports its statistics.
 *
 * storage_open locks the directory and reads the identity. If the directory is initialized, load.c then verifies all of
 * it. storage_close waits for everything in flight, cancels what is queued, ends the log with a STORAGE_RECORD_CLOSED
 * if the shutdown is orderly, and frees the storage. If a write fails and no caller can get the error, as with a write
 * to the log, `fatal` is called and the storage is marked `dead`: it completes no further request. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/storage_private.h"

#define SPACE_CHECK_EVERY_NS 1000000000ull

/* ---- errors and log messages ---- */

void storage_fail(struct storage *storage, const struct storage_failure *failure)
{
    if (storage->dead) {
        return;
    }
    storage->dead = true;
    storage->options.fatal(storage->options.arg, failure->path, failure->offset, failure->what, failure->os_error);
}

void storage_note(struct storage *storage, const char *format, ...)
{
    char sentence[512];
    if (storage->options.note != nullptr) {
        va_list arguments;
        va_start(arguments, format);
        (void)vsnprintf(sentence, sizeof sentence, format, arguments);
        va_end(arguments);
        storage->options.note(storage->options.arg, sentence);
    }
}

/* ---- freeing ---- */

static void snapshots_free(struct storage *storage)
{
    while (storage->snapshots != nullptr) {
        struct storage_snapshot_file *next = storage->snapshots->next;
        storage_snapshot_file_free(storage->snapshots);
        storage->snapshots = next;
    }
}

/* Frees the storage's memory and timers. Closes no files. */
static void storage_free(struct storage *storage)
{
    loop_timer_close(storage->loop, storage->marker);
    loop_timer_close(storage->loop, storage->space);
    loop_post_cancel(storage->loop, &storage->flush);
    loop_post_cancel(storage->loop, &storage->close_post);
    for (size_t i = 0; i < LIMIT_LOG_WRITES; i++) {
        free(storage->writes[i].base);
    }
    snapshots_free(storage);
    storage_names_close(&storage->sweep.paths);
    storage_names_close(&storage->sweep.wanted);
    storage_spans_close(&storage->spans);
    storage_loaded_release(storage);
    buffer_close(&storage->identity_bytes);
    free(storage->segments);
    free(storage);
}

static void files_close(struct storage *storage)
{
    for (size_t i = 0; i < storage->n_segments; i++) {
        storage->disk->close(storage->segments[i].file);
    }
    storage_slot_close(&storage->vote, storage->disk);
    storage_slot_close(&storage->highest, storage->disk);
    storage_slot_close(&storage->newest, storage->disk);
}

/* ---- opening ---- */

/* Checks a directory that has no identity file. It is corrupt if it has a vote, a log or snapshots. */
static enum error fresh_check(const struct storage_names *names, struct error_text *text)
{
    const char *ours[] = {STORAGE_PATH_VOTE, STORAGE_PATH_LOG, STORAGE_PATH_SNAPSHOT};
    for (size_t i = 0; i < _Countof(ours); i++) {
        if (storage_names_contain(names, ours[i])) {
            return error_set(text, ERROR_CORRUPT, "%s: is missing, but %s is there; " STORAGE_ADVICE,
                             STORAGE_PATH_IDENTITY, ours[i]);
        }
    }
    return ERROR_NONE;
}

/* Returns ERROR_CORRUPT if `batond restore` or `batond recover` was interrupted while it replaced this directory's
 * contents. They move the identity out of `new` last, so a `new` without an identity is a harmless leftover. */
static enum error replacing_check(const struct storage *storage, const struct storage_names *names,
                                  struct error_text *text)
{
    struct storage_names new_names = {0};
    struct storage_failure failure;
    enum error error = ERROR_NONE;
    if (storage_names_contain(names, STORAGE_NEW)) {
        error = storage_names_read(&new_names, storage->disk, STORAGE_NEW, &failure);
    }
    bool is_whole = storage_names_contain(&new_names, STORAGE_PATH_IDENTITY);
    storage_names_close(&new_names);
    if (error != ERROR_NONE) {
        return storage_failure_tell(&failure, text);
    }
    return is_whole || storage_names_contain(names, STORAGE_NEW_TMP)
               ? error_set(text, ERROR_CORRUPT,
                           "%s: batond restore or batond recover was interrupted; run the same command again",
                           is_whole ? STORAGE_NEW : STORAGE_NEW_TMP)
               : ERROR_NONE;
}

/* Syncs the data directory when its identity is not yet initialized. The previous process may have died between
 * renaming the identity file and syncing the directory. The file must be durable, because peers are about to learn the
 * incarnation in it. */
static enum error begun_sync(struct storage *storage, struct error_text *text)
{
    struct storage_failure failure;
    enum error error = storage_io_sync_directory(storage->disk, ".", &failure);
    return error == ERROR_NONE ? error : storage_failure_tell(&failure, text);
}

/* Syncs storage's files in `directory` before they are read. The previous process may have exited after a failed sync,
 * so that its data is only in the page cache (see `sync` in disk.h). Without this, one startup could load data that is
 * gone at the next. */
static enum error settle_directory(struct storage *storage, const char *directory, struct storage_failure *failure)
{
    struct storage_names names;
    char path[STORAGE_PATH_BYTES];
    enum error error = storage_names_read(&names, storage->disk, directory, failure);
    if (error != ERROR_NONE) {
        return error == ERROR_NOT_FOUND ? ERROR_NONE : error;
    }
    for (size_t i = 0; i < names.n_names && error == ERROR_NONE; i++) {
        const char *name = names.names[i];
        size_t len = strlen(name);
        bool ours = strcmp(name, STORAGE_PATH_IDENTITY) == 0 || strcmp(name, STORAGE_PATH_VOTE) == 0 ||
                    strcmp(name, "highest") == 0 || strcmp(name, "newest") == 0 ||
                    (len > 8 && strcmp(name + len - 8, ".segment") == 0) ||
                    (len > 9 && strcmp(name + len - 9, ".snapshot") == 0);
        bool top = strcmp(directory, ".") == 0;
        if (ours &&
            snprintf(path, sizeof path, "%s%s%s", top ? "" : directory, top ? "" : "/", name) < (int)sizeof path) {
            error = storage_io_sync_path(storage->disk, path, failure);
        }
    }
    storage_names_close(&names);
    return error;
}

static enum error settle(struct storage *storage, struct storage_failure *failure)
{
    enum error error = settle_directory(storage, ".", failure);
    if (error == ERROR_NONE) {
        error = settle_directory(storage, STORAGE_PATH_LOG, failure);
    }
    if (error == ERROR_NONE) {
        error = settle_directory(storage, STORAGE_PATH_SNAPSHOT, failure);
    }
    return error;
}

/* Locks the data directory and syncs its files, so that everything read afterwards is durable and no other process
 * changes it. */
static enum error take_directory(struct storage *storage, struct error_text *text)
{
    struct storage_failure failure;
    int os_error = 0;
    enum error error = storage->disk->lock(storage->disk->impl, STORAGE_PATH_LOCK, &os_error);
    if (error == ERROR_LOCKED) {
        return error_set(text, error, "%s: another process uses this data directory; stop it first", STORAGE_PATH_LOCK);
    }
    if (error != ERROR_NONE) {
        (void)storage_failure_set(&failure, error, STORAGE_PATH_LOCK, 0, "lock", os_error);
        return storage_failure_tell(&failure, text);
    }
    error = settle(storage, &failure);
    return error == ERROR_NONE ? error : storage_failure_tell(&failure, text);
}

static enum error open_directory(struct storage *storage, struct error_text *text)
{
    struct storage_failure failure;
    struct storage_names names;
    bool only_look = storage->options.only_look;
    enum error error = only_look ? ERROR_NONE : take_directory(storage, text);
    if (error != ERROR_NONE) {
        return error;
    }
    error = storage_names_read(&names, storage->disk, ".", &failure);
    if (error != ERROR_NONE) {
        return storage_failure_tell(&failure, text);
    }
    error = replacing_check(storage, &names, text);
    if (error == ERROR_NONE && !storage_names_contain(&names, STORAGE_PATH_IDENTITY)) {
        error = fresh_check(&names, text);
    } else if (error == ERROR_NONE) {
        error = storage_identity_read(storage, text);
        if (error == ERROR_NONE) {
            error = storage->identity.initialised ? storage_load(storage, text)
                    : only_look                   ? ERROR_NONE
                                                  : begun_sync(storage, text);
        }
    }
    storage_names_close(&names);
    return error;
}

static enum error measure_space(struct storage *storage, int *os_error)
{
    const struct disk *disk = storage->disk;
    enum error error = disk->free_bytes(disk->impl, &storage->space_check.found_free, os_error);
    return error == ERROR_NONE ? disk->total_bytes(disk->impl, &storage->space_check.found_total, os_error) : error;
}

enum error storage_open(const struct storage_options *options, struct storage **storage, struct error_text *text)
{
    CHECK(options->segment_bytes % LIMIT_BLOCK_BYTES == 0 && options->segment_bytes >= 2ull * LIMIT_BLOCK_BYTES);
    CHECK(options->fatal != nullptr);
    struct storage *opened = calloc(1, sizeof *opened);
    CHECK(opened != nullptr);
    opened->options = *options;
    opened->disk = options->disk;
    opened->loop = options->loop;
    opened->vote = (struct storage_slot){.kind = STORAGE_FILE_VOTE, .path = STORAGE_PATH_VOTE};
    opened->highest = (struct storage_slot){.kind = STORAGE_FILE_HIGHEST, .path = STORAGE_PATH_HIGHEST};
    opened->newest = (struct storage_slot){.kind = STORAGE_FILE_NEWEST, .path = STORAGE_PATH_NEWEST};
    opened->loaded_first = 1;
    arena_init(&opened->loaded_arena, 0);
    loop_random(opened->loop, &opened->run, sizeof opened->run);
    storage_log_init(opened);
    int os_error = 0;
    enum error error = measure_space(opened, &os_error);
    opened->space_check.free_bytes = opened->space_check.found_free;
    opened->space_check.total_bytes = opened->space_check.found_total;
    opened->space_check.at_ns = loop_mono_ns(opened->loop);
    if (error != ERROR_NONE) {
        (void)error_set(text, error, "checking free space failed: %s", strerror(os_error));
    } else {
        error = open_directory(opened, text);
    }
    if (error != ERROR_NONE && !(options->only_look && opened->known)) {
        files_close(opened);
        storage_free(opened);
        *storage = nullptr;
        return error;
    }
    if (opened->identity.initialised && !options->only_look) {
        storage_log_start(opened);
    }
    *storage = opened;
    return error;
}

/* ---- state loaded at startup ---- */

void storage_loaded(const struct storage *storage, struct storage_loaded *loaded)
{
    CHECK(storage->identity.initialised);
    *loaded = (struct storage_loaded){.term = storage->vote.values[0],
                                      .vote = storage->vote.values[1],
                                      .first_index = storage->loaded_first,
                                      .entries = storage->loaded,
                                      .n_entries = storage->n_loaded};
    storage_snapshot_newest(storage, &loaded->snapshot);
}

void storage_loaded_release(struct storage *storage)
{
    free(storage->loaded);
    storage->loaded = nullptr;
    storage->n_loaded = 0;
    storage->loaded_capacity = 0;
    arena_close(&storage->loaded_arena);
}

void storage_extent(const struct storage *storage, struct storage_extent *extent)
{
    *extent = (struct storage_extent){.first = 0};
    if (storage->n_segments > 0) {
        extent->first = storage->begin.segment;
        extent->last = storage->segments[storage->current].number;
        extent->highest = storage->highest.values[0];
    }
}

/* ---- closing ---- */

static void close_finish(struct storage *storage)
{
    void (*closed)(void *arg) = storage->closed;
    void *arg = storage->closed_arg;
    for (size_t i = 0; i < 2; i++) {
        CHECK(atomic_load(&storage->writers[i]) == nullptr);
    }
    CHECK(storage->readers == nullptr);
    files_close(storage);
    storage_free(storage);
    if (closed != nullptr) {
        closed(arg);
    }
}

/* Continues storage_close once nothing is in flight. If it starts the write of the closing record, it is called again
 * when that write completes. */
static void close_go_on(struct storage *storage)
{
    storage_log_cancel(storage);
    storage_publish_cancel(storage);
    if (storage->orderly && !storage->dead && storage->identity.initialised) {
        storage->orderly = false;
        storage_log_write_closed(storage);
        if (storage->pending > 0) {
            return;
        }
    }
    close_finish(storage);
}

static void close_run(struct post *post)
{
    struct storage *storage = post->data;
    storage->close_started = true;
    if (storage->pending == 0) {
        close_go_on(storage);
    }
}

void storage_close(struct storage *storage, bool orderly, void (*closed)(void *arg), void *arg)
{
    CHECK(!storage->closing);
    storage->closing = true;
    storage->orderly = orderly;
    storage->closed = closed;
    storage->closed_arg = arg;
    loop_timer_stop(storage->loop, storage->marker);
    loop_timer_stop(storage->loop, storage->space);
    storage->close_post = (struct post){.run = close_run, .data = storage};
    loop_post(storage->loop, &storage->close_post);
}

void storage_settle(struct storage *storage)
{
    CHECK(storage->pending > 0);
    storage->pending--;
    if (storage->close_started && storage->pending == 0) {
        close_go_on(storage);
    }
}

void storage_crash(struct storage *storage)
{
    for (size_t i = 0; i < 2; i++) {
        struct storage_snapshot_writer *writer = atomic_load(&storage->writers[i]);
        if (writer != nullptr) {
            storage_snapshot_writer_free(writer);
        }
    }
    while (storage->readers != nullptr) {
        struct storage_snapshot_reader *reader = storage->readers;
        storage->readers = reader->next;
        buffer_close(&reader->offsets);
        free(reader);
    }
    storage_free(storage);
}

/* ---- statistics ---- */

static void space_check_run(struct work *work)
{
    struct storage *storage = work->data;
    int os_error = 0;
    enum error error = measure_space(storage, &os_error);
    if (error != ERROR_NONE) {
        (void)storage_failure_set(&storage->space_check.failure, error, ".", 0, "free space check", os_error);
    }
}

static void space_check_done(struct work *work)
{
    struct storage *storage = work->data;
    storage->space_check.running = false;
    if (storage->space_check.failure.error != ERROR_NONE) {
        storage_fail(storage, &storage->space_check.failure);
    } else {
        storage->space_check.free_bytes = storage->space_check.found_free;
        storage->space_check.total_bytes = storage->space_check.found_total;
    }
    storage_settle(storage);
}

static void space_check_start_if_due(struct storage *storage)
{
    uint64_t now = loop_mono_ns(storage->loop);
    if (storage->space_check.running || storage->closing || storage->dead ||
        now - storage->space_check.at_ns < SPACE_CHECK_EVERY_NS) {
        return;
    }
    storage->space_check.at_ns = now;
    storage->space_check.running = true;
    storage->space_check.work = (struct work){.run = space_check_run, .done = space_check_done, .data = storage};
    storage->pending++;
    loop_work(storage->loop, &storage->space_check.work);
}

uint64_t storage_reserve_bytes(const struct storage *storage)
{
    return storage->options.snapshot_reserve_bytes +
           (storage->snapshots == nullptr ? 0 : storage->snapshots->info.size);
}

/* Whether to warn about free space. `need` is the reserve: the space for a snapshot and a margin, and for the next
 * segment unless that is ready. The result becomes true well before the reserve is gone, so that an operator has time
 * to act. */
static bool space_is_low(const struct storage *storage, uint64_t need)
{
    const struct storage_space_check *check = &storage->space_check;
    return check->free_bytes < LIMIT_DISK_LOW_BYTES ||
           check->free_bytes / LIMIT_DISK_LOW_PERCENT < check->total_bytes / 100u || check->free_bytes / 2 < need;
}

static uint64_t oldest_write_ns(const struct storage *storage)
{
    uint64_t now_ns = loop_mono_ns(storage->loop);
    uint64_t oldest_ns = 0;
    for (size_t i = 0; i < LIMIT_LOG_WRITES; i++) {
        const struct storage_log_write *write = &storage->writes[i];
        if (write->busy && now_ns - write->started_ns > oldest_ns) {
            oldest_ns = now_ns - write->started_ns;
        }
    }
    return oldest_ns;
}

void storage_figures(struct storage *storage, struct storage_figures *figures)
{
    space_check_start_if_due(storage);
    bool ready = storage_segment_ready(storage);
    uint64_t need = storage_reserve_bytes(storage) + (ready ? 0 : storage->options.segment_bytes);
    bool alone = storage->n_segments == 0 || storage->current == 0;
    *figures = (struct storage_figures){.log_bytes_since_snapshot = storage->spans.record_bytes,
                                        .entry_bytes_since_snapshot = storage->spans.entry_bytes,
                                        .free_bytes = storage->space_check.free_bytes,
                                        .reserve_ok = storage->space_check.free_bytes >= need,
                                        .space_low = space_is_low(storage, need),
                                        .segment_ready = ready,
                                        .segment_bytes = storage->options.segment_bytes,
                                        .oldest_last_index = alone ? UINT64_MAX : storage->segments[0].last_index,
                                        .appending = storage->queue.first != nullptr ||
                                                     storage->held.first != nullptr || storage_log_in_flight(storage),
                                        .writes = storage->n_writes,
                                        .write_durations = &storage->write_durations,
                                        .slow_write_ms = latency_slow_ms(&storage->latency, oldest_write_ns(storage)),
                                        .log_mode = storage->disk->log_mode(storage->disk->impl)};
}
