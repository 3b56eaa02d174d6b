/* acquire_batch: runs the acquires, called *items*, of one POST /acquisitions, and collects their results into one
 * response. Items start in portions, each of which starts when the previous one has ended. */
#include "service/acquire_batch.h"

#include <stdlib.h>

#include "base/check.h"
#include "service/authorize.h"
#include "service/portion.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"
#include "service/stale_write.h"

struct acquire_batch {
    struct request *whole;
    size_t n_started;
    size_t n_open; /* started items without a result, plus one while items are being started */
    /* The status with which items are refused when they start. It is OPERATION_APPLIED, meaning no failure, until an
     * item ends without an outcome or the client disconnects. */
    enum operation_status failure;
    bool is_age_checked;
    bool is_stale;
    struct arena bodies;
    struct slice *results;
    struct request items[];
};

static struct acquire_batch *batch_open(struct request *whole)
{
    size_t n = whole->parsed.n_acquisitions;
    struct acquire_batch *batch = calloc(1, sizeof *batch + n * sizeof batch->items[0]);
    CHECK(batch != nullptr);
    batch->whole = whole;
    batch->failure = OPERATION_APPLIED;
    arena_init(&batch->bodies, 0);
    batch->results = arena_alloc(&batch->bodies, n * sizeof *batch->results);
    whole->service->n_batch_items += n;
    return batch;
}

static void batch_respond(struct acquire_batch *batch)
{
    struct request *whole = batch->whole;
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_acquisitions(batch->results, whole->parsed.n_acquisitions, &answer);
    whole->service->n_batch_items -= whole->parsed.n_acquisitions;
    arena_close(&batch->bodies);
    free(batch);
    request_answer(whole, &answer);
}

static void batch_start_item(struct acquire_batch *batch, size_t i, struct portion *portion)
{
    const struct request *whole = batch->whole;
    const struct api_acquisition *acquisition = &whole->parsed.acquisitions[i];
    if (slice_is_present(acquisition->problem)) {
        batch->results[i] = acquisition->problem;
        return;
    }
    struct request *item = &batch->items[i];
    item->batch = batch;
    item->service = whole->service;
    item->exchange = whole->exchange;
    item->token = whole->token; /* no reference of its own: `whole` keeps one until the last item has ended */
    item->parsed = acquisition->request;
    arena_init(&item->arena, LIMIT_REQUEST_BYTES);
    batch->n_open++;
    if (!request_default_holder(item) || !request_check_permit(item)) {
        return;
    }
    if (batch->failure != OPERATION_APPLIED) {
        request_count_unproposed(item, batch->failure);
        request_refuse_status(item, batch->failure);
        return;
    }
    portion_add(portion, item->service, item->parsed.schedule_id);
    if (item->parsed.timetable.is_given || item->parsed.command.acquire.has_constraints) {
        portion_add_declaration(portion);
    }
    request_propose(item);
}

/* Call this when no item is pending. Starts the next portion and returns true. If no item is left to wait for,
 * responds, frees the batch and returns false. */
static bool batch_advance(struct acquire_batch *batch)
{
    size_t n = batch->whole->parsed.n_acquisitions;
    batch->n_open = 1;
    for (struct portion portion = {0}; batch->n_started < n && (!portion_is_full(&portion) || batch->n_open == 1);) {
        batch_start_item(batch, batch->n_started++, &portion);
    }
    if (--batch->n_open > 0) {
        return true;
    }
    batch_respond(batch);
    return false;
}

void request_acquire_batch(struct request *request)
{
    size_t n = request->parsed.n_acquisitions;
    if (request->service->n_batch_items + n > LIMIT_OPERATIONS_QUEUED) {
        request_count_unproposed(request, OPERATION_OVERLOADED);
        request_refuse_status(request, OPERATION_OVERLOADED);
        return;
    }
    if (batch_advance(batch_open(request))) {
        exchange_expect_soon(request->exchange);
    }
}

void acquire_batch_note_failure(const struct request *item, enum operation_status status)
{
    item->batch->failure = status == OPERATION_UNKNOWN ? OPERATION_NO_LEADER : status;
}

void acquire_batch_keep_result(struct request *item, struct slice body)
{
    struct acquire_batch *batch = item->batch;
    batch->results[item - batch->items] = arena_copy(&batch->bodies, body);
}

void acquire_batch_end_item(struct request *item)
{
    arena_close(&item->arena);
    struct acquire_batch *batch = item->batch;
    if (--batch->n_open > 0) {
        return;
    }
    if (batch->n_started < batch->whole->parsed.n_acquisitions && stale_write_is_abandoned(item->exchange)) {
        batch->failure = OPERATION_CANCELLED; /* no client would use further grants */
    }
    (void)batch_advance(batch);
}

bool acquire_batch_is_stale(const struct request *item)
{
    struct acquire_batch *batch = item->batch;
    if (!batch->is_age_checked) {
        batch->is_age_checked = true;
        batch->is_stale = request_is_stale(item);
    }
    return batch->is_stale;
}

bool acquire_batch_is_large(const struct request *item)
{
    return item->batch->bodies.used > LIMIT_BATCH_RESPONSE_BYTES;
}
