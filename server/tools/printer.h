/* printer: formats nested names and values, as indented text for people or as JSON for programs. */
#ifndef BATON_TOOLS_PRINTER_H
#define BATON_TOOLS_PRINTER_H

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
void printer_print(struct printer *printer); /* writes the result to standard output, and frees the buffer */

/* Begins an object. With `name` NULL, the object is an item of the enclosing list. */
void printer_begin(struct printer *printer, const char *name);
void printer_end(struct printer *printer);
void printer_begin_list(struct printer *printer, const char *name);
void printer_end_list(struct printer *printer);

/* Adds a string. With `name` NULL, it is an item of the enclosing list. An absent slice (NULL base) is printed as null
 * in JSON, and as "-" in text. */
void printer_text(struct printer *printer, const char *name, struct slice value);
void printer_word(struct printer *printer, const char *name, const char *value);
void printer_number(struct printer *printer, const char *name, uint64_t value);
void printer_instant(struct printer *printer, const char *name, int64_t wall_ms);
/* The buffer size for printer_instant_text, which formats a time in UTC, to the second, without a printer. */
#define PRINTER_INSTANT_BYTES 32u
void printer_instant_text(int64_t wall_ms, char text[PRINTER_INSTANT_BYTES]);
void printer_digits(struct printer *printer, const char *name, const uint8_t bytes[16]);

#endif
