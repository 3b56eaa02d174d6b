/* firing_name: the value of --firing. Status and alerts name a planned firing by its instant, and a trigger as trigger-N. */
#ifndef BATON_CLI_FLEET_FIRING_NAME_H
#define BATON_CLI_FLEET_FIRING_NAME_H

#include "shared/time/datetime.h"

bool firing_name_is_trigger(const char *text);

/* `span` gets the day or time that `text` means. For the name of a trigger it is empty: only the service knows that time.
 * False: `text` is neither, and that was reported. */
bool firing_name_parse(const char *text, struct datetime_span *span);

#endif
