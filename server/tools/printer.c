/* printer: the same calls produce both the text and the JSON, so that the two formats always have the same content. */
#include "tools/printer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/checksum.h"

void printer_open(struct printer *printer, bool is_json)
{
    *printer = (struct printer){.is_json = is_json};
    buffer_init(&printer->text);
    printer->json.text = &printer->text;
    if (is_json) {
        json_begin(&printer->json, nullptr, '{');
    }
}

void printer_print(struct printer *printer)
{
    if (printer->is_json) {
        json_end(&printer->json, '}');
        buffer_append(&printer->text, "\n", 1);
    }
    (void)fwrite(printer->text.base, 1, printer->text.len, stdout);
    buffer_close(&printer->text);
}

static void line_begin(struct printer *printer, const char *name)
{
    unsigned indent = 2 * printer->depth;
    if (printer->is_item) {
        buffer_printf(&printer->text, "%*s- ", (int)indent - 2, "");
        printer->is_item = false;
    } else {
        buffer_printf(&printer->text, "%*s", (int)indent, "");
    }
    buffer_printf(&printer->text, "%s:", name);
}

void printer_begin(struct printer *printer, const char *name)
{
    if (printer->is_json) {
        json_begin(&printer->json, name, '{');
        return;
    }
    if (name == nullptr) {
        printer->is_item = true;
    } else {
        line_begin(printer, name);
        buffer_append(&printer->text, "\n", 1);
    }
    printer->depth++;
}

void printer_end(struct printer *printer)
{
    if (printer->is_json) {
        json_end(&printer->json, '}');
    } else {
        printer->depth--;
    }
}

void printer_begin_list(struct printer *printer, const char *name)
{
    if (printer->is_json) {
        json_begin(&printer->json, name, '[');
    } else {
        line_begin(printer, name);
        buffer_append(&printer->text, "\n", 1);
    }
}

void printer_end_list(struct printer *printer)
{
    if (printer->is_json) {
        json_end(&printer->json, ']');
    }
}

void printer_text(struct printer *printer, const char *name, struct slice value)
{
    if (printer->is_json) {
        json_put_text_or_null(&printer->json, name, value);
        return;
    }
    if (name == nullptr) {
        buffer_printf(&printer->text, "%*s-", (int)(2 * printer->depth), "");
    } else {
        line_begin(printer, name);
    }
    buffer_printf(&printer->text, " %.*s\n", value.base == nullptr ? 1 : (int)value.len,
                  value.base == nullptr ? "-" : (const char *)value.base);
}

void printer_word(struct printer *printer, const char *name, const char *value)
{
    printer_text(printer, name, slice_of(value));
}

void printer_number(struct printer *printer, const char *name, uint64_t value)
{
    if (printer->is_json) {
        json_put_number(&printer->json, name, value);
        return;
    }
    line_begin(printer, name);
    buffer_printf(&printer->text, " %" PRIu64 "\n", value);
}

void printer_instant_text(int64_t wall_ms, char text[PRINTER_INSTANT_BYTES])
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) == nullptr ||
        strftime(text, PRINTER_INSTANT_BYTES, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        (void)snprintf(text, PRINTER_INSTANT_BYTES, "?");
    }
}

void printer_instant(struct printer *printer, const char *name, int64_t wall_ms)
{
    char text[PRINTER_INSTANT_BYTES];
    if (printer->is_json) {
        json_put_instant(&printer->json, name, wall_ms);
        return;
    }
    printer_instant_text(wall_ms, text);
    printer_word(printer, name, text);
}

void printer_digits(struct printer *printer, const char *name, const uint8_t bytes[16])
{
    struct digest128 digest;
    char text[33];
    memcpy(digest.bytes, bytes, sizeof digest.bytes);
    digest128_print(&digest, text);
    printer_word(printer, name, text);
}
