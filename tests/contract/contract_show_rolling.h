/* contract_show_rolling: constraints, halts and obstacles as text, for the model and the lock table alike. */
#ifndef BATON_TESTS_CONTRACT_SHOW_ROLLING_H
#define BATON_TESTS_CONTRACT_SHOW_ROLLING_H

#include "contract_model.h"
#include "contract_show.h"

/* These append to the current line. */
void show_halt(struct contract_text *text, const struct contract_halt *halt);
void show_rolling_fields(struct contract_text *text, const struct contract_command *command);
/* These append whole lines. An obstacle is passed as a freeze, of which only `scope` and `actor` are used. */
void show_obstacle(struct contract_text *text, const struct contract_shown_freeze *freeze);
void show_rolling(struct contract_text *text, const struct contract_rolling *rolling);

#endif
