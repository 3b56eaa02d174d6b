/* command_copy: deep copies of commands and outcomes. */
#ifndef BATON_REPLICA_STATE_COMMAND_COPY_H
#define BATON_REPLICA_STATE_COMMAND_COPY_H

#include "core/model/command.h"
#include "core/model/outcome.h"

bool copy_command(struct arena *arena, const struct command *from, struct command *to) MUST_CHECK;
/* `arena` has no bound. `shared`: an outcome that shows the same holders and lends them to the copy; NULL: none. */
void copy_outcome(struct arena *arena, const struct outcome *from, const struct outcome *shared, struct outcome *to);
bool outcomes_show_same_holders(const struct outcome *a, const struct outcome *b);

#endif
