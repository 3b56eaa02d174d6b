/* request: the pool of request objects. They are allocated on demand, up to the configured limit, and reused through a
 * free list. */
#include "service/request.h"

#include <stdlib.h>

#include "base/check.h"
#include "service/acquire_batch.h"
#include "service/service_private.h"

struct request *request_take(struct service *service)
{
    struct request *request = service->free;
    if (service->in_use == service->options.requests) {
        return nullptr;
    }
    if (request == nullptr) {
        request = calloc(1, sizeof *request);
        CHECK(request != nullptr);
        request->service = service;
        arena_init(&request->arena, LIMIT_REQUEST_BYTES);
    } else {
        service->free = request->next;
    }
    service->in_use++;
    request->next = nullptr;
    request->key_is_made = false;
    request->gives_back = false;
    request->n_forgotten = 0;
    request->has_portion_done = false;
    request->wait = (struct wait){0};
    request->token = nullptr;
    request->asked_renewals = (struct renew_batch_command){0};
    request->began_ns = loop_mono_ns(service->options.loop);
    return request;
}

void request_release(struct request *request)
{
    if (request->batch != nullptr) {
        acquire_batch_end_item(request);
        return;
    }
    struct service *service = request->service;
    arena_clear(&request->arena);
    buffer_close(&request->renewal_results);
    token_let_go(request->token);
    request->token = nullptr;
    request->exchange = nullptr;
    request->next = service->free;
    service->free = request;
    service->in_use--;
    service->n_give_backs -= request->gives_back;
}

void request_pool_close(struct service *service)
{
    while (service->free != nullptr) {
        struct request *request = service->free;
        service->free = request->next;
        arena_close(&request->arena);
        free(request);
    }
}

void request_queue_add(struct request_queue *queue, struct request *request)
{
    request->next = nullptr;
    if (queue->last == nullptr) {
        queue->first = request;
    } else {
        queue->last->next = request;
    }
    queue->last = request;
}

struct request *request_queue_take(struct request_queue *queue)
{
    struct request *request = queue->first;
    queue->first = request->next;
    if (queue->first == nullptr) {
        queue->last = nullptr;
    }
    request->next = nullptr;
    return request;
}
