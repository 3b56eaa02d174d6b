/* command: what can be asked of the lock table; a log entry carries commands.
 *
 * A command is a plain value: every string is a slice into memory that somebody else owns, such as the decoded entry. It
 * knows nothing of JSON, HTTP or Raft. */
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
    RUN_ENDED, /* it ran, result unknown: closes its occurrence, but is no success. Since rules 4 */
};
#define RUN_OUTCOME_NONE (-1) /* in `late_outcome`: nothing was reported after the end */

enum command_kind {
    COMMAND_NOOP = 1, /* a tick, a barrier: only moves the state's clock */
    COMMAND_LEADER,   /* the first entry of a leader's term, before anything else is proposed */
    COMMAND_ACQUIRE,
    COMMAND_RENEW,
    COMMAND_RELEASE,
    COMMAND_RULES, /* raises the state's rules_version, once every member can apply it */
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
    COMMAND_END_CHANGE, /* the wanted change of the members is made: only a leader proposes it */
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
    uint32_t
        version; /* not above the newest that this build knows (codec refuses the entry); a lower one changes nothing */
};

struct leader_command {
    uint64_t member_id_floor; /* highest id of the configuration + 1; the state's counter never falls below */
};

/* What the leader knows about the wait of a participant's acquire. See ledger/stages.h. */
enum wait_age { WAIT_NONE, WAIT_BRIEF, WAIT_LONG };

struct acquire_command {
    struct slice schedule_id;
    struct slice holder;
    struct slice occurrence;      /* absent: none */
    struct slice idempotency_key; /* always present: the node makes one when the client sent none */
    struct slice metadata;        /* compact JSON with sorted keys, absent when the client sent none */
    bool has_ttl;
    uint64_t ttl_ms; /* 1 … LIMIT_NUMBER_MAX */
    bool has_estimate;
    uint64_t estimate_ms; /* 0 … LIMIT_NUMBER_MAX */
    /* The grant has no end: it stays until it is released or revoked. Then there is no TTL, estimate or occurrence, and a
     * holder that has such a grant already is given it again, whatever the key. Since rules 3. */
    bool is_endless;
    bool needs_policy; /* FORBIDDEN for a schedule without one; since rules 3 */
    /* Not 0: the node expanded @minute, @hour or @day, of this many seconds, to `occurrence`. A run with the same key is
     * then the same request in whichever period it was granted. Since rules 4. */
    uint32_t occurrence_period_s;
    /* The quota of the client's API token: CAPACITY for a new schedule when max_schedules exist under the prefixes already. These
     * don't overlap and each ends with '*', as in "db.*web.*"; absent: no quota. Since rules 4. */
    struct slice quota_prefixes;
    uint64_t max_schedules;

    /* The rest is since rules 4, and only wants_firing is part of the idempotency fingerprint. None of it goes with is_endless. */

    /* "@firing"; `occurrence` is absent. The service names the firing, as it does under an enforced timetable for any acquire with
     * an end and without an occurrence. That is checked after the TTL: NO_TIMETABLE; NOT_READY unless the facts have the
     * timetable's hash; OUTSIDE_WINDOW when the wall has reached the window's end, or the instant lies more than FIRING_CHANGE_MS
     * before a change. Instead of OUTSIDE_WINDOW, OCCURRENCE_DONE or ATTEMPTS_EXHAUSTED it asks for the oldest open, unclaimed
     * trigger whose window isn't over, if there is one.
     *
     * Since rules 5 an enforced timetable also refuses, at the same point, an `occurrence` that lies more than LIMIT_AHEAD_MS after
     * the wall: OUTSIDE_WINDOW, or NOT_READY if the wall is not agreed. */
    bool wants_firing;
    /* The grant ends as abandoned after LIMIT_PROVISIONAL_MS, or its TTL if that is shorter, unless a renewal confirms it. The key
     * of a run that ended unconfirmed makes no repeat of such a request. */
    bool is_provisional;
    bool is_standby;                       /* for the leader's waiting room; the table ignores it */
    const struct declaration *declaration; /* by `holder`; NULL: none */
    struct firing_facts facts;

