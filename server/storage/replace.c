/* replace: replaces the contents of a data directory with those of a subdirectory, by renaming files.
 *
 * The old identity is moved away first, and the new one is moved in last. In between, the directory always has a log, a
 * vote or snapshots but no identity, which storage_open refuses. After an interruption, the names that are still in
 * `from` show which steps remain.
 *
 * The *identity* is the file that names the node and its cluster. `from` is the subdirectory with the new contents,
 * and `keep` is the one that receives the old contents. */
#include <errno.h>
#include <stdio.h>

#include "storage/storage_private.h"

struct replace {
    const struct disk *disk;
    const char *from;
    const char *keep;
    struct storage_names names;     /* the names in the data directory */
    struct storage_names new_names; /* the names in `from` */
    struct storage_failure failure;
};

static enum error rename_between(struct replace *r, const char *from, const char *to, const char *name)
{
    char old_path[STORAGE_PATH_BYTES];
    char new_path[STORAGE_PATH_BYTES];
    if (snprintf(old_path, sizeof old_path, "%s/%s", from, name) >= (int)sizeof old_path ||
        snprintf(new_path, sizeof new_path, "%s/%s", to, name) >= (int)sizeof new_path) {
        return storage_failure_set(&r->failure, ERROR_IO, name, 0, "rename", ENAMETOOLONG);
    }
    return storage_io_rename(r->disk, old_path, new_path, &r->failure);
}

/* Moves the files of `directory` to `keep` one by one. This is the fallback for overlayfs, which can't rename a
 * directory of a lower layer, but can move its files and replace it once it is empty. */
static enum error put_away_files(struct replace *r, const char *directory)
{
    char kept[STORAGE_PATH_BYTES];
    int os_error = 0;
    (void)snprintf(kept, sizeof kept, "%s/%s", r->keep, directory);
    enum error error = r->disk->make_directory(r->disk->impl, kept, &os_error);
    if (error != ERROR_NONE && os_error != EEXIST) {
        return storage_failure_set(&r->failure, error, kept, 0, "mkdir", os_error);
    }
    struct storage_names files = {0};
    error = storage_names_read(&files, r->disk, directory, &r->failure);
    for (size_t i = 0; i < files.n_names && error == ERROR_NONE; i++) {
        error = rename_between(r, directory, kept, files.names[i]);
    }
    storage_names_close(&files);
    return error == ERROR_NONE ? storage_io_sync_directory(r->disk, kept, &r->failure) : error;
}

static enum error put_away(struct replace *r, const char *name)
{
    if (!storage_names_contain(&r->names, name) || !storage_names_contain(&r->new_names, name)) {
        return ERROR_NONE; /* there is no old file, or the new one is already in place */
    }
    if (r->keep == nullptr) { /* an old file must be moved, but its `keep` directory has been removed */
        return storage_failure_set(&r->failure, ERROR_EXISTS, name, 0, "putting it away", EEXIST);
    }
    enum error error = rename_between(r, ".", r->keep, name);
    return error != ERROR_NONE && r->failure.os_error == EXDEV ? put_away_files(r, name) : error;
}

static enum error put_here(struct replace *r, const char *name)
{
    return storage_names_contain(&r->new_names, name) ? rename_between(r, r->from, ".", name) : ERROR_NONE;
}

static enum error replace_all(struct replace *r)
{
    const char *rest[] = {STORAGE_PATH_LOG, STORAGE_PATH_SNAPSHOT, STORAGE_PATH_VOTE};
    enum error error = put_away(r, STORAGE_PATH_IDENTITY);
    if (error == ERROR_NONE) {
        error = storage_io_sync_directory(r->disk, ".", &r->failure);
    }
    for (size_t i = 0; i < 3 && error == ERROR_NONE; i++) {
        error = put_away(r, rest[i]);
        if (error == ERROR_NONE) {
            error = put_here(r, rest[i]);
        }
        if (error == ERROR_NONE) {
            error = storage_io_sync_directory(r->disk, ".", &r->failure);
        }
    }
    if (error == ERROR_NONE) {
        error = put_here(r, STORAGE_PATH_IDENTITY);
    }
    const char *touched[] = {".", r->from, r->keep};
    for (size_t i = 0; i < 3 && error == ERROR_NONE && touched[i] != nullptr; i++) {
        error = storage_io_sync_directory(r->disk, touched[i], &r->failure);
    }
    return error;
}

enum error storage_replace(const struct disk *disk, const char *from, const char *keep, struct error_text *text)
{
    struct replace r = {.disk = disk, .from = from, .keep = keep};
    enum error error = storage_names_read(&r.names, disk, ".", &r.failure);
    if (error == ERROR_NONE) {
        error = storage_names_read(&r.new_names, disk, from, &r.failure);
    }
    if (error == ERROR_NONE) {
        error = replace_all(&r);
    }
    storage_names_close(&r.names);
    storage_names_close(&r.new_names);
    return error == ERROR_NONE ? error : storage_failure_tell(&r.failure, text);
}
