/* timetable: when a schedule fires, as the table stores it. Since rules 4.
 *
 * The table never evaluates a cron expression or a zone. The leader does, and puts the instants into commands: as facts
 * (struct firing_facts) and as ticks. Both carry the hash of the expression and zone that they were resolved against.
 *
 * Instants that end in _s are Unix seconds within 0 … FIRING_NEVER_S. "Wall" is the wall clock of the entry.
 *
 * Declaring (PUT_TIMETABLE, or acquire_command.declaration before the acquire is decided):
 *  1. A definition out of range, or facts without its hash in `declared_hash`: INVALID. Nothing changes.
 *  2. There is no timetable: it is installed (DECLARED), with the cursor at `declared_next_s`. CAPACITY at LIMIT_TIMETABLES,
 *     at the quota, or without room.
 *  3. There is one. An equal definition is UNCHANGED; `is_enforced` is compared for an admin only. Otherwise: ENFORCED if
 *     the one in force is enforced and the declarer is no admin; DIFFERS if `keeps_existing`; else it is replaced (DECLARED).
 *  4. When expression or zone change, the cursor moves to `declared_next_s`, the change is dated, the last unplanned instant
 *     is cleared, and open planned records that nobody asked for are dropped if planned later than 60 s before now.
 *  5. Except after INVALID and CAPACITY the declarer is recorded with the hash of its definition. `seen` is set when the entry
 *     is new, its hash changes, or it is a day old. A full list replaces its longest unseen entry if that is a day old.
 *     Without room for it a new declarer is not recorded.
 *  6. A declarer is stale when it was last seen more than two days before the newest closed planned firing. A conflict is a
 *     declarer that is not stale and whose hash is not that of the definition in force.
 *  7. Events: TIMETABLE when DECLARED; then MISMATCH (conflict) if the definition or this declarer's hash changed and there is
 *     a conflict.
 *
 * The DST marker (since rules 5) selects cron's rule for clock changes. Hosts with and without it share a timetable, which
 * has the marker while one of them declares it. For two definitions that differ in nothing else:
 *  - In 3, unless the declarer is an admin: UNCHANGED if the one in force is enforced. UNCHANGED if it has the marker, and
 *    another declarer that is not stale has it too; or may have it, because the list is full and this declarer isn't
 *    retracting its own. Otherwise DECLARED, even with `keeps_existing`.
 *  - In 6 they are no conflict.
 * In 4, an expression that only gains or loses the marker moves the cursor and nothing else.
 *
 * Since rules 5, after 1, a zone that differs from the one in force only in letter case is replaced by that one.
 *
 * In 2 and 4 the cursor is placed as firing.h describes; by the first tick if `declared_next_s` is 0.
 *
 * Withdrawing a declarer deletes the timetable if it is not enforced and all remaining declarers are stale. Deleting it drops
 * open records as in 4 and closes the other open ones.
 *
 * Since rules 5 declarers follow presence (fleet.h). A declarer is an *agent* if, when it last declared, an agent of that host was
 * up and listed the schedule. An agent is *active* while that holds, and any other declarer while it is not stale.
 *  - In 3, an agent's `keeps_existing` is ignored if the timetable is *orphaned*: it is not enforced, and no declarer, stale or not,
 *    has the definition in force. When a withdrawal or a forgotten agent leaves it so, its job lists get a new orphan_index.
 *    When a declarer with the definition in force, which is not enforced, withdraws or is forgotten, the others with that definition lose
 *    their entries too if none of them is active and an active agent has an entry with another.
 *  - In 5, an entry is also rewritten when it becomes or ceases to be an agent, or is superseded. The author of a new definition always
 *    gets an entry. A full list gives up its longest unseen one, but not the last with the definition in force to a declarer with
 *    another. A declarer that is no agent and gets no entry, or loses it and is not stale, is *unlisted*: its name's hash is kept with
 *    the day on which it was seen. It is stale like a declarer that was seen at the end of that day, and is dropped then when
 *    the unlisted are next written. Beyond LIMIT_UNLISTED they share the hash 0, which nobody can withdraw. An unlisted declarer that
 *    declares as an agent is no longer unlisted, even if it gets no entry.
 *  - An author that is new or had declared something else *supersedes* all other declarers that are no agents. In 6, a conflict is
 *    active and not superseded. So two hosts that keep overwriting each other conflict, and a change that is being rolled out does not.
 *  - A withdrawal with `agent` does nothing while another agent of that host is up and lists the schedule. Otherwise it counts even
 *    if the holder has no entry. It deletes a timetable that is not enforced if no declarer is active, all unlisted ones are stale, and
 *    no agent of another host is up and lists the schedule.
 *  - Forgetting an agent withdraws its host where that is an agent and no other agent of it lists the schedule. It deletes no timetable.
 *    If its job list goes with it, `hostless_wall_ms` keeps the list's lost_wall_ms, until a declarer that is no agent is recorded.
 *  - The description of a job (struct job_info) is updated by every PUT that is not INVALID or CAPACITY, and by an acquire that is
 *    granted; in both cases only if there is room.
 *
 * A schedule with a timetable is not forgotten. `idle_since_s` is the first firing that was missed as nobody_asked since the
 * last grant, trigger, recorded refusal or change by a declaration. A tick that closes such a miss LIMIT_FORGET_MS or more
 * after it deletes the whole schedule, unless that has a policy, a live grant or an enforced timetable. */
