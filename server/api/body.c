/* body: turns a request's body into its command, the form in which the lock table takes a request.
 *
 * body_parse passes a form to form.c. It parses any other body as JSON (load.c), and stores each field as the route's
 * table in fields.c prescribes. For both formats, complete_command then checks the rules that involve several fields. A
 * batch of renewals skips these steps if the faster renewals_scan can parse it. */
#include <stdlib.h>
#include <string.h>

#include "api/field.h"
#include "api/json.h"
#include "api/text/suggest.h"
#include "api/text/urlencoded.h"
#include "base/limits.h"

const struct field_row *field_find(const struct field_list *fields, const char *name)
{
    for (size_t i = 0; i < fields->n; i++) {
        if (strcmp(fields->rows[i].name, name) == 0) {
            return &fields->rows[i];
        }
    }
    return nullptr;
}

static bool refuse_unknown(const struct field_list *fields, const char *name, const struct given *given)
{
    const char **known = calloc(fields->n + 1, sizeof *known);
    CHECK(known != nullptr);
    for (size_t i = 0; i < fields->n; i++) {
        known[i] = fields->rows[i].name;
    }
    char suggestion[SUGGEST_BYTES];
    suggest_name(slice_of(name), known, fields->n, suggestion);
    free(known);
    return refuse_named_field(given, API_UNKNOWN_FIELD, name, "The field is unknown. %s", suggestion);
}

static bool is_given(const struct field_row *row, const json_t *value)
{
    return value != nullptr && (row->required || !json_is_null(value));
}

/* Gives each omitted field its default, or rejects the request if the field is required. */
static bool fill_gaps(const struct field_list *fields, const json_t *object, const struct given *given)
{
    for (size_t i = 0; i < fields->n; i++) {
        const struct field_row *row = &fields->rows[i];
        if (is_given(row, json_object_get(object, row->name))) {
            continue;
        }
        if (row->required) {
            return refuse_named_field(given, API_INVALID_FIELD, row->name, "The required field %s is missing.",
                                      row->name);
        }
        if (row->otherwise != 0) {
            request_set_number(given->request, row, row->otherwise);
        }
    }
    return true;
}

bool take_object_fields(const struct field_list *fields, json_t *object, struct given given)
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        given.row = field_find(fields, name);
        given.value = value;
        if (given.row == nullptr) {
            return refuse_unknown(fields, name, &given);
        }
        if (is_given(given.row, value) && !take_value(&given)) {
            return false;
        }
    }
    return fill_gaps(fields, object, &given);
}

/* Rejects a policy under which no TTL could be granted, because the job's estimated duration plus the safety margin
 * exceeds max_ttl_ms. Each field has already been checked against its own bounds. */
static bool check_policy(const struct policy *policy, struct api_answer *answer)
{
    uint64_t least_ms = policy->estimate_ms + policy->margin_ms;
    return least_ms <= policy->max_ttl_ms ||
           refuse(answer, API_INVALID_FIELD, slice_of("max_ttl_ms"),
                  "No TTL could be granted: estimated_duration_ms and safety_margin_ms (default %u) require at least "
                  "%llu ms, and max_ttl_ms allows %llu ms. Raise max_ttl_ms (to %llu at most), or lower the other two.",
                  LIMIT_DEFAULT_MARGIN_MS, (unsigned long long)least_ms, (unsigned long long)policy->max_ttl_ms,
                  LIMIT_TTL_MS);
}

static bool check_notifier(const struct put_notifier_command *notifier, struct api_answer *answer)
{
    return (notifier->token != 0) == slice_is_present(notifier->state) ||
           refuse(answer, API_INVALID_FIELD, slice_of(notifier->token != 0 ? "state" : "token"),
                  "Send token and state to store a state, or neither to register the notifier.");
}

bool api_set_holder(struct api_request *request, struct slice holder, struct api_answer *answer)
{
    struct acquire_command *acquire = &request->command.acquire;
    if (!slice_is_present(holder)) {
        return refuse(answer, API_INVALID_FIELD, slice_of("holder"),
                      "The client's address is unknown, so it can't name the holder. Send the field holder.");
    }
    acquire->holder = holder;
    return check_constraints(&acquire->constraints, acquire->schedule_id, holder, answer);
}

