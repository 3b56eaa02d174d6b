/* kept_output: deletes the stored job output (`keep_output`) that is not needed any more, in a task (task.h) whose
 * result is not used. */
#ifndef BATON_AGENT_TASKS_KEPT_OUTPUT_H
#define BATON_AGENT_TASKS_KEPT_OUTPUT_H

#include <jansson.h>

#include "agent/tasks/task.h"

/* Starts that task. `keeps` maps each schedule id of the agent to a boolean: whether its output is to be kept. The
 * output of other schedules is deleted once they have not run for ARCHIVE_ORPHAN_DAYS. Takes ownership of `keeps`. */
void kept_output_sweep(struct tasks *tasks, const char *state_directory, json_t *keeps);

#endif
