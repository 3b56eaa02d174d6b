/* preparation: what a job's checks and its on_failure need from this host before they can start: the account and the environment file. */
#ifndef BATON_AGENT_PREPARATION_H
#define BATON_AGENT_PREPARATION_H

#include "agent/config/config.h"
#include "agent/tasks/task.h"
#include "run/job/user.h"
#include "run/spec/environment_file.h"

struct preparation {
    struct config *config; /* retained */
    const struct config_job *job;
    struct environment_file file;
    bool is_file_read; /* else `file.message` says why not */
    struct user *user; /* NULL: the job has none, or `lacks_user` */
    bool lacks_user;
    bool has_expired; /* the account */
    char why[256];    /* for either of those two */
};

/* The task's result is a struct preparation. It is there at once if the job has neither a user nor a file. NULL: as for task_start. */
struct task *preparation_start(struct tasks *tasks, struct config *config, const struct config_job *job);

#endif