/* With release=no, a client announces that it will let its lock expire. Rejects that together with options that need
 * the holder to release the lock. The state machine checks the cases that depend on stored state: whether the job's
 * policy or timetable allows several attempts, and whether the job is rolling. */
static bool check_planned_expiry(const struct api_request *request, struct api_answer *answer)
{
    const struct acquire_command *acquire = &request->command.acquire;
    const char *obstacle = nullptr;
    if (acquire->has_constraints) {
        obstacle = "constraints, which depend on the job's result";
    } else if (acquire->is_provisional) {
        obstacle = "provisional, which needs a holder that confirms and releases its lock";
    } else if (request->timetable.is_given && request->timetable.declaration.definition.max_attempts > 1) {
        obstacle = "several attempts, because only a reported failure is retried";
    }
    return obstacle == nullptr || refuse(answer, API_INVALID_FIELD, slice_of("release"),
                                         "The field release can't be off with %s. Leave out one of the two.", obstacle);
}

static bool complete_acquire(struct api_request *request, struct api_answer *answer)
{
    struct acquire_command *acquire = &request->command.acquire;
    if (acquire->decline != FIRING_REASON_NONE) {
        request->wait_ms = 0;
        acquire->is_standby = false;
    } else if (slice_is_present(acquire->decline_message)) {
        return refuse(answer, API_INVALID_FIELD, slice_of("message"),
                      "The field message requires decline. To describe a lock, send metadata.");
    }
    if (acquire->has_stage && acquire->constraints.staging != STAGING_REPORTED) {
        return refuse(answer, API_INVALID_FIELD, slice_of("stage"),
                      "The field stage requires constraints with \"stage\": \"reported\". Send a stage that never "
                      "changes as constraints.stage.");
    }
    if (request->timetable.is_given && !slice_is_present(acquire->occurrence)) {
        acquire->wants_firing = true;
    }
    acquire->lets_expire = request->has_release && !request->release;
    if (acquire->lets_expire && !check_planned_expiry(request, answer)) {
        return false;
    }
    request->wants_notes |= acquire->has_constraints;
    return !slice_is_present(acquire->holder) || api_set_holder(request, acquire->holder, answer);
}

static bool check_renewal(const struct renew_command *renewal, struct api_answer *answer)
{
    const struct reboot_request *reboot = &renewal->reboot;
    bool has_any = reboot->sequence != 0 || reboot->ttl_ms != 0 || slice_is_present(reboot->inhibitor);
    if (has_any && (reboot->sequence == 0 || reboot->ttl_ms == 0)) {
        return refuse(answer, API_INVALID_FIELD, slice_of("sequence"),
                      "Send sequence and reboot_ttl_ms together. The field inhibitor requires both.");
    }
    return reboot->sequence == 0 || renewal->phase == PHASE_REBOOTING ||
           refuse(answer, API_INVALID_FIELD, slice_of("sequence"),
                  "The field sequence requires \"phase\": \"rebooting\". Leave it out of other renewals.");
}

bool complete_command(struct api_request *request, struct api_answer *answer)
{
    struct api_inline_timetable *timetable = &request->timetable;
    struct command *command = &request->command;
    bool keeps_existing = timetable->has_replace && !timetable->replace;
    if (timetable->is_given) {
        request->wants_notes = true;
        timetable->declaration.keeps_existing = keeps_existing;
    }
    switch (command->kind) {
    case COMMAND_PUT_TIMETABLE:
        command->put_timetable.declaration.keeps_existing = keeps_existing;
        return check_constraints(&command->put_timetable.constraints, request->schedule_id,
                                 command->put_timetable.holder, answer);
    case COMMAND_ACQUIRE:
        return complete_acquire(request, answer);
    case COMMAND_RENEW:
        return check_renewal(&command->renew, answer);
    case COMMAND_REVOKE:
        command->revoke.is_stop = request->route == API_STOP;
        return true;
    case COMMAND_PUT_SCHEDULE:
        return check_policy(&command->put_schedule.policy, answer);
    case COMMAND_HEARTBEAT:
        return complete_heartbeat(&command->heartbeat, answer);
    case COMMAND_PUT_NOTIFIER:
        return check_notifier(&command->put_notifier, answer);
    default:
        return true;
    }
}

