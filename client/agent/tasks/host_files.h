/* host_files: looks periodically at the files that can change without a reload: the rules of the time zones, the API token and the CA. */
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

/* For a new configuration: drops the look that is under way, and makes the next one due. */
void host_files_reset(struct host_files *files, const struct config *config);

/* Updates the zones of `config` in place. Returns the time until the next look. */
uint64_t host_files_work(struct host_files *files, struct tasks *tasks, struct config *config,
                         const struct moment *now);

#endif
