/* command: the requests that the lock table can apply. A log entry is a batch of commands.
 *
 * api and service build a command from an HTTP request, the leader adds the facts that need a clock or a time zone,
 * codec encodes it into an entry, and every node passes it to lock_table_apply. The leader also proposes commands of
 * its own, such as ticks.
 *
 * A command is a plain value that owns no memory: each string is a slice into the request or the decoded entry. Fields
 * named `token` are fencing tokens. Names in capitals, such as NOT_FOUND, are codes of outcome.h. "Since rules N" means
 * from feature version N on (feature_version.h). */
#ifndef BATON_CORE_MODEL_COMMAND_H
#define BATON_CORE_MODEL_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/checksum.h"
#include "base/slice.h"
#include "core/model/fleet.h"
#include "core/model/reboot.h"
#include "core/model/timetable.h"

enum run_outcome {
    RUN_RUNNING,
    RUN_SUCCEEDED,
    RUN_FAILED,
    RUN_ABANDONED,
    RUN_EXPIRED,
    RUN_REVOKED,
    /* It ran, with an unknown result. That closes its occurrence, but is not a success. Since rules 4. */
    RUN_ENDED,
};
#define RUN_OUTCOME_NONE (-1) /* in `late_outcome`: nothing was reported after the end */

enum command_kind {
    COMMAND_NOOP = 1, /* only advances the state time; also serves as a barrier */
    COMMAND_LEADER,   /* the first entry of a leader's term, before anything else is proposed */
    COMMAND_ACQUIRE,
    COMMAND_RENEW,
    COMMAND_RELEASE,
    COMMAND_RULES, /* raises the feature version, once every member supports it */
    COMMAND_PUT_SCHEDULE,
    COMMAND_DELETE_SCHEDULE, /* its policy only */
    COMMAND_REVOKE,
    /* Since rules 2. */
    COMMAND_RENEW_BATCH,
    COMMAND_PUT_GROUP,
    COMMAND_DELETE_GROUP,
    COMMAND_PUT_FREEZE,
    COMMAND_DELETE_FREEZE,
    COMMAND_ADD_MEMBER,
    COMMAND_REMOVE_MEMBER,
    COMMAND_END_CHANGE, /* the leader reports that the pending membership change is complete */
    COMMAND_TRANSFER,   /* leadership is to go to another member; changes nothing in the table */
    /* Since rules 4. */
    COMMAND_PUT_TIMETABLE,
    COMMAND_DELETE_TIMETABLE,
    COMMAND_TICK, /* opens and closes firings of one schedule: only a leader proposes it */
    COMMAND_TRIGGER,
    COMMAND_CLEAR_OCCURRENCES,
    COMMAND_PURGE_SCHEDULE,
    /* Since rules 5. */
    COMMAND_HEARTBEAT,
    COMMAND_AGENT_TIMEOUT,
    COMMAND_FORGET_HOST,
    COMMAND_PUT_DRAIN,
    COMMAND_DELETE_DRAIN,
    COMMAND_PUT_NOTIFIER,
    COMMAND_RESUME,
    /* Since rules 6. */
    COMMAND_PUT_ACK,
    COMMAND_DELETE_ACK, /* NOT_FOUND unless the job has one that has not expired */
    /* Since rules 7. */
    COMMAND_PUT_NODE,
};

struct rules_command {
    /* The codec rejects a version above this build's newest. A version below the one in force changes nothing. */
    uint32_t version;
};

struct leader_command {
    uint64_t member_id_floor; /* the highest id in the Raft configuration + 1; raises next_member_id */
};

/* How long a participant's acquire has been in the leader's wait queue. See ledger/stages.h. */
enum wait_age { WAIT_NONE, WAIT_BRIEF, WAIT_LONG };

