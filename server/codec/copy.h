/* copy: makes deep copies of commands and outcomes. These structs don't own their strings, which point into a frame or
 * into the lock table, for example. A command or outcome must therefore be copied if it is to outlive the frame or the
 * table's next change.
 *
 * In general, only the parts that would be encoded are deep-copied. For example, an outcome's `grant` is skipped unless
 * `has_grant` is set. */
#ifndef BATON_CODEC_COPY_H
#define BATON_CODEC_COPY_H

#include "core/model/command.h"
#include "core/model/outcome.h"

/* Deep-copies a command into `arena`. Returns false if the arena's limit is reached. */
bool copy_command(struct arena *arena, const struct command *from, struct command *to) MUST_CHECK;
/* Deep-copies an outcome into `arena`, which must have no limit. If `shared` is not NULL, it must list the same lock
 * holders as `from`, and the copy then points to `shared->holders` instead of duplicating that array. */
void copy_outcome(struct arena *arena, const struct outcome *from, const struct outcome *shared, struct outcome *to);
bool outcomes_show_same_holders(const struct outcome *a, const struct outcome *b);

/* Returns the total size of the texts in `acquire` and `declaration`. Unless `to` is NULL, it also copies the texts
 * there, and points the slices to the copies. The pointer `acquire->declaration` is not followed, so the caller passes
 * a writable copy of that struct as `declaration`. */
size_t acquire_move_texts(struct acquire_command *acquire, struct declaration *declaration, char *to);

#endif
