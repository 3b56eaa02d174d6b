/* Fuzzes form bodies of an acquire and of a renewal. A form is rejected with one line of text, or becomes a command
 * that fits into a log entry. That command is applied twice, and each response must be one line of text too. */
#include <string.h>

#include "api/api.h"
#include "api/text/urlencoded.h"
#include "base/limits.h"
#include "fuzz.h"
#include "logged.h"
#include "newest.h"

static void check_line(const struct api_answer *answer)
{
    const struct buffer *line = &answer->body;
    CHECK(strncmp(answer->content_type, "text/plain", strlen("text/plain")) == 0);
    CHECK(line->len > 1 && line->base[line->len - 1] == '\n');
    for (size_t i = 0; i + 1 < line->len; i++) {
        CHECK(line->base[i] >= ' ' || line->base[i] == '\t');
    }
}

static void check_applied(const struct api_request *request, struct arena *arena)
{
    const struct apply_context context = {.index = 1, .now_ms = 1000, .wall_ms = 1772330400000};
    const struct entry entry = {
        .rules_version = rules_version_newest(), .commands = &request->command, .n_commands = 1};
    struct buffer bytes;
    buffer_init(&bytes);
    const struct command *logged = &entry_logged(&entry, &bytes, arena).commands[0];
    struct lock_table *table = newest_table_open(&context);
    for (int i = 0; i < 2; i++) {
        struct outcome outcome;
        struct api_answer answer;
        api_answer_init(&answer);
        answer.is_text = true;
        lock_table_apply(table, &context, logged, &outcome);
        api_render_outcome(request, &outcome, &answer);
        check_line(&answer);
        api_answer_close(&answer);
    }
    lock_table_close(table);
    buffer_close(&bytes);
}

static void check_form(const char *path, struct slice body)
{
    const struct api_input input = {.method = slice_of("POST"),
                                    .path = slice_of(path),
                                    .content_type = slice_of("application/x-www-form-urlencoded"),
                                    .idempotency_key = slice_of("key"),
                                    .n_idempotency_keys = 1,
                                    .body = body};
    struct api_request request;
    struct api_answer answer;
    struct arena arena;
    arena_init(&arena, LIMIT_REQUEST_BYTES);
    api_answer_init(&answer);
    if (!api_parse(&input, &arena, &request, &answer)) {
        CHECK(answer.status == 400);
        check_line(&answer);
    } else {
        if (request.route == API_ACQUIRE && !slice_is_present(request.command.acquire.holder)) {
            CHECK(api_set_holder(&request, slice_of("n1"), &answer));
        }
        check_applied(&request, &arena);
    }
    api_answer_close(&answer);
    arena_close(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    const struct slice body = {.base = bytes, .len = len};
    if (len <= LIMIT_BODY_BYTES && urlencoded_begins(body)) { /* request.c fuzzes the other bodies */
        check_form("/locks/a", body);
        check_form("/locks/a/renew", body);
    }
    return 0;
}
