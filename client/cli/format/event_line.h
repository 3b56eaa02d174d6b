/* event_line: prints an event as one readable line with four columns: time, kind, subject and details. */
#ifndef BATON_CLI_FORMAT_EVENT_LINE_H
#define BATON_CLI_FORMAT_EVENT_LINE_H

#include <jansson.h>

#include "base/format/output.h"

/* In a pipe, the columns are separated by tabs. If this version doesn't know the event's kind, the details are the
 * event's JSON. */
void event_line_print(const struct output *output, const char *kind, const json_t *data);

/* Whether all words of a comma-separated list are kinds of events. */
bool event_kinds_check(const char *list);

#endif
