/* acquisitions: parses the items of POST /acquisitions, a batch of acquires, and renders its response. A valid item
 * becomes the same request as a single acquire would. An invalid item gets its own error, and doesn't fail the
 * batch. */
#include "api/field.h"
#include "api/json.h"

static bool parse_item(const struct given *given, json_t *object, struct api_request *request,
                       struct api_answer *problem)
{
    if (!json_is_object(object)) {
        return refuse(problem, API_INVALID_FIELD, slice_of(given->row->name),
                      "Each item of %s must be an object with schedule_id and idempotency_key.", given->row->name);
    }
    const struct given item = {.arena = given->arena, .request = request, .answer = problem};
    if (!take_object_fields(acquisition_fields(), object, item)) {
        return false;
    }
    request->schedule_id = request->command.acquire.schedule_id;
    return complete_command(request, problem);
}

/* Parses one item of the batch. If the item is invalid, its error body is stored in `item->problem`, to be returned as
 * the item's result. Returns false only if that error body doesn't fit into the arena. */
static bool take_item(const struct given *given, json_t *object, struct api_acquisition *item)
{
    *item = (struct api_acquisition){.request = {.route = API_ACQUIRE, .command.kind = COMMAND_ACQUIRE}};
    struct api_answer problem;
    api_answer_init(&problem);
    bool is_valid = parse_item(given, object, &item->request, &problem);
    if (!is_valid) {
        item->problem = arena_copy(given->arena, buffer_slice(&problem.body));
    }
    api_answer_close(&problem);
    return is_valid || slice_is_present(item->problem);
}

bool take_acquisitions(const struct given *given)
{
    size_t n = json_array_size(given->value); /* 0 unless the value is an array */
    if (n < given->row->min || n > given->row->max) {
        return refuse_value(given, "be an array of %llu to %llu acquires", (unsigned long long)given->row->min,
                            (unsigned long long)given->row->max);
    }
    struct api_acquisition *items = arena_alloc(given->arena, n * sizeof *items);
    bool fits = items != nullptr;
    for (size_t i = 0; fits && i < n; i++) {
        fits = take_item(given, json_array_get(given->value, i), &items[i]);
    }
    given->request->acquisitions = items;
    given->request->n_acquisitions = n;
    return fits || refuse_named_field(given, API_INVALID_FIELD, given->row->name,
                                      "The body has too much content: send a smaller request.");
}

void api_render_acquisitions(const struct slice *results, size_t n, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "results", '[');
    for (size_t i = 0; i < n; i++) {
        json_put_raw(&json, nullptr, results[i]);
    }
    json_end(&json, ']');
    answer_end(&json);
}
