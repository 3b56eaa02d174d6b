/* given_up: the firings that this host has given up while their windows are still open. The agent remembers them so
 * that it does not try them again after a restart.
 *
 * The service's record of firings can't provide this, because such a firing stays open for the other hosts. The set is
 * stored in given-up-NAME.json in the state directory. Only the agent's event loop uses it. */
#ifndef BATON_AGENT_SYNC_GIVEN_UP_H
#define BATON_AGENT_SYNC_GIVEN_UP_H

#include <jansson.h>
#include <limits.h>
#include <stdint.h>

struct given_up {
    char path[PATH_MAX]; /* the file; "" if there is no state directory */
    json_t *firings;     /* maps each firing's key to the end of its window, in wall-clock ms */
    bool has_changed;
};

/* Identifies a firing. `planned_s` is part of the key because a cluster that was restored from a backup may use the
 * name of a trigger again, for another instant. */
struct given_up_key {
    const char *holder;
    const char *schedule;
    const char *occurrence;
    int64_t planned_s;
};

/* Loads the set of the agent `name` from `directory`, which may be NULL. Returns false if the file exists but can't be
 * read. The set is then empty. */
bool given_up_open(struct given_up *given_up, const char *directory, const char *name);
void given_up_close(struct given_up *given_up);

void given_up_add(struct given_up *given_up, struct given_up_key key, int64_t window_end_ms);
bool given_up_has(const struct given_up *given_up, struct given_up_key key);

/* Returns whether the set has changed since the last call. If so, it first drops the firings whose windows have ended
 * by `wall_ms`, and the caller must write `firings` to the file. */
bool given_up_take_change(struct given_up *given_up, int64_t wall_ms);

#endif
