/* blocker_message: the text that says which job or host holds a firing back. Private to core. */
#ifndef BATON_CORE_LEDGER_BLOCKER_MESSAGE_H
#define BATON_CORE_LEDGER_BLOCKER_MESSAGE_H

#include "core/model/outcome.h"

/* Writes the message for a refusal with `code` into `text`, and returns it. `outcome_has_blocker(code)` must hold.
 * `subject` is the parent job if `outcome_is_of_parent(code)`, and otherwise the host. */
struct slice blocker_message_write(uint8_t text[LIMIT_REASON_BYTES], enum outcome_code code, struct slice subject);

#endif