    /* Since rules 5, and no part of the fingerprint. */
    bool has_constraints; /* false: the stored ones stay */
    bool knows_reruns;
    bool may_overlap;             /* with other grants that may, also of its own holder; see acquire_count_own_slots */
    enum firing_reason decline;   /* NONE, or a decline: the holder does not want the lock */
    struct slice decline_message; /* 1 … LIMIT_REASON_BYTES of UTF-8; absent: none */
    struct constraints constraints;
    struct parent_facts parents;

    /* Since rules 6, and no part of the fingerprint. */
    bool has_stage; /* the report of a participant with STAGING_REPORTED */
    uint32_t stage; /* 0 … LIMIT_STAGE */
    enum wait_age wait_age;

    /* Since rules 7, and no part of the fingerprint. */
    bool has_stage_failed; /* with FIRING_REASON_DECLINED: the stage command is the cause */
    /* The firing may start from FIRING_EARLY_MS before its instant until so long after it. 0: at any time. */
    uint64_t start_within_ms;

    /* Since rules 8, and part of the fingerprint: the holder will not release the lock ("release": false). The expiry then ends
     * the run as RUN_ENDED, and counts as a success until the holder reports something else. */
    bool lets_expire;
    /* Since rules 8, and no part of the fingerprint: if other runs hold the lock, a planned firing is skipped rather than missed. */
    bool skips_overlap;
};

/* What the holder of a grant does after its command has succeeded. Since rules 6; the last one, which no renewal can state, since 7. */
enum grant_phase { PHASE_NONE, PHASE_VERIFYING, PHASE_REBOOTING, PHASE_WAITING_TO_REBOOT };
const char *grant_phase_name(enum grant_phase phase); /* "verifying", …; NULL for NONE */

/* `bound_holder`, here and below: whoever asks may do so for runs of this holder only, another's is FORBIDDEN; absent: for
 * any. Since rules 2. */
struct renew_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_ttl;
    uint64_t ttl_ms;
    struct slice bound_holder; /* absent in a batch, which has its own */
    enum grant_phase phase;    /* NONE: it stays; always so in a batch. See commands/phase.c */
    struct reboot_request reboot;
};

struct release_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_outcome;
    enum run_outcome outcome; /* succeeded, failed or abandoned; since rules 4 also ended */
    struct slice bound_holder;
    /* Not by the token, which is 0, but whatever `bound_holder` has without an end; maybe nothing. Since rules 3. */
    bool is_endless;
    /* Since rules 4. Kept with the run; the message only if there is room, and for LIMIT_RUNS_PER_SCHEDULE runs at most.
     *
     * Since then, too, any outcome is kept as the late one of a run that expired, was revoked or ended unconfirmed; of the last
     * only succeeded and ended. A late outcome is replaced only by one of these two, and that is final. The attempt is given back
     * or counted again as the run then counts (run_counts). A late succeeded or ended closes the occurrence even if it was granted
     * again, and ends an unconfirmed grant of it as abandoned. The answer is LOCK_LOST all the same. */
    struct run_report report;
};

/* Renewals of one entry, each decided by itself: what refuses one leaves the others alone. */
struct renew_batch_command {
    const struct renew_command *renewals;
    size_t n_renewals; /* 1 … LIMIT_RENEWALS, no schedule and token twice */
    struct slice bound_holder;
};

/* What new grants of a schedule are held to. A grant keeps the terms that it was granted under. */
struct policy {
    uint64_t estimate_ms;     /* 0 … max_ttl_ms − margin_ms */
    uint64_t margin_ms;       /* 0 … max_ttl_ms */
    uint64_t max_ttl_ms;      /* 1 … LIMIT_TTL_MS */
    uint64_t min_hold_ms;     /* 0 … LIMIT_NUMBER_MAX: least time between two grants */
    uint32_t slots;           /* 1 … LIMIT_SLOTS */
    uint32_t max_attempts;    /* 1 … LIMIT_ATTEMPTS */
    struct slice description; /* absent: none; UTF-8 */
    /* Since rules 2. */
    struct slice group;         /* whose slots its grants take as well; absent: none */
    uint64_t expected_every_ms; /* 0: never overdue; else 1 … LIMIT_NUMBER_MAX */
};

struct put_schedule_command {
    struct slice schedule_id;
    struct policy policy; /* whole: what the client left out has its default already */
};

