/* Reads one or more crontabs into one configuration. The first pass collects the agent's keys from all files, and the
 * second reads each file's jobs. */
#include <string.h>

#include "agent/reader/formats.h"

static bool read_file(struct loader *loader, const struct config_file *file)
{
    loader->source = file;
    loader->file.file = file->path;
    if (file->refusal != nullptr) {
        (void)loader_fail(loader, loader->file, "%s", file->refusal);
        return rejection_explain(loader, file->refusal);
    }
    if (file->text == nullptr) {
        return true;
    }
    char *text = client_arena_alloc(&loader->arena, file->len + 1);
    return text != nullptr && crontab_file_read(loader, memcpy(text, file->text, file->len));
}

static bool read_jobs(struct loader *loader, const struct config_file *file)
{
    if (!read_file(loader, file)) {
        return false;
    }
    if (file->foreign_uid != 0) {
        loader_warn(loader, loader->file,
                    "its owner, uid %u, can run commands as root: give it to root to prevent that",
                    (unsigned)file->foreign_uid);
    }
    if (file->is_absent && file->text == nullptr) {
        loader_warn(loader, loader->file, "it doesn't exist, and is read when it appears");
        return true;
    }
    return file->error == nullptr || loader_add_error(loader, file->error_line, file->summary, file->error) != nullptr;
}

static bool collect_settings(struct loader *loader, struct config_files *files)
{
    bool goes_on = true;
    for (int i = 0; goes_on && i < files->count; i++) {
        goes_on = read_file(loader, &files->list[i]) || fallback_skip_file(loader, files, 0);
    }
    return goes_on && !loader->must_repeat;
}

/* Reads either the crontabs whose jobs run with one user's rights (`owner` is set), or the others. */
static bool collect_jobs(struct loader *loader, struct config_files *files, bool has_owner)
{
    bool goes_on = true;
    for (int i = 0; goes_on && i < files->count; i++) {
        int job_count = loader->config->job_count;
        goes_on = (files->list[i].owner != nullptr) != has_owner || read_jobs(loader, &files->list[i]) ||
                  fallback_skip_file(loader, files, job_count);
    }
    return goes_on && !loader->must_repeat;
}

bool crontabs_read(struct loader *loader, struct config_files *files)
{
    if (loader->options->only_identity) {
        return files->is_single && read_file(loader, &files->list[0]);
    }
    struct value settings = {0};
    loader->settings = &settings;
    bool is_valid = collect_settings(loader, files);
    loader->settings = nullptr;
    loader->file.file = loader->options->paths[0];
    /* Users' own crontabs are read last, so that a user can't take the id of one of root's jobs. */
    return is_valid && settings_add_options(loader, &settings, SCOPE_AGENT) && keys_read_agent(loader, &settings) &&
           collect_jobs(loader, files, false) && collect_jobs(loader, files, true) && parents_resolve(loader);
}
