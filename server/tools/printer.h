/* printer: names and values for people or for programs: an indented text, or JSON. */
#ifndef BATON_TOOLS_PRINTER_H
#define BATON_TOOLS_PRINTER_H

#include <stdbool.h>
#include <stdint.h>

#include "api/json.h"
#include "base/slice.h"

struct printer {
    bool is_json;
    struct buffer text;
    struct json_writer json;
    unsigned depth;
    bool is_item; /* the next line begins an item of a list */
};

void printer_open(struct printer *printer, bool is_json);
void printer_print(struct printer *printer); /* to standard output, and frees it */

/* An object, or with `name` NULL one item of the list that it stands in. */
void printer_begin(struct printer *printer, const char *name);
void printer_end(struct printer *printer);
void printer_begin_list(struct printer *printer, const char *name);
void printer_end_list(struct printer *printer);

/* With `name` NULL an item of a list. The absent slice is null. */
void printer_text(struct printer *printer, const char *name, struct slice value);
void printer_word(struct printer *printer, const char *name, const char *value);
void printer_number(struct printer *printer, const char *name, uint64_t value);
void printer_instant(struct printer *printer, const char *name, int64_t wall_ms);
/* As text alone, to the second. */
#define PRINTER_INSTANT_BYTES 32u
void printer_instant_text(int64_t wall_ms, char text[PRINTER_INSTANT_BYTES]);
void printer_digits(struct printer *printer, const char *name, const uint8_t bytes[16]);

#endif
