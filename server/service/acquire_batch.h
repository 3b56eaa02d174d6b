/* acquire_batch: handles POST /acquisitions, which contains several acquires, called items.
 *
 * Each item gets its own request object and passes through the same code as a single acquire, so it is authorized,
 * counted, logged and rendered in the same way. The items share the batch's HTTP exchange, but don't respond on it:
 * their response bodies are collected here, and are sent together when the last item has ended. Items start in the
 * client's order, in portions (portion.h).
 *
 * An item that could not be parsed only gets its error as its result. */
#ifndef BATON_SERVICE_ACQUIRE_BATCH_H
#define BATON_SERVICE_ACQUIRE_BATCH_H

#include "service/request.h"

void request_acquire_batch(struct request *request);

/* The following functions take an item, that is, a request whose `batch` is set. */
void acquire_batch_keep_result(struct request *item, struct slice body);
/* Records that the item has ended without an outcome. Items that have not started yet are then refused. */
void acquire_batch_note_failure(const struct request *item, enum operation_status status);
/* Ends the item. After the last item, this sends the batch's response and frees the batch, including `item`. */
void acquire_batch_end_item(struct request *item);
/* Like request_is_stale, but checks only once for each batch and reuses the result, because the check makes system
 * calls after a stall of the event loop. */
bool acquire_batch_is_stale(const struct request *item);
/* True once the results so far exceed LIMIT_BATCH_RESPONSE_BYTES. */
bool acquire_batch_is_large(const struct request *item);

#endif
