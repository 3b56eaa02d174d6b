/* Fuzzes the parser of API requests. The input's first line is METHOD TARGET [KEY], and the rest is the body. KEY is
 * used for the headers Idempotency-Key and Last-Event-ID.
 *
 * A request is rejected with a 4xx response, or accepted. The command of a write must fit into a log entry and
 * survive a round trip. It is applied twice, and each response must be valid JSON. */
#include <jansson.h>
#include <string.h>

#include "api/api.h"
#include "api/hosts.h"
#include "fuzz.h"
#include "logged.h"
#include "newest.h"

enum { PAIRS = 8 };

/* Returns the bytes before the next `end`, or all of them, and advances `rest` past the delimiter. */
static struct slice take(struct slice *rest, char end)
{
    const uint8_t *at = memchr(rest->base, end, rest->len);
    struct slice taken = {rest->base, at == nullptr ? rest->len : (size_t)(at - rest->base)};
    size_t gone = taken.len + (at != nullptr);
    *rest = (struct slice){rest->base + gone, rest->len - gone};
    return taken;
}

/* Checks the response's status and JSON body. `flags` are passed to json_loadb. */
static void check_answer(const struct api_answer *answer, size_t flags)
{
    json_t *body =
        json_loadb((const char *)answer->body.base, answer->body.len, JSON_REJECT_DUPLICATES | flags, nullptr);
    CHECK(answer->status >= 200 && answer->status < 600 && (body != nullptr || answer->status == 204));
    json_decref(body);
}

static void check_outcome(const struct api_request *request, const struct outcome *outcome)
{
    struct api_answer answer;
    CHECK(outcome_answers(outcome, &request->command));
    if (request->route == API_MEMBER_ADD && outcome->code == OUTCOME_DONE) {
        return; /* this response shows the whole cluster, which the target lacks */
    }
    api_answer_init(&answer);
    if (request->route == API_HEARTBEAT && outcome->code == OUTCOME_DONE) {
        const struct api_triggers none = {0};
        api_render_heartbeat(request, &outcome->fleet, &none, 0, &answer);
    } else {
        api_render_outcome(request, outcome, &answer);
    }
    check_answer(&answer, 0);
    api_answer_close(&answer);
}

static void check_applied(const struct api_request *request, const struct command *command)
{
    const struct apply_context context = {.index = 1, .now_ms = 1000, .wall_ms = 1772330400000};
    struct lock_table *table = newest_table_open(&context);
    struct outcome outcome;
    for (int i = 0; i < 2; i++) {
        lock_table_apply(table, &context, command, &outcome);
        check_outcome(request, &outcome);
    }
    lock_table_close(table);
}

static void fill_in(struct slice *text)
{
    *text = slice_is_present(*text) ? *text : slice_of("made-by-the-node");
}

/* The service names the holder of an acquire that has none. That fails if the request's constraints need another name. */
static bool complete_holder(struct api_request *request, struct api_answer *answer)
{
    bool needs_holder = request->route == API_ACQUIRE && !slice_is_present(request->command.acquire.holder);
    return !needs_holder || api_set_holder(request, slice_of("n1"), answer);
}

/* Does what the service does before it proposes. Whatever the parser accepts of a heartbeat, the table must accept too. */
static void complete(struct api_request *request, struct arena *arena)
{
    struct command *command = &request->command;
    if (api_route_access(request->route) == API_ACCESS_ADMIN) {
        api_complete_origin(request, slice_of(nullptr));
        command->origin = request->origin;
    }
    if (command->kind == COMMAND_ACQUIRE) {
        fill_in(&command->acquire.idempotency_key);
    } else if (command->kind == COMMAND_PUT_ACK) {
        command->put_ack.causes = slice_of("one hash");
    } else if (command->kind == COMMAND_TRIGGER) {
        fill_in(&command->trigger.idempotency_key);
    } else if (command->kind == COMMAND_HEARTBEAT && command->heartbeat.revision == 0) {
        const struct slice prefix = slice_of("a");
        const struct permit permit = {.role = PERMIT_LOCK, .prefixes = &prefix, .n_prefixes = 1};
        CHECK(agent_report_field_out_of_range(&command->heartbeat.report) == nullptr);
        CHECK(api_heartbeat_narrow(request, &permit, arena));
        CHECK(agent_report_field_out_of_range(&command->heartbeat.report) == nullptr);
    }
}

static void check_proposed(const struct api_request *request)
{
    const struct command *command = &request->command;
    const struct entry entry = {.rules_version = rules_version_newest(), .commands = command, .n_commands = 1};
    struct arena arena;
    struct buffer bytes;
    arena_init(&arena, 0);
    buffer_init(&bytes);
    check_applied(request, &entry_logged(&entry, &bytes, &arena).commands[0]);
    buffer_close(&bytes);
    arena_close(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct api_pair pairs[PAIRS];
    struct api_input input = {.query = pairs, .body = {bytes, len}};
    struct api_request request;
    struct api_answer answer;
    struct arena arena;
    struct slice line = take(&input.body, '\n');
    input.method = take(&line, ' ');
    struct slice query = take(&line, ' ');
    input.path = take(&query, '?');
    while (query.len > 0 && input.n_query < PAIRS) {
        struct slice value = take(&query, '&');
        struct slice name = take(&value, '=');
        pairs[input.n_query++] = (struct api_pair){name, value};
    }
    if (line.len > 0) {
        input.idempotency_key = input.last_event_id = line;
        input.n_idempotency_keys = 1;
    }
    if (input.body.len > api_body_limit(input.method, input.path)) { /* the http module rejects these first */
        return 0;
    }
    arena_init(&arena, LIMIT_REQUEST_BYTES);
    api_answer_init(&answer);
    if (!api_parse(&input, &arena, &request, &answer) || !complete_holder(&request, &answer)) {
        CHECK(answer.status >= 400 && answer.status < 500);
        check_answer(&answer, JSON_ALLOW_NUL); /* the error may quote a NUL from the request */
    } else if (api_route_kind(request.route) == API_KIND_WRITE) {
        complete(&request, &arena);
        check_proposed(&request);
    }
    api_answer_close(&answer);
    arena_close(&arena);
    return 0;
}
