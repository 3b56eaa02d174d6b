/* rounds: renders the response of GET /schedules/{schedule_id}/rounds, and a job's round for GET /status. */
#ifndef BATON_API_STATUS_ROUNDS_H
#define BATON_API_STATUS_ROUNDS_H

#include "api/api.h"
#include "core/rounds.h"

extern const char *const round_result_names[ROUND_RESULTS];

struct json_writer;
/* Writes the field `progress`, which says what the host is doing or waiting for in its turn, such as "waits for stage
 * 2". Writes nothing if the turn's step is TURN_PLAIN. */
void render_turn_progress(struct json_writer *json, const struct round_note *note);
/* render_round writes a round as an object, and render_round_text as a one-line summary. Both write null if the round
 * has no hosts, which means that there is no such round. */
void render_round(struct json_writer *json, const char *key, const struct round *round);
void render_round_text(struct json_writer *json, const char *key, const struct round *round);

/* The list of rounds is rendered over several iterations of the event loop. Call api_render_rounds_begin first. For
 * each round, call api_render_rounds_host for each of its hosts, and then api_render_rounds_item. Finish with
 * api_render_rounds_end. */
void api_render_rounds_begin(struct api_answer *answer);
void api_render_rounds_host(const struct round *round, struct slice host, const struct firing_view *firing,
                            struct api_answer *answer);
void api_render_rounds_item(const struct round *round, struct api_answer *answer);
void api_render_rounds_end(bool has_more, struct api_answer *answer);

#endif
