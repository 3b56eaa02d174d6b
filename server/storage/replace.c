/* One data directory in the place of another, by renames alone.
 *
 * The old identity goes first and the new one comes last, and at every moment in between something of ours is here: a start
 * that finds a log, a vote or snapshots without an identity refuses them. What was done is seen by what is left in `from`. */
#include <errno.h>
#include <stdio.h>

#include "storage/storage_private.h"

struct replace {
    const struct disk *disk;
    const char *from;
    const char *keep;
    struct storage_names names;     /* here */
    struct storage_names new_names; /* in `from` */
    struct storage_failure failure;
};

static enum error rename_between(struct replace *r, const char *from, const char *to, const char *name)
{
    char old_path[STORAGE_PATH_BYTES];
    char new_path[STORAGE_PATH_BYTES];
    (void)snprintf(old_path, sizeof old_path, "%s/%s", from, name);
    (void)snprintf(new_path, sizeof new_path, "%s/%s", to, name);
    return storage_io_rename(r->disk, old_path, new_path, &r->failure);
}

static enum error put_away(struct replace *r, const char *name)
{
    if (!storage_names_contain(&r->names, name) || !storage_names_contain(&r->new_names, name)) {
        return ERROR_NONE; /* there was none, or it is the new one already */
    }
    if (r->keep == NULL) { /* somebody took away where the old files went */
        return storage_failure_set(&r->failure, ERROR_EXISTS, name, 0, "putting it away", EEXIST);
    }
    return rename_between(r, ".", r->keep, name);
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
    for (size_t i = 0; i < 3 && error == ERROR_NONE && touched[i] != NULL; i++) {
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
