#include "cli/fleet/firing_name.h"

#include <string.h>
#include <time.h>

#include "base/options.h"
#include "shared/system/errors.h"

#define TRIGGER_PREFIX "trigger-"

bool firing_name_is_trigger(const char *text)
{
    uint64_t number;
    return strncmp(text, TRIGGER_PREFIX, strlen(TRIGGER_PREFIX)) == 0 &&
           options_parse_number(text + strlen(TRIGGER_PREFIX), &number);
}

bool firing_name_parse(const char *text, struct datetime_span *span)
{
    if (firing_name_is_trigger(text)) {
        *span = (struct datetime_span){.first_s = 1, .last_s = 0};
        return true;
    }
    if (datetime_parse_past(text, time(nullptr), span)) {
        return true;
    }
    command_complain(
        "--firing: \"%.100s\" is not a name such as trigger-7, or a day or time such as tuesday, " DATETIME_FORMS,
        text);
    return false;
}
