/* printer: names and values for people or for programs: an indented text, or JSON. */
#ifndef BATON_TOOLS_PRINTER_H
#define BATON_TOOLS_PRINTER_H

#include <stdbool.h>
#include <stdint.h>

#include "api/json.h"
#include "base/slice.h"

struct report {
    bool is_json;
    struct buffer text;
    struct json_writer json;
    unsigned depth;
    bool is_item; /* the next line begins an item of a list */
};

void report_open(struct report *report, bool is_json);
void report_print(struct report *report); /* to standard output, and frees it */

/* An object, or with `name` NULL one item of the list that it stands in. */
void report_begin(struct report *report, const char *name);
void report_end(struct report *report);
void report_begin_list(struct report *report, const char *name);
void report_end_list(struct report *report);

/* With `name` NULL an item of a list. The absent slice is null. */
void report_text(struct report *report, const char *name, struct slice value);
void report_word(struct report *report, const char *name, const char *value);
void report_number(struct report *report, const char *name, uint64_t value);
void report_instant(struct report *report, const char *name, int64_t wall_ms);
/* As text alone, to the second. */
#define REPORT_INSTANT_BYTES 32u
void report_instant_text(int64_t wall_ms, char text[REPORT_INSTANT_BYTES]);
void report_digits(struct report *report, const char *name, const uint8_t bytes[16]);

#endif
