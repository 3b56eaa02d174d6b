/* firing_name: parses the value of --firing. `baton status` and alerts name a planned firing by its planned time, and a
 * trigger as trigger-N, so both forms are accepted. */
#ifndef BATON_CLI_FLEET_FIRING_NAME_H
#define BATON_CLI_FLEET_FIRING_NAME_H

#include "shared/time/datetime.h"

bool firing_name_is_trigger(const char *text);

/* Sets `span` to the day or time that `text` names. For a trigger's name the span is empty, because only the service
 * knows a trigger's time. Returns false after reporting an error if `text` is none of these. */
bool firing_name_parse(const char *text, struct datetime_span *span);

#endif
