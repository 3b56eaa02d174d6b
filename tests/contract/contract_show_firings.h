/* contract_show_firings: timetables and firings as text. The lock table's values are converted to the model's first. */
#ifndef BATON_TESTS_CONTRACT_SHOW_FIRINGS_H
#define BATON_TESTS_CONTRACT_SHOW_FIRINGS_H

#include "contract_model_firings.h"
#include "contract_show.h"

/* The largest page size. A look step (contract_step.h) with this size shows the whole ledger. */
enum { CONTRACT_PAGE = 8 };
static inline size_t firings_shown(size_t page)
{
    return page == CONTRACT_PAGE ? CONTRACT_FIRINGS + CONTRACT_AHEAD_FIRINGS : page;
}

/* These append to the current line. */
void show_definition(struct contract_text *text, const struct contract_definition *definition);
void show_job_info(struct contract_text *text, const struct contract_job_info *info);
void show_notes(struct contract_text *text, const struct contract_notes *notes);
void show_firing(struct contract_text *text, const struct contract_firing_answer *answer);

/* These append whole lines. */
void show_firing_line(struct contract_text *text, const char *title, const struct contract_firing_answer *answer);
void show_timetable(struct contract_text *text, const struct contract_timetable_answer *timetable);
void show_listed_timetable(struct contract_text *text, const char *title, struct contract_piece schedule);

#endif
