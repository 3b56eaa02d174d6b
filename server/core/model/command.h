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

enum run_outcome {
    RUN_RUNNING,
    RUN_SUCCEEDED,
    RUN_FAILED,
    RUN_ABANDONED,
    RUN_EXPIRED,
    RUN_REVOKED,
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
};

struct rules_command {
    uint32_t
        version; /* not above the newest that this build knows (codec refuses the entry); a lower one changes nothing */
};

struct leader_command {
    uint64_t member_id_floor; /* highest id of the configuration + 1; the state's counter never falls below */
};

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
};

/* `bound_holder`, here and below: whoever asks may do so for runs of this holder only, another's is FORBIDDEN; absent: for
 * any. Since rules 2. */
struct renew_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_ttl;
    uint64_t ttl_ms;
    struct slice bound_holder; /* absent in a batch, which has its own */
};

struct release_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_outcome;
    enum run_outcome outcome; /* succeeded, failed or abandoned */
    struct slice bound_holder;
    /* Not by the token, which is 0, but whatever `bound_holder` has without an end; maybe nothing. Since rules 3. */
    bool is_endless;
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

struct delete_schedule_command {
    struct slice schedule_id;
};

struct revoke_command {
    struct slice schedule_id;
    struct slice actor;  /* who; 1 to LIMIT_NAME_BYTES */
    struct slice reason; /* why; 1 to LIMIT_REASON_BYTES of UTF-8 */
    uint64_t token;      /* 0: every live grant of the schedule */
    bool force;          /* free the slot now: the caller states that the job is dead */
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
};

struct delete_freeze_command {
    struct slice scope;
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
    };
};

/* What is true of all commands of one entry. */
struct apply_context {
    uint64_t index;  /* of the entry */
    uint64_t now_ms; /* cluster time at the proposer; the state's time is the larger of this and its own */
    int64_t wall_ms; /* the proposer's wall clock: remembered for people, read by no decision */
    bool no_growth;  /* the leader has no disk reserve: what would grow the state is refused as capacity */
};

/* 60, 3600 and 86400 for "@minute", "@hour" and "@day"; 0 for any other occurrence. */
uint32_t occurrence_period_s(struct slice occurrence);

/* The first field, by its name in the contract, that is out of its range; NULL: none is. */
const char *policy_field_out_of_range(const struct policy *policy);

#endif
