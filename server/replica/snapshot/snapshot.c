/* snapshot: takes and writes snapshots, loads one at startup, and lets libraft install one that was received.
 *
 * This file decides when a snapshot is due, and libraft picks the moment. libraft's snapshot threshold is normally
 * out of reach, and is lowered to 1 while a snapshot is due. On a full disk the log runs on recycled segments, so a
 * snapshot is also due when it would free one that is needed (is_due_to_recycle). None is due if the snapshot itself
 * wouldn't fit.
 *
 * The table's copy-on-write view is taken inside `fsm->snapshot`, encoded and written on the thread pool, and released
 * on the loop. libraft sees a snapshot only as a handle of 16 bytes. The data stays in storage, and the decoded table
 * of a received snapshot stays in install.c until snapshots_fsm_restore swaps it in.
 *
 * A "put" is libraft's request to store a snapshot. A guard here is a workaround for libraft
 * (libraft/workarounds.h). */
#include "replica/snapshot/snapshot.h"

#include <stdlib.h>
#include <string.h>

#include "codec/snapshot.h"
#include "replica/libraft/deferred_free.h"
#include "replica/libraft/workarounds.h"
#include "replica/requests/apply.h"
#include "replica/requests/batches.h"
#include "replica/requests/read_index.h"
#include "replica/snapshot/backup_view.h"
#include "replica/snapshot/install.h"
#include "replica/state/state.h"

/* The default thresholds for a snapshot. libraft keeps the entries since the last snapshot in memory, so the next
 * one is due when they exceed SNAPSHOT_ENTRY_BYTES or, for a large table, half the size of the last snapshot. It is
 * also due when their WAL records exceed SNAPSHOT_LOG_BYTES. */
#define SNAPSHOT_ENTRY_BYTES (16ull * 1024u * 1024u)
#define SNAPSHOT_LOG_BYTES   (128ull * 1024u * 1024u)

struct put {
    struct replica *replica;
    struct raft_io_snapshot_put *request;
    raft_io_snapshot_put_cb done;
    bool install;
    unsigned trailing;
    uint64_t started_ns;
    struct raft_buffer configuration;
    struct storage_snapshot_info info;
    struct storage_snapshot_writer *writer;
    struct snapshot_encoder *encoder;
    struct work work;
    struct storage_publish publish;
    enum error error;
    struct error_text text;
};

/* ---- the decision that a snapshot is due ---- */

static bool is_space_wanted(const struct replica *replica)
{
    return snapshot_space_wanted(replica, &replica->snapshots->space);
}

/* Returns the number of "trailing" entries for a snapshot that is taken now: entries that the snapshot covers, but that
 * stay in the log. Without the disk reserve, the log may have only two segments, and can recycle one only if the
 * trailing entries fit into the other. */
static unsigned trailing_entries(const struct replica *replica, const struct storage_figures *figures)
{
    struct storage_trailing most = {.entries = replica->options.snapshot_trailing,
                                    .bytes = LIMIT_SNAPSHOT_TRAILING_BYTES};
    if (most.entries == 0) {
        most.entries = LIMIT_SNAPSHOT_TRAILING;
    }
    if (is_space_wanted(replica)) {
        most.entries = 1;
    } else if (!figures->reserve_ok) {
        most.bytes = figures->segment_bytes / 2;
    }
    return storage_snapshot_trailing(replica->options.storage, replica->raft.last_applied, most);
}

/* Sets the number of trailing entries for the next snapshot. libraft reads the setting when it starts a snapshot and
 * again when that is stored, so it must not change in between. */
static void set_trailing(struct replica *replica)
{
    struct storage_figures figures;
    CHECK(replica->snapshots->put == nullptr);
    storage_figures(replica->options.storage, &figures);
    replica->guards.trailing = trailing_entries(replica, &figures);
    raft_set_snapshot_trailing(&replica->raft, replica->guards.trailing);
}

/* True if a snapshot is due because it would free a WAL segment that is needed. Without the disk reserve, the log gets
 * no new segments and must recycle old ones. One is then needed for each segment that the log has filled, and whenever
 * no next segment is ready. Segments are also freed to make room for the leader's snapshot (space.h). */
