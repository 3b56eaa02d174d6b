/* preparation: looks up a job's user account and reads its environment file, in a task (task.h). The job's checks and
 * its `on_failure` command need both before they can start. */
#ifndef BATON_AGENT_PREPARATION_H
#define BATON_AGENT_PREPARATION_H

#include "agent/config/config.h"
#include "agent/tasks/task.h"
#include "run/job/user.h"
#include "run/spec/environment_file.h"

struct preparation {
    struct config *config; /* a reference from config_retain, which keeps `job` valid */
    const struct config_job *job;
    struct environment_file file;
    bool is_file_read; /* if false, `file.message` has the reason */
    bool is_misread;   /* `is_file_read` is false only because a line of the file can't be read as it was meant */
    struct user *user; /* NULL if the job names no user, or if `lacks_user` is set */
    bool lacks_user;
    bool has_expired; /* the user's account has expired */
    char why[256];    /* the error text for `lacks_user` or `has_expired` */
};

/* Starts the task, whose result is a `struct preparation`. The result is ready at once if the job has neither a user
 * nor an environment file. Returns NULL if task_start fails. */
struct task *preparation_start(struct tasks *tasks, struct config *config, const struct config_job *job);

#endif
