/* new_cluster: creates a new single-node cluster in a data directory, for `batond restore` and `batond recover`.
 *
 * The new files are built in the subdirectory `new.tmp`, which is renamed to `new` when it is complete. storage_replace
 * then moves them up into the data directory. Any old files are kept in the subdirectory `before-recovery-N`, where N
 * counts from 1.
 *
 * After an interruption, a node refuses to start on the directory until the same command is run again. That command
 * starts over, except that `recover` finishes the replacement if the old identity has already been moved away.
 *
 * The identity is the file in a data directory that names its node and cluster. */
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "codec/backup.h"
#include "replica/offline.h"
#include "shared/setup/setup.h"
#include "storage/permissions.h"
#include "storage/storage.h"
#include "tools/new_cluster.h"
#include "tools/printer.h"

#define KEPT "before-recovery-"

enum { PATH_BYTES = 4096, NAME_BYTES = 32 };

/* ---- arguments ---- */

static int arguments_read(struct new_cluster *tool, int argc, char *argv[], bool is_restore)
{
    struct error_text text = {{0}};
    const struct tool_flag flags[] = {{"--min-token", &tool->min_token, nullptr}, {"--from", &tool->from, nullptr}};
    enum error error = tool_take_flags(&argc, argv, flags, is_restore ? 2 : 1, &text);
    if (error == ERROR_NONE && tool->min_token != nullptr) {
        error = tool_parse_number("--min-token", tool->min_token, &tool->next_token, &text);
    }
    if (error == ERROR_NONE && is_restore && tool->from == nullptr) {
        error = error_set(&text, ERROR_INVALID, "specify the backup: --from FILE");
    }
    if (error != ERROR_NONE) {
        return tool_fail(error, "", &text);
    }
    switch (options_parse(&tool->options, argc, argv, getenv, &text)) {
    case OPTIONS_RUN:
        tool->options.insecure = true; /* no port is opened, so no authentication is needed */
        return EXIT_ASKED;
    case OPTIONS_WRONG:
        return tool_fail(ERROR_INVALID, "", &text);
    default:
        return tool_fail(ERROR_INVALID, "", &(struct error_text){"see batond --help"});
    }
}

enum error new_cluster_choose_self(struct new_cluster *tool, const struct spec *spec)
{
    struct options *options = &tool->options;
    struct endpoints endpoints;
    char host[LIMIT_NAME_BYTES + 1] = "localhost";
    enum error error = options_resolve(options, spec, &endpoints, &tool->text);
    if (error != ERROR_NONE) {
        return error;
    }
    if (spec != nullptr) {
        const struct replica_member *own = spec_find(spec, options->node);
        spec_single(own->name, own->host, own->http_port, own->raft_port, &tool->self);
        return ERROR_NONE;
    }
    (void)gethostname(host, sizeof host - 1);
    spec_single(options->node, host_is_any(endpoints.raft.host) ? host : endpoints.raft.host, endpoints.http.port,
                endpoints.raft.port, &tool->self);
    return ERROR_NONE;
}

/* ---- the lock table ---- */

static void state_revive(struct new_cluster *tool)
{
    const struct revival revival = {
        .next_token = tool->next_token,
        .wall_ms = loop_wall_ms(&tool->world.loop),
        .reason = buffer_slice(&tool->reason),
    };
    lock_table_revive(tool->table, &revival);
}

/* ---- the new directory ---- */

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *where)
{
    (void)status;
    (void)kind;
    (void)where;
    return remove(path);
}

/* Deletes `name` in the data directory, recursively. Errors are ignored: anything that remains makes a later step fail,
 * which reports it. */
static void tree_remove(const struct new_cluster *tool, const char *name)
{
    char path[PATH_BYTES];
    if (snprintf(path, sizeof path, "%s/%s", tool->options.data_dir, name) < PATH_BYTES) {
        (void)nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    }
}

