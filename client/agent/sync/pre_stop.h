/* pre_stop: `baton agent --stop` and `--wait-idle`, for the preStop hooks of a Kubernetes pod. They need no shell, and
 * find the agent through the file locks in its state directory.
 *
 * The hooks solve two problems. A container gets the stop signal that its image names, and that signal may make the
 * agent end running commands at once. Also, all containers of a pod get their signals together, so a program in another
 * container would stop while a job's command still works with it. */
#ifndef BATON_AGENT_SYNC_PRE_STOP_H
#define BATON_AGENT_SYNC_PRE_STOP_H

/* With `stops_agent`, sends SIGTERM to each agent that uses the state directory `directory`, and waits for its exit.
 * Otherwise only waits until the jobs that are running have ended. Returns the exit code for this process. */
int pre_stop(const char *directory, bool stops_agent);

#endif
