/* The parser of server-sent events gives the same events however the input is split. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/event_stream.h"

struct seen {
    char text[4096];
    int most; /* the callback stops after this many events */
};

static bool take(void *context, const char *kind, const char *id, const char *data)
{
    struct seen *seen = context;
    size_t len = strlen(seen->text);
    (void)snprintf(seen->text + len, sizeof seen->text - len, "%s|%s|%s;", kind, id, data);
    return --seen->most > 0;
}

static struct event_stream *stream_open(struct seen *seen)
{
    struct event_stream *stream = calloc(1, sizeof *stream);
    assert_non_null(stream);
    *seen = (struct seen){.most = 100};
    stream->take = take;
    stream->context = seen;
    return stream;
}

static void stream_close(struct event_stream *stream)
{
    event_stream_reset(stream);
    free(stream);
}

static const char text[] =
    ": a comment\n\nid: 7-42-0\nevent: granted\ndata: {\"a\":1}\n\nevent: leader\ndata:{}\r\n\r\n"
    "id: 7-43-0\n\nnonsense\nretry: 5\ndata: x: y\n\n";
static const char wanted[] = "granted|7-42-0|{\"a\":1};leader||{};||x: y;";

static void events_are_the_same_however_the_input_is_split(void **state)
{
    (void)state;
    for (size_t cut = 0; cut < sizeof text; cut++) {
        struct seen seen;
        struct event_stream *stream = stream_open(&seen);
        assert_true(event_stream_feed(stream, text, cut));
        for (size_t i = cut; i < sizeof text - 1; i++) {
            assert_true(event_stream_feed(stream, text + i, 1));
        }
        assert_string_equal(seen.text, wanted);
        stream_close(stream);
    }
}

static void a_new_connection_resets_the_parser(void **state)
{
    (void)state;
    struct seen seen;
    struct event_stream *stream = stream_open(&seen);
    assert_true(event_stream_feed(stream, "id: 1\nevent: granted\ndata: {}\nda", 31));
    event_stream_reset(stream);
    assert_true(event_stream_feed(stream, "event: freeze\ndata: 2\n\n", 23));
    assert_string_equal(seen.text, "freeze||2;");
    stream_close(stream);
}

static void parsing_stops_on_request_or_at_an_endless_line(void **state)
{
    (void)state;
    struct seen seen;
    struct event_stream *stream = stream_open(&seen);
    seen.most = 1;
    assert_false(event_stream_feed(stream, text, sizeof text - 1));
    assert_string_equal(seen.text, "granted|7-42-0|{\"a\":1};");
    event_stream_reset(stream);
    char part[1000];
    memset(part, 'x', sizeof part);
    int parts = 0;
    while (event_stream_feed(stream, part, sizeof part)) {
        assert_true(++parts <= EVENT_STREAM_LINE_MAX / (int)sizeof part);
    }
    stream_close(stream);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_are_the_same_however_the_input_is_split),
        cmocka_unit_test(a_new_connection_resets_the_parser),
        cmocka_unit_test(parsing_stops_on_request_or_at_an_endless_line),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
