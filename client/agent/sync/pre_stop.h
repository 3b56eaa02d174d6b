/* pre_stop: --stop and --wait-idle, for the preStop hooks of a pod. They need no shell, and find the agent by the locks in its state
 * directory.
 *
 * A container gets the stop signal of its image, which may be one that ends running commands at once. And all containers of a
 * pod get theirs together, so the program that a command works on would stop under it. */
#ifndef BATON_AGENT_SYNC_PRE_STOP_H
#define BATON_AGENT_SYNC_PRE_STOP_H

#include <stdbool.h>

/* Waits for the agent's exit with `stops_agent`, else for the jobs that are running. Returns the exit code. */
int pre_stop(const char *directory, bool stops_agent);

#endif
