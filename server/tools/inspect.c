/* batond inspect DIR|FILE: prints the contents of a data directory or a backup, and any damage. Changes nothing.
 *
 * A node may be running in the directory, and its writes can look like damage. For example, the node may rename a file
 * just before this command opens it. Or this command may miss a record that is being written, but see a later record
 * that declares it durable. So after an error the directory is read again, up to LOOKS times in all, until a read finds
 * no damage or the same damage as the previous one.
 *
 * The identity is the file in a data directory that names its node and cluster. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "codec/backup.h"
#include "replica/offline.h"
#include "storage/permissions.h"
#include "tools/common.h"
#include "tools/printer.h"
#include "tools/tools.h"

enum { ENTRIES_SHOWN = 20, LOOKS = 10, LOOK_DELAY_MS = 100 };

struct look {
    struct storage *storage; /* NULL: not even the identity could be read */
    struct lock_table *table;
    bool has_state;
    enum error error;
    struct error_text text; /* the message for `error` */
    struct buffer notes;    /* storage's log messages, each NUL-terminated */
};

static void storage_noted(void *arg, const char *sentence)
{
    struct look *look = arg;
    buffer_append(&look->notes, sentence, strlen(sentence) + 1);
}

static void look_begin(struct look *look, const struct tool_world *world, const struct disk *disk)
{
    const struct storage_options options = {
        .disk = disk,
        .loop = &world->loop,
        .segment_bytes = LIMIT_SEGMENT_BYTES,
        .fatal = tool_storage_failed,
        .note = storage_noted,
        .arg = look,
        .only_look = true,
    };
    *look = (struct look){.table = lock_table_open()};
    buffer_init(&look->notes);
    look->error = storage_open(&options, &look->storage, &look->text);
    const struct storage_identity *identity = look->storage == nullptr ? nullptr : storage_identity(look->storage);
    if (look->error == ERROR_NONE && identity != nullptr && identity->initialised) {
        look->error = offline_load(look->storage, look->table, &look->text);
        look->has_state = look->error == ERROR_NONE;
    } else if (look->error == ERROR_NONE && identity == nullptr) {
        look->error =
            error_set(&look->text, ERROR_NOT_FOUND, "is not a data directory: no node has ever started in it");
    }
}

static void look_end(struct look *look)
{
    if (look->storage != nullptr) {
        storage_crash(look->storage); /* a read-only storage has no open files to close */
    }
    lock_table_close(look->table);
    buffer_close(&look->notes);
}

static void look_until_sure(struct look *look, const struct tool_world *world, const struct disk *disk)
{
    struct error_text before = {{0}};
    const struct timespec delay = {.tv_nsec = LOOK_DELAY_MS * 1000000L};
    look_begin(look, world, disk);
    for (int i = 1; i < LOOKS && look->error != ERROR_NONE && strcmp(look->text.text, before.text) != 0; i++) {
        before = look->text;
        look_end(look);
        (void)nanosleep(&delay, nullptr);
        look_begin(look, world, disk);
    }
}

/* ---- output ---- */

static void tell_state(struct printer *printer, const struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    printer_begin(printer, "state");
    printer_number(printer, "index", counts.index);
    printer_instant(printer, "at", counts.wall_ms);
    printer_number(printer, "locks", counts.held);
    printer_number(printer, "schedules", counts.schedules);
    printer_number(printer, "policies", counts.policies);
    printer_number(printer, "timetables", counts.timetables);
    printer_number(printer, "groups", counts.groups);
    printer_number(printer, "freezes", counts.freezes);
    printer_number(printer, "agents", counts.agents);
    printer_number(printer, "drains", counts.drains);
    printer_number(printer, "next_token", counts.next_token);
    printer_number(printer, "rules", counts.rules_version);
    printer_end(printer);
}

static void tell_identity(struct printer *printer, const struct storage_identity *identity)
{
    const char *origin = identity->removed            ? "was removed from its cluster"
                         : identity->second_cluster   ? "founded a second cluster"
                         : !identity->initialised     ? "not founded yet"
                         : identity->founders.len > 0 ? "founded the cluster"
                                                      : "joined, restored or recovered";
    printer_word(printer, "node", identity->name);
    printer_digits(printer, "cluster_id", identity->cluster_id);
    printer_digits(printer, "incarnation", identity->incarnation);
    printer_number(printer, "node_id", identity->node_id);
    printer_word(printer, "origin", origin);
    printer_text(printer, "first_members", identity->spec);
}

