/* batond inspect DIR|FILE: what a data directory or a backup holds, and where it is damaged. Changes nothing.
 *
 * A node may be at work in the directory: then a look can meet a file that was just renamed, or a record whose witness came
 * later than its own page. So damage counts when two looks in a row find the same. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "codec/backup.h"
#include "replica/offline.h"
#include "tools/common.h"
#include "tools/printer.h"
#include "tools/tools.h"

enum { ENTRIES_SHOWN = 20, LOOKS = 10, LOOK_PAUSE_MS = 100 };

struct look {
    struct storage *storage; /* NULL: not even the identity could be read */
    struct lock_table *table;
    bool has_state;
    enum error error;
    struct error_text text; /* the damage */
    struct buffer notes;    /* sentences, each ended by a zero */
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
    const struct storage_identity *identity = look->storage == NULL ? NULL : storage_identity(look->storage);
    if (look->error == ERROR_NONE && identity != NULL && identity->initialised) {
        look->error = offline_load(look->storage, look->table, &look->text);
        look->has_state = look->error == ERROR_NONE;
    } else if (look->error == ERROR_NONE && identity == NULL) {
        look->error = error_set(&look->text, ERROR_NOT_FOUND, "is no data directory: no node has ever started in it");
    }
}

static void look_end(struct look *look)
{
    if (look->storage != NULL) {
        storage_crash(look->storage); /* no file is open */
    }
    lock_table_close(look->table);
    buffer_close(&look->notes);
}

static void look_until_sure(struct look *look, const struct tool_world *world, const struct disk *disk)
{
    struct error_text before = {{0}};
    const struct timespec pause = {.tv_nsec = LOOK_PAUSE_MS * 1000000L};
    look_begin(look, world, disk);
    for (int i = 1; i < LOOKS && look->error != ERROR_NONE && strcmp(look->text.text, before.text) != 0; i++) {
        before = look->text;
        look_end(look);
        (void)nanosleep(&pause, NULL);
        look_begin(look, world, disk);
    }
}

/* ---- telling ---- */

static void tell_state(struct report *report, const struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    report_begin(report, "state");
    report_number(report, "index", counts.index);
    report_instant(report, "at", counts.wall_ms);
    report_number(report, "locks", counts.held);
    report_number(report, "schedules", counts.schedules);
    report_number(report, "policies", counts.policies);
    report_number(report, "groups", counts.groups);
    report_number(report, "freezes", counts.freezes);
    report_number(report, "next_token", counts.next_token);
    report_number(report, "rules", counts.rules_version);
    report_end(report);
}

static void tell_identity(struct report *report, const struct storage_identity *identity)
{
    const char *origin = identity->removed            ? "was removed from its cluster"
                         : !identity->initialised     ? "not founded yet"
                         : identity->founders.len > 0 ? "founded the cluster"
                                                      : "joined, restored or recovered";
    report_word(report, "node", identity->name);
    report_digits(report, "cluster_id", identity->cluster_id);
    report_digits(report, "incarnation", identity->incarnation);
    report_number(report, "node_id", identity->node_id);
    report_word(report, "origin", origin);
    report_text(report, "first_members", identity->spec);
}

static void tell_members(struct report *report, const struct storage *storage)
{
    struct offline_member members[LIMIT_MEMBERS];
    size_t n = offline_members(storage, members);
    report_begin_list(report, "members");
    for (size_t i = 0; i < n; i++) {
        report_begin(report, NULL);
        report_word(report, "name", members[i].name);
        report_word(report, "role", members[i].role);
        report_word(report, "http", members[i].http);
        report_word(report, "raft", members[i].raft);
        report_end(report);
    }
    report_end_list(report);
}

static void tell_entries(struct report *report, const struct storage_loaded *loaded, uint64_t shown)
{
    size_t first = loaded->n_entries > shown ? loaded->n_entries - (size_t)shown : 0;
    struct buffer what;
    buffer_init(&what);
    report_begin_list(report, "entries");
    for (size_t i = first; i < loaded->n_entries; i++) {
        buffer_clear(&what);
        offline_describe(&loaded->entries[i], &what);
        report_begin(report, NULL);
        report_number(report, "index", loaded->first_index + i);
        report_number(report, "term", loaded->entries[i].term);
        report_text(report, "what", buffer_slice(&what));
        report_end(report);
    }
    report_end_list(report);
    buffer_close(&what);
}

