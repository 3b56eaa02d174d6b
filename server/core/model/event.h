/* event: a change of the lock table, as its observer sees it. */
#ifndef BATON_CORE_MODEL_EVENT_H
#define BATON_CORE_MODEL_EVENT_H

#include "core/model/outcome.h"

enum event_kind {
    EVENT_GRANTED, /* grant */
    EVENT_RENEWED, /* grant */
    EVENT_RELEASED, /* run; also what a holder reported late, or of a revoked run (`run.late_outcome`), and a planned expiry */
    EVENT_EXPIRED,   /* run; the slot is free. Its outcome is `revoked` when it had been revoked before */
    EVENT_REVOKED,   /* run; `is_newly_freed` says whether its slot is free */
    EVENT_POLICY,    /* policy; `is_gone`: deleted */
    EVENT_GROUP,     /* group; the same */
    EVENT_FREEZE,    /* freeze; `is_gone`: deleted, or its time is over */
    EVENT_MEMBER,    /* member */
    EVENT_MISSED,    /* firing; a gap is one event with its count */
    EVENT_FAILED,    /* firing */
    EVENT_TRIGGERED, /* firing, with actor and reason */
    EVENT_TIMETABLE, /* timetable; `is_gone`: deleted, withdrawn, lapsed or purged */
    EVENT_MISMATCH,  /* mismatch */
    EVENT_HOST,      /* host; `is_gone`: the agent is forgotten */
    EVENT_DRAIN,     /* drain; `is_gone`: deleted, or its time is over */
    EVENT_HALT,      /* halt; `is_gone`: it has ended */
};

struct firing_event {
    struct firing_view view;
    struct slice actor; /* of a trigger; may be absent */
    struct slice reason;
};

enum mismatch_kind {
    MISMATCH_CONFLICT,  /* the holder's declaration leaves declarers that disagree */
    MISMATCH_UNPLANNED, /* the holder asked for an instant that is no firing, and is not the last such instant */
};
struct mismatch_event {
    enum mismatch_kind kind;
    struct slice schedule_id;
    struct slice holder;     /* empty for an anonymous declarer */
    struct slice occurrence; /* UNPLANNED; else absent */
};

/* `job` decides which API tokens see the event: the first job of the agent, or of the host's first agent. Absent: there is none. */
struct host_event {
    struct slice host;
    struct slice job;
    struct slice agent;
    enum agent_state state;
};
struct drain_event {
    struct slice host;
    struct slice job;
    struct freeze_view view;
};

struct halt_event {
    struct slice schedule_id;
    struct halt_image image;
    bool is_tolerated; /* by max_failures, so the job is not halted, or was not; only the wait queue is told */
};

struct event {
    enum event_kind kind;
    uint64_t index;  /* of the entry … */
    uint32_t number; /* … and which of its events, from 0: equal on every node */
    int64_t wall_ms; /* of the entry */
    bool is_gone;
    bool is_unused; /* TIMETABLE: it is gone because it has lapsed */
    /* That the grant or run takes, or took until now, a slot of; absent: none. Of what is reported late that isn't known. */
    struct slice group;
    /* Of a grant, run, firing, timetable or halt: the job that the schedule's constraints name; absent: none. */
    struct slice job;
    union {
        struct grant_view grant; /* without metadata */
        struct run_view run;
        struct policy_view policy;
        struct group_view of_group;
        struct freeze_view freeze;
        struct member_view member;
        struct firing_event firing;
        struct timetable_plan timetable;
        struct mismatch_event mismatch;
        struct host_event host;
        struct drain_event drain;
        struct halt_event halt;
    };
};

#endif
