/* The loader's helpers: error messages, warnings, and the tree of `struct value`. */
#include "agent/config/loader.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* The capacity is not stored. It is always `count` rounded up to a power of two. */
void *array_grow(void *array, int count, size_t item_size)
{
    bool is_full = (count & (count - 1)) == 0;
    return is_full ? reallocarray(array, count > 0 ? 2 * (size_t)count : 1, item_size) : array;
}

/* Symbolic links are not resolved, because a deployment or a Kubernetes ConfigMap changes their targets with each edit,
 * and the path must stay the same. */
void path_make_absolute(const char *path, char *absolute)
{
    if (path[0] == '/' || getcwd(absolute, PATH_MAX) == nullptr || strcmp(absolute, "/") == 0) {
        absolute[0] = 0;
    }
    for (size_t len; *path != 0; path += len + strspn(path + len, "/")) {
        size_t used = strlen(absolute);
        len = strcspn(path, "/");
        if (len > 1 || (len == 1 && path[0] != '.')) {
            (void)snprintf(absolute + used, PATH_MAX - used, "/%.*s", (int)len, path);
        }
    }
}

static void __attribute__((format(printf, 4, 0))) render(char text[CONFIG_WHY_BYTES], struct place place,
                                                         const char *label, const char *format, va_list arguments)
{
    int len = place.line > 0 ? snprintf(text, CONFIG_WHY_BYTES, "%.400s:%d: %s", place.file, place.line, label)
                             : snprintf(text, CONFIG_WHY_BYTES, "%.400s: %s", place.file, label);
    (void)vsnprintf(text + len, CONFIG_WHY_BYTES - (size_t)len, format, arguments);
}

bool loader_fail(struct loader *loader, struct place place, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    loader->failed = place;
    render(loader->why, place, "", format, arguments);
    va_end(arguments);
    va_start(arguments, format);
    rejection_redact(loader, format, arguments);
    va_end(arguments);
    return false;
}

void loader_warn(struct loader *loader, struct place place, const char *format, ...)
{
    struct config *config = loader->config;
    char text[CONFIG_WHY_BYTES];
    va_list arguments;
    va_start(arguments, format);
    render(text, place, "warning: ", format, arguments);
    va_end(arguments);
    char *copy = client_arena_copy(&config->arena, text);
    char **warnings =
        copy != nullptr ? array_grow((void *)config->warnings, config->warning_count, sizeof copy) : nullptr;
    if (warnings != nullptr) {
        config->warnings = warnings;
        warnings[config->warning_count++] = copy;
    }
}

struct config_error *loader_add_error(struct loader *loader, int line, const char *summary, const char *message)
{
    struct config *config = loader->config;
    char problem[CONFIG_WHY_BYTES];
    int len = snprintf(problem, sizeof problem, line > 0 ? "%.400s:%d" : "%.400s", loader->source->absolute, line);
    (void)snprintf(problem + len, sizeof problem - (size_t)len, ": %s", summary);
    const struct config_error error = {.file = loader->source,
                                       .prefix = config->prefix,
                                       .problem = client_arena_copy(&config->arena, problem),
                                       .message = client_arena_copy(&config->arena, message)};
    struct config_error *errors = error.problem != nullptr && error.message != nullptr
                                      ? array_grow(config->errors, config->error_count, sizeof error)
                                      : nullptr;
    if (errors == nullptr) {
        return nullptr;
    }
    config->errors = errors;
    errors[config->error_count] = error;
    return &errors[config->error_count++];
}

bool loader_report_unread(struct loader *loader, const char *path, const char *cause)
{
    struct client_arena **arena = &loader->config->arena;
    char absolute[PATH_MAX];
    path_make_absolute(path, absolute);
    struct config_file *file = client_arena_alloc(arena, sizeof *file);
    if (file == nullptr || (file->path = file->absolute = client_arena_copy(arena, absolute)) == nullptr) {
        return false;
    }
    char message[CONFIG_WHY_BYTES];
    (void)snprintf(message, sizeof message, "%.400s: %s", path, cause);
    const struct config_file *source = loader->source;
    loader->source = file;
    bool is_added = loader_add_error(loader, 0, cause, message) != nullptr;
    loader->source = source;
    return is_added;
}

struct value *value_add(struct loader *loader, struct value *parent, const char *key, const char *text, int line)
{
    struct value *value = client_arena_alloc(&loader->arena, sizeof *value);
    if (value == nullptr ||
        (text != nullptr && (value->text = client_arena_copy(&loader->config->arena, text)) == nullptr)) {
        return nullptr;
    }
    value->kind = text != nullptr ? VALUE_TEXT : VALUE_MAPPING;
    value->place = (struct place){loader->file.file, line};
    value->key = key;
    *(parent->last != nullptr ? &parent->last->next : &parent->first) = value;
    parent->last = value;
    parent->count++;
    return value;
}

struct value *value_get(const struct value *mapping, const char *key)
{
    struct value *entry = mapping != nullptr ? mapping->first : nullptr;
    while (entry != nullptr && strcmp(entry->key, key) != 0) {
        entry = entry->next;
    }
    return entry;
}

const struct value *value_or_default(const struct value *job, const struct value *defaults, const char *key)
{
    const struct value *own = value_get(job, key);
    return own != nullptr ? own : value_get(defaults, key);
}

bool value_is_null(const struct value *value)
{
    return value->is_plain && (strcmp(value->text, "~") == 0 || strcasecmp(value->text, "null") == 0);
}

bool value_is_off(const struct value *value)
{
    return value == nullptr || (value->text != nullptr && (value->text[0] == 0 || value_is_null(value)));
}

/* The message for the cluster shows only the last PATH_SHOWN_BYTES of a file's path. The agent sends that message in
 * its heartbeat, where the length is limited, and the cause must fit too. */
enum { PATH_SHOWN_BYTES = 120 };

bool loader_refuse_job(struct loader *loader, struct config_job *job, const char *key, const char *cause)
{
    if (!loader->options->is_tolerant) {
        loader->is_tolerable = true;
        return rejection_explain(loader, cause);
    }
    char problem[CONFIG_WHY_BYTES];
    char absolute[PATH_MAX];
    path_make_absolute(loader->failed.file, absolute);
    const char *path = absolute;
    path += strlen(path) > PATH_SHOWN_BYTES ? strlen(path) - PATH_SHOWN_BYTES : 0;
    (void)snprintf(problem, sizeof problem, "%s:%d: %s%s%s", path, loader->failed.line, key != nullptr ? key : "",
                   key != nullptr ? ": " : "", cause);
    job->problem = client_arena_copy(&loader->config->arena, problem);
    job->error = client_arena_copy(&loader->config->arena, loader->why);
    return job->problem != nullptr && job->error != nullptr;
}
