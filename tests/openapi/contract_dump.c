/* contract_dump: prints the server's API tables as JSON, which compare.py checks against openapi/baton.yaml. No name
 * in these tables needs JSON escaping. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/api.h"

static const char *kind_name(enum api_kind kind)
{
    switch (kind) {
    case API_KIND_LOCAL:
        return "local";
    case API_KIND_READ:
        return "read";
    case API_KIND_WRITE:
        return "write";
    case API_KIND_STREAM:
        return "stream";
    case API_KIND_FILE:
        return "file";
    }
    return "unknown";
}

static const char *access_name(enum api_access access)
{
    switch (access) {
    case API_ACCESS_OPEN:
        return "open";
    case API_ACCESS_READ:
        return "read";
    case API_ACCESS_LOCK:
        return "lock";
    case API_ACCESS_ADMIN:
        return "admin";
    }
    return "unknown";
}

static void print_fields(const char *key, enum api_route route,
                         bool (*next)(enum api_route route, size_t i, struct api_field *field))
{
    struct api_field field;
    printf("\"%s\": [", key);
    for (size_t i = 0; next(route, i, &field); i++) {
        printf("%s\n    {\"name\": \"%s\", \"type\": \"%s\", \"required\": %s, \"nullable\": %s, \"min\": %" PRIu64
               ", \"max\": %" PRIu64 ", \"otherwise\": %" PRIu64 "}",
               i == 0 ? "" : ",", field.name, field.type, field.required ? "true" : "false",
               field.nullable ? "true" : "false", field.min, field.max, field.otherwise);
    }
    printf("]");
}

static void print_routes(void)
{
    size_t n;
    const struct api_route_row *rows = api_route_rows(&n);
    printf("\"routes\": [");
    for (size_t i = 0; i < n; i++) {
        printf("%s\n  {\"method\": \"%s\", \"path\": \"%s\", \"kind\": \"%s\", \"access\": \"%s\", \"parameters\": "
               "\"%s\", ",
               i == 0 ? "" : ",", rows[i].method, rows[i].path, kind_name(rows[i].kind),
               access_name(api_route_access(rows[i].route)), rows[i].parameters);
        print_fields("fields", rows[i].route, api_field);
        printf(", ");
        print_fields("items", rows[i].route, api_item_field);
        printf("}");
    }
    printf("],\n");
}

static void print_codes(void)
{
    size_t n;
    const struct api_code_row *rows = api_code_rows(&n);
    printf("\"codes\": [");
    for (size_t i = 0; i < n; i++) {
        printf("%s\n  {\"code\": \"%s\", \"status\": %u, \"title\": \"%s\"}", i == 0 ? "" : ",", rows[i].code,
               rows[i].status, rows[i].title);
    }
    printf("],\n");
}

/* Prints the error codes that the lock table can return for a command. */
static void print_outcomes(void)
{
    static const char *const outcomes[] = {
#define X(name, text) text,
        OUTCOME_TABLE(X)
#undef X
    };
    printf("\"outcomes\": [");
    for (size_t i = 0; i < _Countof(outcomes); i++) {
        printf("%s\"%s\"", i == 0 ? "" : ", ", outcomes[i]);
    }
    printf("]\n");
}

/* Removes the next line from `text`, checks that it starts with `before`, and returns the rest of the line. */
static struct slice take_line(struct slice *text, const char *before)
{
    const uint8_t *end = memchr(text->base, '\n', text->len);
    CHECK(end != nullptr);
    size_t len = (size_t)(end - text->base);
    size_t skipped = strlen(before);
    CHECK(len >= skipped && memcmp(text->base, before, skipped) == 0);
    struct slice line = {.base = text->base + skipped, .len = len - skipped};
    text->base += len + 1;
    text->len -= len + 1;
    return line;
}

/* Prints the kind and the data of the server-sent event in `text`. The data has the fields that every event of this
 * kind has. */
static void print_event(struct slice text, bool has_id, const char *separator)
{
    if (has_id) {
        (void)take_line(&text, "id: ");
    }
    struct slice kind = take_line(&text, "event: ");
    struct slice data = take_line(&text, "data: ");
    printf("%s\n  \"%.*s\": {\"has_id\": %s, \"data\": %.*s}", separator, SLICE_PRINT(kind), has_id ? "true" : "false",
           SLICE_PRINT(data));
}

static void print_events(void)
{
    struct buffer text;
    buffer_init(&text);
    printf("\"events\": {");
    for (int kind = EVENT_GRANTED; kind <= EVENT_HALT; kind++) {
        const struct event event = {.kind = (enum event_kind)kind};
        buffer_clear(&text);
        api_render_event(1, &event, &text);
        print_event(buffer_slice(&text), true, kind == EVENT_GRANTED ? "" : ",");
    }
    const struct api_request request = {.route = API_ACQUIRE, .command = {.kind = COMMAND_ACQUIRE}};
    const struct outcome outcome = {.code = OUTCOME_COOLING_DOWN};
    buffer_clear(&text);
    api_render_event_refused(&request, &outcome, 0, &text);
    print_event(buffer_slice(&text), false, ",");
    buffer_clear(&text);
    api_render_event_leader(nullptr, 1, 0, &text);
    print_event(buffer_slice(&text), false, ",");
    buffer_clear(&text);
    const struct api_admin_call call = {.token_name = slice_of("a"), .method = slice_of("PUT"), .path = slice_of("/")};
    api_render_event_admin(&call, 0, &text);
    print_event(buffer_slice(&text), false, ",");
    buffer_clear(&text);
    api_render_event_reset(1, 1, &text);
    print_event(buffer_slice(&text), false, ",");
    printf("},\n");
    buffer_close(&text);
}

int main(void)
{
    printf("{\"version\": \"%s\",\n", BATON_VERSION);
    print_routes();
    print_codes();
    print_events();
    print_outcomes();
    printf("}\n");
    return ferror(stdout) || fflush(stdout) != 0;
}
