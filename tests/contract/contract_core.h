/* contract_core: runs the model's commands on the real lock table, and renders the results as text. The rest of the
 * contract test reaches the table through this module. */
#ifndef BATON_TESTS_CONTRACT_CORE_H
#define BATON_TESTS_CONTRACT_CORE_H

#include "contract_show.h"
#include "contract_step.h"

struct contract_core;
struct contract_core *contract_core_open(uint32_t rules); /* the feature version */
/* Turns on the check of rolling jobs' invariant (contract_promise.h). A violation is added to the response text. */
void contract_core_watch_promise(struct contract_core *core, const struct contract_model *model);
void contract_core_close(struct contract_core *core);

/* Returns the hash by which the table identifies a definition's expression and time zone. */
uint64_t contract_core_rule(const struct contract_definition *definition);
/* Returns the revision by which the table identifies an agent's report. */
uint64_t contract_core_revision(const struct contract_agent_report *report);

/* Begins an entry. The resulting events are written to `events`, one per line. */
void contract_core_advance(struct contract_core *core, const struct contract_entry *entry,
                           struct contract_text *events);

struct contract_core_answer {
    bool has_token;
    uint64_t token; /* of an acquire */
};
/* Applies a command. Writes its outcome to `answer` and its events to `events`. */
struct contract_core_answer contract_core_apply(struct contract_core *core, const struct contract_command *command,
                                                struct contract_text *answer, struct contract_text *events);
/* Probes the acquire without changing the table, and writes the result to `answer`. The number of free slots is left
 * out for a repeated request, which needs no slot. */
void contract_core_probe(struct contract_core *core, const struct contract_command *command, bool is_repeat,
                         struct contract_text *answer);
void contract_core_look(struct contract_core *core, const struct contract_command *look, struct contract_text *text);
/* Replaces the table with one loaded from its snapshot, and writes to `text` whether the digest stayed the same. */
void contract_core_reload(struct contract_core *core, struct contract_text *text);
void contract_core_restore(struct contract_core *core, int64_t wall_ms); /* see contract_model_restore */
/* Aborts when an invariant of the table is broken. */
void contract_core_check(const struct contract_core *core);

#endif