static bool is_due_to_recycle(const struct replica *replica, const struct storage_figures *figures)
{
    const struct raft *raft = &replica->raft;
    if (figures->reserve_ok && !is_space_wanted(replica)) {
        return false;
    }
    uint64_t trailing = trailing_entries(replica, figures);
    bool frees = raft->last_applied > trailing && raft->last_applied - trailing >= figures->oldest_last_index;
    return frees && (figures->log_bytes_since_snapshot >= figures->segment_bytes || !figures->segment_ready ||
                     is_space_wanted(replica));
}

static bool is_due(const struct replica *replica)
{
    struct storage_figures figures;
    struct storage_snapshot_info newest;
    storage_figures(replica->options.storage, &figures);
    storage_snapshot_newest(replica->options.storage, &newest);
    uint64_t entries = replica->options.snapshot_entry_bytes;
    uint64_t log = replica->options.snapshot_log_bytes;
    entries = entries == 0 ? SNAPSHOT_ENTRY_BYTES : entries;
    log = log == 0 ? SNAPSHOT_LOG_BYTES : log;
    uint64_t full_ns = replica->snapshots->full_ns;
    if ((!figures.reserve_ok && figures.free_bytes <= newest.size) ||
        (full_ns != 0 && replica_now_ns(replica) - full_ns < SNAPSHOT_BUSY_NS)) {
        return false; /* the disk is too full: a snapshot would use up the space that the log needs */
    }
    return figures.entry_bytes_since_snapshot > (entries > newest.size / 2 ? entries : newest.size / 2) ||
           figures.log_bytes_since_snapshot > log || is_due_to_recycle(replica, &figures);
}

void snapshots_check_due(struct replica *replica)
{
    struct snapshots *snapshots = replica->snapshots;
    if (snapshots->put != nullptr || (!replica->seen_ready && !is_space_wanted(replica))) {
        /* A snapshot is being written, or the node isn't ready. Just after startup, only the beginning of a long log is
         * known to be committed, so a snapshot would cover little. */
        return;
    }
    if (is_due(replica)) {
        /* libraft calls snapshots_fsm_snapshot at the end of its next step. */
        raft_set_snapshot_threshold(&replica->raft, 1);
    } else if (snapshots->busy_since_ns == 0) {
        return;
    }
    bool minute =
        snapshots->busy_since_ns != 0 && replica_now_ns(replica) - snapshots->busy_since_ns >= SNAPSHOT_BUSY_NS;
    if (minute && !snapshots->busy_reported) {
        const char *reason = guards_snapshot_busy(&replica->guards);
        snapshots->busy_reported = true;
        log_warning(replica->options.log, "snapshot due for a minute",
                    LOG_TEXT("reason", reason != nullptr              ? reason
                                       : backup_view_pending(replica) ? "a backup is being read"
                                                                      : ""));
    }
}

static void note_refused(struct replica *replica)
{
    struct snapshots *snapshots = replica->snapshots;
    uint64_t now_ns = replica_now_ns(replica);
    if (snapshots->busy_since_ns == 0) {
        snapshots->busy_since_ns = now_ns;
    }
    if (!replica->guards.waits_for_disk) {
        replica->disk_since_ns = now_ns;
    }
    replica->guards.waits_for_disk =
        guards_snapshot_lacks_disk(&replica->guards) && !backup_view_refuses_snapshot(replica);
}

static void note_none_due(struct replica *replica)
{
    raft_set_snapshot_threshold(&replica->raft, REPLICA_THRESHOLD_IDLE);
    replica->snapshots->busy_since_ns = 0;
    replica->snapshots->busy_reported = false;
    replica->guards.waits_for_disk = false;
}

/* ---- taking and storing ---- */

struct raft_buffer snapshot_handle_new(uint64_t index, uint64_t term)
{
    struct snapshot_handle *handle = raft_malloc(sizeof *handle);
    CHECK(handle != nullptr);
    *handle = (struct snapshot_handle){.index = index, .term = term};
    return (struct raft_buffer){.base = handle, .len = sizeof *handle};
}

