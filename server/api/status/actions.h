/* actions: renders the response of GET /actions, and a job's acknowledgement for GET /status.
 *
 * An action is the record of an admin's operation, such as a pause. */
#ifndef BATON_API_STATUS_ACTIONS_H
#define BATON_API_STATUS_ACTIONS_H

#include "api/api.h"
#include "core/model/permit.h"

void api_render_actions(const struct lock_table *table, const struct api_request *request, const struct permit *permit,
                        struct api_answer *answer);

struct json_writer;
/* Writes the acknowledgement as the field `key`, or nothing if `ack` is NULL. */
void render_ack(struct json_writer *json, const char *key, const struct action_image *ack);

#endif
