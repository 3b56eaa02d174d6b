/* state_file: which file of a state directory lists an agent's timetables.
 *
 * Agents may share the directory, so each has timetables-NAME.json. While it runs, it locks that name plus ".lock", which holds
 * the path of its configuration. The default name changes with the paths and the user, and 0.4.0 wrote timetables.json. So an
 * agent without a file inherits that of a stopped agent that had one of its jobs, or whose configuration is gone. */
#ifndef BATON_AGENT_SYNC_STATE_FILE_H
#define BATON_AGENT_SYNC_STATE_FILE_H

#include <jansson.h>
#include <stdbool.h>

#define STATE_FILE_LOCKS "timetables-*.json.lock" /* a pattern */

enum { STATE_FILE_RETRY_MS = 10000 }; /* after a write that has failed */

struct state_owner {
    const char *name;
    const char *path;  /* of its first file or directory; "": that does not exist */
    const json_t *ids; /* the keys are its schedules */
};

/* Returns the malloc'd path, or NULL without memory. The caller closes *lock, which may be -1, when the agent ends. */
char *state_file_claim(const char *directory, const struct state_owner *owner, int *lock);

/* Replaces a file of the state directory atomically, without syncing it. False: errno says why. */
bool state_file_write(const char *path, const json_t *content);

#endif
