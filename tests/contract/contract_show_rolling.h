/* contract_show_rolling: constraints, halts and obstacles as text, for the model and the lock table alike. */
#ifndef BATON_TESTS_CONTRACT_SHOW_ROLLING_H
#define BATON_TESTS_CONTRACT_SHOW_ROLLING_H

#include "contract_model.h"
#include "contract_show.h"

/* Parts of a line. */
void show_halt(struct contract_text *text, const struct contract_halt *halt);
void show_rolling_fields(struct contract_text *text, const struct contract_command *command);
/* Whole lines. Of the freeze that stands for an obstacle, only scope and actor mean something. */
void show_obstacle(struct contract_text *text, const struct contract_shown_freeze *freeze);
void show_rolling(struct contract_text *text, const struct contract_rolling *rolling);

#endif