static void storage_closed(void *arg)
{
    struct new_cluster *tool = arg;
    loop_uv_stop(tool->world.uv);
}

static void found_done(struct offline_founding *founding, enum error error)
{
    struct new_cluster *tool = founding->data;
    tool->error = error;
    storage_close(tool->storage, error == ERROR_NONE, storage_closed, tool);
}

static enum error new_fill(struct new_cluster *tool)
{
    const struct storage_options options = {
        .disk = &tool->new_disk,
        .loop = &tool->world.loop,
        .segment_bytes = LIMIT_SEGMENT_BYTES,
        .snapshot_reserve_bytes = LIMIT_SEGMENT_BYTES,
        .fatal = tool_storage_failed,
    };
    struct lock_table_counts counts;
    enum error error = storage_open(&options, &tool->storage, &tool->text);
    if (error != ERROR_NONE) {
        return error;
    }
    lock_table_count(tool->table, &counts);
    struct offline_founding founding = {
        .storage = tool->storage,
        .loop = &tool->world.loop,
        .self = &tool->self.members[0],
        .table = tool->table,
        .node_id = counts.next_member_id - 1,
        .done = found_done,
        .data = tool,
    };
    offline_found(&founding);
    loop_uv_run(tool->world.uv);
    if (tool->error != ERROR_NONE) {
        tool->text = founding.text;
    }
    return tool->error;
}

static enum error path_join(struct new_cluster *tool, const char *name, char path[PATH_BYTES])
{
    int len = snprintf(path, PATH_BYTES, "%s/%s", tool->options.data_dir, name);
    return len < PATH_BYTES ? ERROR_NONE : error_set(&tool->text, ERROR_INVALID, "its path is too long");
}

enum error new_cluster_look(struct new_cluster *tool, const struct disk *disk, struct storage **storage)
{
    const struct storage_options look = {
        .disk = disk,
        .loop = &tool->world.loop,
        .segment_bytes = LIMIT_SEGMENT_BYTES,
        .fatal = tool_storage_failed,
        .only_look = true,
    };
    return storage_open(&look, storage, &tool->text);
}

/* Verifies the new directory by loading it as the node's first start will, so that a directory that the node would
 * refuse never replaces the old files. */
static enum error new_read(struct new_cluster *tool)
{
    struct storage *storage = nullptr;
    lock_table_close(tool->table);
    tool->table = lock_table_open();
    enum error error = new_cluster_look(tool, &tool->new_disk, &storage);
    if (error == ERROR_NONE) {
        error = offline_load(storage, tool->table, &tool->text);
    }
    if (storage != nullptr) {
        storage_crash(storage);
    }
    return error;
}

static enum error new_make(struct new_cluster *tool)
{
    char path[PATH_BYTES];
    enum error error = path_join(tool, STORAGE_NEW_TMP, path);
    if (error == ERROR_NONE && access(path, F_OK) == 0) {
        return error_set(&tool->text, ERROR_EXISTS, "%s is left over from an earlier attempt: remove it",
                         STORAGE_NEW_TMP);
    }
    if (error == ERROR_NONE) {
        error = disk_uv_open(&tool->new_disk, loop_uv_handle(tool->world.uv), path, DISK_UV_POOL, &tool->text);
    }
    if (error == ERROR_NONE) {
        error = new_fill(tool);
        error = error == ERROR_NONE ? new_read(tool) : error;
        tool_disk_close(&tool->world, &tool->new_disk);
    }
    if (error != ERROR_NONE) {
        tree_remove(tool, STORAGE_NEW_TMP);
    }
    return error;
}

/* ---- replacement of the data directory's contents ---- */

static enum error disk_refuse(struct new_cluster *tool, enum error error, const char *what, int os_error)
{
    return error_set(&tool->text, error, "%s: %s", what, strerror(os_error));
}

static const char *const parts[] = {"log", "snapshot", "vote", nullptr}; /* a node's files besides `identity` */
static const char *const nobodys[] = {"lock", "lost+found", SETUP_DATA_MARK, STORAGE_NEW, STORAGE_NEW_TMP, nullptr};

