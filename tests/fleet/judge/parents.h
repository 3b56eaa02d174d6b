/* parents: which firing of a parent a child's firing depends on, and from when that surely lets the child start. */
#ifndef BATON_FLEET_JUDGE_PARENTS_H
#define BATON_FLEET_JUDGE_PARENTS_H

#include "history.h"

/* Returns the parent's last planned firing up to the child's instant. For a triggered child, an earlier trigger counts
 * too. Returns NULL if there is no such firing, or if the journal can't tell which it is. */
const struct firing *parent_find_firing(const struct history *history, int parent, const struct firing *child);

/* When, within the child's window, all of its parents have surely succeeded. */
struct spans parents_find_success(const struct history *history, const struct firing *child);

/* Whether a pause or a skip of any ancestor possibly passes on to the child. */
bool parents_excuse_loss(const struct history *history, const struct firing *child);

/* Whether the windows of all parents' firings had closed when the child came due. */
bool parents_had_closed(const struct history *history, const struct firing *child);

/* Whether a host has joined a rolling parent between the end of that round and this instant. */
bool parents_have_newcomer(const struct history *history, const struct firing *child, int64_t at_ms);

/* Whether a parent was paused during the window of the firing that the child depends on, and never started it. */
bool parents_were_paused(const struct history *history, const struct firing *child);

#endif
