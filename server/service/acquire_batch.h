/* acquire_batch: POST /acquisitions.
 *
 * Each item runs as a request of its own through the code of the single route, so it is authorized, counted, logged and
 * rendered alike. Items share the exchange of the batch but never answer it: their response bodies are collected here, and the
 * last item to end sends them all. Items start in order, in portions (portion.h). */
#ifndef BATON_SERVICE_ACQUIRE_BATCH_H
#define BATON_SERVICE_ACQUIRE_BATCH_H

#include "service/request.h"

void request_acquire_batch(struct request *request);

/* These take an item: a request whose `batch` is set. */
void acquire_batch_keep_result(struct request *item, struct slice body);
void acquire_batch_note_failure(const struct request *item, enum operation_status status); /* it has no outcome */
void acquire_batch_end_item(struct request *item);                                         /* may free the batch */
/* request_is_stale, asked only for the first item: after a stall it costs system calls. */
bool acquire_batch_is_stale(const struct request *item);
/* True once the results so far exceed LIMIT_BATCH_RESPONSE_BYTES. */
bool acquire_batch_is_large(const struct request *item);

#endif