static bool is_one_of(const char *name, const char *const *names)
{
    while (*names != nullptr && strcmp(name, *names) != 0) {
        names++;
    }
    return *names != nullptr;
}

static void names_each(void *arg, const char *name)
{
    struct names *names = arg;
    if (strncmp(name, KEPT, sizeof KEPT - 1) == 0) {
        unsigned long number = strtoul(name + sizeof KEPT - 1, nullptr, 10);
        names->kept = number > names->kept && number < 1000000 ? (unsigned)number : names->kept;
    }
    names->has_identity = names->has_identity || strcmp(name, "identity") == 0;
    names->has_new = names->has_new || strcmp(name, STORAGE_NEW) == 0;
    names->has_new_tmp = names->has_new_tmp || strcmp(name, STORAGE_NEW_TMP) == 0;
    names->has_parts = names->has_parts || is_one_of(name, parts);
    names->has_others = names->has_others || !(is_one_of(name, parts) || is_one_of(name, nobodys));
}

enum error new_cluster_clear(struct new_cluster *tool, const struct names *names)
{
    int os_error = 0;
    if (names->has_new) {
        tree_remove(tool, STORAGE_NEW_TMP);
        enum error error = tool->disk.rename(tool->disk.impl, STORAGE_NEW, STORAGE_NEW_TMP, &os_error);
        if (error != ERROR_NONE) {
            return disk_refuse(tool, error, "can't be written", os_error);
        }
    }
    for (size_t i = 0; parts[i] != nullptr && !names->has_identity; i++) {
        tree_remove(tool, parts[i]);
    }
    tree_remove(tool, STORAGE_NEW_TMP);
    return ERROR_NONE;
}

enum error new_cluster_read_names(struct new_cluster *tool, struct names *names)
{
    char path[PATH_BYTES];
    int os_error = 0;
    *names = (struct names){.kept = 0};
    enum error error = tool->disk.list(tool->disk.impl, ".", names_each, names, &os_error);
    if (error != ERROR_NONE) {
        return disk_refuse(tool, error, "can't be read", os_error);
    }
    names->is_free = !names->has_others && (!names->has_parts || names->has_new || names->has_new_tmp);
    error = path_join(tool, STORAGE_NEW "/identity", path);
    names->is_half = error == ERROR_NONE && !names->has_identity && access(path, F_OK) == 0;
    return error;
}

/* Removes the subdirectory `new` after its contents have been moved. Only the lock file that storage_open created is
 * still in it. */
static void new_remove(struct new_cluster *tool)
{
    char path[PATH_BYTES];
    int os_error = 0;
    (void)!tool->disk.unlink(tool->disk.impl, STORAGE_NEW "/lock", &os_error);
    if (path_join(tool, STORAGE_NEW, path) == ERROR_NONE && rmdir(path) != 0) {
        (void)fprintf(stderr, "batond: finished; %s can be removed\n", path);
    }
}

enum error new_cluster_resume(struct new_cluster *tool, unsigned kept)
{
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, KEPT "%u", kept);
    enum error error = storage_replace(&tool->disk, STORAGE_NEW, kept == 0 ? nullptr : name, &tool->text);
    if (error == ERROR_NONE) {
        new_remove(tool);
    }
    return error;
}

static enum error new_take_place(struct new_cluster *tool, unsigned kept)
{
    char name[NAME_BYTES];
    int os_error = 0;
    const struct disk *disk = &tool->disk;
    enum error error = ERROR_NONE;
    (void)snprintf(name, sizeof name, KEPT "%u", kept);
    if (kept > 0) {
        error = disk->make_directory(disk->impl, name, &os_error);
    }
    if (error == ERROR_NONE) {
        error = disk->rename(disk->impl, STORAGE_NEW_TMP, STORAGE_NEW, &os_error);
    }
    if (error == ERROR_NONE) {
        error = disk->sync_directory(disk->impl, ".", &os_error);
    }
    return error == ERROR_NONE ? new_cluster_resume(tool, kept)
                               : disk_refuse(tool, error, "can't be written", os_error);
}

