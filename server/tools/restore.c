/* batond restore and batond recover: create a new single-node cluster. `restore` takes the state, which is the lock
 * table, from a backup, and `recover` from the data directory of a node whose cluster has lost its majority. */
#include <stdio.h>
#include <string.h>

#include "codec/backup.h"
#include "replica/offline.h"
#include "tools/new_cluster.h"
#include "tools/printer.h"
#include "tools/tools.h"

static void reason_write(struct new_cluster *tool, const char *what, int64_t wall_ms)
{
    char at[PRINTER_INSTANT_BYTES];
    printer_instant_text(wall_ms, at);
    buffer_printf(&tool->reason,
                  "%s: grants made after %s are unknown, and their jobs may still be running. When none is, end this "
                  "pause with baton unfreeze '*' (DELETE /freezes/*)",
                  what, at);
}

/* ---- restore ---- */

static enum error restore(struct new_cluster *tool)
{
    struct names names;
    struct backup_info info;
    struct error_text why = {{0}};
    const struct options *options = &tool->options;
    enum error error = new_cluster_choose_self(tool, options->has_cluster ? &options->cluster : nullptr);
    if (error != ERROR_NONE) {
        return error;
    }
    /* Read and verify the whole backup before anything is created on disk. */
    error = tool_read_backup(tool->from, tool->table, &info, &why);
    if (error != ERROR_NONE) {
        return error_set(&tool->text, error, "nothing was restored: %.100s: %.300s", tool->from, why.text);
    }
    error = new_cluster_take_directory(tool, DISK_UV_POOL);
    if (error == ERROR_NONE) {
        error = new_cluster_read_names(tool, &names);
    }
    if (error == ERROR_NONE && !names.is_free) {
        error = error_set(&tool->text, ERROR_EXISTS, "isn't empty: give another directory, or move away what is in it");
    }
    if (error == ERROR_NONE) {
        error = new_cluster_clear(tool, &names);
    }
    if (error != ERROR_NONE) {
        return error;
    }
    reason_write(tool, "restored from a backup", info.head.taken_wall_ms);
    return new_cluster_make(tool, 0);
}

int tool_restore(int argc, char *argv[])
{
    struct new_cluster tool;
    int exit_code = new_cluster_begin(&tool, argc, argv, true);
    if (exit_code != EXIT_ASKED) {
        return exit_code;
    }
    enum error error = restore(&tool);
    if (error == ERROR_NONE) {
        new_cluster_print(&tool, 0);
    }
    return new_cluster_end(&tool, error);
}

/* ---- recover ---- */

static void warn(const struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    (void)fprintf(stderr,
                  "batond: WARNING: the newest entry that this node has is %llu. Everything the old cluster "
                  "acknowledged after it is lost: grants, renewals, releases, runs, policies and pauses. If another "
                  "node has a later entry (see batond inspect), recover from that node instead. Never start the other "
                  "nodes with their old data directories: empty them, and join the nodes again.\n",
                  (unsigned long long)counts.index);
}

/* Checks that the directory has state to recover, and that its node wasn't removed and matches --node. Copies the
 * node's name into the options. A node that joined a cluster has no state until the leader has sent it some. */
static enum error check_owner(struct new_cluster *tool, const struct storage *storage)
{
    struct storage_loaded loaded = {.n_entries = 0};
    struct options *options = &tool->options;
    const struct storage_identity *identity = storage_identity(storage);
    if (identity != nullptr && identity->initialised) {
        storage_loaded(storage, &loaded);
    }
    if (loaded.n_entries == 0 && loaded.snapshot.index == 0) {
        return error_set(&tool->text, ERROR_NOT_FOUND, "has no state to recover");
    }
    if (identity->removed) {
        return error_set(
            &tool->text, ERROR_FOREIGN,
            "belongs to a node that was removed from its cluster: recover from the data directory of a member");
    }
    if (options->has_node && strcmp(options->node, identity->name) != 0) {
        return error_set(&tool->text, ERROR_FOREIGN, "belongs to node %s, not to %s", identity->name, options->node);
    }
    memcpy(options->node, identity->name, sizeof options->node);
    return ERROR_NONE;
}

static enum error choose_self(struct new_cluster *tool, struct slice first_spec)
{
    struct spec spec;
    if (tool->options.has_cluster) {
        return new_cluster_choose_self(tool, &tool->options.cluster);
    }
    enum error error = spec_parse(first_spec, &spec, &tool->text);
    if (error == ERROR_NONE) {
        error = new_cluster_choose_self(tool, &spec);
    }
    spec_close(&spec);
    return error;
}

/* Loads the lost cluster's latest state, as far as this node has it, into tool->table. Also checks the directory's
 * owner, and chooses the new cluster's address. */
static enum error state_read(struct new_cluster *tool)
{
    struct storage *storage = nullptr;
    enum error error = new_cluster_look(tool, &tool->disk, &storage);
    if (error == ERROR_NONE) {
        error = check_owner(tool, storage);
    }
    if (error == ERROR_NONE) {
        error = choose_self(tool, storage_identity(storage)->spec);
    }
    if (error == ERROR_NONE) {
        error = offline_load(storage, tool->table, &tool->text);
    }
    if (storage != nullptr) {
        storage_crash(storage);
    }
    return error;
}

static enum error recover(struct new_cluster *tool, unsigned *kept)
{
    struct names names;
    struct lock_table_counts counts;
    enum error error = new_cluster_take_directory(tool, DISK_UV_LOOK);
    if (error == ERROR_NONE) {
        error = new_cluster_read_names(tool, &names);
    }
    if (error != ERROR_NONE) {
        return error;
    }
    if (names.is_half) {
        *kept = 0;
        return new_cluster_resume(tool, names.kept);
    }
    if (names.has_identity) {
        error = new_cluster_clear(tool, &names);
    }
    if (error == ERROR_NONE) {
        error = state_read(tool);
    }
    if (error != ERROR_NONE) {
        return error;
    }
    warn(tool->table);
    lock_table_count(tool->table, &counts);
    reason_write(tool, "recovered from one node after the loss of a majority", counts.wall_ms);
    *kept = names.kept + 1;
    return new_cluster_make(tool, *kept);
}

int tool_recover(int argc, char *argv[])
{
    struct new_cluster tool;
    unsigned kept = 0;
    int exit_code = new_cluster_begin(&tool, argc, argv, false);
    if (exit_code != EXIT_ASKED) {
        return exit_code;
    }
    enum error error = recover(&tool, &kept);
    if (error == ERROR_NONE && kept > 0) {
        new_cluster_print(&tool, kept);
    } else if (error == ERROR_NONE) {
        (void)printf("an interrupted attempt was completed: the node can be started\n");
    }
    return new_cluster_end(&tool, error);
}