#ifndef BATON_CORE_MODEL_TIMETABLE_H
#define BATON_CORE_MODEL_TIMETABLE_H

#include "core/model/constraints.h"
#include "core/model/firing.h"

#define TIMETABLE_DST_MARKER "DST=cron " /* the start of a normalized expression */

struct timetable_definition {
    struct slice cron;       /* normalized, 1 … LIMIT_CRON_BYTES; absent: by every_ms */
    uint64_t every_ms;       /* whole seconds, up to LIMIT_WINDOW_MS; 0: by cron */
    struct slice timezone;   /* 1 … LIMIT_TIMEZONE_BYTES */
    uint64_t window_ms;      /* up to LIMIT_WINDOW_MS; 0: until the next firing */
    uint64_t retry_delay_ms; /* 0 … LIMIT_WINDOW_MS */
    uint32_t max_attempts;   /* 1 … LIMIT_ATTEMPTS */
    bool is_enforced;
};

/* The first field, by its name in the contract, that is out of its range; NULL: none is. */
const char *timetable_field_out_of_range(const struct timetable_definition *definition);

/* Of cron, every_ms and timezone: equal hashes mean equal instants. Never 0. The definition is within its ranges. */
uint64_t timetable_instants_hash(const struct timetable_definition *definition);
/* Of everything but is_enforced. */
uint64_t timetable_definition_hash(const struct timetable_definition *definition);
/* Whether two such hashes are of definitions that differ at most in the DST marker. */
bool timetable_hashes_agree(uint64_t a, uint64_t b);

int64_t firing_window_end_ms(const struct timetable_definition *definition, int64_t planned_s, int64_t next_s);
bool timetable_repeats(const struct timetable_definition *definition); /* false: @manual or @at */
bool timetable_has_marker(const struct timetable_definition *definition);
struct timetable_definition timetable_without_marker(const struct timetable_definition *definition);

/* The definition with the zone of `in_force`, if the two names differ at most in letter case and the rules allow it. */
struct timetable_definition timetable_spelled_like(const struct timetable_definition *definition,
                                                   const struct timetable_definition *in_force, uint32_t rules_version);

/* Informs, and never conflicts. Since rules 5. Stored, 0 and absent mean none. In a declaration an absent text keeps the stored
 * one, and an empty one clears it. */
struct job_info {
    uint64_t estimate_ms;     /* up to LIMIT_TTL_MS */
    struct slice description; /* up to LIMIT_REASON_BYTES of UTF-8 */
    struct slice source;      /* up to LIMIT_NAME_BYTES of UTF-8 */
};
const char *job_info_field_out_of_range(const struct job_info *info);

struct declaration {
    struct timetable_definition definition;
    struct job_info info;
    bool has_estimate;   /* false: info.estimate_ms is 0, and the stored one stays */
    bool keeps_existing; /* "replace": false */
    /* May set `is_enforced`, and change an enforced timetable. Never set for the declaration of an acquire. The API should leave it
     * unset for a PUT that names a holder and omits `enforced`, so that agents change no enforced timetable without auth. */
    bool is_admin;
};

static inline bool declaration_informs(const struct declaration *declaration)
{
    return declaration->has_estimate || slice_is_present(declaration->info.description) ||
           slice_is_present(declaration->info.source);
}

enum declaration_status {
    DECLARATION_NONE, /* the command had none, or was refused before it was looked at */
    DECLARATION_UNCHANGED,
    DECLARATION_DECLARED,
    DECLARATION_DIFFERS,
    DECLARATION_ENFORCED,
    DECLARATION_CAPACITY,
    DECLARATION_INVALID,
};
const char *declaration_status_name(enum declaration_status status); /* "unchanged", …; not of NONE */

