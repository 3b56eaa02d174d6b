/* Log records as text and as JSON. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/log/log_line.h"

static void expect(bool is_json, const char *ending)
{
    static const char bytes[] = "\"ä\\\t\x1b\0\xff";
    struct log_line line;
    log_line_begin(&line, is_json, "info");
    assert_int_equal(log_line_add_bytes(&line, "msg", bytes, sizeof bytes - 1, 0), sizeof bytes - 1);
    log_line_add(&line, "plain", "ä\\b");
    log_line_add(&line, "absent", nullptr);
    log_line_add(&line, "empty", "");
    log_line_add_literal(&line, "count", "3");
    log_line_end(&line);
    line.text[line.len] = 0;
    assert_string_equal(strchr(line.text, 'Z'), ending);
}

static void values_are_escaped(void **state)
{
    (void)state;
    expect(false, "Z level=info msg=\"\\\"ä\\\\\\x09\\x1b\\x00\\xff\" plain=ä\\b empty=\"\" count=3\n");
    expect(true, "Z\",\"level\":\"info\",\"msg\":\"\\\"ä\\\\\\t\\\\x1b\\\\x00\\\\xff\",\"plain\":\"ä\\\\b\","
                 "\"empty\":\"\",\"count\":3}\n");
}

static void a_record_that_is_cut_anywhere_is_valid_json(void **state)
{
    static const char ending[] = "€\"\xf3\xa0\x80\x81\xff€";
    (void)state;
    for (size_t len = PIPE_BUF - 200; len < PIPE_BUF; len++) {
        char value[PIPE_BUF + sizeof ending];
        struct log_line line;
        memset(value, 'a', len);
        memcpy(value + len, ending, sizeof ending);
        log_line_begin(&line, true, "info");
        log_line_add(&line, "msg", value);
        log_line_add(&line, "next", ending);
        log_line_add_literal(&line, "count", "12345");
        log_line_end(&line);
        assert_true(line.len <= PIPE_BUF);
        json_t *record = json_loadb(line.text, line.len, 0, nullptr);
        assert_true(json_is_string(json_object_get(record, "msg")));
        json_decref(record);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_escaped),
        cmocka_unit_test(a_record_that_is_cut_anywhere_is_valid_json),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
