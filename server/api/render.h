/* render: the functions that write the JSON objects that several responses share, such as a lock or a run. They write
 * fields in the order of the OpenAPI file. */
#ifndef BATON_API_RENDER_H
#define BATON_API_RENDER_H

#include "api/json.h"

enum lock_form { LOCK_WHOLE, LOCK_WITHOUT_METADATA };

void render_lock(struct json_writer *json, const char *key, const struct grant_view *grant, enum lock_form form);
void render_locks(struct json_writer *json, const char *key, const struct grant_view *grants, size_t n,
                  enum lock_form form);
/* Writes null if `run` is NULL. */
void render_run(struct json_writer *json, const char *key, const struct run_view *run);
void render_runs(struct json_writer *json, const char *key, const struct run_view *runs, size_t n);

/* The functions named render_*_fields write an object's fields without its braces, so that the object can be the whole
 * response. */
void render_lock_fields(struct json_writer *json, const struct grant_view *grant, enum lock_form form);
/* Writes the flags of a result that nobody reported: `unreported` if the lock was left to expire or was released as
 * `ended`, and in the second case also `released`. */
void render_unreported(struct json_writer *json, bool is_presumed, bool lacks_result);
void render_run_fields(struct json_writer *json, const struct run_view *run);
void render_schedule_fields(struct json_writer *json, const struct policy_view *view);
void render_group_fields(struct json_writer *json, const struct group_view *group);
/* Writes the field `blocked_by`, if the API defines a value of it for this outcome code. */
void render_blocked_by(struct json_writer *json, enum outcome_code code);
void render_freeze_fields(struct json_writer *json, const struct freeze_view *freeze);
void render_plan_fields(struct json_writer *json, const struct planned_pause *pause);
void render_drain_fields(struct json_writer *json, const struct freeze_view *drain);
/* Writes the field `drain`, which is null if `drain` is NULL. */
void render_drain(struct json_writer *json, const struct freeze_view *drain);
/* Ends the response of a list, with `total` if it is set. Call this after writing `next`. */
void render_list_end(struct json_writer *json, const struct api_answer *answer);

/* ---- firings.c ---- */

void render_firing_fields(struct json_writer *json, const struct firing_view *firing);
/* Writes `outlived_lock` and `duration_ms`, if the record's script reported after it had lost the lock. */
void render_outlived_lock(struct json_writer *json, const struct firing_image *record);
void render_definition_fields(struct json_writer *json, const struct timetable_plan *plan);
/* These two write a timetable, without and with its braces. From `answer`, they read only `now_ms` and
 * `has_fleetlock`. */
void render_timetable_fields(struct json_writer *json, const struct timetable_view *view,
                             const struct api_answer *answer);
void render_timetable(struct json_writer *json, const char *key, const struct timetable_view *view,
                      const struct api_answer *answer);
/* Returns a message that explains why the timetable in an acquire was not stored. Returns NULL if `status` doesn't
 * indicate a failure. */
const char *declaration_detail(enum declaration_status status);
/* Appends the message of declaration_detail. If a cluster-wide limit was the cause, appends a message that names the
 * limit instead. */
void declaration_write_detail(const struct outcome *outcome, struct buffer *detail);
/* Writes the fields about the firing into the response to an acquire, whether it was granted or refused with 409. It is
 * also called for a successful renewal. Some of the fields are written only if `request->wants_notes` is set. */
void render_acquire_notes(struct json_writer *json, const struct api_request *request, const struct outcome *outcome);
/* Writes the fields `phase` and `phase_since`, or nothing for PHASE_NONE. */
void render_phase(struct json_writer *json, enum grant_phase phase, int64_t since_wall_ms);
/* Appends a phrase that says what a reboot is waiting for, such as "job X is still running". */
void describe_reboot_obstacle(struct reboot_obstacle obstacle, struct buffer *text);
void render_reboot_obstacle(struct json_writer *json, struct reboot_obstacle obstacle);

/* ---- constraints.c ---- */

/* Writes a number of hosts, such as 2, "25%" or "all". */
void render_host_count(struct json_writer *json, const char *key, uint32_t amount, bool is_percent);
/* Writes the constraints `max_failures`, `stage` and `reboots`, each unless it has its default. */
void render_round_keys(struct json_writer *json, const struct constraints *constraints);
/* Writes the field `constraints`, or nothing if the constraints are empty. */
void render_constraints(struct json_writer *json, const struct constraints *constraints);

/* ---- refusal.c ---- */

/* render_refusal renders the error response for a refusal by the state machine. render_refusal_fields writes only the
 * fields of that error, without braces, so that it also serves for one result of a batch. */
void render_refusal(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer);
void render_refusal_fields(struct json_writer *json, const struct api_request *request, const struct outcome *outcome);
/* Appends the `detail` text of a refusal, which tells the client what to do, followed by a zero byte. */
void refusal_write_detail(const struct api_request *request, const struct outcome *outcome, struct buffer *detail);
/* Appends the `detail` text for a cluster-wide limit that was reached. `field` comes from the outcome, and names the
 * limit. Returns false, and appends nothing, if it names no cluster-wide limit. */
bool refusal_write_cluster_limit(const char *field, struct buffer *detail);

/* ---- plain_text.c ---- */

void render_text_grant(const struct outcome *outcome, unsigned status, struct api_answer *answer);
void render_text_refusal(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer);

#endif
