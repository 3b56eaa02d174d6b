/* contract_show_fleet: agents and their commands as text. The lock table's values are converted to the model's first. */
#ifndef BATON_TESTS_CONTRACT_SHOW_FLEET_H
#define BATON_TESTS_CONTRACT_SHOW_FLEET_H

#include "contract_model_fleet.h"
#include "contract_show.h"

struct contract_shown_fleet_notes {
    uint64_t revision;
    uint64_t declare_epoch;
    bool is_drained;
    uint32_t n_forgotten;
    bool has_more;
};

/* These append to the current line. */
void show_presence(struct contract_text *text, const struct contract_presence *presence);
void show_fleet_notes(struct contract_text *text, const struct contract_shown_fleet_notes *notes);

/* These append whole lines. */
void show_host(struct contract_text *text, struct contract_piece name);
void show_agent(struct contract_text *text, const struct contract_agent *agent);
void show_notifier(struct contract_text *text, struct contract_piece state);

#endif
