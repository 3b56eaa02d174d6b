/* If one crontab or included file is invalid, a load with `is_tolerant` is usually repeated with that file's last valid
 * text, or without the file (fallback.c). config/loader.h describes the steps of a load. */
#include "agent/reader/reader.h"

#include <limits.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/files.h"
#include "agent/reader/formats.h"
#include "run/job/user.h"

static void keep_value(void *value)
{
    (void)value; /* the arena frees the value */
}

struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES])
{
    struct config_verdict verdict;
    return config_load_first(&(struct config_options){.paths = {path}, .format = format}, now_s, why, &verdict);
}

/* Makes one attempt to build the configuration from `files`. After an error, loader->config is NULL. */
static void load_once(struct loader *loader, struct config_files *files, bool *logs_json)
{
    loader->config = calloc(1, sizeof(struct config));
    (void)loader_fail(loader, loader->file, "out of memory"); /* any other error overwrites this message */
    bool is_valid = loader->config != nullptr && settings_check_options(loader) &&
                    (files->format == CONFIG_YAML ? yaml_config_read(loader, files) : crontabs_read(loader, files));
    for (struct account *account = loader->accounts; account != nullptr; account = account->next) {
        user_close(account->user);
    }
    tdestroy(loader->schedules, keep_value);
    client_arena_close(loader->arena);
    *logs_json = loader->config != nullptr && loader->config->logs_json;
    if (!is_valid) {
        config_close(loader->config);
        loader->config = nullptr;
    }
}

static void describe_rejection(const struct loader *loader, char text[CONFIG_WHY_BYTES])
{
    char path[PATH_MAX];
    char line[16] = "";
    path_make_absolute(loader->failed.file[0] != '-' ? loader->failed.file : loader->options->paths[0], path);
    if (loader->failed.line > 0) {
        (void)snprintf(line, sizeof line, ":%d", loader->failed.line);
    }
    (void)snprintf(text, CONFIG_WHY_BYTES, "%.400s%s: %s", path, line, loader->cause);
}

struct config *config_load_first(const struct config_options *options, int64_t now_s, char why[CONFIG_WHY_BYTES],
                                 struct config_verdict *verdict)
{
    struct config_files files;
    (void)snprintf(why, CONFIG_WHY_BYTES, "out of memory");
    *verdict = (struct config_verdict){.rejection = "out of memory"};
    for (bool goes_on = files_read(options, &files); goes_on;) {
        struct loader loader = {.options = options, .file = {options->paths[0], 0}, .now_s = now_s, .why = why};
        load_once(&loader, &files, &verdict->logs_json);
        if (loader.config != nullptr) {
            loader.config->files = files;
            return loader.config;
        }
        describe_rejection(&loader, verdict->rejection);
        goes_on = loader.must_repeat || fallback_prepare(&loader, &files);
    }
    files_close(&files);
    return nullptr;
}
