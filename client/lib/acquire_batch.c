#include "lib/acquire_batch.h"

#include <stdio.h>

#include "lib/acquire_body.h"
#include "lib/client.h"
#include "lib/result.h"

/* Builds the body of POST /acquisitions. Returns NULL if out of memory. */
static json_t *batch_render(struct acquire_item *const *items, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *entry = json_pack("{s:s, s:s}", "schedule_id", items[i]->schedule, "idempotency_key", items[i]->key);
        if (json_array_append_new(list, entry) != 0 || json_object_update(entry, items[i]->body) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return json_pack("{s:o}", "locks", list);
}

static void batch_drop_stages(json_t *body)
{
    json_t *list = json_object_get(body, "locks");
    for (size_t i = 0; i < json_array_size(list); i++) {
        acquire_body_drop_stage(json_array_get(list, i));
    }
}

/* Fills `reply` from one entry of the batch's `results`; an entry without `status` is a grant. As in response_judge for
 * a single acquire, a 5xx other than 507 leaves the request undecided, and becomes BATON_UNAVAILABLE. */
static void take_result(struct acquire_reply *reply, json_t *response)
{
    uint64_t status = 0;
    *reply = (struct acquire_reply){.response = json_incref(response), .result = {.http_status = 201}};
    if (!json_is_object(response)) {
        (void)result_set(&reply->result, BATON_UNAVAILABLE, "the response has no result for this lock");
    } else if (result_number(response, "status", &status)) {
        (void)result_set_problem(&reply->result, (int)status, response);
        reply->result.status = status / 100 == 4 || status == 507 ? reply->result.status : BATON_UNAVAILABLE;
    }
}

static void note_call(struct acquire_item *item, const struct baton *client, const struct baton_call *call)
{
    item->sent_ns = call->first_sent_ns;
    (void)snprintf(item->endpoint, sizeof item->endpoint, "%s", client->endpoints[client->current].address);
}

void acquire_batch_send(struct baton *client, struct acquire_item *const *items, size_t count)
{
    struct baton_result result;
    json_t *response = NULL;
    json_t *body = batch_render(items, count);
    struct baton_call call = {.method = "POST",
                              .path = "/acquisitions",
                              .body = body,
                              .repeat_until_ns = UINT64_MAX,
                              .may_repeat = true,
                              .edit_after_loss = batch_drop_stages};
    for (size_t i = 0; i < count; i++) {
        call.repeat_until_ns =
            items[i]->repeat_until_ns < call.repeat_until_ns ? items[i]->repeat_until_ns : call.repeat_until_ns;
    }
    enum baton_status status = body != NULL ? baton_call(client, &call, &response, &result)
                                            : result_set(&result, BATON_INVALID, "no memory for the request");
    for (size_t i = 0; i < count; i++) {
        note_call(items[i], client, &call);
        if (status == BATON_OK) {
            take_result(&items[i]->reply, json_array_get(json_object_get(response, "results"), i));
        } else {
            items[i]->reply = (struct acquire_reply){.result = result};
        }
    }
    json_decref(response);
    json_decref(body);
}

void acquire_item_send(struct baton *client, struct acquire_item *item)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/locks/%s", item->schedule);
    struct baton_call call = {
        .path = path, .idempotency_key = item->key, .wait_ms = item->wait_ms, .repeat_until_ns = item->repeat_until_ns};
    (void)acquire_send(client, item->body, &call, &item->reply.response, &item->reply.result);
    note_call(item, client, &call);
}
