#include "agent/tasks/preparation.h"

#include <stdlib.h>

static void prepare(void *data)
{
    struct preparation *preparation = data;
    const struct config_job *job = preparation->job;
    if (job->spec.user != nullptr) {
        preparation->user = user_open(job->spec.user, preparation->why, sizeof preparation->why);
        preparation->lacks_user = preparation->user == nullptr;
        preparation->has_expired =
            job->checks_expiry && user_has_expired(preparation->user, preparation->why, sizeof preparation->why);
    }
    bool is_read =
        environment_file_read(&preparation->file, job->spec.environment_file, config_job_owner(job), preparation->user);
    preparation->is_misread = is_read && !config_job_accepts_file(job, &preparation->file);
    preparation->is_file_read = is_read && !preparation->is_misread;
}

static void preparation_free(void *data)
{
    struct preparation *preparation = data;
    environment_file_close(&preparation->file);
    user_close(preparation->user);
    config_close(preparation->config);
    free(preparation);
}

struct task *preparation_start(struct tasks *tasks, struct config *config, const struct config_job *job)
{
    struct preparation *preparation = malloc(sizeof *preparation);
    if (preparation != nullptr) {
        *preparation = (struct preparation){.config = config_retain(config), .job = job, .is_file_read = true};
    }
    bool needs_host = job->spec.user != nullptr || job->spec.environment_file != nullptr;
    return task_start(tasks,
                      (struct task_work){job->schedule, needs_host ? prepare : nullptr, preparation_free, preparation});
}
