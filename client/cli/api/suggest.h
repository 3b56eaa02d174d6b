/* suggest: the jobs or hosts that a mistyped name may stand for. A request that fails only means fewer suggestions. */
#ifndef BATON_CLI_API_SUGGEST_H
#define BATON_CLI_API_SUGGEST_H

#include "cli/api/collection.h"
#include "lib/call.h"

enum { SUGGESTION_BYTES = 1024 };

/* Writes ": did you mean A or B?", or "" if no other name is close. Of a job that was removed recently, it says that instead. */
void suggest_names(struct baton *client, const struct collection *collection, const char *typed,
                   char text[SUGGESTION_BYTES]);

/* The same for a command that accepts unused names. Writes "" if the name is known, and does not take shard-8 for a mistyped shard-7.
 * True: the name is unknown. */
bool suggest_if_unknown(struct baton *client, const struct collection *collection, const char *typed,
                        char text[SUGGESTION_BYTES]);

/* Prints the result of suggest_if_unknown, if there is one, as a line on standard error. */
void suggest_warn(struct baton *client, const struct collection *collection, const char *typed);

/* True if the prefix in `scope`, which ends with *, is known to match no job. Then `text` is as from suggest_names. */
bool suggest_if_unmatched(struct baton *client, const char *scope, char text[SUGGESTION_BYTES]);

#endif
