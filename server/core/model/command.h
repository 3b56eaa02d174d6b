/* command: the requests that the lock table can apply. A log entry is a batch of commands.
 *
 * api and service build a command from an HTTP request, the leader adds the facts that need a clock or a time zone,
 * codec encodes it into an entry, and every node passes it to lock_table_apply. The leader also proposes commands of
 * its own, such as ticks.
 *
 * A command is a plain value that owns no memory: each string is a slice into the request or the decoded entry, and is
 * absent if its `base` is NULL. Fields named `token` are fencing tokens. Names in capitals, such as NOT_FOUND, are
 * codes of outcome.h. Feature versions are described in feature_version.h. */
#ifndef BATON_CORE_MODEL_COMMAND_H
#define BATON_CORE_MODEL_COMMAND_H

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
    /* The job ran, but its result is unknown. The run is not a success, yet its occurrence cannot run again. Since
     * feature version 4.
     *
     * The expiry of a lock with `lets_expire` also gives this outcome, but with other rules (run_result.h): the run is
     * presumed to have succeeded until its holder reports otherwise. A reported failure still uses up the attempt. */
    RUN_ENDED,
};
#define RUN_OUTCOME_NONE (-1) /* in `late_outcome`: nothing was reported after the run had ended */

enum command_kind {
    COMMAND_NOOP = 1, /* only advances the state time; also serves as a barrier */
    COMMAND_LEADER,   /* the first entry of a leader's term, before anything else is proposed */
    COMMAND_ACQUIRE,
    COMMAND_RENEW,
    COMMAND_RELEASE,
    COMMAND_RULES, /* raises the feature version, once every member supports it */
    COMMAND_PUT_SCHEDULE,
    COMMAND_DELETE_SCHEDULE, /* deletes only the schedule's policy */
    COMMAND_REVOKE,
    /* Since feature version 2. */
    COMMAND_RENEW_BATCH,
    COMMAND_PUT_GROUP,
    COMMAND_DELETE_GROUP,
    COMMAND_PUT_FREEZE,
    COMMAND_DELETE_FREEZE,
    COMMAND_ADD_MEMBER,
    COMMAND_REMOVE_MEMBER,
    COMMAND_END_CHANGE, /* the leader reports that the pending membership change is complete */
    COMMAND_TRANSFER,   /* moves leadership to another member; changes nothing in the table */
    /* Since feature version 4. */
    COMMAND_PUT_TIMETABLE,
    COMMAND_DELETE_TIMETABLE,
    COMMAND_TICK, /* opens and closes firings of one schedule: only a leader proposes it */
    COMMAND_TRIGGER,
    COMMAND_CLEAR_OCCURRENCES,
    COMMAND_PURGE_SCHEDULE,
    /* Since feature version 5. */
    COMMAND_HEARTBEAT,
    COMMAND_AGENT_TIMEOUT,
    COMMAND_FORGET_HOST,
    COMMAND_PUT_DRAIN,
    COMMAND_DELETE_DRAIN,
    COMMAND_PUT_NOTIFIER,
    COMMAND_RESUME,
    /* Since feature version 6. */
    COMMAND_PUT_ACK,
    COMMAND_DELETE_ACK, /* NOT_FOUND unless the job has an unexpired acknowledgement */
    /* Since feature version 7. */
    COMMAND_PUT_NODE,
};

struct rules_command {
    /* The codec rejects a version above this build's newest. A version below the one in force changes nothing. */
    uint32_t version;
};

struct leader_command {
    uint64_t member_id_floor; /* the highest id in the Raft configuration + 1; raises next_member_id */
};

