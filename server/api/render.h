/* render: the functions that write the JSON objects that several responses share, such as a lock or a run. They write
 * fields in the order of the OpenAPI file. */
#ifndef BATON_API_RENDER_H
#define BATON_API_RENDER_H

#include "api/json.h"

enum lock_form { LOCK_WHOLE, LOCK_WITHOUT_METADATA };

void render_lock(struct json_writer *json, const char *key, const struct grant_view *grant, enum lock_form form);
void render_locks(struct json_writer *json, const char *key, const struct grant_view *grants, size_t n,
                  enum lock_form form);
/* A NULL run is null. */
void render_run(struct json_writer *json, const char *key, const struct run_view *run);
void render_runs(struct json_writer *json, const char *key, const struct run_view *runs, size_t n);

/* The fields of these objects, for an answer that is such an object. */
void render_lock_fields(struct json_writer *json, const struct grant_view *grant, enum lock_form form);
void render_run_fields(struct json_writer *json, const struct run_view *run);
void render_schedule_fields(struct json_writer *json, const struct policy_view *view);
void render_group_fields(struct json_writer *json, const struct group_view *group);
void render_blocked_by(struct json_writer *json, enum outcome_code code); /* nothing for a code without one */
void render_freeze_fields(struct json_writer *json, const struct freeze_view *freeze);
void render_drain_fields(struct json_writer *json, const struct freeze_view *drain);
void render_drain(struct json_writer *json, const struct freeze_view *drain); /* the field `drain`; NULL is null */
/* Ends the answer that a list is, after its `next`. */
void render_list_end(struct json_writer *json, const struct api_answer *answer);

/* ---- firings.c ---- */

void render_firing_fields(struct json_writer *json, const struct firing_view *firing);
void render_definition_fields(struct json_writer *json, const struct timetable_plan *plan);
/* `now_ms` is cluster time. */
void render_timetable_fields(struct json_writer *json, const struct timetable_view *view,
                             const struct api_answer *answer);
void render_timetable(struct json_writer *json, const char *key, const struct timetable_view *view,
                      const struct api_answer *answer);
const char *declaration_detail(enum declaration_status status); /* why it was not stored; NULL: it was */
void declaration_write_detail(const struct outcome *outcome,
                              struct buffer *detail); /* with the limit that was reached */
/* What the response to an acquire says about its firing, granted or not. */
void render_acquire_notes(struct json_writer *json, const struct api_request *request, const struct outcome *outcome);
void render_phase(struct json_writer *json, enum grant_phase phase, int64_t since_wall_ms); /* nothing without one */
void describe_reboot_obstacle(struct reboot_obstacle obstacle, struct buffer *text); /* "job backup is running" */
void render_reboot_obstacle(struct json_writer *json, struct reboot_obstacle obstacle);

/* ---- constraints.c ---- */

/* 2, "25%" or "all". */
void render_host_count(struct json_writer *json, const char *key, uint32_t amount, bool is_percent);
/* max_failures, stage and reboots, unless they have their defaults. */
void render_round_keys(struct json_writer *json, const struct constraints *constraints);
void render_constraints(struct json_writer *json, const struct constraints *constraints); /* nothing for empty ones */

/* ---- refusal.c ---- */

/* The problem that a refusal of core is; and its fields alone, for a problem inside of an answer. */
void render_refusal(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer);
void render_refusal_fields(struct json_writer *json, const struct api_request *request, const struct outcome *outcome);
/* Appends the sentences that say what to do, and a zero byte. */
void refusal_write_detail(const struct api_request *request, const struct outcome *outcome, struct buffer *detail);
/* False: `field` names none of the limits that the service finds for a CAPACITY outcome. */
bool refusal_write_cluster_limit(const char *field, struct buffer *detail);

/* ---- plain_text.c ---- */

void render_text_grant(const struct outcome *outcome, unsigned status, struct api_answer *answer);
void render_text_refusal(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer);

#endif
