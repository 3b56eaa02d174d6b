/* contract_promise: checks the guarantee of rolling jobs as an invariant. At most `parallel` hosts hold a job at
 * once, and after more than `max_failures` failures no further host of the job or its group starts.
 *
 * The checker derives the running and the failed hosts from its own journal of the lock table's responses. It asks
 * the model only for declared values and waived runs, so it also finds a bug in slots or halts that model and table
 * share. */
#ifndef BATON_TESTS_CONTRACT_PROMISE_H
#define BATON_TESTS_CONTRACT_PROMISE_H

#include "contract_model.h"

struct outcome;

struct contract_promise *contract_promise_open(const struct contract_model *model);
void contract_promise_close(struct contract_promise *promise); /* NULL is allowed */
/* Call each of the next two functions after the model has processed the same entry or command. */
void contract_promise_advance(struct contract_promise *promise, uint64_t now_ms);
/* Returns a line that says how the outcome breaks the promise, or "". Valid until the next call. */
const char *contract_promise_hear(struct contract_promise *promise, const struct contract_command *command,
                                  const struct outcome *outcome);

#endif