struct acquire_command {
    struct slice schedule_id;
    struct slice holder;
    struct slice occurrence;      /* absent: none */
    struct slice idempotency_key; /* always present: the node generates one if the client sent none */
    struct slice metadata;        /* compact JSON with sorted keys, absent when the client sent none */
    bool has_ttl;
    uint64_t ttl_ms; /* 1 … LIMIT_NUMBER_MAX */
    bool has_estimate;
    uint64_t estimate_ms; /* 0 … LIMIT_NUMBER_MAX */
    /* The grant has no deadline, and lasts until it is released or revoked. The command then has no TTL, estimate or
     * occurrence. A holder that already has such a grant gets the same one again, whatever the idempotency key. Since
     * rules 3. */
    bool is_endless;
    bool needs_policy; /* FORBIDDEN for a schedule without one; since rules 3 */
    /* Not 0: the node expanded @minute, @hour or @day to `occurrence`, and this is the period in seconds. A retry with
     * the same idempotency key then counts as the same request even if it arrives in a later period. Since rules 4. */
    uint32_t occurrence_period_s;
    /* The quota of the client's API token: a new schedule is refused as CAPACITY if max_schedules already exist under
     * the prefixes. The prefixes don't overlap and each ends with '*', as in "db.*web.*"; absent: no quota. Since rules
     * 4. */
    struct slice quota_prefixes;
    uint64_t max_schedules;

    /* The fields below need rules 4 or later. Of the first five, only wants_firing is part of the fingerprint, the hash
     * that detects an idempotency key that is reused for a different request. The first four cannot be combined
     * with is_endless. */

    /* The client sent "@firing": `occurrence` is absent, and the table chooses the current firing. Under an enforced
     * timetable it does so for every acquire that has a deadline and no occurrence. This step follows the TTL check,
     * and can refuse with:
     *
     *   NO_TIMETABLE     the schedule has none
     *   NOT_READY        the facts were not computed from the timetable in force
     *   OUTSIDE_WINDOW   the window has ended, or the instant is more than FIRING_CHANGE_MS before a timetable change
     *
     * Where the result would be OUTSIDE_WINDOW, OCCURRENCE_DONE or ATTEMPTS_EXHAUSTED, the table tries the oldest open,
     * unclaimed trigger whose window has not ended, if there is one.
     *
     * Since rules 5, an enforced timetable also refuses an `occurrence` that is more than LIMIT_AHEAD_MS in the future:
     * with OUTSIDE_WINDOW, or with NOT_READY if the wall clock is not agreed. */
    bool wants_firing;
    /* Unless a renewal confirms it, the grant ends as abandoned after LIMIT_PROVISIONAL_MS, or after its TTL if that is
     * shorter. A provisional acquire with the idempotency key of such a lapsed grant counts as a new request. */
    bool is_provisional;
    bool is_standby;                       /* for the leader's wait queue; the table ignores it */
    const struct declaration *declaration; /* the timetable that `holder` declares; NULL: none */
    struct firing_facts facts;

    /* Since rules 5, and no part of the fingerprint. */
    bool has_constraints; /* false: the stored ones stay */
    bool knows_reruns;
    bool may_overlap; /* may run beside other such grants, even the holder's own; see acquire_count_own_slots */
    enum firing_reason decline;   /* not NONE: the holder declines the firing, and gets no lock */
    struct slice decline_message; /* 1 … LIMIT_REASON_BYTES of UTF-8; absent: none */
    struct constraints constraints;
    struct parent_facts parents;

    /* Since rules 6, and no part of the fingerprint. */
    bool has_stage; /* the report of a participant with STAGING_REPORTED */
    uint32_t stage; /* 0 … LIMIT_STAGE */
    enum wait_age wait_age;

    /* Since rules 7, and no part of the fingerprint. */
    bool has_stage_failed; /* with FIRING_REASON_DECLINED: the stage command is the cause */
    /* The firing may start from FIRING_EARLY_MS before its instant until this long after it. 0: at any time. */
    uint64_t start_within_ms;

    /* Since rules 8, and part of the fingerprint: the holder will not release the lock ("release": false). The expiry then ends
     * the run as RUN_ENDED, and counts as a success until the holder reports something else. */
    bool lets_expire;
    /* Since rules 8, and no part of the fingerprint: if other runs hold the lock, a planned firing is skipped rather than missed. */
    bool skips_overlap;
};

/* What the holder of a grant is doing after its job's command has succeeded. Since rules 6. Only the table sets
 * PHASE_WAITING_TO_REBOOT, since rules 7. */
