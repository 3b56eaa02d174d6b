/* message: renders a digest, which is the list of changes that a receiver is due (record.h), as text for people and as
 * JSON for a webhook. Pure.
 *
 * Untrusted text, such as a job's output, is escaped: it can't mention anybody in a chat, or break out of its quote.
 * For the sake of mail programs, no line begins with `~` or `.`, and the first line doesn't look like a mail header and
 * is followed by an empty line. */
#ifndef BATON_NOTIFY_MESSAGE_H
#define BATON_NOTIFY_MESSAGE_H

#include "notify/body.h"
#include "notify/record.h"

enum {
    /* The size limit of the JSON array `changes`. Mattermost rejects a request body of 300,000 bytes. */
    MESSAGE_CHANGES_BYTES = 200000,
    MESSAGE_BRIEF_CHANGES_BYTES = 8000,
    MESSAGE_SHORTEST_BYTES = 250,
};

struct message_format {
    const char *dashboard; /* the dashboard's URL, without a trailing slash */
    enum body_format body;
    unsigned halvings; /* how often to halve the size limit, because the webhook has refused longer messages */
};

/* The maximum length of a message's text in bytes, after the halvings. It is at least MESSAGE_SHORTEST_BYTES. */
size_t message_text_limit(const struct message_format *format);

struct message {
    char *subject; /* the first line; it has only counts or fixed words, never untrusted text */
    char *body;    /* the text in the receiver's format */
};

/* Builds the message for a digest, and takes the details of its changes from `observation`. */
struct message message_of_digest(const struct message_format *format, const struct digest *digest,
                                 const struct observation *observation);

/* A message about the notifier itself, such as its loss of contact with the service. `state` goes into the message's
 * single entry in the JSON array `changes`. */
struct notice {
    const char *state;
    const char *subject;
    const char *text;
};
struct message message_of_notice(const struct message_format *format, const struct notice *notice);

/* Builds the sample message that --test sends. */
struct message message_sample(const struct message_format *format);

void message_close(struct message *message);

#endif
