/* messages: what the receiver was told about a job or host, beside what status showed. */
#ifndef BATON_FLEET_JUDGE_MESSAGES_H
#define BATON_FLEET_JUDGE_MESSAGES_H

#include "history.h"

/* A job or a host. The other field is NONE. */
struct subject {
    int job;
    int host;
};

/* What a message said about a job or host, and the period until the next message about it. */
struct word {
    const struct change *change;
    struct span span;
};

struct words {
    struct word *items;
    size_t count;
};

struct words subject_find_words(const struct history *history, struct subject subject);

/* Whether the change says that there is a problem now. */
bool change_is_problem(const struct change *change);

/* The line of a probe about the subject, or NULL. */
const struct finding *subject_find_finding(struct subject subject, const struct probe *probe);

/* Returns when status shows a problem of the subject although the last message about it reported none. */
struct spans subject_find_untold(const struct history *history, struct subject subject);

#endif
