/* timetable: when a schedule fires, as the table stores it. Since rules 4.
 *
 * The table never evaluates a cron expression or a zone. The leader does, and puts the instants into commands: as facts
 * (struct firing_facts) and as ticks. Both carry the hash of the expression and zone that they were resolved against.
 *
 * Instants that end in _s are Unix seconds within 0 … FIRING_NEVER_S. "Wall" is the wall clock of the entry.
 *
 * ledger/declare.c installs, replaces and deletes timetables, and ledger/declarers.c records which hosts have declared them. */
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
bool timetable_repeats(const struct timetable_definition *definition);    /* false: @manual or @at */
bool timetable_fires_once(const struct timetable_definition *definition); /* @at */
/* A weekday with an offset, or a period with a start. */
bool timetable_needs_calendar(const struct timetable_definition *definition);
bool timetable_has_marker(const struct timetable_definition *definition);
struct timetable_definition timetable_without_marker(const struct timetable_definition *definition);

/* The definition with the zone of `in_force`, if the two names differ at most in letter case and the rules allow it. */
struct timetable_definition timetable_spelled_like(const struct timetable_definition *definition,
                                                   const struct timetable_definition *in_force, uint32_t rules_version);

/* Informs, and never conflicts. Since rules 5. Stored, 0 and absent mean none. In a declaration an absent text keeps the stored
 * one, and an empty one clears it. */
struct job_info {
    uint64_t estimate_ms;       /* up to LIMIT_TTL_MS */
    struct slice description;   /* up to LIMIT_REASON_BYTES of UTF-8 */
    struct slice source;        /* up to LIMIT_NAME_BYTES of UTF-8 */
    uint64_t expected_every_ms; /* the longest time without a success, up to LIMIT_NUMBER_MAX. Since rules 6 */
    /* For how long after a firing's instant its hosts may ask for the first time, and again after a refusal. Up to LIMIT_NUMBER_MAX;
     * 0: until the window ends. Since rules 6, and declared together with expected_every_ms. */
    uint64_t first_request_within_ms;
    uint64_t last_request_within_ms;
};
const char *job_info_field_out_of_range(const struct job_info *info);

struct declaration {
    struct timetable_definition definition;
    struct job_info info;
    bool has_estimate;       /* false: info.estimate_ms is 0, and the stored one stays */
    bool has_expected_every; /* likewise */
    bool keeps_existing;     /* "replace": false */
    /* May set `is_enforced`, and change an enforced timetable. Never set for the declaration of an acquire. The API should leave it
     * unset for a PUT that names a holder and omits `enforced`, so that agents change no enforced timetable without auth. */
    bool is_admin;
};

static inline bool declaration_informs(const struct declaration *declaration)
{
    return declaration->has_estimate || declaration->has_expected_every ||
           slice_is_present(declaration->info.description) || slice_is_present(declaration->info.source);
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
    int64_t local_s; /* of a planned instant, see ledger/local_time.h; 0: it has none. Since rules 5 */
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
    struct slice name;    /* 0 … LIMIT_NAME_BYTES; absent is the same as empty */
    uint64_t hash;        /* timetable_definition_hash */
    int64_t seen_wall_ms; /* renewed once a day, so that a repeated declaration writes nothing */
    /* Since rules 5. */
    bool is_agent;             /* when it last declared, an agent of that host was up and listed the schedule */
    bool is_superseded;        /* another host has changed the definition since it last declared */
    uint32_t constraints_hash; /* of what it last stated */
};

/* The message of the newest recorded refusal. Views show it with that record, while it has this reason. */
struct refusal_note {
    struct slice message; /* 1 … LIMIT_REASON_BYTES; absent: there is no note, and the rest is zero */
    int64_t planned_s;
    uint64_t trigger;
    enum firing_reason reason;
    /* Since rules 7. */
    struct refusal_cause cause;
    int64_t wall_ms; /* of the refusal */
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
    /* The first firing that was missed as nobody_asked since the last grant, trigger, recorded refusal or change by a
     * declaration; 0: none. */
    int64_t idle_since_s;
    struct slice unplanned_occurrence;
    struct slice unplanned_holder;          /* both present or both absent */
    const struct declarer_image *declarers; /* in the order in which they came */
    size_t n_declarers;
    /* Since rules 5. */
    struct slice unlisted; /* up to LIMIT_UNLISTED + 1 entries, in the order in which they were written; absent: none */
    /* The lost_wall_ms of a job list that was forgotten with its last agent; 0 once a declarer that is no agent is recorded. */
    int64_t hostless_wall_ms;
    struct job_info info;
    struct refusal_note note;
    int64_t expected_wall_ms; /* since when info.expected_every_ms has been set; 0 while it is not. Since rules 6 */
};

#endif