enum error new_cluster_make(struct new_cluster *tool, unsigned kept)
{
    state_revive(tool);
    enum error error = new_make(tool);
    return error == ERROR_NONE ? new_take_place(tool, kept) : error;
}

/* ---- setup, report and cleanup ---- */

int new_cluster_begin(struct new_cluster *tool, int argc, char *argv[], bool is_restore)
{
    *tool = (struct new_cluster){.from = nullptr};
    int exit_code = arguments_read(tool, argc, argv, is_restore);
    if (exit_code != EXIT_ASKED) {
        options_close(&tool->options);
        return exit_code;
    }
    tool_world_open(&tool->world);
    tool->table = lock_table_open();
    return EXIT_ASKED;
}

enum error new_cluster_take_directory(struct new_cluster *tool, enum disk_uv_io io)
{
    int os_error = 0;
    enum error error =
        disk_uv_open(&tool->disk, loop_uv_handle(tool->world.uv), tool->options.data_dir, io, &tool->text);
    if (error != ERROR_NONE) {
        return error;
    }
    tool->has_disk = true;
    error = tool->disk.lock(tool->disk.impl, "lock", &os_error);
    return error == ERROR_LOCKED ? error_set(&tool->text, error, "another process uses it; stop it first")
           : error != ERROR_NONE ? disk_refuse(tool, error, "can't be locked", os_error)
                                 : ERROR_NONE;
}

void new_cluster_print(const struct new_cluster *tool, unsigned kept)
{
    struct printer printer;
    struct lock_table_counts counts;
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, KEPT "%u", kept);
    lock_table_count(tool->table, &counts);
    printer_open(&printer, false);
    printer_word(&printer, "data_dir", tool->options.data_dir);
    printer_word(&printer, "node", tool->self.members[0].name);
    printer_word(&printer, "address", tool->self.members[0].host);
    printer_number(&printer, "locks", counts.held);
    printer_number(&printer, "schedules", counts.schedules);
    printer_number(&printer, "next_token", counts.next_token);
    printer_text(&printer, "frozen", buffer_slice(&tool->reason));
    if (kept > 0) {
        printer_word(&printer, "old_files", name);
    }
    printer_word(&printer, "next",
                 "start it, then empty the other nodes and add them with baton bundle replace-node or, without "
                 "bundles, with --join");
    printer_print(&printer);
    new_cluster_print_reboots(tool);
}

/* Warns if root has written into another user's data directory. A node of that user can't read the new files. */
static void warn_about_root(const char *directory)
{
    struct stat status;
    if (geteuid() == 0 && stat(directory, &status) == 0 && status.st_uid != 0) {
        (void)fprintf(stderr,
                      "batond: WARNING: the new files are owned by root, but %s by user %u. Before you start the node "
                      "as that user, run chown -R %u:%u on the directory.\n",
                      directory, (unsigned)status.st_uid, (unsigned)status.st_uid, (unsigned)status.st_gid);
    }
}

int new_cluster_end(struct new_cluster *tool, enum error error)
{
    if (error == ERROR_NONE) {
        warn_about_root(tool->options.data_dir);
    } else if (error == ERROR_IO) {
        (void)permissions_explain(tool->options.data_dir, PERMISSIONS_WRITE, &tool->text);
    }
    int exit_code = error == ERROR_NONE ? EXIT_ASKED : tool_fail(error, tool->options.data_dir, &tool->text);
    if (tool->has_disk) {
        tool_disk_close(&tool->world, &tool->disk);
    }
    tool_world_close(&tool->world);
    lock_table_close(tool->table);
    buffer_close(&tool->reason);
    spec_close(&tool->self);
    options_close(&tool->options);
    return exit_code;
}