enum grant_phase { PHASE_NONE, PHASE_VERIFYING, PHASE_REBOOTING, PHASE_WAITING_TO_REBOOT };
const char *grant_phase_name(enum grant_phase phase); /* "verifying", …; NULL for NONE */

/* In this and the following commands, `bound_holder` is the holder to which the client's API token is bound. A command
 * on another holder's run is FORBIDDEN. Absent: any holder is allowed. Since rules 2. */
struct renew_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_ttl;
    uint64_t ttl_ms;
    struct slice bound_holder; /* absent in a batch, which has its own */
    enum grant_phase phase;    /* NONE: unchanged, as always in a batch. See commands/phase.c */
    struct reboot_request reboot;
};

struct release_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_outcome;
    enum run_outcome outcome; /* succeeded, failed or abandoned; since rules 4 also ended */
    struct slice bound_holder;
    /* Releases the grant without a deadline that `bound_holder` has, if any. `token` is 0. Since rules 3. */
    bool is_endless;
    /* Since rules 4. The report is stored with the run. Its message is kept only if there is room, and for at most
     * LIMIT_RUNS_PER_SCHEDULE runs.
     *
     * A release can arrive after its run has expired, been revoked or lapsed unconfirmed. It is refused as LOCK_LOST,
     * but its outcome is stored as the run's *late outcome*; a lapsed run accepts only succeeded and ended. Only these
     * two can replace a late outcome, and they are final. The occurrence's attempts are then recounted (run_counts). A
     * late succeeded or ended closes the occurrence even if it has been granted again, and abandons an unconfirmed
     * grant of it. */
    struct run_report report;
};

/* Several renewals in one command. Each is decided separately, so a refusal of one does not affect the others. */
struct renew_batch_command {
    const struct renew_command *renewals;
    size_t n_renewals; /* 1 … LIMIT_RENEWALS, no pair of schedule and token twice */
    struct slice bound_holder;
};

/* The rules for new grants of a schedule. An existing grant keeps the terms under which it was granted. */
struct policy {
    uint64_t estimate_ms;     /* 0 … max_ttl_ms − margin_ms */
    uint64_t margin_ms;       /* 0 … max_ttl_ms */
    uint64_t max_ttl_ms;      /* 1 … LIMIT_TTL_MS */
    uint64_t min_hold_ms;     /* 0 … LIMIT_NUMBER_MAX: least time between two grants */
    uint32_t slots;           /* 1 … LIMIT_SLOTS */
    uint32_t max_attempts;    /* 1 … LIMIT_ATTEMPTS */
    struct slice description; /* absent: none; UTF-8 */
    /* Since rules 2. */
    struct slice group;         /* each grant also takes a slot of this group; absent: none */
    uint64_t expected_every_ms; /* 0: never overdue; else 1 … LIMIT_NUMBER_MAX */
};

struct put_schedule_command {
    struct slice schedule_id;
    struct policy policy; /* complete: defaults have replaced the fields that the client omitted */
};

/* Also the body of CLEAR_OCCURRENCES, which forgets the floor and every occurrence without a live grant, and of
 * PURGE_SCHEDULE, which deletes everything (LOCK_HELD if a grant is live). Both are NOT_FOUND for an unknown
 * schedule. */
struct delete_schedule_command {
    struct slice schedule_id;
};

struct revoke_command {
    struct slice schedule_id;
    struct slice actor;  /* who; 1 to LIMIT_NAME_BYTES */
    struct slice reason; /* why; 1 to LIMIT_REASON_BYTES of UTF-8 */
    uint64_t token;      /* 0: every live grant of the schedule */
    bool force;          /* free the slot now: the caller states that the job is dead */
    bool is_stop;        /* see commands/stop.c; token and force are ignored. Since rules 5 */
};

/* At most `slots` grants at once over all schedules whose policies name the group. */
struct put_group_command {
    struct slice name;
    uint32_t slots; /* 0 … LIMIT_GROUP_SLOTS */
};

struct delete_group_command {
    struct slice name;
};

/* No lock in scope is granted until the freeze ends. A second one with the same scope replaces the first. */
struct put_freeze_command {
    struct slice scope; /* "*", a schedule id, or a prefix followed by '*' */
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms; /* 1 … LIMIT_FREEZE_MS */
    int64_t start_s; /* not 0: plans a pause (store/planned_pauses.h). Since rules 7 */
};