static void tell_members(struct printer *printer, const struct storage *storage)
{
    struct offline_member members[LIMIT_MEMBERS];
    size_t n = offline_members(storage, members);
    printer_begin_list(printer, "members");
    for (size_t i = 0; i < n; i++) {
        printer_begin(printer, nullptr);
        printer_word(printer, "name", members[i].name);
        printer_word(printer, "role", members[i].role);
        printer_word(printer, "http", members[i].http);
        printer_word(printer, "raft", members[i].raft);
        printer_end(printer);
    }
    printer_end_list(printer);
}

static void tell_entries(struct printer *printer, const struct storage_loaded *loaded, uint64_t shown)
{
    size_t first = loaded->n_entries > shown ? loaded->n_entries - (size_t)shown : 0;
    struct buffer what;
    buffer_init(&what);
    printer_begin_list(printer, "entries");
    for (size_t i = first; i < loaded->n_entries; i++) {
        buffer_clear(&what);
        offline_describe(&loaded->entries[i], &what);
        printer_begin(printer, nullptr);
        printer_number(printer, "index", loaded->first_index + i);
        printer_number(printer, "term", loaded->entries[i].term);
        printer_text(printer, "what", buffer_slice(&what));
        printer_end(printer);
    }
    printer_end_list(printer);
    buffer_close(&what);
}

/* Prints the vote, snapshot, log, members and the last `shown` entries. For a damaged directory, these are the values
 * that were read before the damage was found, and the rest are zero. */
static void tell_storage(struct printer *printer, const struct storage *storage, uint64_t shown)
{
    struct storage_loaded loaded;
    struct storage_extent extent;
    storage_loaded(storage, &loaded);
    storage_extent(storage, &extent);
    printer_begin(printer, "vote");
    printer_number(printer, "term", loaded.term);
    printer_number(printer, "voted_for", loaded.vote);
    printer_end(printer);
    printer_begin(printer, "snapshot");
    printer_number(printer, "index", loaded.snapshot.index);
    printer_number(printer, "term", loaded.snapshot.term);
    printer_number(printer, "bytes", loaded.snapshot.size);
    printer_number(printer, "chunks", loaded.snapshot.chunks);
    printer_end(printer);
    bool is_empty = loaded.n_entries == 0; /* an empty log ends at the snapshot's index and term */
    printer_begin(printer, "log");
    printer_number(printer, "first_index", is_empty ? 0 : loaded.first_index);
    printer_number(printer, "last_term", is_empty ? loaded.snapshot.term : loaded.entries[loaded.n_entries - 1].term);
    printer_number(printer, "last_index", is_empty ? loaded.snapshot.index : loaded.first_index + loaded.n_entries - 1);
    printer_number(printer, "first_segment", extent.first);
    printer_number(printer, "last_segment", extent.last);
    printer_number(printer, "prepared_segment", extent.highest);
    printer_end(printer);
    tell_members(printer, storage);
    tell_entries(printer, &loaded, shown);
}

static void tell_look(struct printer *printer, const struct look *look, uint64_t shown)
{
    const struct storage_identity *identity = look->storage == nullptr ? nullptr : storage_identity(look->storage);
    if (identity != nullptr) {
        tell_identity(printer, identity);
        if (identity->initialised) {
            tell_storage(printer, look->storage, shown);
        }
    }
    if (look->has_state) {
        tell_state(printer, look->table);
    }
    printer_begin_list(printer, "notes");
    for (size_t at = 0; at < look->notes.len;) {
        const char *sentence = (const char *)look->notes.base + at;
        printer_word(printer, nullptr, sentence);
        at += strlen(sentence) + 1;
    }
    printer_end_list(printer);
    printer_word(printer, "damage", look->error == ERROR_NONE ? nullptr : look->text.text);
}

/* ---- directories, backups and arguments ---- */

