/* event: a change of the lock table, as it is passed to the table's observer (lock_table_observe).
 *
 * The comment on each kind of event first names the member of the union in `struct event` that is set. */
#ifndef BATON_CORE_MODEL_EVENT_H
#define BATON_CORE_MODEL_EVENT_H

#include "core/model/outcome.h"

enum event_kind {
    EVENT_GRANTED, /* `grant` */
    EVENT_RENEWED, /* `grant` */
    /* `run`. Besides an ordinary release, this event reports a late outcome (`run.late_outcome`), the release of a
     * revoked run, a provisional grant that has lapsed, and the planned expiry of a lock with "release": false. */
    EVENT_RELEASED,
    EVENT_EXPIRED,   /* `run`; the slot is free. The outcome is RUN_REVOKED if the run was revoked earlier */
    EVENT_REVOKED,   /* `run`; `is_newly_freed` says whether its slot is free */
    EVENT_POLICY,    /* `policy`; `is_gone`: deleted */
    EVENT_GROUP,     /* `of_group`; `is_gone`: deleted */
    EVENT_FREEZE,    /* `freeze`; `is_gone`: deleted or expired */
    EVENT_MEMBER,    /* `member` */
    EVENT_MISSED,    /* `firing`; a range of missed firings is one event, with their count */
    EVENT_FAILED,    /* `firing` */
    EVENT_TRIGGERED, /* `firing`, with actor and reason */
    EVENT_TIMETABLE, /* `timetable`; `is_gone`: deleted, withdrawn, unused for too long, or purged */
    EVENT_MISMATCH,  /* `mismatch` */
    EVENT_HOST,      /* `host`; `is_gone`: the agent was forgotten */
    EVENT_DRAIN,     /* `drain`; `is_gone`: deleted or expired */
    EVENT_HALT,      /* `halt`; `is_gone`: the halt has ended */
};

struct firing_event {
    struct firing_view view;
    struct slice actor; /* who sent the trigger; may be absent */
    struct slice reason;
};

enum mismatch_kind {
    MISMATCH_CONFLICT, /* after the holder's declaration, the declarers disagree about the timetable */
    /* The holder requested an instant that the timetable does not plan. It is not reported twice in a row. */
    MISMATCH_UNPLANNED,
};
struct mismatch_event {
    enum mismatch_kind kind;
    struct slice schedule_id;
    struct slice holder;     /* empty for an anonymous declarer */
    struct slice occurrence; /* present only for MISMATCH_UNPLANNED */
};

/* In a host event and a drain event, `job` decides which API tokens may see the event. It is the first job that the
 * agent lists, or for a drain the first job of the host's first agent. It is absent if there is no such job. */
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
    /* The event is about a failure that the job's `max_failures` tolerates, so it marks neither the start nor the end
     * of a halt of the whole job. The wait queue gets the event, but subscribers don't. */
    bool is_tolerated;
};

struct event {
    enum event_kind kind;
    uint64_t index;  /* the index of the log entry that caused the event */
    uint32_t number; /* the position among that entry's events, from 0; equal on every node */
    int64_t wall_ms; /* the entry's wall-clock time */
    bool is_gone;
    bool is_unused; /* EVENT_TIMETABLE: deleted because no host has requested a firing for LIMIT_FORGET_MS */
    /* The group in which the grant or run takes a slot, or took one until this event; absent: none. It is also absent
     * for a late outcome, where the group is not known. */
    struct slice group;
    /* For the event of a grant, run, firing, timetable or halt: the rolling job that the schedule's constraints name;
     * absent: none. */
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