int snapshots_fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct replica *replica = fsm->data;
    struct snapshots *snapshots = replica->snapshots;
    bool is_idle = !replica->dead && snapshots->put == nullptr;
    if (is_idle) {
        /* Guard 12 (docs/internals/libraft.md) needs the number of trailing entries to see whether a follower would be
         * left behind. */
        set_trailing(replica);
    }
    if (!is_idle || guards_snapshot_busy(&replica->guards) != nullptr || backup_view_refuses_snapshot(replica)) {
        note_refused(replica);
        return RAFT_BUSY;
    }
    note_none_due(replica);
    snapshots->table_snapshot = lock_table_take_snapshot(replica->table);
    *bufs = raft_malloc(sizeof **bufs);
    CHECK(*bufs != nullptr);
    (*bufs)[0] = snapshot_handle_new(0, 0);
    *n_bufs = 1;
    return 0;
}

static void put_free(struct put *put)
{
    put->replica->snapshots->put = nullptr;
    raft_free(put->configuration.base);
    free(put);
}

/* Frees the put and reports `status` to libraft: 0, or RAFT_CANCELED, which libraft accepts only while it is
 * closing. */
static void put_end(struct put *put, int status)
{
    struct raft_io_snapshot_put *request = put->request;
    raft_io_snapshot_put_cb done = put->done;
    struct replica *replica = put->replica;
    put_free(put);
    deferred_free_begin(&replica->deferred_free); /* libraft frees the entries that the snapshot covers */
    done(request, status);
    deferred_free_end();
}

static void put_published(struct storage_publish *publish, enum error error)
{
    struct put *put = publish->data;
    struct replica *replica = put->replica;
    if (replica->dead) {
        return;
    }
    bool canceled = error != ERROR_NONE || replica->stage == STAGE_ENDING;
    if (!canceled) {
        log_info(replica->options.log, put->install ? "snapshot installed" : "snapshot taken",
                 LOG_U64("index", put->info.index), LOG_U64("term", put->info.term), LOG_U64("bytes", put->info.size),
                 LOG_U64("took_ms", (replica_now_ns(replica) - put->started_ns) / NS_PER_MS));
    }
    put_end(put, canceled ? RAFT_CANCELED : 0);
    replica_after_step(replica);
}

static void put_publish(struct put *put)
{
    put->publish.done = put_published;
    put->publish.data = put;
    struct storage_snapshot_writer *writer = put->writer;
    put->writer = nullptr;
    storage_snapshot_publish(put->replica->options.storage, &put->publish, writer, &put->info, put->trailing);
}

/* Encodes the table's view and writes it to the temporary file. Runs on the pool, so it must touch nothing but that
 * view and the file. */
static void put_write(struct work *work)
{
    struct put *put = work->data;
    put->error = storage_snapshot_begin(put->replica->options.storage, false, &put->writer, &put->text);
    if (put->error != ERROR_NONE) {
        return;
    }
    struct buffer chunk;
    buffer_init(&chunk);
    put->encoder = snapshot_encoder_open(put->replica->snapshots->table_snapshot);
    while (put->error == ERROR_NONE && snapshot_encoder_next(put->encoder, &chunk)) {
        put->error = storage_snapshot_write(put->writer, buffer_slice(&chunk), &put->text);
    }
    snapshot_encoder_close(put->encoder);
    put->encoder = nullptr;
    buffer_close(&chunk);
    if (put->error == ERROR_NONE) {
        put->error = storage_snapshot_finish(put->writer, &put->info, &put->text);
    }
}

/* Abandons a snapshot that doesn't fit on the disk. The log continues without it for as long as it has room. libraft
 * accepts a failed snapshot only while it is closing, so its `closing` flag is set until its callback returns. */
static void put_give_up(struct put *put)
{
    struct replica *replica = put->replica;
    struct raft *raft = &replica->raft;
    bool is_closing = raft->legacy.closing;
    log_warning(replica->options.log, "no disk space for a snapshot, retrying later",
                LOG_TEXT("reason", put->text.text));
    replica->snapshots->full_ns = replica_now_ns(replica);
    if (put->writer != nullptr) {
        storage_snapshot_discard(put->writer);
    }
    raft->legacy.closing = true;
    put_end(put, RAFT_CANCELED);
    raft->legacy.closing = is_closing;
    replica_want_turn(replica);
}