/* Reports files that the user may not read. The output has no `damage` and no log position, since both are unknown. */
static int inspect_fail_denied(enum error error, const char *path, const struct error_text *text,
                               struct printer *printer)
{
    printer_word(printer, "unreadable", text->text);
    return tool_fail(error, path, text);
}

static int inspect_directory(const char *path, uint64_t shown, struct printer *printer)
{
    struct tool_world world;
    struct disk disk;
    struct look look;
    struct error_text text = {{0}};
    tool_world_open(&world);
    enum error error = disk_uv_open(&disk, loop_uv_handle(world.uv), path, DISK_UV_LOOK, &text);
    bool is_denied = error == ERROR_IO && permissions_explain(path, PERMISSIONS_READ, &text);
    if (error == ERROR_NONE) {
        look_until_sure(&look, &world, &disk);
        error = look.error;
        if (error == ERROR_NONE && permissions_explain(path, PERMISSIONS_WRITE, &text)) {
            storage_noted(&look, text.text);
        }
        text = look.text;
        is_denied = error == ERROR_IO && permissions_explain(path, PERMISSIONS_READ, &text);
        printer_word(printer, "kind", "data directory");
        if (!is_denied) {
            tell_look(printer, &look, shown);
        }
        look_end(&look);
        tool_disk_close(&world, &disk);
    }
    tool_world_close(&world);
    if (is_denied) {
        return inspect_fail_denied(error, path, &text, printer);
    }
    return error == ERROR_NONE ? EXIT_ASKED : tool_fail(error, path, &text);
}

static int inspect_backup(const char *path, struct printer *printer)
{
    struct error_text text = {{0}};
    if (permissions_explain(path, PERMISSIONS_READ, &text)) {
        return inspect_fail_denied(ERROR_NOT_FOUND, path, &text, printer); /* like any backup that can't be opened */
    }
    struct lock_table *table = lock_table_open();
    struct backup_info info;
    enum error error = tool_read_backup(path, table, &info, &text);
    printer_word(printer, "kind", "backup");
    printer_digits(printer, "cluster_id", info.head.cluster_id);
    printer_instant(printer, "taken_at", info.head.taken_wall_ms);
    printer_number(printer, "index", info.head.index);
    printer_number(printer, "bytes", info.bytes);
    printer_number(printer, "chunks", info.chunks);
    if (error == ERROR_NONE) {
        tell_state(printer, table);
    }
    printer_word(printer, "damage", error == ERROR_NONE ? nullptr : text.text);
    lock_table_close(table);
    return error == ERROR_NONE ? EXIT_ASKED : tool_fail(error, path, &text);
}

static enum error read_arguments(int argc, char *argv[], bool *is_json, uint64_t *shown, struct error_text *text)
{
    const char *entries = nullptr;
    const struct tool_flag flags[] = {{"--json", nullptr, is_json}, {"--entries", &entries, nullptr}};
    enum error error = tool_take_flags(&argc, argv, flags, _Countof(flags), text);
    if (error == ERROR_NONE && entries != nullptr) {
        error = tool_parse_number("--entries", entries, shown, text);
    }
    if (error == ERROR_NONE && (argc != 2 || argv[1][0] == '-')) {
        error = error_set(text, ERROR_INVALID,
                          "usage: batond inspect [--json] [--entries N] DIR|FILE: a data directory or a backup");
    }
    return error;
}

int tool_inspect(int argc, char *argv[])
{
    bool is_json = false;
    uint64_t shown = ENTRIES_SHOWN;
    struct error_text text = {{0}};
    struct stat about;
    struct printer printer;
    enum error error = read_arguments(argc, argv, &is_json, &shown, &text);
    if (error == ERROR_NONE && stat(argv[1], &about) != 0) {
        error = error_set(&text, ERROR_NOT_FOUND, "%s: %s", argv[1], strerror(errno));
        (void)permissions_explain(argv[1], PERMISSIONS_READ, &text);
    }
    if (error != ERROR_NONE) {
        return tool_fail(error, "", &text);
    }
    printer_open(&printer, is_json);
    printer_word(&printer, "path", argv[1]);
    int exit_code =
        S_ISDIR(about.st_mode) ? inspect_directory(argv[1], shown, &printer) : inspect_backup(argv[1], &printer);
    printer_print(&printer);
    return exit_code;
}