/* How long the acquire of a rolling job's participant has been waiting in the leader's queue. The table may refuse an
 * acquire in order to keep a slot free for participants that should go first. An acquire with WAIT_LONG has waited long
 * enough, and is not refused for that reason. See rolling/stages.h. */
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
    /* Requests a grant without a deadline, which lasts until it is released or revoked. The command then has no TTL,
     * estimate or occurrence. If the holder already has a grant without a deadline, that grant is returned again,
     * whatever the idempotency key. Since feature version 3. */
    bool is_endless;
    bool needs_policy; /* refuse as FORBIDDEN if the schedule has no policy; since feature version 3 */
    /* If the node has expanded @minute, @hour or @day to `occurrence`: the length of that period in seconds; otherwise
     * 0. A retry with the same idempotency key then counts as the same request even if it arrives in a later period.
     * Since feature version 4. */
    uint32_t occurrence_period_s;
    /* The quota of the client's API token: a new schedule is refused as CAPACITY if max_schedules already exist under
     * the prefixes. The prefixes don't overlap and each ends with '*', as in "db.*web.*"; absent: no quota. Since
     * feature version 4. */
    struct slice quota_prefixes;
    uint64_t max_schedules;

    /* The fields below need feature version 4 or later. Of the fields up to `facts`, only `wants_firing` is part of the
     * fingerprint, the hash that detects an idempotency key that is reused for a different request. `wants_firing`,
     * `is_provisional`, `is_standby` and `declaration` cannot be combined with `is_endless`. */

    /* The client sent "@firing": `occurrence` is absent, and the table chooses the current firing. Under an enforced
     * timetable it does so for every acquire that has a deadline and no occurrence. This step follows the TTL check,
     * and can refuse with:
     *
     *   NO_TIMETABLE     the schedule has none
     *   NOT_READY        the facts were not computed from the timetable in force
     *   OUTSIDE_WINDOW   the window has ended, or the timetable has changed since the instant (ledger_change_voids)
     *   TIMETABLE_OUTDATED  the host means a firing that only its own timetable has (ledger/sides.h)
     *
     * Where the result would be one of the last two, OCCURRENCE_DONE or ATTEMPTS_EXHAUSTED, the table tries the oldest
     * open, unclaimed trigger whose window has not ended, if there is one.
     *
     * Since feature version 5, an enforced timetable also refuses an `occurrence` that is more than LIMIT_AHEAD_MS in
     * the future: with OUTSIDE_WINDOW, or with NOT_READY if the wall clock is not agreed. */
    bool wants_firing;
    /* Requests a provisional grant. Unless a renewal confirms it, the grant lapses and ends as abandoned after
     * LIMIT_PROVISIONAL_MS, or after its TTL if that is shorter. A provisional acquire that reuses the idempotency key
     * of a lapsed grant counts as a new request. */
    bool is_provisional;
    /* The client waits to take over the firing in case the running host fails. Only the leader's wait queue uses this
     * flag; the table ignores it. */
    bool is_standby;
    const struct declaration *declaration; /* the timetable that `holder` declares; NULL: none */
    struct firing_facts facts;

    /* The fields from here to `parents` need feature version 5, and are not part of the fingerprint. */
    bool has_constraints; /* false: the schedule keeps its stored constraints */
    bool knows_reruns;
    /* The grant may be live at the same time as other grants with `may_overlap`, even those of the same holder. If a
     * policy applies, it still limits the number of grants (acquire_count_own_slots). */
    bool may_overlap;
    enum firing_reason decline;   /* not NONE: the holder won't run the firing, and gets no lock */
    struct slice decline_message; /* 1 … LIMIT_REASON_BYTES of UTF-8; absent: none */
    struct constraints constraints;
    struct parent_facts parents;

    /* The next three fields need feature version 6, and are not part of the fingerprint. */
    bool has_stage; /* a participant with STAGING_REPORTED reports its `stage` */
    uint32_t stage; /* 0 … LIMIT_STAGE */
    enum wait_age wait_age;

    /* The next two fields need feature version 7, and are not part of the fingerprint. */
    bool has_stage_failed; /* the host declines (FIRING_REASON_DECLINED) because its stage command failed */
    /* Limits when the firing may start: from FIRING_EARLY_MS before its instant until this long after its instant. 0:
     * no limit. Without an agreed wall clock, the limit is checked only for a trigger (commands/acquire_firing.c). */
    uint64_t start_within_ms;

    /* The holder will not release the lock ("release": false). The expiry then ends the run as RUN_ENDED, and counts as
     * a success until the holder reports another outcome. The expiry gets no special treatment if the grant was
     * revoked, or if the job has become a rolling job meanwhile. Since feature version 8, and part of the
     * fingerprint. */
    bool lets_expire;
    /* If other runs hold the lock, a planned firing without an earlier attempt is recorded as skipped rather than
     * missed. Since feature version 8, and not part of the fingerprint. */
    bool skips_overlap;
};

/* What the holder of a grant is doing after its job's command has succeeded. Since feature version 6. Only the table
 * sets PHASE_WAITING_TO_REBOOT, since feature version 7. */
enum grant_phase { PHASE_NONE, PHASE_VERIFYING, PHASE_REBOOTING, PHASE_WAITING_TO_REBOOT };
const char *grant_phase_name(enum grant_phase phase); /* "verifying", …; NULL for NONE */

