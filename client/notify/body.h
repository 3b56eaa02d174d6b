/* body: builds the request body in the format of each chat service, and recognizes the service by its webhook URL.
 * Pure. */
#ifndef BATON_NOTIFY_BODY_H
#define BATON_NOTIFY_BODY_H

#include <jansson.h>

enum body_format {
    BODY_MAIL, /* the standard input of --command; can't be chosen with --format */
    BODY_SLACK,
    BODY_DISCORD,
    BODY_TEAMS,
    BODY_GOOGLE_CHAT,
    BODY_TEXT,
    /* For a Logic Apps or Power Automate flow; can't be chosen with --format. The body has the fields of both
     * BODY_TEAMS and BODY_SLACK, because the flow's URL doesn't show which of them the flow reads. The larger body does
     * no harm: Teams limits the size of the card that the flow posts, not that of the request. */
    BODY_WORKFLOW,
    BODY_FORMATS,
};

/* Parses a value of --format. Returns false if the name is unknown. */
bool body_format_parse(const char *name, enum body_format *format);

/* Chooses the format for a webhook URL: BODY_SLACK, unless the URL belongs to a service that needs another format. */
enum body_format body_format_of_url(const char *url);

/* Whether a response's Retry-After header is in milliseconds instead of seconds. `response` is the response's body.
 * Discord uses milliseconds before version 8 of its API, and for URLs without a version. The proxy in front of that API
 * uses seconds, so the body must show that the API itself responded. */
bool body_retry_after_is_ms(const char *url, enum body_format format, const char *response);

/* The maximum length of a message's text in this format, in bytes. */
size_t body_text_limit(enum body_format format);

const char *body_content_type(enum body_format format);

/* Returns the malloc'd request body for `text`. `format` must not be BODY_WORKFLOW. The message reports `total`
 * changes, such as a job's failure or recovery. `changes` is a JSON array that lists these changes, or only the first
 * few, and is consumed. Only BODY_SLACK uses the array, so it may otherwise be NULL. */
char *body_render(enum body_format format, const char *text, json_t *changes, size_t total);

/* Merges two JSON objects, given as malloc'd text, and frees both. Returns the result as malloc'd text. */
char *body_merge(char *first, char *second);

#endif
