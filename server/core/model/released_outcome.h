/* released_outcome: how an outcome appears in the API, in metrics and between members.
 *
 * Released clients decide by the code whether to skip, wait or fail, and know only the codes of OUTCOME_TABLE. So a
 * refusal of OUTCOME_CORE_TABLE is sent under the known code that calls for the same reaction, and `blocked_by` gives
 * the exact cause. api and codec share this mapping. The state machine must not use it.
 *
 * A *blocker* names the job and the host that keep a firing from starting. */
#ifndef BATON_CORE_MODEL_RELEASED_OUTCOME_H
#define BATON_CORE_MODEL_RELEASED_OUTCOME_H

#include "core/model/outcome.h"

/* The values of the API's `blocked_by`. Their numbers are sent between members. */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_PARALLEL,
    OBSTACLE_PAUSE,
    OBSTACLE_HALT,
    OBSTACLE_HOST_DOWN,
    OBSTACLE_DEPENDENCY,
    OBSTACLE_PARENT_SKIPPED,
    OBSTACLE_PARENT_FROZEN,
    OBSTACLE_DECLINED,
    OBSTACLE_RERUN,
    OBSTACLE_STAGE_REPORT,
    OBSTACLE_REBOOT,
    OBSTACLE_STAGE,
    OBSTACLE_ORDER,
};
#define OBSTACLES (OBSTACLE_ORDER + 1)

enum outcome_code released_code(enum outcome_code code); /* always a code of OUTCOME_TABLE */
const char *released_code_name(enum outcome_code code);
enum obstacle released_obstacle(enum outcome_code code);
const char *released_blocked_by(enum outcome_code code); /* "parallel", …; NULL: the code has no obstacle */
/* The reverse of released_code and released_obstacle. `*code` and `obstacle` are the pair that was received, and
 * `*code` is replaced with the internal code that the pair stands for. With OBSTACLE_NONE, the code stays. Returns
 * false if the pair stands for no code. */
bool released_code_resolve(enum outcome_code *code, enum obstacle obstacle);

/* Fills `freeze` with the outcome's freeze, blocker or acknowledgement, all of which are sent in the form of a freeze.
 * Returns false, and zeroes `freeze`, if the outcome has none of the three. */
bool released_freeze(const struct outcome *outcome, struct freeze_view *freeze);
/* These two reverse released_freeze for an outcome that another member has sent: they turn its freeze back into a
 * blocker or an acknowledgement. A received acknowledgement looks just like a freeze, so the caller must recognize it
 * by the kind of command. */
void released_freeze_to_blocker(struct outcome *outcome);
void released_freeze_to_ack(struct outcome *outcome);

#endif
