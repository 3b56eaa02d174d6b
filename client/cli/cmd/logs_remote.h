/* logs_remote: prints the ssh or kubectl command with which the user can read a run's output on another host.
 *
 * The service does not record whether a host is a machine or a Kubernetes pod. Pods are therefore recognized by the
 * agent and host names that baton's Kubernetes manifests use:
 *
 *     manifest                agent name                     host name
 *     the chart's DaemonSet   DAEMONSET.NAMESPACE            the Kubernetes node
 *     the guide's sidecar     sidecar or sidecar.NAMESPACE   the pod
 *     the sample CronJob      (no agent)                     JOB.UID */
#ifndef BATON_CLI_CMD_LOGS_REMOTE_H
#define BATON_CLI_CMD_LOGS_REMOTE_H

#include "baton.h"

/* Prints on standard error the ssh or kubectl commands that run `command` on `host`, each on one unwrapped line. For a
 * CronJob's pod, prints `kubectl logs` instead. `host` and `command` must be safe in a shell without quoting. */
void logs_remote_print(struct baton *client, const char *host, const char *command);

#endif
