/* Decides what becomes of an invalid crontab or included file in a load with `is_tolerant`: the next attempt of the
 * load gets the file's last valid text, or goes without the file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/files.h"
#include "agent/reader/formats.h"

/* Returns the file to reject for the last error, or NULL if the error is not in a file, as with a wrong --set. */
static struct config_file *file_at_fault(const struct loader *loader, const struct config_files *files)
{
    for (int i = 0; i < files->count; i++) {
        struct config_file *file = &files->list[i];
        if (file->path == loader->failed.file) {
            bool is_conflict = loader->has_include && loader->involved != nullptr;
            return is_conflict
                       ? &files->list[files_blame(loader->options->previous, file, loader->involved) - files->list]
                       : file;
        }
    }
    return nullptr;
}

static bool record_error(const struct loader *loader, struct config_files *files, struct config_file *file)
{
    char error[2 * CONFIG_WHY_BYTES];
    char summary[CONFIG_WHY_BYTES];
    if (file->path == loader->failed.file) {
        file->error_line = loader->failed.line;
        (void)snprintf(error, sizeof error, "%s", loader->why);
        (void)snprintf(summary, sizeof summary, "the file is invalid: %s", loader->cause);
    } else {
        (void)snprintf(error, sizeof error, "%.400s: rejected because of %s", file->path, loader->why);
        (void)snprintf(summary, sizeof summary, "rejected because of %.100s:%d: %s", basename(loader->failed.file),
                       loader->failed.line, loader->cause);
    }
    file->error = client_arena_copy(&files->arena, error);
    file->summary = file->refusal != nullptr ? file->refusal : client_arena_copy(&files->arena, summary);
    file->refusal = nullptr;
    return file->error != nullptr && file->summary != nullptr;
}

bool fallback_prepare(const struct loader *loader, struct config_files *files)
{
    const struct config *previous = loader->options->previous;
    struct config_file *file = file_at_fault(loader, files);
    if (file != nullptr && !loader->is_tolerable && mistyped_ignore_suspect(loader, files, file)) {
        return true;
    }
    bool is_essential = files->format == CONFIG_YAML ? file == files->list : files->is_single && previous == nullptr;
    if (!loader->options->is_tolerant || file == nullptr || is_essential ||
        (file->error != nullptr && file->text == nullptr)) {
        return false;
    }
    free(file->text);
    file->text = nullptr;
    file->ignored_comments = nullptr;
    if (file->error != nullptr) {
        return true;
    }
    const struct config_file *old = previous != nullptr ? files_find(&previous->files, file->absolute) : nullptr;
    bool keeps_jobs = old != nullptr && old->text != nullptr && (!file->is_absent || previous->files.is_single);
    return record_error(loader, files, file) && (!keeps_jobs || files_copy_text(files, file, old));
}

bool fallback_skip_file(struct loader *loader, struct config_files *files, int job_count)
{
    if (file_at_fault(loader, files) != loader->source || !fallback_prepare(loader, files)) {
        return false;
    }
    loader->must_repeat = true;
    loader->config->job_count = job_count;
    (void)loader_fail(loader, (struct place){loader->options->paths[0], 0}, "out of memory"); /* as in load_once */
    return true;
}
