/* state_file: chooses and writes the file in the state directory that lists the timetables which an agent has declared
 * to the service.
 *
 * Several agents may share the directory, so each has its own timetables-NAME.json. A running agent holds a lock on
 * timetables-NAME.json.lock, which contains the path of its configuration.
 *
 * The file's name can change: an agent's default name depends on its configuration paths and its user, and 0.4.0 wrote
 * timetables.json. So an agent that has no file takes over the file of a stopped agent, if that agent had one of the
 * same jobs or its configuration is gone. */
#ifndef BATON_AGENT_SYNC_STATE_FILE_H
#define BATON_AGENT_SYNC_STATE_FILE_H

#include <jansson.h>

#define STATE_FILE_LOCKS "timetables-*.json.lock" /* a glob pattern for the lock files of all agents */

enum { STATE_FILE_RETRY_MS = 10000 }; /* the delay before a failed write is repeated */

struct state_owner {
    const char *name;
    const char *path;  /* the agent's first configuration file or directory; "" if it doesn't exist */
    const json_t *ids; /* an object whose keys are the agent's schedule ids */
};

/* Takes the lock for the state file of `owner`, and takes over a stopped agent's file as described above. Returns the
 * state file's malloc'd path, or NULL without memory. `*lock` gets the lock file's descriptor, or -1. The caller closes
 * it when the agent ends. */
char *state_file_claim(const char *directory, const struct state_owner *owner, int *lock);

/* Replaces a file of the state directory atomically, without fsync. On failure, returns false and sets errno. */
bool state_file_write(const char *path, const json_t *content);

#endif
