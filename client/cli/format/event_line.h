/* event_line: one event as one line for people: when, what, which, and the rest. */
#ifndef BATON_CLI_FORMAT_EVENT_LINE_H
#define BATON_CLI_FORMAT_EVENT_LINE_H

#include <jansson.h>

#include "base/format/output.h"

/* In a pipe the four are divided by tabs. An event of a kind that this version doesn't know is shown as its JSON. */
void event_line_print(const struct output *output, const char *kind, const json_t *data);

/* Whether all words of a comma-separated list are kinds of events. */
bool event_kinds_check(const char *list);

#endif
