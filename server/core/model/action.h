/* action: the history of admins' commands, and admins' acknowledgements of problems. Since feature version 6.
 *
 * A command that names its sender (`struct origin`) is recorded as an action if it succeeds and is not a repeat. The
 * history has one size limit for changes of settings and another for all other actions, so that a tool that rewrites
 * all policies every hour cannot evict the record of who paused a job. */
#ifndef BATON_CORE_MODEL_ACTION_H
#define BATON_CORE_MODEL_ACTION_H

#include <stdint.h>

#include "base/slice.h"

/* Who sent an admin's command, and why. */
struct origin {
    struct slice actor;      /* absent: the command has no origin */
    struct slice reason;     /* absent: none was given */
    struct slice token_name; /* the name of the API token; absent: API tokens are disabled */
};

/* Snapshots store these numbers. */
enum action_kind {
    /* Operations on a job or a scope. */
    ACTION_TRIGGER,
    ACTION_STOP,
    ACTION_REVOKE,
    ACTION_PAUSE,
    ACTION_RESUME,
    ACTION_END_HALT,
    ACTION_ACK,
    ACTION_UNACK,
    ACTION_CLEAR,
    ACTION_PURGE,
    /* Operations on a host or a member of the cluster. */
    ACTION_DRAIN,
    ACTION_UNDRAIN,
    ACTION_REMOVE_HOST,
    ACTION_ADD_MEMBER,
    ACTION_REMOVE_MEMBER,
    ACTION_TRANSFER,
    /* Settings of a job or a group. */
    ACTION_SET_POLICY,
    ACTION_DELETE_POLICY,
    ACTION_SET_TIMETABLE,
    ACTION_DELETE_TIMETABLE,
    ACTION_SET_GROUP,
    ACTION_DELETE_GROUP,
};
#define ACTION_KINDS (ACTION_DELETE_GROUP + 1)

static inline bool action_is_setting(enum action_kind kind)
{
    return kind >= ACTION_SET_POLICY;
}

static inline bool action_is_on_machine(enum action_kind kind)
{
    return kind >= ACTION_DRAIN && kind <= ACTION_TRANSFER;
}

static inline bool action_is_on_group(enum action_kind kind)
{
    return kind >= ACTION_SET_GROUP;
}

#define ACK_CAUSE_BYTES 8u

/* A recorded action, or a job's current acknowledgement. An acknowledgement has `number` 0, and only an acknowledgement
 * has `causes`. */
struct action_image {
    uint64_t number; /* ascends from 1 */
    enum action_kind kind;
    struct slice subject; /* a schedule id, a scope, a host, a group or a member; empty for a transfer to any member */
    struct slice host;    /* ACTION_END_HALT: the host whose halt was ended; absent: all hosts */
    struct origin origin;
    uint64_t at_ms; /* cluster time */
    int64_t wall_ms;
    uint64_t ttl_ms; /* the duration of a pause, a drain or an acknowledgement; 0: none was given */
    /* The causes of the problem that an acknowledgement covers: 1 … LIMIT_ACK_CAUSES hashes of ACK_CAUSE_BYTES each.
     * core/status computes and compares them. */
    struct slice causes;
    /* The start of the pause that the action planned or cancelled; 0: it did neither. Since feature version 7. */
    int64_t start_s;
};

/* Acknowledges a job's problem, replacing any earlier acknowledgement. The command needs an origin with a reason. */
struct put_ack_command {
    struct slice schedule_id;
    struct slice causes;
    uint64_t ttl_ms; /* 1 … LIMIT_FREEZE_MS; 0: until the job's next success, and for LIMIT_ACK_MS at most */
};

#endif
