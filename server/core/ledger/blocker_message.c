/* The ledger stores these messages, so their wording can change only under a new feature version. */
#include "core/ledger/blocker_message.h"

#include <stdio.h>

#include "base/check.h"

struct slice blocker_message_write(uint8_t text[LIMIT_REASON_BYTES], enum outcome_code code, struct slice subject)
{
    static const struct {
        const char *before;
        const char *after;
    } phrases[] = {
        [OUTCOME_HALTED] = {"halted by ", ""},
        [OUTCOME_HOST_DOWN] = {"halted by ", ", which is down"},
        [OUTCOME_PARENT_PENDING] = {"waiting for ", ""},
        [OUTCOME_PARENT_SKIPPED] = {"", " was skipped"},
        [OUTCOME_PARENT_FROZEN] = {"", " was paused"},
        [OUTCOME_DECLINED] = {"declined by ", ""},
        [OUTCOME_RERUN_UNSUPPORTED] = {"the client on ", " does not know reruns"},
        [OUTCOME_STAGE_REPORT_DUE] = {"", " must report its stage again"},
        [OUTCOME_HOST_REBOOTING] = {"", " is rebooting"},
    };
    CHECK(outcome_has_blocker(code));
    char *message = (char *)text;
    (void)snprintf(message, LIMIT_REASON_BYTES, "%s%.*s%s", phrases[code].before, SLICE_PRINT(subject),
                   phrases[code].after);
    return slice_of(message);
}