/* What the leader resolved for a command. It overwrites all of it when it packs the command; zero means nothing is known. */
struct firing_facts {
    /* Of a declaration: its timetable_instants_hash (0: the leader cannot parse it), and its first instant after now. Without an
     * agreed clock that is 0: the first tick then places the cursor and records nothing. */
    uint64_t declared_hash;
    int64_t declared_next_s;
    /* Of an acquire: the hash of the timetable that the rest was resolved against; 0: there is no rest. When the service names
     * the firing, `instant_s` is the one by the naming rule, and `hash` stays 0 without an agreed clock. Otherwise `instant_s`
     * is the client's occurrence, if that is an instant (a fraction of a second is cut off). */
    uint64_t hash;
    int64_t instant_s;
    bool is_planned;    /* false with naming: no instant has come yet */
    int64_t previous_s; /* the planned instants before and after instant_s; 0 and FIRING_NEVER_S: none */
    int64_t next_s;
    int64_t local_s; /* of a planned instant, as firing.h describes; 0: it has none. Since rules 5 */
};

/* What the leader needs of a timetable, for facts and ticks. Also the subject of EVENT_TIMETABLE. */
struct timetable_plan {
    struct slice schedule_id;
    struct timetable_definition definition;
    uint64_t hash;  /* timetable_instants_hash */
    int64_t next_s; /* the cursor: the first instant that no tick has opened; 0: not placed; FIRING_NEVER_S: none */
    int64_t due_s;  /* a tick has work from then on: the cursor, or the close of an open record if that is earlier */
};

struct declarer_view {
    struct slice name; /* present; empty for an anonymous PUT */
    bool is_conflict;
};

/* Stale declarers are left out, unless they are active. */
struct timetable_view {
    struct timetable_plan plan;
    struct constraints constraints; /* as stored in this schedule */
    struct job_info info;
    bool has_changed;   /* expression or zone, since it was installed */
    int64_t changed_ms; /* state time, less the downtime since; may be negative. Its age is now_ms − changed_ms */
    struct declarer_view declarers[LIMIT_DECLARERS];
    size_t n_declarers;
    struct slice unplanned_occurrence; /* the last instant that was asked for and is no firing; absent: none */
    struct slice unplanned_holder;
    bool has_last_firing;
    struct firing_view last_firing; /* the newest that isn't ahead */
    bool has_last_problem;
    struct firing_view last_problem;             /* the newest that is missed or failed, and isn't ahead */
    struct firing_view triggers[LIMIT_TRIGGERS]; /* open or running, newest first */
    size_t n_triggers;
};

/* ---- in a snapshot ---- */

struct declarer_image {
    struct slice name; /* 0 … LIMIT_NAME_BYTES; absent is the same as empty */
    uint64_t hash;     /* timetable_definition_hash */
    int64_t seen_wall_ms;
    bool is_agent; /* from here on since rules 5 */
    bool is_superseded;
    uint32_t constraints_hash; /* of what it last stated */
};

/* The message of the newest recorded refusal. Views show it with that record, while it has this reason. */
struct refusal_note {
    struct slice message; /* 1 … LIMIT_REASON_BYTES; absent: there is no note, and the rest is zero */
    int64_t planned_s;
    uint64_t trigger;
    enum firing_reason reason;
};

/* An unlisted declarer: 32 bits of its name's checksum_64 with the lowest one set, and the day since 1970; both little-endian. */
#define UNLISTED_BYTES 8u

struct timetable_image {
    struct timetable_definition definition;
    int64_t next_s;
    bool has_changed; /* false: changed_ms is 0 */
    uint64_t changed_ms;
    /* Records up to this time may be of an earlier timetable; 0: none is known. Since rules 5 it is also set, without
     * has_changed, when a timetable inherits the ledger of a deleted one. */
    int64_t changed_wall_ms;
    int64_t last_closed_s; /* the newest closed planned firing that isn't ahead; 0: none */
    int64_t idle_since_s;  /* 0: not idle */
    struct slice unplanned_occurrence;
    struct slice unplanned_holder;          /* both present or both absent */
    const struct declarer_image *declarers; /* in the order in which they came */
    size_t n_declarers;
    /* Since rules 5. */
    struct slice unlisted; /* up to LIMIT_UNLISTED + 1 entries, in the order in which they were written; absent: none */
    int64_t hostless_wall_ms;
    struct job_info info;
    struct refusal_note note;
};

#endif
