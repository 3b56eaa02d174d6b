/* json: a small JSON writer, and helpers that start a response. The writer appends directly to the response body,
 * because building a jansson tree for a page of a thousand locks would stall the event loop. Requests are parsed with
 * jansson (load.c). */
#ifndef BATON_API_JSON_H
#define BATON_API_JSON_H

#include "api/api.h"

/* A writer appends compact JSON to `text`. Each json_put_* function writes one field of an object or, if the key is
 * NULL, one item of an array or the outermost value. Commas are added automatically. Keys are not escaped, so they must
 * contain nothing that needs escaping. */
struct json_writer {
    struct buffer *text;
    bool follows; /* the next value needs a comma before it */
};

void json_begin(struct json_writer *json, const char *key, char bracket); /* `bracket` is '{' or '[' */
void json_end(struct json_writer *json, char bracket);                    /* `bracket` is '}' or ']' */
/* Writes a JSON string. `text` may contain any bytes: invalid UTF-8 is replaced with U+FFFD. */
void json_put_text(struct json_writer *json, const char *key, struct slice text);
void json_put_text_or_null(struct json_writer *json, const char *key, struct slice text); /* null if `text` is absent */
void json_put_word(struct json_writer *json, const char *key, const char *word);
void json_put_number(struct json_writer *json, const char *key, uint64_t number);
void json_put_number_or_null(struct json_writer *json, const char *key, bool has_number, uint64_t number);
void json_put_signed(struct json_writer *json, const char *key, int32_t number);
void json_put_instant_or_null(struct json_writer *json, const char *key, bool has_instant, int64_t wall_ms);
void json_put_instant(struct json_writer *json, const char *key, int64_t wall_ms);
void json_put_flag(struct json_writer *json, const char *key, bool flag);
void json_put_flag_if_set(struct json_writer *json, const char *key, bool flag); /* writes nothing for false */
void json_put_null(struct json_writer *json, const char *key);
/* Writes `value`, which must already be JSON, unchanged. */
void json_put_raw(struct json_writer *json, const char *key, struct slice value);

/* Whether `text` is UTF-8 without NUL, as the strings in a request's body must be. */
bool json_text_is_valid(struct slice text);

/* ---- responses ---- */

/* Sets the status and the content type, and opens the body's JSON object, which answer_end closes. */
struct json_writer answer_begin(struct api_answer *answer, unsigned status);
void answer_end(struct json_writer *json);
/* Renders a whole response of one line of plain text, and adds the newline. */
void answer_line(struct api_answer *answer, unsigned status, const char *format, ...) PRINTF_LIKE(3, 4);
/* Starts an error response (a "problem" of RFC 9457), and writes the fields that all of them have. `row` is from the
 * table in code.c. For a request of the FleetLock reboot protocol, uses that protocol's error format instead. */
struct json_writer problem_begin(struct api_answer *answer, const struct api_code_row *row, const char *detail);
/* Writes only the fields that all error responses have, for an error that is nested in another response. */
void problem_put_fields(struct json_writer *json, const struct api_code_row *row, const char *detail);

/* Renders an error response into `answer` and returns false, so that a parser can `return refuse(…)`. `field` names the
 * offending input, and may be any bytes that the client sent; plain-text and FleetLock responses omit it. `detail` is
 * the format of a whole sentence. */
bool refuse(struct api_answer *answer, enum api_code code, struct slice field, const char *detail, ...)
    PRINTF_LIKE(4, 5);

const struct api_code_row *code_row(enum api_code code);
const struct api_code_row *code_row_named(const char *code); /* aborts if the code is unknown */

#endif
