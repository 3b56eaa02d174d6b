/* What the generator's files share. */
#ifndef BATON_TESTS_CONTRACT_DRAW_PRIVATE_H
#define BATON_TESTS_CONTRACT_DRAW_PRIVATE_H

#include "contract_draw.h"

#define PICK(draw, array) ((array)[below(draw, _Countof(array))])

uint64_t below(struct contract_draw *draw, uint64_t bound);
bool percent(struct contract_draw *draw, unsigned chance);
void write_text(char to[CONTRACT_TEXT], const char *prefix, uint64_t number);
void copy_text(char to[CONTRACT_TEXT], const char *from);
/* Writes the Unix time `s` in a random ISO 8601 notation. Occasionally writes a malformed instant instead. */
void write_instant(struct contract_draw *draw, int64_t s, char text[CONTRACT_TEXT]);

/* Returns the id of the schedule `distance` places after the busy one, wrapping around. */
const char *draw_schedule_after_busy(const struct contract_draw *draw, int distance);
/* Draws a fencing token: usually that of a live grant of the schedule, sometimes that of an ended run, and rarely
 * one of another schedule or one that was never issued. */
uint64_t draw_token(struct contract_draw *draw, const struct contract_model *model, const char *schedule);
uint32_t step_of(const struct contract_model *model, const uint32_t *granted_by, uint64_t token);

/* Fills in the step's command, whose kind is already set. Handles commands about locks, policies, groups and
 * freezes. */
void draw_common_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                         struct contract_step *step);

/* ---- contract_draw_firings.c ---- */

/* Returns the definition's first planned instant after `s`. */
int64_t draw_planned_after(const struct contract_draw *draw, const struct contract_definition *definition, int64_t s);
/* Turns an acquire into one for a firing of its schedule, perhaps with a declaration. */
void draw_firing(struct contract_draw *draw, const struct contract_model *model, struct contract_command *acquire);
/* Fills in the facts as a leader does, occasionally from an outdated timetable. */
void draw_facts(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command);
void draw_report(struct contract_draw *draw, struct contract_command *release);
void draw_tick(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command);
void draw_declaration(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command,
                      unsigned changes_percent);
/* Draws a command about the timetable of the schedule command->name. */
void draw_timetable_command(struct contract_draw *draw, const struct contract_model *model,
                            struct contract_command *command);

/* ---- contract_draw_dispute.c ---- */

void draw_begin_dispute(struct contract_draw *draw);
void draw_dispute_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step);

/* ---- contract_draw_fleet.c ---- */

void draw_fleet_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step);
void draw_agent_name(struct contract_draw *draw, char name[CONTRACT_TEXT]);
void draw_job_info(struct contract_draw *draw, struct contract_declaration *declaration);

/* ---- contract_draw_rolling.c ---- */

#define PERIOD_S 10 /* period of most timetables, so that a job's participants have the same instants */

const char *draw_rolling_schedule(struct contract_draw *draw);
/* These draw an acquire and a declaration for the schedule command->name, which the caller has set. */
void draw_rolling_acquire(struct contract_draw *draw, const struct contract_model *model,
                          struct contract_command *command);
void draw_rolling_put(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command);
/* Fills in the facts of an acquire, also those about its parents. */
void draw_rolling_facts(struct contract_draw *draw, const struct contract_model *model,
                        struct contract_command *acquire);
void draw_rolling_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step);

/* ---- contract_draw_rounds.c ---- */

/* These add the fields for rounds to a participant's command. */
void draw_round_constraints(struct contract_draw *draw, struct contract_command *command);
void draw_round_request(struct contract_draw *draw, struct contract_command *acquire);
/* Draws a command that advances a round. The caller has put a schedule id into step->command.name. */
void draw_round_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step);

#endif
