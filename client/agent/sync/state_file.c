#include "agent/sync/state_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int lock_open(const char *file, int flags)
{
    char path[PATH_MAX];
    return snprintf(path, sizeof path, "%s.lock", file) < PATH_MAX ? open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0644)
                                                                   : -1;
}

static bool has_any_job(const char *file, const json_t *ids)
{
    json_t *pairs = json_load_file(file, 0, nullptr);
    bool is_found = false;
    for (size_t i = 0; !is_found && i < json_array_size(pairs); i++) {
        is_found = json_object_get(ids, json_string_value(json_array_get(json_array_get(pairs, i), 1))) != nullptr;
    }
    json_decref(pairs);
    return is_found;
}

static bool is_predecessor(const char *file, const json_t *ids)
{
    int lock = lock_open(file, O_RDONLY);
    if (lock < 0) {
        return errno == ENOENT && has_any_job(file, ids);
    }
    char path[PATH_MAX] = "";
    bool is_stopped = lockf(lock, F_TEST, 0) == 0;
    bool is_gone = read(lock, path, sizeof path - 1) > 0 && access(path, F_OK) != 0 && errno == ENOENT;
    (void)close(lock);
    return is_stopped && (is_gone || has_any_job(file, ids));
}

static void inherit(const char *directory, const json_t *ids, const char *own)
{
    DIR *entries = opendir(directory);
    if (entries == nullptr) {
        return;
    }
    for (const struct dirent *entry; access(own, F_OK) != 0 && (entry = readdir(entries)) != nullptr;) {
        char file[PATH_MAX];
        if (fnmatch("timetables*.json", entry->d_name, 0) == 0 &&
            snprintf(file, sizeof file, "%s/%s", directory, entry->d_name) < PATH_MAX && is_predecessor(file, ids)) {
            (void)rename(file, own);
        }
    }
    (void)closedir(entries);
}

char *state_file_claim(const char *directory, const struct state_owner *owner, int *lock)
{
    char *own;
    if (asprintf(&own, "%s/timetables-%.230s.json", directory, owner->name) < 0) {
        return nullptr;
    }
    *lock = lock_open(own, O_WRONLY | O_CREAT);
    if (*lock >= 0 && lockf(*lock, F_TLOCK, 0) == 0 && ftruncate(*lock, 0) == 0) {
        (void)dprintf(*lock, "%s", owner->path);
    }
    inherit(directory, owner->ids, own);
    return own;
}

bool state_file_write(const char *path, const json_t *content)
{
    char temporary[PATH_MAX + sizeof ".new"];
    (void)snprintf(temporary, sizeof temporary, "%s.new", path);
    return json_dump_file(content, temporary, JSON_COMPACT) == 0 && rename(temporary, path) == 0;
}