struct delete_freeze_command {
    struct slice scope;
    int64_t start_s; /* not 0: cancels a planned pause that has not begun. Since rules 7 */
};

/* Why the leader objects to a membership change or a leadership transfer. */
enum member_objection {
    OBJECTION_NONE,
    OBJECTION_UNKNOWN,     /* no member has this name */
    OBJECTION_NAME_IN_USE, /* a reachable member has this name */
    OBJECTION_FULL,        /* there are LIMIT_MEMBERS */
    OBJECTION_LAST_VOTER,
    OBJECTION_QUORUM, /* too few voters, or too few reachable ones, would remain */
};

/* The table does not know the Raft configuration, so the leader fills in these facts before it proposes the command. It
 * overwrites any values that a client or another member sent. */
struct member_facts {
    uint64_t id;  /* of the member with this name; 0: none */
    bool is_same; /* that member also has the command's incarnation */
    enum member_objection objection;
};

struct add_member_command {
    struct slice name;
    uint8_t incarnation[16];
    struct slice http; /* HOST:PORT */
    struct slice raft;
    struct member_facts facts;
};

struct remove_member_command {
    struct slice name;
    struct member_facts facts;
};

struct transfer_command {
    struct slice to; /* absent: any suitable member */
    struct member_facts facts;
};

struct end_change_command {
    uint64_t id; /* the member that was added or removed */
    /* Whether the change was a removal. A join can be cancelled meanwhile, by a removal with the same id. */
    bool removes;
};

/* See ledger/declare.h. Its statuses INVALID, CAPACITY and ENFORCED become the outcomes INVALID_FIELD, CAPACITY and
 * FORBIDDEN. Only an admin may set `is_enforced`: for other clients it is FORBIDDEN, unless the timetable in force is
 * the same. */
struct put_timetable_command {
    struct slice schedule_id;
    struct slice holder; /* the declarer; absent: anonymous */
    struct declaration declaration;
    struct firing_facts facts; /* only declared_hash and declared_next_s */
    bool needs_policy;         /* these three as in an acquire */
    struct slice quota_prefixes;
    uint64_t max_schedules;
    bool has_constraints; /* as in an acquire; since rules 5 */
    struct constraints constraints;
};

/* NOT_FOUND without a timetable. */
struct delete_timetable_command {
    struct slice schedule_id;
    struct slice holder; /* withdraws this declarer; absent: deletes the timetable */
    bool is_admin;       /* only an admin may delete an enforced timetable */
    struct slice agent;  /* the holder's agent that withdraws; absent: the whole host does. Since rules 5 */
};

/* Opens and closes the firings of one schedule; see commands/tick.c. The gap, the instants and next_s must be in
 * ascending order, and no instant may precede expected_next_s; otherwise the tick does nothing. A window without
 * window_ms ends at the tick's next instant, or at next_s. A tick with neither a gap nor instants only closes records
 * and moves the cursor. The outcome is always DONE, with `repeated` if nothing changed. */
struct tick_command {
    struct slice schedule_id;
    uint64_t hash;           /* timetable_plan.hash */
    int64_t expected_next_s; /* timetable_plan.next_s */
    int64_t next_s;          /* the new cursor */
    uint64_t gap_count;      /* instants from gap_first_s to gap_last_s whose windows are over; 0: none */
    int64_t gap_first_s;
    int64_t gap_last_s;
    const int64_t *instants_s;
    const int64_t *locals_s; /* the local time of each instant; NULL: none has one. Since rules 5 */
    size_t n_instants;       /* 0 … LIMIT_TICK_INSTANTS */
    int64_t outage_from_ms;  /* wall clock: when the service was last down; both 0: never */
    int64_t outage_to_ms;
};

/* Opens a firing outside the timetable. It is a repeat while a record of the ledger has the idempotency key. Refusals:
 * NO_TIMETABLE; NOT_READY without an agreed wall clock; CAPACITY, with `field` "triggers" if LIMIT_TRIGGERS are open or
 * running. */
