/* bulk: reports many similar lock ids as one subject (observation.h). Pure.
 *
 * A program that takes a new lock id for each request can leave hundreds of thousands of them failing. One subject for
 * each would exhaust the notifier's memory and its stored record, and would crowd other jobs out of a message. So the
 * ids are counted by pattern while the pages of GET /status are read, and the ids of a frequent pattern are replaced by
 * a summary. A pattern is an id with `*` for each number or random word: order-* for order-17.
 *
 * Ids without a frequent pattern are counted by kind. An id's kind consists of the reason of its last problem, whether
 * the id contains a number or random word, and whether it is broken now after an earlier success.
 *
 * A job is never summarized if it has a timetable, an agent or an acknowledgement, or if the notifier already tracks it
 * as an episode in its record (record.h). */
#ifndef BATON_NOTIFY_BULK_H
#define BATON_NOTIFY_BULK_H

#include "notify/record.h"

enum {
    BULK_PATTERN_IDS = 100, /* if more ids than this share a pattern, they are summarized */
    BULK_KIND_IDS = 2000,   /* if more ids than this share a kind but no frequent pattern, they are summarized as `*` */
};

struct bulk;

/* Begins to collect the jobs of one observation. `observation` and `record` must outlive the result. */
struct bulk *bulk_open(struct observation *observation, const struct record *record);

/* Adds each job on a page of GET /status to the observation or to a summary. Appends the page's problems to `problems`,
 * except those of summarized jobs. Pass NULL as `problems` for the list of changed jobs, which is read after the list
 * of broken jobs and repeats some of them. */
void bulk_add_page(struct bulk *bulk, const json_t *page, json_t *problems);

/* Adds the summaries to the observation, and removes the jobs that they cover from the observation and from `problems`.
 * Frees `bulk`. */
void bulk_finish(struct bulk *bulk, json_t *problems);

#endif
