/* judge: checks a journal against the six promises.
 *
 * It knows the promises, the documented meaning of the job keys, and the journal. It shares no code with the product, and must not
 * copy the product's rules: a rule that is wrong would then be wrong in both. */
#ifndef BATON_FLEET_JUDGE_H
#define BATON_FLEET_JUDGE_H

#include <stddef.h>
#include <stdint.h>

#include "journal.h"

enum { BREACH_TEXT_BYTES = 512 };

struct breach {
    /* The promise's number and what was broken, such as "2.start-while-absent". */
    const char *rule;
    /* Tags that describe the situation, separated by spaces, such as "rolling agent-stopped". They never excuse a
     * breach. Breaches with the same rule and tags count as one fault. */
    char circumstances[BREACH_TEXT_BYTES];
    int job;         /* NONE: it concerns no single job */
    int machine;     /* NONE: it concerns no single machine */
    int64_t from_ms; /* the journal is printed from `from_ms` to `at_ms` */
    int64_t at_ms;
    char text[BREACH_TEXT_BYTES]; /* one or two sentences for a person */
};

/* Whether runs suffered, or a problem was hidden, or advice would cause either. Any other breach is *explanation*: what
 * the operator reads is wrong or unhelpful. */
bool breach_is_harm(const struct breach *breach);

/* How often some rules had anything to check. The counts show whether the seeds exercise those rules. */
struct judge_counts {
    unsigned followed_advice; /* times that the operator followed "Next:" */
    unsigned judged_advice;   /* those of them that led to green, to a further step or to a breach */
    unsigned night_firings;   /* firings that came due in a pause while no host of their job had an agent */
};

/* Calls `report` once for each breach, however long the breach lasts. */
struct judge_counts judge_journal(const struct journal *journal,
                                  void (*report)(void *context, const struct breach *breach), void *context);

#endif
