/* actions: the response of GET /actions, and an acknowledgement as GET /status shows it. */
#ifndef BATON_API_STATUS_ACTIONS_H
#define BATON_API_STATUS_ACTIONS_H

#include "api/api.h"
#include "core/model/permit.h"

void api_render_actions(const struct lock_table *table, const struct api_request *request, const struct permit *permit,
                        struct api_answer *answer);

struct json_writer;
void render_ack(struct json_writer *json, const char *key, const struct action_image *ack); /* nothing for NULL */

#endif
