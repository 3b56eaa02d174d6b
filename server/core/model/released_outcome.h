/* released_outcome: how an outcome appears in the API, in metrics and between members.
 *
 * Released clients decide by the code whether to skip, wait or fail, and know only the codes of OUTCOME_TABLE. So a
 * refusal of OUTCOME_CORE_TABLE is sent under the known code that calls for the same reaction, and `blocked_by` gives
 * the exact cause. api and codec share this mapping. The state machine must not use it. */
#ifndef BATON_CORE_MODEL_RELEASED_OUTCOME_H
#define BATON_CORE_MODEL_RELEASED_OUTCOME_H

#include "core/model/outcome.h"

/* `blocked_by`, with its numbers on the wire. */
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

enum outcome_code released_code(enum outcome_code code); /* one of OUTCOME_TABLE */
const char *released_code_name(enum outcome_code code);
enum obstacle released_obstacle(enum outcome_code code);
const char *released_blocked_by(enum outcome_code code); /* "parallel", …; NULL: it has no obstacle */
/* Replaces a released code by the one that it stands for with this obstacle. False: there is no such pair. */
bool released_code_resolve(enum outcome_code *code, enum obstacle obstacle);

/* A blocker and an acknowledgement appear as a freeze. False: the outcome has none of the three, and `freeze` is zero. */
bool released_freeze(const struct outcome *outcome, struct freeze_view *freeze);
/* The reverse, for the outcome that another member sent. Only the command tells an acknowledgement from a freeze. */
void released_freeze_to_blocker(struct outcome *outcome);
void released_freeze_to_ack(struct outcome *outcome);

#endif
