/* bulk: reports many similar lock ids as one subject. Pure.
 *
 * A program that takes a new lock id for each request can leave hundreds of thousands of them failing. One subject for each would
 * exhaust the notifier's memory and its stored record, and would crowd other jobs out of a message. So the ids are counted by pattern
 * while their pages are read, and those of a frequent pattern are replaced by a summary. A pattern is an id with `*` for each
 * number or random word: order-* for order-17. Ids that follow no pattern are counted by kind, which is the reason of their
 * last problem, whether they contain a number, and whether they used to succeed.
 *
 * A job with a timetable or an agent is never summarized, nor is one that the record has. */
#ifndef BATON_NOTIFY_BULK_H
#define BATON_NOTIFY_BULK_H

#include "notify/record.h"

enum {
    BULK_PATTERN_IDS = 100, /* more ids with one pattern are summarized */
    BULK_KIND_IDS = 2000,   /* more ids of one kind are summarized as `*`, if their patterns are rare */
};

struct bulk;

/* For one observation, which must outlive the result, like `record`. */
struct bulk *bulk_open(struct observation *observation, const struct record *record);

/* Adds the jobs of a page of GET /status to the observation or to a summary. `problems` gets the page's problems that are still
 * needed. It is NULL for the list of changed jobs, which is read second and repeats broken ones. */
void bulk_add_page(struct bulk *bulk, const json_t *page, json_t *problems);

/* Adds the summaries to the observation, and takes the jobs that they cover out of it and out of `problems`. Frees `bulk`. */
void bulk_finish(struct bulk *bulk, json_t *problems);

#endif