static void put_written(struct work *work)
{
    struct put *put = work->data;
    struct replica *replica = put->replica;
    replica_work_done(replica);
    if (replica->dead) {
        return;
    }
    lock_table_release_snapshot(replica->table, replica->snapshots->table_snapshot);
    replica->snapshots->table_snapshot = nullptr;
    if (put->error == ERROR_NO_SPACE) {
        put_give_up(put);
        return;
    }
    if (put->error != ERROR_NONE) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "a snapshot can't be written: %s", put->text.text);
        return;
    }
    if (replica->stage == STAGE_ENDING) {
        storage_snapshot_discard(put->writer);
        put_end(put, RAFT_CANCELED);
        replica_want_turn(replica);
        return;
    }
    put_publish(put);
}

int snapshots_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                  const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct replica *replica = io->impl;
    CHECK(replica->snapshots->put == nullptr);
    struct put *put = calloc(1, sizeof *put);
    CHECK(put != nullptr);
    replica->snapshots->put = put;
    put->replica = replica;
    put->request = req;
    put->done = cb;
    put->install = trailing == 0;
    put->trailing = trailing;
    put->started_ns = replica_now_ns(replica);
    put->work = (struct work){.run = put_write, .done = put_written, .data = put};
    if (put->install) {
        const struct snapshot_handle *handle = snapshot->bufs[0].base;
        put->writer = install_take_writer(replica, *handle, &put->info);
        if (put->writer == nullptr || handle->index != snapshot->index || handle->term != snapshot->term) {
            replica_fatal(replica, REPLICA_EXIT_FAILURE, "snapshot %llu is to be installed and was never received",
                          snapshot->index);
            return 0;
        }
    }
    CHECK(raft_configuration_encode(&snapshot->configuration, &put->configuration) == 0);
    put->info.index = snapshot->index;
    put->info.term = snapshot->term;
    put->info.configuration_index = snapshot->configuration_index;
    put->info.configuration = (struct slice){.base = put->configuration.base, .len = put->configuration.len};
    if (put->install) {
        replica->side.next_index = snapshot->index + 1; /* installing a snapshot empties the log */
        put_publish(put);
    } else {
        replica_work(replica, &put->work);
    }
    return 0;
}

/* ---- loading at startup ---- */

enum error snapshots_check_index(const struct lock_table *table, const struct storage_snapshot_info *info,
                                 struct error_text *text)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    return counts.index <= info->index
               ? ERROR_NONE
               : error_set(text, ERROR_CORRUPT, "its state is that of entry %llu, and it ends with entry %llu",
                           (unsigned long long)counts.index, (unsigned long long)info->index);
}

static void load_run(struct work *work)
{
    struct replica *replica = work->data;
    struct loading *loading = &replica->snapshots->loading;
    struct snapshot_decoder *decoder = snapshot_decoder_open(loading->table);
    struct buffer chunk;
    buffer_init(&chunk);
    for (uint64_t i = 0; loading->error == ERROR_NONE && i < loading->info.chunks; i++) {
        loading->error = storage_snapshot_read(loading->reader, i, &chunk, &loading->text);
        if (loading->error == ERROR_NONE) {
            loading->error = snapshot_decoder_chunk(decoder, buffer_slice(&chunk), &loading->text);
        }
    }
    if (loading->error == ERROR_NONE) {
        loading->error = snapshot_decoder_finish(decoder, &loading->text);
    }
    if (loading->error == ERROR_NONE) {
        loading->error = snapshots_check_index(loading->table, &loading->info, &loading->text);
    }
    snapshot_decoder_close(decoder);
    buffer_close(&chunk);
}

static void load_done(struct work *work)
{
    struct replica *replica = work->data;
    struct loading *loading = &replica->snapshots->loading;
    replica_work_done(replica);
    if (replica->dead) {
        return;
    }
    storage_snapshot_reader_close(loading->reader);
    loading->reader = nullptr;
    if (loading->error != ERROR_NONE) {
        replica_fatal(replica, loading->error == ERROR_IO ? REPLICA_EXIT_FAILURE : REPLICA_EXIT_DATA,
                      "the snapshot can't be loaded: %s", loading->text.text);
        return;
    }
    loading->done(replica);
}

static void load_nothing(struct work *work)
{
    (void)work;
}

static void load_nothing_done(struct work *work)
{
    struct replica *replica = work->data;
    replica_work_done(replica);
    if (!replica->dead) {
        replica->snapshots->loading.done(replica);
    }
}

