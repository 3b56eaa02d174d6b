/* contract_promise: the promise of rolling jobs, as an invariant. Never more than `parallel` hosts hold a job at once, and after more
 * than `max_failures` failures no further host of its job or group starts.
 *
 * It keeps a journal of the lock table's responses, and derives from that who runs and who has failed. The model only tells it which
 * values are declared and which runs are waived, so it also finds a mistake about slots or halts that model and table share. */
#ifndef BATON_TESTS_CONTRACT_PROMISE_H
#define BATON_TESTS_CONTRACT_PROMISE_H

#include "contract_model.h"

struct outcome;

struct contract_promise *contract_promise_open(const struct contract_model *model);
void contract_promise_close(struct contract_promise *promise); /* NULL is allowed */
/* Call both after the model has done the same. */
void contract_promise_advance(struct contract_promise *promise, uint64_t now_ms);
/* Returns a line that says how the outcome breaks the promise, or "". Valid until the next call. */
const char *contract_promise_hear(struct contract_promise *promise, const struct contract_command *command,
                                  const struct outcome *outcome);

#endif