/* Returns the name of the body's array of objects or of its timetable, for body_load; NULL if it has neither. */
static const char *nested_field(const struct field_list *fields)
{
    for (size_t i = 0; i < fields->n; i++) {
        enum field_kind kind = fields->rows[i].kind;
        if (kind == FIELD_RENEWALS || kind == FIELD_ACQUISITIONS || kind == FIELD_TIMETABLE ||
            kind == FIELD_CANNOT_START) {
            return fields->rows[i].name;
        }
    }
    return nullptr;
}

static bool body_is_optional(enum api_route route)
{
    return route == API_TRANSFER || route == API_TRIGGER || route == API_STOP || route == API_DRAIN_PUT ||
           route == API_NOTIFIER_PUT;
}

bool body_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                struct api_answer *answer)
{
    const struct slice body = input->body;
    const struct body_row *row = body_row(request->route);
    if (row != nullptr) {
        const struct slice *subject = slice_is_present(request->name)   ? &request->name
                                      : slice_is_present(request->host) ? &request->host
                                                                        : &request->schedule_id;
        request->command.kind = request->purges ? COMMAND_PURGE_SCHEDULE : row->kind;
        request_set(request, row->subject_at, subject, sizeof *subject);
    }
    if (row == nullptr || row->fields.n == 0) {
        return body.len == 0 || refuse(answer, API_INVALID_FIELD, slice_of("body"),
                                       "Send this request without a body: its parameters go in the path and query.");
    }
    if (body.len == 0 && body_is_optional(row->route)) {
        return complete_command(request, answer);
    }
    if (body.len == 0 && row->route == API_ACQUIRE) {
        return refuse(answer, API_MALFORMED_JSON, slice_of("body"), "The body is empty. " ACQUIRE_BODY_ADVICE);
    }
    if (form_is_multipart(input, request->route)) {
        return refuse(answer, API_MALFORMED_JSON, slice_of("body"),
                      "Send a URL-encoded form or JSON, not a multipart form: with curl, use -d instead of -F.");
    }
    if (form_is_sent(input, request->route)) {
        request->is_form = true;
        request->wants_text = !media_types_include(input->accept, "application/json");
        answer->is_text = request->wants_text;
        return form_parse(body, arena, request, answer);
    }
    if (row->kind == COMMAND_RENEW_BATCH && renewals_scan(body, arena, &request->command.renew_batch)) {
        return true;
    }
    struct arena tree;
    arena_init(&tree, 0);
    bool is_large = request->route == API_ACQUIRE_BATCH || request->route == API_HEARTBEAT;
    unsigned max_values = is_large ? LIMIT_BATCH_JSON_VALUES : LIMIT_JSON_VALUES;
    json_t *root = body_load(body, nested_field(&row->fields), max_values, &tree, answer);
    const struct given given = {.arena = arena, .request = request, .answer = answer};
    bool parsed = root != nullptr && take_object_fields(&row->fields, root, given);
    arena_close(&tree);
    return parsed && complete_command(request, answer);
}

bool take_item_fields(const struct given *given, size_t i, const struct field_list *fields, const char *field_names,
                      struct api_request *one)
{
    struct given item = *given;
    item.request = one;
    item.place = (struct field_place){.field = given->row->name, .item = i};
    json_t *object = json_array_get(given->value, i);
    if (!json_is_object(object)) {
        return refuse_named_field(&item, API_INVALID_FIELD, nullptr, "Each item of %s must be an object with %s.",
                                  given->row->name, field_names);
    }
    return take_object_fields(fields, object, item);
}