/* In this and the following commands, `bound_holder` is the holder to which the client's API token is bound. A command
 * on another holder's run is FORBIDDEN. Absent: any holder is allowed. Since feature version 2. */
struct renew_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_ttl;
    uint64_t ttl_ms;
    struct slice bound_holder; /* absent within a batch, where the batch's `bound_holder` applies */
    enum grant_phase phase;    /* PHASE_NONE, as always in a batch, keeps the phase; see commands/phase.c */
    struct reboot_request reboot;
};

struct release_command {
    struct slice schedule_id;
    uint64_t token;
    bool has_outcome;
    enum run_outcome outcome; /* succeeded, failed or abandoned; since feature version 4 also ended */
    struct slice bound_holder;
    /* Releases the grant without a deadline that `bound_holder` has, if any. `token` is 0. Since feature version 3. */
    bool is_endless;
    /* The details that the holder reports, which are stored with the run. The message is kept only if there is room,
     * and for at most LIMIT_RUNS_PER_SCHEDULE runs. Since feature version 4.
     *
     * A release can arrive after its grant has expired, has lapsed unconfirmed, or has lost its slot to a revocation.
     * The release is then refused as LOCK_LOST, but its outcome is stored as the run's late outcome, and the
     * occurrence's attempts are recounted (run_counts). The late outcomes `succeeded` and `ended` are special:
     * - Only they are accepted for a lapsed run.
     * - Only they can replace an earlier late outcome, and nothing replaces them.
     * - They close the occurrence even if it has been granted again. If the new grant is unconfirmed, it is
     * abandoned. */
    struct run_report report;
};

/* Several renewals in one command. Each is decided separately, so a refusal of one does not affect the others. */
struct renew_batch_command {
    const struct renew_command *renewals;
    size_t n_renewals; /* 1 … LIMIT_RENEWALS; no two may have the same schedule and token */
    struct slice bound_holder;
};

/* The rules for new grants of a schedule. An existing grant keeps the terms under which it was granted. */
struct policy {
    uint64_t estimate_ms; /* the job's expected duration; 0 … max_ttl_ms − margin_ms */
    uint64_t margin_ms;   /* a TTL must exceed the estimate by at least this; 0 … max_ttl_ms */
    uint64_t max_ttl_ms;  /* 1 … LIMIT_TTL_MS */
    /* The minimum time from one grant to the next; 0 … LIMIT_NUMBER_MAX. Since feature version 4, a grant that does not
     * count as an attempt (run_counts) is ignored. */
    uint64_t min_hold_ms;
    uint32_t slots;           /* how many grants may be live at once; 1 … LIMIT_SLOTS */
    uint32_t max_attempts;    /* 1 … LIMIT_ATTEMPTS */
    struct slice description; /* absent: none; UTF-8 */
    /* Since feature version 2. */
    struct slice group; /* each grant also takes a slot of this group; absent: none */
    /* The schedule is overdue after this long without a success; 1 … LIMIT_NUMBER_MAX. 0: it is never overdue. */
    uint64_t expected_every_ms;
};

struct put_schedule_command {
    struct slice schedule_id;
    struct policy policy; /* complete: defaults have replaced the fields that the client omitted */
};

/* The body of COMMAND_DELETE_SCHEDULE, which deletes a policy, of COMMAND_DELETE_ACK, and of two commands that are
 * NOT_FOUND if the table knows nothing under the id:
 * - COMMAND_CLEAR_OCCURRENCES forgets every occurrence without a live grant, and the floor.
 * - COMMAND_PURGE_SCHEDULE deletes the whole schedule, and since feature version 7 a rolling job's participants too. It
 *   is refused as LOCK_HELD if one of their grants is live. */
struct delete_schedule_command {
    struct slice schedule_id;
};

struct revoke_command {
    struct slice schedule_id;
    struct slice actor;  /* who revokes; 1 … LIMIT_NAME_BYTES */
    struct slice reason; /* 1 … LIMIT_REASON_BYTES of UTF-8 */
    uint64_t token;      /* 0: every live grant of the schedule */
    bool force;          /* free the slot now: the caller states that the job is dead */
    bool is_stop; /* stops the whole job (commands/stop.c), ignoring `token` and `force`; since feature version 5 */
};

/* Creates or changes a group. While the group's schedules together have `slots` live grants or more, none of them gets
 * a new grant. */
struct put_group_command {
    struct slice name;
    uint32_t slots; /* 0 … LIMIT_GROUP_SLOTS */
};

