/* host_files: periodically checks, on a thread of its own (task.h), the files that can change without a reload: the
 * time zones' rules, the API token and the CA. */
#ifndef BATON_AGENT_TASKS_HOST_FILES_H
#define BATON_AGENT_TASKS_HOST_FILES_H

#include "agent/config/config.h"
#include "agent/tasks/task.h"
#include "base/moment.h"

struct host_files {
    struct task *task;
    uint64_t due_ms;
    char credentials_fault[CONFIG_WHY_BYTES]; /* why token_file or ca_file is unusable; "": both are fine */
};

/* Call this for a new configuration. It discards the check in progress, and makes the next one due at once. */
void host_files_reset(struct host_files *files, const struct config *config);

/* Collects the result of a finished check, which updates the zones of `config` in place, and starts the next check when
 * it is due. Returns the milliseconds until then, or UINT64_MAX while a check runs. */
uint64_t host_files_work(struct host_files *files, struct tasks *tasks, struct config *config,
                         const struct moment *now);

#endif
