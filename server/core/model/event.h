/* event: a change of the lock table, as its observer sees it. */
#ifndef BATON_CORE_MODEL_EVENT_H
#define BATON_CORE_MODEL_EVENT_H

#include "core/model/outcome.h"

enum event_kind {
    EVENT_GRANTED,  /* grant */
    EVENT_RENEWED,  /* grant */
    EVENT_RELEASED, /* run; also what a holder reported late, or of a revoked run (`run.late_outcome`) */
    EVENT_EXPIRED,  /* run; the slot is free. Its outcome is `revoked` when it had been revoked before */
    EVENT_REVOKED,  /* run; `is_newly_freed` says whether its slot is free */
    EVENT_POLICY,   /* policy; `is_gone`: deleted */
    EVENT_GROUP,    /* group; the same */
    EVENT_FREEZE,   /* freeze; `is_gone`: deleted, or its time is over */
    EVENT_MEMBER,   /* member */
};
struct event {
    enum event_kind kind;
    uint64_t index;  /* of the entry … */
    uint32_t number; /* … and which of its events, from 0: equal on every node */
    int64_t wall_ms; /* of the entry */
    bool is_gone;
    /* That the grant or run takes, or took until now, a slot of; absent: none. Of what is reported late that isn't known. */
    struct slice group;
    union {
        struct grant_view grant; /* without metadata */
        struct run_view run;
        struct policy_view policy;
        struct group_view of_group;
        struct freeze_view freeze;
        struct member_view member;
    };
};

#endif