struct delete_group_command {
    struct slice name;
};

/* Sets a freeze, which refuses new grants in its scope until it ends. It replaces an earlier freeze with the same
 * scope, unless a restore from a backup has set that freeze and it ends later. No freeze blocks the lock of a `baton
 * notify` process. A forced trigger ignores all freezes except that of a restore. */
struct put_freeze_command {
    struct slice scope; /* "*", a schedule id, or a prefix followed by '*' */
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms; /* 1 … LIMIT_FREEZE_MS */
    /* If not 0, the freeze is planned to begin at this Unix time (store/planned_pauses.h). Since feature version 7. */
    int64_t start_s;
};

struct delete_freeze_command {
    struct slice scope;
    /* If not 0, cancels the planned pause with this start, which must not have begun. Since feature version 7. */
    int64_t start_s;
};

/* Why the leader objects to a membership change or a leadership transfer. */
enum member_objection {
    OBJECTION_NONE,
    OBJECTION_UNKNOWN,     /* no member has this name */
    OBJECTION_NAME_IN_USE, /* a reachable member has this name */
    OBJECTION_FULL,        /* the cluster already has LIMIT_MEMBERS members */
    OBJECTION_LAST_VOTER,
    OBJECTION_QUORUM, /* too few voters, or too few reachable ones, would remain */
};

/* The table does not know the Raft configuration, so the leader fills in these facts before it proposes the command. It
 * overwrites any values that a client or another member sent. */
struct member_facts {
    uint64_t id;  /* the id of the member that has the command's name; 0: none */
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
    /* Whether the completed change was a removal. `id` alone does not identify the change, because a pending join can
     * be cancelled by a removal with the same id. */
    bool removes;
};

/* Declares a schedule's timetable; see ledger/declare.h. The declaration statuses INVALID, CAPACITY and ENFORCED become
 * the outcomes INVALID_FIELD, CAPACITY and FORBIDDEN. Only an admin may set `is_enforced`: for other clients it is
 * FORBIDDEN, unless they repeat the enforced timetable that is in force. */
struct put_timetable_command {
    struct slice schedule_id;
    struct slice holder; /* the declarer; absent: anonymous */
    struct declaration declaration;
    struct firing_facts facts; /* in a PUT, only `declared_hash` and `declared_next_s` are set */
    bool needs_policy;         /* this field and the next two are as in `struct acquire_command` */
    struct slice quota_prefixes;
    uint64_t max_schedules;
    bool has_constraints; /* as in `struct acquire_command`; since feature version 5 */
    struct constraints constraints;
    /* Apply handles an acquire's declaration as a command of this kind, and sets this to the acquire. NULL in a PUT. */
    const struct acquire_command *acquire;
};

/* Deletes a timetable, or withdraws one host's declaration of it. NOT_FOUND if the schedule has no timetable. */
struct delete_timetable_command {
    struct slice schedule_id;
    struct slice holder; /* the declarer that withdraws; absent: the timetable is deleted */
    bool is_admin;       /* only an admin may delete an enforced timetable */
    /* The holder's agent that withdraws the declaration; absent: the whole host withdraws. Since feature version 5. */
    struct slice agent;
};

/* Opens and closes the firings of one schedule, and moves its cursor. `instants_s` lists the firings that have come
 * due. The *gap* consists of older instants, which are normally recorded as one range of misses. See commands/tick.c.
 *
 * The wall clock must be agreed, the gap, `instants_s` and `next_s` must be in ascending order, and neither the gap nor
 * an instant may precede `expected_next_s`. Otherwise the tick does nothing. If the timetable has no `window_ms`, a
 * firing's window ends at the tick's next instant, or at `next_s`. A tick with neither a gap nor instants only closes
 * records and moves the cursor, and may move the cursor back (ledger/cursor.h). Any tick may delete a schedule that no
 * host has requested for LIMIT_FORGET_MS. The outcome is always DONE, with `repeated` if nothing changed. */
struct tick_command {
    struct slice schedule_id;
    uint64_t hash;           /* `timetable_plan.hash` as the leader saw it */
    int64_t expected_next_s; /* the cursor as the leader saw it; if either has changed, the tick does nothing */
    int64_t next_s;          /* the new cursor */
    uint64_t gap_count;      /* the number of instants in the gap, whose windows are already over; 0: no gap */
    int64_t gap_first_s;
    int64_t gap_last_s;
    const int64_t *instants_s;
    const int64_t *locals_s; /* the local time of each instant, or NULL; since feature version 5 */
    size_t n_instants;       /* 0 … LIMIT_TICK_INSTANTS */
    int64_t outage_from_ms;  /* the service's last outage, by the wall clock; both 0: there was none */
    int64_t outage_to_ms;
};

