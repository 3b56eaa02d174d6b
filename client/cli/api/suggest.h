/* suggest: finds the jobs or hosts that the user may have meant by a mistyped name. A failed request is not reported,
 * and only results in fewer suggestions. */
#ifndef BATON_CLI_API_SUGGEST_H
#define BATON_CLI_API_SUGGEST_H

#include "cli/api/collection.h"
#include "lib/call.h"

enum { SUGGESTION_BYTES = 1024 };

/* Writes a suffix for an error message into `text`: ": did you mean A or B?", or "" if no other name is similar to
 * `typed`. If `typed` is a job that was recently removed, the suffix says that instead. */
void suggest_names(struct baton *client, const struct collection *collection, const char *typed,
                   char text[SUGGESTION_BYTES]);

/* Like `suggest_names`, for a command that also accepts new names. Returns true if the service does not know `typed`.
 * Only then can `text` get a "did you mean" suffix; otherwise it is "". A name with a different number is not
 * suggested: shard-8 is probably new, and not a typo for shard-7. That rule does not apply if `typed` has an @ or is
 * part of the other name. */
bool suggest_if_unknown(struct baton *client, const struct collection *collection, const char *typed,
                        char text[SUGGESTION_BYTES]);

/* Prints a warning on standard error if `suggest_if_unknown` has a suggestion for `typed`. */
void suggest_warn(struct baton *client, const struct collection *collection, const char *typed);

/* `scope` is a prefix followed by *. Returns true if the prefix is not empty and the service confirms that no job has
 * it, and then fills `text` as `suggest_names` does. */
bool suggest_if_unmatched(struct baton *client, const char *scope, char text[SUGGESTION_BYTES]);

#endif
