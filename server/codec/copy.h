/* copy: deep copies of commands and outcomes. Both only borrow their strings, so replica copies those that must outlive
 * a received frame or the table's next change. Only the parts that would be encoded are copied: the grant, for example,
 * only with `has_grant`. */
#ifndef BATON_CODEC_COPY_H
#define BATON_CODEC_COPY_H

#include "core/model/command.h"
#include "core/model/outcome.h"

/* False: the arena's limit was reached. */
bool copy_command(struct arena *arena, const struct command *from, struct command *to) MUST_CHECK;
/* `arena` must have no limit. `shared` (may be NULL) is an outcome with the same holders, whose array the copy then
 * borrows. */
void copy_outcome(struct arena *arena, const struct outcome *from, const struct outcome *shared, struct outcome *to);
bool outcomes_show_same_holders(const struct outcome *a, const struct outcome *b);

/* Returns the size of all texts of an acquire and of `declaration`, which stands in for its own. Unless `to` is NULL, it copies the
 * texts there and points the slices to the copies. */
size_t acquire_move_texts(struct acquire_command *acquire, struct declaration *declaration, char *to);

#endif