/* Opens a trigger. If the record of an earlier trigger still has the same idempotency key, the command is a repeat and
 * opens nothing. The refusals include NO_TIMETABLE; NOT_READY without an agreed wall clock; and CAPACITY with `field`
 * "triggers" if LIMIT_TRIGGERS triggers are already open or running. commands/trigger.c has the others. */
struct trigger_command {
    struct slice schedule_id;
    struct slice idempotency_key; /* always present */
    /* `actor` and `reason` say who sent the trigger and why. They appear in its event and in the server's log, and the
     * API also copies them to the command's origin, for the recorded action. Either may be absent. */
    struct slice actor;
    struct slice reason;
    /* The instant of the firing to run again; 0: none. This field and `is_forced` need feature version 5. */
    int64_t rerun_of_s;
    bool is_forced;
    /* Triggers only the remaining participants of a rolling job: those that have not succeeded since the job's newest
     * round began, and are neither running nor still going to run. Since feature version 6. */
    bool is_for_remaining;
    /* The highest fencing token or trigger number that the sender has seen of the job. A schedule then gets the trigger
     * only if it still needs one (`enum trigger_cover`). Since feature version 12. */
    bool has_seen;
    uint64_t seen_token;
};

struct resume_command {
    struct slice schedule_id;
    /* The host whose halt is to end; absent: all halts of the job end. If the named host holds a lock, a later failure
     * of that run causes no halt either. This field needs feature version 6. A resume ends only the halts that failed
     * runs have left, not a halt by a host that is down. */
    struct slice host;
};

/* Registers a notifier's lock, or stores the notifier's state.
 *
 * With `token` 0, registers the schedule as a notifier's lock, which no freeze or drain blocks (schedule_is_notifier)
 * and whose default margin is 0. The outcome is `repeated` if it is registered already, and NAME_IN_USE if it has a
 * timetable, runs or a ledger, or since feature version 6 a policy or a rolling job.
 *
 * With a fencing token, stores the notifier's state. The outcome is LOCK_LOST unless the schedule is a notifier's and
 * that grant is live, and FORBIDDEN if the grant is not `bound_holder`'s. */
struct put_notifier_command {
    struct slice schedule_id;
    uint64_t token;
    struct slice state; /* up to LIMIT_NOTIFIER_BYTES of UTF-8; present exactly if `token` is not 0 */
    struct slice bound_holder;
    bool needs_policy; /* this field and the next two are as in `struct acquire_command` */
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
    struct origin origin; /* since feature version 6 */
};

/* Returns the start of the pause that the command plans or cancels, or 0 if it does neither. */
static inline int64_t command_pause_start_s(const struct command *command)
{
    if (command->kind == COMMAND_PUT_FREEZE) {
        return command->put_freeze.start_s;
    }
    return command->kind == COMMAND_DELETE_FREEZE ? command->delete_freeze.start_s : 0;
}

/* The values that all commands of one entry share. Except for the index, the leader wrote them into the entry. */
struct apply_context {
    uint64_t index;  /* the entry's index in the Raft log */
    uint64_t now_ms; /* the leader's cluster time; the state time moves up to it, never back */
    int64_t wall_ms; /* the leader's wall clock; it expires no lock */
    bool no_growth;  /* the leader is short of disk space, so adding data is refused as CAPACITY */
    /* True if a majority of voters agrees on `wall_ms`, and `now_ms` was read at the same moment. The second condition
     * fails when the leader puts an earlier `now_ms` into the entry, in order to spread many expiries over several
     * entries (lock_table_portion_ms). Since feature version 4. */
    bool wall_is_agreed;
};

/* Returns 60, 3600 or 86400 for "@minute", "@hour" or "@day", and 0 for any other occurrence. */
uint32_t occurrence_period_s(struct slice occurrence);

/* Looks for two renewals with the same schedule and fencing token. Returns true if it finds any, with the positions
 * of the first pair in `*first` and `*second`. */
bool renew_batch_find_repeat(const struct renew_batch_command *batch, size_t *first, size_t *second);

/* Returns the API name of the first field that is out of range, or NULL if all are valid. */
const char *policy_field_out_of_range(const struct policy *policy);

#endif
