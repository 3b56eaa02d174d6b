/* statefulset: the replica count of a StatefulSet in this pod's namespace, through the Kubernetes API. */
#ifndef BATON_CLI_API_STATEFULSET_H
#define BATON_CLI_API_STATEFULSET_H

#include <jansson.h>
#include <stdbool.h>

#include "baton.h"

struct statefulset {
    const char *name;
    struct baton *client;
    char *path;
    json_t *scale; /* as last read */
    int replicas;
    bool is_denied;          /* the last call got 401, 403 or 404, so repeating it is futile */
    uint64_t retry_after_ms; /* of the last call; 0: none */
    char why[600];           /* after a failure */
};

/* Uses the pod's service account. Like the other functions it returns false with the reason in `why`. Close it in either case. */
bool statefulset_open(struct statefulset *set, const char *name);
void statefulset_close(struct statefulset *set);

bool statefulset_read(struct statefulset *set);

/* Fails if the StatefulSet has changed since statefulset_read. */
bool statefulset_scale(struct statefulset *set, int replicas);

/* N of a pod that is called NAME-N; -1 for any other name, and for NULL. */
int statefulset_ordinal(const struct statefulset *set, const char *pod);

#endif
