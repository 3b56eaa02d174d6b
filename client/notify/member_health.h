/* member_health: reads GET /health of the members whose health the service's list lacks, because they are old or not connected. */
#ifndef BATON_NOTIFY_MEMBER_HEALTH_H
#define BATON_NOTIFY_MEMBER_HEALTH_H

#include "notify/reader.h"

/* Adds to the reader's problems. `page` is the first of GET /status, and `cluster` the response to GET /cluster. */
void member_health_read(struct reader *reader, const json_t *page, const json_t *cluster);

#endif
