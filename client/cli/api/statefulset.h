/* statefulset: reads and sets the replica count of a StatefulSet in this pod's namespace, through the Kubernetes
 * API. */
#ifndef BATON_CLI_API_STATEFULSET_H
#define BATON_CLI_API_STATEFULSET_H

#include <jansson.h>

#include "baton.h"

struct statefulset {
    const char *name;
    struct baton *client;
    char *path;
    json_t *scale; /* the Scale object that Kubernetes last returned */
    int replicas;
    bool is_denied;          /* the last call got 401, 403 or 404, so repeating it is futile */
    uint64_t retry_after_ms; /* the Retry-After of the last response; 0 if it had none */
    char why[600];           /* the error message after a failure */
};

/* Opens a client for the Kubernetes API with the pod's service account. On failure, this function, `statefulset_read`
 * and `statefulset_scale` return false and put the reason in `why`. Call `statefulset_close` even if opening failed. */
bool statefulset_open(struct statefulset *set, const char *name);
void statefulset_close(struct statefulset *set);

bool statefulset_read(struct statefulset *set);

/* Sets the replica count. Kubernetes rejects this if the StatefulSet has changed since the last `statefulset_read`. */
bool statefulset_scale(struct statefulset *set, int replicas);

/* Returns N if `pod` is the StatefulSet's name followed by "-N". Returns -1 for any other name, and for NULL. */
int statefulset_ordinal(const struct statefulset *set, const char *pod);

#endif