struct trigger_command {
    struct slice schedule_id;
    struct slice idempotency_key; /* always present */
    struct slice actor;           /* for the event; both may be absent */
    struct slice reason;
    int64_t rerun_of_s; /* 0: none. Both since rules 5 */
    bool is_forced;
    bool is_for_remaining; /* only the participants that have not succeeded since the newest round; since rules 6 */
};

struct resume_command {
    struct slice schedule_id;
    struct slice host; /* only its halt, also one that a live grant would cause; absent: all halts. Since rules 6 */
};

/* With `token` 0, registers the schedule as a notifier's lock, which no freeze or drain blocks (schedule_is_notifier)
 * and whose default margin is 0. The outcome is `repeated` if it is registered already, and NAME_IN_USE if it has a
 * timetable, runs or a ledger, or since rules 6 a policy or a rolling job.
 *
 * With a fencing token, stores the notifier's state. The outcome is LOCK_LOST unless the schedule is a notifier's and
 * that grant is live, and FORBIDDEN if the grant is not `bound_holder`'s. */
struct put_notifier_command {
    struct slice schedule_id;
    uint64_t token;
    struct slice state; /* up to LIMIT_NOTIFIER_BYTES of UTF-8; present exactly with a token */
    struct slice bound_holder;
    bool needs_policy; /* these three as in an acquire */
    struct slice quota_prefixes;
    uint64_t max_schedules;
};

struct command {
    enum command_kind kind;
    union {
        struct rules_command rules;
        struct leader_command leader;
        struct acquire_command acquire;
        struct renew_command renew;
        struct release_command release;
        struct put_schedule_command put_schedule;
        struct delete_schedule_command delete_schedule;
        struct revoke_command revoke;
        struct renew_batch_command renew_batch;
        struct put_group_command put_group;
        struct delete_group_command delete_group;
        struct put_freeze_command put_freeze;
        struct delete_freeze_command delete_freeze;
        struct add_member_command add_member;
        struct remove_member_command remove_member;
        struct transfer_command transfer;
        struct end_change_command end_change;
        struct put_timetable_command put_timetable;
        struct delete_timetable_command delete_timetable;
        struct tick_command tick;
        struct trigger_command trigger;
        struct delete_schedule_command clear_occurrences;
        struct delete_schedule_command purge_schedule;
        struct heartbeat_command heartbeat;
        struct agent_timeout_command agent_timeout;
        struct put_node_command put_node;
        struct host_command forget_host;
        struct put_drain_command put_drain;
        struct host_command delete_drain;
        struct put_notifier_command put_notifier;
        struct resume_command resume;
        struct put_ack_command put_ack;
        struct delete_schedule_command delete_ack;
    };
    struct origin origin; /* since rules 6 */
};

/* The start of the pause that the command plans or cancels; 0: it does neither. */
static inline int64_t command_pause_start_s(const struct command *command)
{
    if (command->kind == COMMAND_PUT_FREEZE) {
        return command->put_freeze.start_s;
    }
    return command->kind == COMMAND_DELETE_FREEZE ? command->delete_freeze.start_s : 0;
}

/* The values that all commands of one entry share. Except for the index, the leader wrote them into the entry. */
struct apply_context {
    uint64_t index;  /* of the entry */
    uint64_t now_ms; /* the leader's cluster time; the state time moves up to it, never back */
    int64_t wall_ms; /* the leader's wall clock; it expires no lock */
    bool no_growth;  /* the leader lacks its disk reserve, so growth is refused as CAPACITY */
    /* A majority of voters agrees on wall_ms, and now_ms was read at the same moment. So it is false for an entry whose
     * now_ms is held back (lock_table_portion_ms). Since rules 4. */
    bool wall_is_agreed;
};

/* 60, 3600 and 86400 for "@minute", "@hour" and "@day"; 0 for any other occurrence. */
uint32_t occurrence_period_s(struct slice occurrence);

/* Finds the first renewal that repeats the schedule and token of an earlier one. */
bool renew_batch_find_repeat(const struct renew_batch_command *batch, size_t *first, size_t *second);

/* The API name of the first field that is out of range; NULL: all are valid. */
const char *policy_field_out_of_range(const struct policy *policy);

#endif
