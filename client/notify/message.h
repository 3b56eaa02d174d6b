/* message: a digest as text for people, and as JSON for a webhook. Pure.
 *
 * What others wrote is made harmless: it can't mention anybody in a chat, or leave its quote. No line begins
 * with `~` or `.`, and the first one is no mail header and is followed by an empty one. */
#ifndef BATON_NOTIFY_MESSAGE_H
#define BATON_NOTIFY_MESSAGE_H

#include "notify/body.h"
#include "notify/record.h"

enum {
    MESSAGE_CHANGES_BYTES = 200000, /* Mattermost rejects a body of 300,000 */
    MESSAGE_BRIEF_CHANGES_BYTES = 8000,
    MESSAGE_SHORTEST_BYTES = 250,
};

struct message_format {
    const char *dashboard; /* its URL, without a slash at the end */
    enum body_format body;
    unsigned halvings; /* of the size, because the webhook has refused longer messages */
};

/* The longest text in bytes. */
size_t message_text_limit(const struct message_format *format);

struct message {
    char *subject; /* the first line, which has only counts */
    char *body;    /* the text in the receiver's format */
};

/* `observation` has the details of the changes. */
struct message message_of_digest(const struct message_format *format, const struct digest *digest,
                                 const struct observation *observation);

/* About the notifier itself. `state` is for `changes`. */
struct notice {
    const char *state;
    const char *subject;
    const char *text;
};
struct message message_of_notice(const struct message_format *format, const struct notice *notice);

/* What --test sends. */
struct message message_sample(const struct message_format *format);

void message_close(struct message *message);

#endif
