/* Periodically checks the time zones' rules, the API token file and the CA file. Each check (a *survey*) runs on a
 * thread of its own (task.h), so that it can't block the agent's event loop. */
#include "agent/tasks/host_files.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/client.h"
#include "lib/result.h"

enum { SURVEY_MS = 10000 };

struct survey {
    struct config *config; /* a reference from config_retain */
    int64_t now_s;
    struct zone_cache zones; /* a copy, because the loop keeps using the configuration's cache meanwhile */
    struct baton_result credentials;
    bool has_credentials;
};

static void survey_run(void *data)
{
    struct survey *survey = data;
    const struct baton_options options = config_client_options(survey->config);
    zone_cache_refresh(&survey->zones, survey->now_s);
    survey->has_credentials = client_check_files(&options, &survey->credentials) == SECRET_OK;
}

static void survey_free(void *data)
{
    struct survey *survey = data;
    zone_cache_close(&survey->zones);
    config_close(survey->config);
    free(survey);
}

static void survey_start(struct host_files *files, struct tasks *tasks, struct config *config, const struct moment *now)
{
    struct survey *survey = calloc(1, sizeof *survey);
    if (survey != nullptr) {
        survey->config = config_retain(config);
        survey->now_s = now->wall_ms / 1000;
        zone_cache_copy(&survey->zones, &config->zones);
    }
    files->task = task_start(
        tasks, (struct task_work){"the time zones, token_file and ca_file", survey_run, survey_free, survey});
    files->due_ms = now->boot_ms + SURVEY_MS;
}

static void set_fault(struct host_files *files, const char *fault)
{
    (void)snprintf(files->credentials_fault, sizeof files->credentials_fault, "%s", fault);
    result_make_utf8(files->credentials_fault);
}

void host_files_reset(struct host_files *files, const struct config *config)
{
    task_close(&files->task);
    set_fault(files, config->awaited != nullptr ? config->awaited : "");
    files->due_ms = 0;
}

uint64_t host_files_work(struct host_files *files, struct tasks *tasks, struct config *config, const struct moment *now)
{
    const struct survey *survey = task_result(files->task);
    if (survey != nullptr) {
        zone_cache_copy(&config->zones, &survey->zones);
        set_fault(files, survey->has_credentials ? "" : survey->credentials.text);
        task_close(&files->task);
    }
    if (files->task == nullptr && now->boot_ms >= files->due_ms) {
        survey_start(files, tasks, config, now);
    }
    return files->task != nullptr ? UINT64_MAX : files->due_ms - now->boot_ms;
}
