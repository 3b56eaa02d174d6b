/* view: builds the views of a schedule for events, reads and outcomes. */
#ifndef BATON_CORE_STORE_VIEW_H
#define BATON_CORE_STORE_VIEW_H

#include "core/store/table.h"

struct grant_view grant_view_of(const struct lock_table *table, struct schedule_draft *draft,
                                const struct grant_image *grant);
struct run_view run_view_of(const struct schedule_draft *draft, const struct run_image *run);
/* The draft must have a policy. */
struct policy_view policy_view_of(const struct lock_table *table, const struct schedule_draft *draft);
/* Fills `views` with all live grants, ordered by deadline, and returns their number. */
size_t grant_views_of(const struct lock_table *table, struct schedule_draft *draft,
                      struct grant_view views[LIMIT_SLOTS]);
void outcome_set_run(struct outcome *outcome, const struct schedule_draft *draft, const struct run_image *run);
void outcome_set_grant(struct outcome *outcome, const struct lock_table *table, struct schedule_draft *draft,
                       const struct grant_image *grant);
void outcome_set_holders(struct outcome *outcome, struct lock_table *table, struct schedule_draft *draft);
/* Refuses the command with OUTCOME_LOCK_LOST. The outcome shows `run`, the run whose lock was lost; pass NULL if the
 * schedule has not kept it. If the schedule has live grants, the outcome also shows the grant that ends first. */
void outcome_refuse_lost(struct outcome *outcome, struct lock_table *table, struct schedule_draft *draft,
                         const struct run_image *run);
void outcome_refuse_field(struct outcome *outcome, const char *field);
/* Copies `text` to `at`, and returns a slice of the copy. An absent text stays absent. */
struct slice text_keep(uint8_t *at, struct slice text);

#endif
