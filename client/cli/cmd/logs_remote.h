/* logs_remote: the command that reads a run's output on another host, with ssh or kubectl.
 *
 * The service does not record what a host is. A pod is recognized by the names that baton's manifests give it:
 *
 *     the chart's DaemonSet   the agent is DAEMONSET.NAMESPACE, and the host is the Kubernetes node
 *     the guide's sidecar     the agent is sidecar or sidecar.NAMESPACE, and the host is the pod
 *     the sample CronJob      there is no agent, and the host is JOB.UID */
#ifndef BATON_CLI_CMD_LOGS_REMOTE_H
#define BATON_CLI_CMD_LOGS_REMOTE_H

#include "baton.h"

/* Prints an unwrapped line on standard error for each way to run `command` on `host`. Neither may need quotes. */
void logs_remote_print(struct baton *client, const char *host, const char *command);

#endif
