/* Both forms come from the same calls, so that neither can tell more than the other. */
#include "tools/printer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/checksum.h"

void report_open(struct report *report, bool is_json)
{
    *report = (struct report){.is_json = is_json};
    buffer_init(&report->text);
    report->json.text = &report->text;
    if (is_json) {
        json_begin(&report->json, NULL, '{');
    }
}

void report_print(struct report *report)
{
    if (report->is_json) {
        json_end(&report->json, '}');
        buffer_append(&report->text, "\n", 1);
    }
    (void)fwrite(report->text.base, 1, report->text.len, stdout);
    buffer_close(&report->text);
}

static void line_begin(struct report *report, const char *name)
{
    unsigned indent = 2 * report->depth;
    if (report->is_item) {
        buffer_printf(&report->text, "%*s- ", (int)indent - 2, "");
        report->is_item = false;
    } else {
        buffer_printf(&report->text, "%*s", (int)indent, "");
    }
    buffer_printf(&report->text, "%s:", name);
}

void report_begin(struct report *report, const char *name)
{
    if (report->is_json) {
        json_begin(&report->json, name, '{');
        return;
    }
    if (name == NULL) {
        report->is_item = true;
    } else {
        line_begin(report, name);
        buffer_append(&report->text, "\n", 1);
    }
    report->depth++;
}

void report_end(struct report *report)
{
    if (report->is_json) {
        json_end(&report->json, '}');
    } else {
        report->depth--;
    }
}

void report_begin_list(struct report *report, const char *name)
{
    if (report->is_json) {
        json_begin(&report->json, name, '[');
    } else {
        line_begin(report, name);
        buffer_append(&report->text, "\n", 1);
    }
}

void report_end_list(struct report *report)
{
    if (report->is_json) {
        json_end(&report->json, ']');
    }
}

void report_text(struct report *report, const char *name, struct slice value)
{
    if (report->is_json) {
        json_put_text_or_null(&report->json, name, value);
        return;
    }
    if (name == NULL) {
        buffer_printf(&report->text, "%*s-", (int)(2 * report->depth), "");
    } else {
        line_begin(report, name);
    }
    buffer_printf(&report->text, " %.*s\n", value.base == NULL ? 1 : (int)value.len,
                  value.base == NULL ? "-" : (const char *)value.base);
}

void report_word(struct report *report, const char *name, const char *value)
{
    report_text(report, name, slice_of(value));
}

void report_number(struct report *report, const char *name, uint64_t value)
{
    if (report->is_json) {
        json_put_number(&report->json, name, value);
        return;
    }
    line_begin(report, name);
    buffer_printf(&report->text, " %" PRIu64 "\n", value);
}

void report_instant_text(int64_t wall_ms, char text[REPORT_INSTANT_BYTES])
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) == NULL || strftime(text, REPORT_INSTANT_BYTES, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        (void)snprintf(text, REPORT_INSTANT_BYTES, "?");
    }
}

void report_instant(struct report *report, const char *name, int64_t wall_ms)
{
    char text[REPORT_INSTANT_BYTES];
    if (report->is_json) {
        json_put_instant(&report->json, name, wall_ms);
        return;
    }
    report_instant_text(wall_ms, text);
    report_word(report, name, text);
}

void report_digits(struct report *report, const char *name, const uint8_t bytes[16])
{
    struct digest128 digest;
    char text[33];
    memcpy(digest.bytes, bytes, sizeof digest.bytes);
    digest128_print(&digest, text);
    report_word(report, name, text);
}
