/* body: the request body that each chat service takes, and which service a URL belongs to. Pure. */
#ifndef BATON_NOTIFY_BODY_H
#define BATON_NOTIFY_BODY_H

#include <jansson.h>
#include <stdbool.h>

enum body_format {
    BODY_MAIL, /* the input of --command; no value of --format */
    BODY_SLACK,
    BODY_DISCORD,
    BODY_TEAMS,
    BODY_GOOGLE_CHAT,
    BODY_TEXT,
    /* The fields of BODY_TEAMS and of BODY_SLACK; no value of --format. The URL of a Logic Apps or Power Automate flow doesn't
     * show which of them it reads. Teams limits the size of the card that the flow posts, not that of the request. */
    BODY_WORKFLOW,
    BODY_FORMATS,
};

/* False: --format has no such value. */
bool body_format_parse(const char *name, enum body_format *format);

/* BODY_SLACK unless the URL is of a service that can't show that body. */
enum body_format body_format_of_url(const char *url);

/* Whether the Retry-After of the response with this body is in milliseconds. Discord's is before version 8 of its API, which includes
 * URLs without a version. The proxy in front of that API uses seconds. */
bool body_retry_after_is_ms(const char *url, enum body_format format, const char *response);

/* The longest text in bytes. */
size_t body_text_limit(enum body_format format);

const char *body_content_type(enum body_format format);

/* malloc'd. Consumes `changes`, which only BODY_SLACK has and needs; they are the first of `total`. Not for BODY_WORKFLOW. */
char *body_render(enum body_format format, const char *text, json_t *changes, size_t total);

/* One JSON object with the fields of two, which it frees. malloc'd. */
char *body_merge(char *first, char *second);

#endif
