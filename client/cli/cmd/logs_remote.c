#include "cli/cmd/logs_remote.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/api/request.h"
#include "lib/result.h"

#define HEX4 "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"

/* The end of a `kubectl exec` command. It adds /baton to PATH, because the manifests copy the program there if the
 * container does not use baton's own image. */
#define IN_CONTAINER "-- sh -c 'PATH=/baton:$PATH %s'\n"

static bool matches(const char *name, const char *pattern)
{
    return fnmatch(pattern, name, 0) == 0;
}

/* Prints the `kubectl exec` line that runs `command` in the pod of `agent`. Prints nothing and returns false if the
 * agent's name is not one that baton's manifests give to an agent in a pod. */
static bool print_kubectl_exec(const char *host, const char *agent, const char *command)
{
    bool is_named_after_file = matches(agent, "*-" HEX4 HEX4);
    if (is_named_after_file || !name_is_schedule(agent) || matches(agent, "*.*.*")) {
        return false;
    }
    int dot = (int)strcspn(agent, ".");
    if (matches(agent, "*baton*-agent.?*")) {
        const char *namespace = agent + dot + 1;
        (void)fprintf(stderr,
                      "  kubectl -n %s exec $(kubectl -n %s get pods -o name --field-selector spec.nodeName=%s | "
                      "grep /%.*s-) -c agent " IN_CONTAINER,
                      namespace, namespace, host, dot, agent, command);
    } else if (matches(agent, "sidecar.?*")) {
        (void)fprintf(stderr, "  kubectl -n %s exec %s -c baton " IN_CONTAINER, agent + dot + 1, host, command);
    } else if (matches(agent, "sidecar")) {
        (void)fprintf(stderr, "  kubectl exec %s -c baton " IN_CONTAINER, host, command);
    } else {
        return false;
    }
    return true;
}

void logs_remote_print(struct baton *client, const char *host, const char *command)
{
    if (matches(host, "?*." HEX4 HEX4 "-" HEX4 "-" HEX4 "-" HEX4 "-" HEX4 HEX4 HEX4)) {
        (void)fprintf(stderr, "  kubectl logs job/%.*s\n", (int)(strrchr(host, '.') - host), host);
        return;
    }
    json_t *record = request_peek(client, request_path("/hosts/", host, ""));
    const json_t *agents = json_object_get(record, "agents");
    bool needs_ssh = json_array_size(agents) == 0;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        needs_ssh |= !print_kubectl_exec(host, result_string(json_array_get(agents, i), "name"), command);
    }
    if (needs_ssh) {
        (void)fprintf(stderr, "  ssh %s %s%s\n", host, geteuid() != 0 ? "sudo " : "", command);
    }
    json_decref(record);
}
