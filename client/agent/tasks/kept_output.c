#include "agent/tasks/kept_output.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "run/output/archive.h"

struct sweep {
    char directory[PATH_MAX];
    json_t *keeps;
};

static enum archive_retention retention_of(const void *keeps, const char *schedule)
{
    const json_t *is_kept = json_object_get(keeps, schedule);
    if (is_kept == nullptr) {
        return ARCHIVE_ORPHAN;
    }
    return json_is_true(is_kept) ? ARCHIVE_KEEP : ARCHIVE_DELETE;
}

static void sweep_run(void *data)
{
    const struct sweep *sweep = data;
    archive_sweep(sweep->directory, retention_of, sweep->keeps);
}

static void sweep_free(void *data)
{
    struct sweep *sweep = data;
    json_decref(sweep->keeps);
    free(sweep);
}

void kept_output_sweep(struct tasks *tasks, const char *state_directory, json_t *keeps)
{
    struct sweep *sweep = malloc(sizeof *sweep);
    if (sweep == nullptr) {
        json_decref(keeps);
        return;
    }
    (void)snprintf(sweep->directory, sizeof sweep->directory, "%s", state_directory);
    sweep->keeps = keeps;
    struct task *task = task_start(tasks, (struct task_work){"the kept output", sweep_run, sweep_free, sweep});
    task_close(&task);
}