/* Also of CLEAR_OCCURRENCES, which forgets the floor and every occurrence without a live grant, and of PURGE_SCHEDULE, which
 * deletes everything (LOCK_HELD with a live grant). Both are NOT_FOUND for a schedule that isn't remembered. */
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
    struct slice scope; /* "*", a schedule id, or the beginning of one followed by '*' */
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms; /* 1 … LIMIT_FREEZE_MS */
    int64_t start_s; /* not 0: plans a pause (store/planned_pauses.h). Since rules 7 */
};

struct delete_freeze_command {
    struct slice scope;
    int64_t start_s; /* not 0: cancels a planned pause that has not begun. Since rules 7 */
};

/* What speaks against a change of the members, or against another leader. */
enum member_objection {
    OBJECTION_NONE,
    OBJECTION_UNKNOWN,     /* nobody has this name */
    OBJECTION_NAME_IN_USE, /* by a member that can be reached */
    OBJECTION_FULL,        /* there are LIMIT_MEMBERS */
    OBJECTION_LAST_VOTER,
    OBJECTION_QUORUM, /* the voters left, or those of them that can be reached, would be too few */
};

/* The table doesn't know who the members are. The leader does, and fills this in before it proposes the command; what a
 * client or another member sent counts for nothing. */
struct member_facts {
    uint64_t id;  /* who has the name; 0: nobody */
    bool is_same; /* … and the incarnation, too */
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
    struct slice to; /* absent: whoever is fit */
    struct member_facts facts;
};

struct end_change_command {
    uint64_t id;  /* whom the change was about … */
    bool removes; /* … and whether it was its removal: who joins may be given up meanwhile, under the same id */
};

/* See ledger/declare.h. INVALID is answered INVALID_FIELD, CAPACITY as such, and ENFORCED as FORBIDDEN. So is `is_enforced` from
 * anybody but an admin, unless the timetable in force says the same. */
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
    bool is_admin;       /* or deleting an enforced one is FORBIDDEN */
    struct slice agent;  /* the holder's agent that withdraws; absent: the whole host does. Since rules 5 */
};

/* See commands/tick.c. The gap comes before the instants, these ascend, and next_s lies behind them all; a tick that breaks this, or has
 * an instant before expected_next_s, does nothing. A window without window_ms ends at the next instant of the tick, or at next_s.
 * With neither gap nor instants it only closes records and moves the cursor. Always DONE; `repeated` when it did nothing. */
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

/* NO_TIMETABLE; a repeat while a record has the key; NOT_READY without an agreed wall clock; CAPACITY (with `field` "triggers" when
 * LIMIT_TRIGGERS are open or running). */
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

/* Without a token it makes the schedule a notifier's lock, which no freeze or drain blocks (schedule_is_notifier), and whose
 * default margin is 0: NAME_IN_USE if it has a timetable, runs or a ledger, and since rules 6 a policy or a rolling job;
 * `repeated` if it is one already. With a token it stores the state: LOCK_LOST unless the
 * schedule is a notifier's and has that live grant; FORBIDDEN if that is not `bound_holder`'s. */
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

/* What is true of all commands of one entry. */
struct apply_context {
    uint64_t index;  /* of the entry */
    uint64_t now_ms; /* cluster time at the proposer; the state's time is the larger of this and its own */
    int64_t wall_ms; /* the proposer's wall clock: it ends no lock, and before rules 4 decides nothing */
    bool no_growth;  /* the leader has no disk reserve: what would grow the state is refused as capacity */
    /* Since rules 4: a majority of voters agrees on wall_ms, and now_ms was read at the same moment. So it is false for an entry
     * whose now_ms is held back (lock_table_portion_ms). */
    bool wall_is_agreed;
};

/* 60, 3600 and 86400 for "@minute", "@hour" and "@day"; 0 for any other occurrence. */
uint32_t occurrence_period_s(struct slice occurrence);

/* Finds the first renewal that repeats the schedule and token of an earlier one. */
bool renew_batch_find_repeat(const struct renew_batch_command *batch, size_t *first, size_t *second);

/* The first field, by its name in the contract, that is out of its range; NULL: none is. */
const char *policy_field_out_of_range(const struct policy *policy);

#endif
