/* message: a digest as text for people, and as JSON for a webhook. Pure.
 *
 * What others wrote is made harmless: it can't mention anybody in Slack or Mattermost, or leave its quote. No line begins
 * with `~` or `.`, and the first one is no mail header and is followed by an empty one. */
#ifndef BATON_NOTIFY_MESSAGE_H
#define BATON_NOTIFY_MESSAGE_H

#include "notify/record.h"

enum {
    MESSAGE_CHAT_BYTES = 4000, /* what Slack recommends; Mattermost takes more */
    MESSAGE_MAIL_BYTES = 60000,
    MESSAGE_CHANGES_BYTES = 200000, /* Mattermost rejects a body of 300,000 */
    MESSAGE_BRIEF_CHANGES_BYTES = 8000,
};

struct message_format {
    const char *dashboard; /* its URL, without a slash at the end */
    bool is_chat;          /* for a webhook */
    bool is_brief;         /* the webhook has rejected a larger body */
};

struct message {
    char *subject; /* the first line, which has only counts */
    char *body;    /* JSON with `text` and `changes` if is_chat, else the text */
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
