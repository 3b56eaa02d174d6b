/* kept_output: deletes the kept output that no job wants any more, in a task that nothing waits for. */
#ifndef BATON_AGENT_TASKS_KEPT_OUTPUT_H
#define BATON_AGENT_TASKS_KEPT_OUTPUT_H

#include <jansson.h>

#include "agent/tasks/task.h"

/* Takes over `keeps`, which has a boolean for each schedule of the agent. */
void kept_output_sweep(struct tasks *tasks, const char *state_directory, json_t *keeps);

#endif