/* What was read before the damage, if there is any: the rest is zero. */
static void tell_storage(struct report *report, const struct storage *storage, uint64_t shown)
{
    struct storage_loaded loaded;
    struct storage_extent extent;
    storage_loaded(storage, &loaded);
    storage_extent(storage, &extent);
    report_begin(report, "vote");
    report_number(report, "term", loaded.term);
    report_number(report, "voted_for", loaded.vote);
    report_end(report);
    report_begin(report, "snapshot");
    report_number(report, "index", loaded.snapshot.index);
    report_number(report, "term", loaded.snapshot.term);
    report_number(report, "bytes", loaded.snapshot.size);
    report_number(report, "chunks", loaded.snapshot.chunks);
    report_end(report);
    bool is_empty = loaded.n_entries == 0; /* then the snapshot is where the log ends */
    report_begin(report, "log");
    report_number(report, "first_index", is_empty ? 0 : loaded.first_index);
    report_number(report, "last_term", is_empty ? loaded.snapshot.term : loaded.entries[loaded.n_entries - 1].term);
    report_number(report, "last_index", is_empty ? loaded.snapshot.index : loaded.first_index + loaded.n_entries - 1);
    report_number(report, "first_segment", extent.first);
    report_number(report, "last_segment", extent.last);
    report_number(report, "prepared_segment", extent.highest);
    report_end(report);
    tell_members(report, storage);
    tell_entries(report, &loaded, shown);
}

static void tell_look(struct report *report, const struct look *look, uint64_t shown)
{
    const struct storage_identity *identity = look->storage == NULL ? NULL : storage_identity(look->storage);
    if (identity != NULL) {
        tell_identity(report, identity);
        if (identity->initialised) {
            tell_storage(report, look->storage, shown);
        }
    }
    if (look->has_state) {
        tell_state(report, look->table);
    }
    report_begin_list(report, "notes");
    for (size_t at = 0; at < look->notes.len;) {
        const char *sentence = (const char *)look->notes.base + at;
        report_word(report, NULL, sentence);
        at += strlen(sentence) + 1;
    }
    report_end_list(report);
    report_word(report, "damage", look->error == ERROR_NONE ? NULL : look->text.text);
}

/* ---- what is looked at ---- */

static int inspect_directory(const char *path, uint64_t shown, struct report *report)
{
    struct tool_world world;
    struct disk disk;
    struct look look;
    struct error_text text = {{0}};
    tool_world_open(&world);
    enum error error = disk_uv_open(&disk, loop_uv_handle(world.uv), path, DISK_UV_LOOK, &text);
    if (error == ERROR_NONE) {
        look_until_sure(&look, &world, &disk);
        error = look.error;
        text = look.text;
        report_word(report, "kind", "data directory");
        tell_look(report, &look, shown);
        look_end(&look);
        tool_disk_close(&world, &disk);
    }
    tool_world_close(&world);
    return error == ERROR_NONE ? EXIT_ASKED : tool_fail(error, path, &text);
}

static int inspect_backup(const char *path, struct report *report)
{
    struct lock_table *table = lock_table_open();
    struct backup_info info;
    struct error_text text = {{0}};
    enum error error = tool_read_backup(path, table, &info, &text);
    report_word(report, "kind", "backup");
    report_digits(report, "cluster_id", info.head.cluster_id);
    report_instant(report, "taken_at", info.head.taken_wall_ms);
    report_number(report, "index", info.head.index);
    report_number(report, "bytes", info.bytes);
    report_number(report, "chunks", info.chunks);
    if (error == ERROR_NONE) {
        tell_state(report, table);
    }
    report_word(report, "damage", error == ERROR_NONE ? NULL : text.text);
    lock_table_close(table);
    return error == ERROR_NONE ? EXIT_ASKED : tool_fail(error, path, &text);
}

static enum error read_arguments(int argc, char *argv[], bool *is_json, uint64_t *shown, struct error_text *text)
{
    const char *entries = NULL;
    const struct tool_flag flags[] = {{"--json", NULL, is_json}, {"--entries", &entries, NULL}};
    enum error error = tool_take_flags(&argc, argv, flags, sizeof flags / sizeof flags[0], text);
    if (error == ERROR_NONE && entries != NULL) {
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
    struct report report;
    enum error error = read_arguments(argc, argv, &is_json, &shown, &text);
    if (error == ERROR_NONE && stat(argv[1], &about) != 0) {
        error = error_set(&text, ERROR_NOT_FOUND, "%s: %s", argv[1], strerror(errno));
    }
    if (error != ERROR_NONE) {
        return tool_fail(error, "", &text);
    }
    report_open(&report, is_json);
    report_word(&report, "path", argv[1]);
    int exit_code =
        S_ISDIR(about.st_mode) ? inspect_directory(argv[1], shown, &report) : inspect_backup(argv[1], &report);
    report_print(&report);
    return exit_code;
}
