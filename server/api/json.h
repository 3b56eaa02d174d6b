/* json: a small JSON writer, and helpers that start a response. The writer appends directly to the response body,
 * because building a jansson tree for a page of a thousand locks would stall the event loop. Requests are parsed with
 * jansson (load.c). */
#ifndef BATON_API_JSON_H
#define BATON_API_JSON_H

#include "api/api.h"

/* Compact JSON at the end of `text`. Every function writes one field of an object, or with the key NULL one item of an
 * array or the outermost value; commas come by themselves. Keys are literals that need no escape. */
struct json_writer {
    struct buffer *text;
    bool follows; /* a value stands before the next one */
};

void json_begin(struct json_writer *json, const char *key, char bracket); /* '{' or '[' */
void json_end(struct json_writer *json, char bracket);                    /* '}' or ']' */
/* Any bytes: each that isn't UTF-8 is shown as U+FFFD. */
void json_put_text(struct json_writer *json, const char *key, struct slice text);
void json_put_text_or_null(struct json_writer *json, const char *key,
                           struct slice text); /* null for the absent slice */
void json_put_word(struct json_writer *json, const char *key, const char *word);
void json_put_number(struct json_writer *json, const char *key, uint64_t number);
void json_put_number_or_null(struct json_writer *json, const char *key, bool has_number, uint64_t number);
void json_put_signed(struct json_writer *json, const char *key, int32_t number);
void json_put_instant_or_null(struct json_writer *json, const char *key, bool has_instant, int64_t wall_ms);
void json_put_instant(struct json_writer *json, const char *key, int64_t wall_ms);
void json_put_flag(struct json_writer *json, const char *key, bool flag);
void json_put_flag_if_set(struct json_writer *json, const char *key, bool flag); /* nothing for false */
void json_put_null(struct json_writer *json, const char *key);
/* What is JSON already. */
void json_put_raw(struct json_writer *json, const char *key, struct slice value);

/* True for UTF-8 without NUL, which is what a string of a body may hold. */
bool json_text_is_valid(struct slice text);

/* ---- answers ---- */

/* Begins an answer: status, type, and the object that is its body, which answer_end closes. */
struct json_writer answer_begin(struct api_answer *answer, unsigned status);
void answer_end(struct json_writer *json);
/* A whole answer of one line of plain text; the newline is added. */
void answer_line(struct api_answer *answer, unsigned status, const char *format, ...) PRINTF_LIKE(3, 4);
/* Begins a problem (RFC 9457), with the fields that all problems have. `row` is of the table. */
struct json_writer problem_begin(struct api_answer *answer, const struct api_code_row *row, const char *detail);
/* These fields alone, for a problem inside of an answer. */
void problem_put_fields(struct json_writer *json, const struct api_code_row *row, const char *detail);

/* Refused: fills `answer` and returns false, so that a parser can `return refuse(…)`. `field` names the place; it may
 * come from the client and be any bytes. The detail is a sentence. */
bool refuse(struct api_answer *answer, enum api_code code, struct slice field, const char *detail, ...)
    PRINTF_LIKE(4, 5);

const struct api_code_row *code_row(enum api_code code);
const struct api_code_row *code_row_named(const char *code); /* aborts when there is none */

#endif
