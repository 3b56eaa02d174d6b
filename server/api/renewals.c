/* renewals: parses the body of POST /renew. */
#include <string.h>

#include "api/field.h"
#include "base/limits.h"

/* ---- the general path, from jansson's tree ---- */

static bool take_renewal(const struct given *given, size_t i, struct renew_command *renewal)
{
    struct api_request one = {.route = API_ROUTE_NONE};
    if (!take_item_fields(given, i, renewal_fields(), "schedule_id, token and, optionally, ttl_ms", &one)) {
        return false;
    }
    *renewal = one.command.renew;
    return true;
}

/* Rejects a batch that lists the same grant twice, because the two results would contradict each other. Returns true if
 * there is no duplicate. */
static bool refuse_twice(const struct given *given, const struct renew_batch_command *batch)
{
    size_t first;
    size_t second;
    if (!renew_batch_find_repeat(batch, &first, &second)) {
        return true;
    }
    struct given item = *given;
    item.place = (struct field_place){given->row->name, second};
    return refuse_named_field(&item, API_INVALID_FIELD, nullptr,
                              "This item repeats the schedule and token of %s[%zu]: send each grant once.",
                              given->row->name, first);
}

bool take_renewals(const struct given *given)
{
    size_t n = json_array_size(given->value); /* 0 unless the value is an array */
    if (n < given->row->min || n > given->row->max) {
        return refuse_value(given, "be an array of %llu to %llu renewals", (unsigned long long)given->row->min,
                            (unsigned long long)given->row->max);
    }
    struct renew_command *renewals = arena_alloc(given->arena, n * sizeof *renewals);
    if (renewals == nullptr) {
        return refuse_named_field(given, API_INVALID_FIELD, given->row->name,
                                  "The body has too much content: send a smaller request.");
    }
    for (size_t i = 0; i < n; i++) {
        if (!take_renewal(given, i, &renewals[i])) {
            return false;
        }
    }
    const struct renew_batch_command batch = {.renewals = renewals, .n_renewals = n};
    request_set(given->request, given->row->at, &batch, sizeof batch);
    return refuse_twice(given, &batch);
}

/* ---- the fast path ----
 * jansson takes longer to parse 1,000 renewals than the lock table takes to apply them, so the scanner below parses
 * the usual bodies directly. It accepts only valid batches without escapes, nulls, fractions or exponents. Any other
 * body goes to jansson, so all errors are reported by the general path. */

struct scanner {
    const uint8_t *at;
    const uint8_t *end;
};

static void skip_spaces(struct scanner *in)
{
    while (in->at < in->end && (*in->at == ' ' || *in->at == '\n' || *in->at == '\r' || *in->at == '\t')) {
        in->at++;
    }
}

/* Skips whitespace, and then `text` if it comes next. Returns whether `text` was found. */
static inline bool consume(struct scanner *in, const char *text)
{
    size_t len = strlen(text);
    skip_spaces(in);
    if ((size_t)(in->end - in->at) < len || memcmp(in->at, text, len) != 0) {
        return false;
    }
    in->at += len;
    return true;
}

/* Scans the colon and the string after the key "schedule_id". Fails if `id` is already set, which means a duplicate
 * key. An id can't contain a backslash, so a string with an escape also fails. */
static bool scan_id(struct scanner *in, struct slice *id)
{
    if (slice_is_present(*id) || !consume(in, ":") || !consume(in, "\"")) {
        return false;
    }
    const uint8_t *quote = memchr(in->at, '"', (size_t)(in->end - in->at));
    if (quote == nullptr) {
        return false;
    }
    *id = (struct slice){.base = in->at, .len = (size_t)(quote - in->at)};
    in->at = quote + 1;
    return schedule_id_is_valid(*id);
}

/* Scans the colon and the positive integer after a key. Fails if `*number` is already nonzero, which means a duplicate
 * key. */
static bool scan_number(struct scanner *in, uint64_t *number)
{
    if (*number != 0 || !consume(in, ":")) {
        return false;
    }
    skip_spaces(in);
    const uint8_t *first = in->at;
    while (in->at < in->end && *in->at >= '0' && *in->at <= '9') {
        in->at++;
    }
    return number_parse((struct slice){.base = first, .len = (size_t)(in->at - first)}, LIMIT_NUMBER_MAX, number);
}

static bool scan_field(struct scanner *in, struct renew_command *renewal)
{
    if (consume(in, "\"schedule_id\"")) {
        return scan_id(in, &renewal->schedule_id);
    }
    if (consume(in, "\"token\"")) {
        return scan_number(in, &renewal->token);
    }
    return consume(in, "\"ttl_ms\"") && scan_number(in, &renewal->ttl_ms);
}

static bool scan_renewal(struct scanner *in, struct renew_command *renewal)
{
    *renewal = (struct renew_command){0};
    if (!consume(in, "{")) {
        return false;
    }
    do {
        if (!scan_field(in, renewal)) {
            return false;
        }
    } while (consume(in, ","));
    renewal->has_ttl = renewal->ttl_ms != 0;
    return consume(in, "}") && slice_is_present(renewal->schedule_id) && renewal->token != 0;
}

/* Scans the whole body into `renewals`, whose ids then point into the body. Returns their number, or 0 if the fast path
 * can't handle this body. */
static size_t scan_body(struct scanner *in, struct renew_command renewals[LIMIT_RENEWALS])
{
    size_t n = 0;
    if (!consume(in, "{") || !consume(in, "\"locks\"") || !consume(in, ":") || !consume(in, "[")) {
        return 0;
    }
    do {
        if (n == LIMIT_RENEWALS || !scan_renewal(in, &renewals[n++])) {
            return 0;
        }
    } while (consume(in, ","));
    bool is_closed = consume(in, "]") && consume(in, "}");
    skip_spaces(in);
    return is_closed && in->at == in->end ? n : 0;
}

static bool copy_batch(const struct renew_batch_command *found, struct arena *arena, struct renew_batch_command *batch)
{
    struct renew_command *renewals = arena_alloc(arena, found->n_renewals * sizeof *renewals);
    if (renewals == nullptr) {
        return false;
    }
    for (size_t i = 0; i < found->n_renewals; i++) {
        renewals[i] = found->renewals[i];
        renewals[i].schedule_id = arena_copy(arena, found->renewals[i].schedule_id);
        if (!slice_is_present(renewals[i].schedule_id)) {
            return false;
        }
    }
    *batch = (struct renew_batch_command){.renewals = renewals, .n_renewals = found->n_renewals};
    return true;
}

bool renewals_scan(struct slice body, struct arena *arena, struct renew_batch_command *batch)
{
    if (body.len == 0) {
        return false;
    }
    struct renew_command renewals[LIMIT_RENEWALS];
    struct scanner in = {.at = body.base, .end = body.base + body.len};
    const struct renew_batch_command found = {.renewals = renewals, .n_renewals = scan_body(&in, renewals)};
    size_t first;
    size_t second;
    return found.n_renewals > 0 && !renew_batch_find_repeat(&found, &first, &second) &&
           copy_batch(&found, arena, batch);
}
