/* plain_text: renders the response to a request that was sent as a form. It is one line of text, for a shell script to
 * read or for a person to find in cron's mail.
 *
 * Some error messages in refusal.c refer to fields of the JSON request or of the JSON error response, such as
 * minimum_ms. This file has its own versions of those messages, which use the form's field names and include the
 * numbers. */
#include "api/render.h"
#include "base/limits.h"
#include "core/model/instant.h"
#include "core/model/released_outcome.h"
#include "shared/time/duration.h"

enum { STATUS_CONFLICT = 409 };

/* Formats a duration, rounded up to whole seconds so that the value shown is never too short. */
#define SECONDS_TEXT(ms) DURATION_TEXT(((ms) + 999) / 1000 * 1000)

/* Writes why the acquire was refused and, for some refusals, when the client can try again. */
static void write_skip(const struct api_request *request, const struct outcome *outcome, struct buffer *line)
{
    int64_t next_s = outcome->notes.next_s;
    api_render_skipped(request->schedule_id, outcome, line);
    if (outcome->code == OUTCOME_OUTSIDE_WINDOW && next_s > 0 && next_s < FIRING_NEVER_S) {
        char next[INSTANT_TEXT_BYTES];
        instant_render(next_s, next);
        buffer_printf(line, "; the next firing is at %s", next);
    } else if (outcome_is_delay(outcome->code)) {
        buffer_printf(line, "; try again in %s", SECONDS_TEXT(outcome->remaining_ms));
    } else if (outcome->code == OUTCOME_FROZEN && outcome->has_freeze) {
        buffer_printf(line, " for another %s", SECONDS_TEXT(outcome->freeze.remaining_ms));
    }
}

static void write_ttl_refusal(const struct outcome *outcome, struct buffer *line)
{
    if (outcome->minimum_ms > outcome->maximum_ms) {
        buffer_printf(line,
                      "No TTL is possible: the estimate and the safety margin need %s, and the job allows %s. Send a "
                      "smaller estimate.",
                      DURATION_TEXT(outcome->minimum_ms), DURATION_TEXT(outcome->maximum_ms));
    } else if (outcome->code == OUTCOME_TTL_TOO_SHORT) {
        buffer_printf(line, "The TTL must cover the job's estimate and a safety margin of %s. Send ttl=%s or more.",
                      DURATION_TEXT(outcome->margin_ms), SECONDS_TEXT(outcome->minimum_ms));
    } else {
        buffer_printf(line, "The TTL is longer than the job allows. Send ttl=%s or less.",
                      DURATION_TEXT(outcome->maximum_ms));
    }
}

static void write_refusal(const struct api_request *request, const struct outcome *outcome, unsigned status,
                          struct buffer *line)
{
    if (request->route == API_ACQUIRE && status == STATUS_CONFLICT) {
        write_skip(request, outcome, line);
    } else if (outcome->code == OUTCOME_TTL_TOO_SHORT || outcome->code == OUTCOME_TTL_TOO_LONG) {
        write_ttl_refusal(outcome, line);
    } else if (outcome->code == OUTCOME_INVALID_FIELD && slice_equal(slice_of(outcome->field), slice_of("ttl_ms"))) {
        buffer_printf(line, "The job has no estimate to derive a TTL from. Send ttl or estimate. Example: ttl=1h");
    } else if (outcome->code == OUTCOME_NO_TIMETABLE && !request->timetable.is_given) {
        buffer_printf(line, "The job has no timetable, so it has no firings. Add cron='0 3 * * *' or every=15m.");
    } else {
        refusal_write_detail(request, outcome, line);
    }
}

void render_text_refusal(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer)
{
    unsigned status = code_row_named(released_code_name(outcome->code))->status;
    struct buffer line;
    buffer_init(&line);
    write_refusal(request, outcome, status, &line);
    answer_line(answer, status, "%.*s", SLICE_PRINT(buffer_slice(&line)));
    buffer_close(&line);
}

void render_text_grant(const struct outcome *outcome, unsigned status, struct api_answer *answer)
{
    CHECK(outcome->has_grant);
    answer_line(answer, status, "%llu", (unsigned long long)outcome->grant.token);
}
