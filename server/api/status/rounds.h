/* rounds: the response of GET /schedules/{schedule_id}/rounds, and a round as GET /status shows it. */
#ifndef BATON_API_STATUS_ROUNDS_H
#define BATON_API_STATUS_ROUNDS_H

#include "api/api.h"
#include "core/rounds.h"

extern const char *const round_result_names[ROUND_RESULTS];

struct json_writer;
void render_turn_progress(struct json_writer *json, const struct round_note *note); /* if there is any */
/* Both put null if there is no such round. */
void render_round(struct json_writer *json, const char *key, const struct round *round);
void render_round_text(struct json_writer *json, const char *key, const struct round *round);

/* The list is rendered over several iterations of the loop: the hosts of a round, and then the round itself. */
void api_render_rounds_begin(struct api_answer *answer);
void api_render_rounds_host(const struct round *round, struct slice host, const struct firing_view *firing,
                            struct api_answer *answer);
void api_render_rounds_item(const struct round *round, struct api_answer *answer);
void api_render_rounds_end(bool has_more, struct api_answer *answer);

#endif