void snapshots_load(struct replica *replica, void (*done)(struct replica *replica))
{
    struct loading *loading = &replica->snapshots->loading;
    struct error_text text = {{0}};
    loading->done = done;
    loading->table = lock_table_open();
    loading->work = (struct work){.run = load_nothing, .done = load_nothing_done, .data = replica};
    storage_snapshot_newest(replica->options.storage, &loading->info);
    if (loading->info.index > 0) {
        if (storage_snapshot_open(replica->options.storage, &loading->reader, &text) != ERROR_NONE) {
            replica_fatal(replica, REPLICA_EXIT_DATA, "the snapshot can't be opened: %s", text.text);
            return;
        }
        loading->work.run = load_run;
        loading->work.done = load_done;
    }
    replica_work(replica, &loading->work);
}

/* ---- restoring ---- */

struct discarded {
    struct replica *replica;
    struct lock_table *table; /* NULL once the table is freed */
    struct work work;
    struct discarded *next;
};

static void discard_run(struct work *work)
{
    struct discarded *discarded = work->data;
    lock_table_close(discarded->table);
    discarded->table = nullptr;
}

static void discard_done(struct work *work)
{
    struct discarded *discarded = work->data;
    struct replica *replica = discarded->replica;
    struct discarded **link = &replica->snapshots->discarded;
    while (*link != discarded) {
        link = &(*link)->next;
    }
    *link = discarded->next;
    free(discarded);
    replica_work_done(replica);
}

void snapshots_discard_table(struct replica *replica, struct lock_table *table)
{
    struct discarded *discarded = calloc(1, sizeof *discarded);
    CHECK(discarded != nullptr);
    discarded->replica = replica;
    discarded->table = table;
    discarded->work = (struct work){.run = discard_run, .done = discard_done, .data = discarded};
    discarded->next = replica->snapshots->discarded;
    replica->snapshots->discarded = discarded;
    replica_work(replica, &discarded->work);
}

int snapshots_fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
    struct replica *replica = fsm->data;
    struct snapshot_handle handle = *(const struct snapshot_handle *)buf->base;
    raft_free(buf->base);
    if (replica->dead) {
        return 0;
    }
    if (replica->stage != STAGE_LOADING) { /* at startup, the table was loaded before libraft started */
        struct lock_table *table = install_take_table(replica, handle);
        if (table == nullptr) {
            replica_fatal(replica, REPLICA_EXIT_FAILURE, "snapshot %llu was installed but is missing",
                          (unsigned long long)handle.index);
            return 0;
        }
        if (replica->table != replica->backup_view->table) { /* otherwise replica_image_give_back frees it */
            snapshots_discard_table(replica, replica->table);
        }
        replica->table = table;
        apply_observe_table(replica);
        note_none_due(replica);
    }
    batches_applied(replica, nullptr, handle.index);
    reads_applied(replica, handle.index);
    if (replica->stage != STAGE_LOADING && replica->options.skipped != nullptr) {
        replica->options.skipped(replica->options.arg);
    }
    if (replica->options.applied != nullptr) {
        replica->options.applied(replica->options.arg, handle.index, replica->table);
    }
    return 0;
}

/* ---- shutdown ---- */

/* Cancels the pending put in a simulated crash, without waiting for the pool or the disk. libraft must be closing. */
void snapshots_crash(struct replica *replica)
{
    if (replica->snapshots->put != nullptr) {
        put_end(replica->snapshots->put, RAFT_CANCELED);
    }
}

void snapshots_free(struct replica *replica, bool crash)
{
    struct snapshots *snapshots = replica->snapshots;
    if (snapshots->table_snapshot != nullptr) {
        lock_table_release_snapshot(replica->table, snapshots->table_snapshot);
        snapshots->table_snapshot = nullptr;
    }
    if (snapshots->loading.reader != nullptr && !crash) {
        storage_snapshot_reader_close(snapshots->loading.reader);
    }
    lock_table_close(snapshots->loading.table);
    while (snapshots->discarded != nullptr) { /* only after a crash, which discards the pool's tasks */
        struct discarded *discarded = snapshots->discarded;
        snapshots->discarded = discarded->next;
        lock_table_close(discarded->table);
        free(discarded);
    }
    lock_table_close(replica->table);
    replica->table = snapshots->loading.table = nullptr;
}
