/* given_up: the firings that this host has given up while their windows are open, so that a restart does not take them up again.
 *
 * The ledger cannot tell that, because such a firing stays open for the other hosts. They are kept in given-up-NAME.json in the state
 * directory. Only the loop uses them. */
#ifndef BATON_AGENT_SYNC_GIVEN_UP_H
#define BATON_AGENT_SYNC_GIVEN_UP_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

struct given_up {
    char path[PATH_MAX]; /* "": there is no state directory */
    json_t *firings;     /* the end of the window by firing, on the wall clock */
    bool has_changed;
};

/* After a restore, the name of a trigger may recur with another instant. */
struct given_up_key {
    const char *holder;
    const char *schedule;
    const char *occurrence;
    int64_t planned_s;
};

/* `directory` may be NULL. False: there is a file, and it is unreadable. The set is then empty. */
bool given_up_open(struct given_up *given_up, const char *directory, const char *name);
void given_up_close(struct given_up *given_up);

void given_up_add(struct given_up *given_up, struct given_up_key key, int64_t window_end_ms);
bool given_up_has(const struct given_up *given_up, struct given_up_key key);

/* True once after each change: `firings` is then to be written, and has lost those whose windows have ended. */
bool given_up_take_change(struct given_up *given_up, int64_t wall_ms);

#endif
