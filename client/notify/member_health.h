/* member_health: reads GET /health of each member whose health is missing from GET /status, as after a lost
 * connection. */
#ifndef BATON_NOTIFY_MEMBER_HEALTH_H
#define BATON_NOTIFY_MEMBER_HEALTH_H

#include "notify/reader.h"

/* Adds the problems of those members to `reader->problems`. `page` is the first page of GET /status, and `cluster` the
 * response to GET /cluster. */
void member_health_read(struct reader *reader, const json_t *page, const json_t *cluster);

#endif
