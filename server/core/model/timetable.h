/* timetable: when a schedule fires, as commands and responses carry it. Since feature version 4.
 *
 * The table never evaluates a cron expression or a time zone. The leader does, and puts the resulting instants into
 * commands: as facts (`struct firing_facts`) and as ticks. Both carry the hash of the expression and zone from which
 * they were computed.
 *
 * Instants whose names end in _s are Unix seconds within 0 … FIRING_NEVER_S. Wall-clock times are taken from log
 * entries. */
#ifndef BATON_CORE_MODEL_TIMETABLE_H
#define BATON_CORE_MODEL_TIMETABLE_H

#include "core/model/constraints.h"
#include "core/model/firing.h"

/* The DST marker, with which a normalized expression may begin. It selects cron's handling of daylight saving time
 * (docs/reference/cron-expressions.md). */
#define TIMETABLE_DST_MARKER "DST=cron "

struct timetable_definition {
    struct slice cron;       /* normalized, 1 … LIMIT_CRON_BYTES; absent: `every_ms` applies */
    uint64_t every_ms;       /* whole seconds, up to LIMIT_WINDOW_MS; 0: `cron` applies */
    struct slice timezone;   /* 1 … LIMIT_TIMEZONE_BYTES */
    uint64_t window_ms;      /* up to LIMIT_WINDOW_MS; 0: until the next firing */
    uint64_t retry_delay_ms; /* 0 … LIMIT_WINDOW_MS */
    uint32_t max_attempts;   /* 1 … LIMIT_ATTEMPTS */
    /* Only an admin can change the timetable, and the table assigns the current firing to every acquire that has a
     * deadline and no occurrence. */
    bool is_enforced;
};

/* Returns the API name of the first field that is out of range, or NULL if all are valid. */
const char *timetable_field_out_of_range(const struct timetable_definition *definition);

/* Hashes `cron`, `every_ms` and `timezone`, so definitions with equal hashes have the same instants. Never returns 0.
 * The definition must be valid. */
uint64_t timetable_instants_hash(const struct timetable_definition *definition);
/* Hashes all fields except `is_enforced`. */
uint64_t timetable_definition_hash(const struct timetable_definition *definition);
/* Whether two results of timetable_definition_hash belong to definitions that differ at most in the DST marker. */
bool timetable_hashes_agree(uint64_t a, uint64_t b);
/* Whether two definitions plan different instants. The DST marker is ignored, so that firings that were due before an
 * upgraded host added the marker are still due afterwards. */
bool timetable_has_other_times(const struct timetable_definition *a, const struct timetable_definition *b);

int64_t firing_window_end_ms(const struct timetable_definition *definition, int64_t planned_s, int64_t next_s);
/* Appends when a timetable fires, as in "'0 3 * * *' in UTC" or "a firing every 15m". */
void timetable_append_times(struct buffer *text, const struct timetable_definition *definition);
bool timetable_repeats(const struct timetable_definition *definition);    /* false for @manual and @at */
bool timetable_fires_once(const struct timetable_definition *definition); /* true for @at */
bool timetable_has_marker(const struct timetable_definition *definition);
bool timetable_has_list(const struct timetable_definition *definition); /* several expressions, separated by ";" */
struct timetable_definition timetable_without_marker(const struct timetable_definition *definition);

/* Returns `definition` with its time zone spelled as in `in_force`, if the two names differ only in letter case. Before
 * feature version 5, zone names are case-sensitive, and the definition is returned unchanged. */
struct timetable_definition timetable_spelled_like(const struct timetable_definition *definition,
                                                   const struct timetable_definition *in_force, uint32_t rules_version);

/* Information about a job that accompanies its timetable. Hosts that declare different values are not in conflict.
 * Since feature version 5.
 *
 * In the stored state, 0 or an absent string means none. In a declaration, an absent string keeps the stored one, and
 * an empty string clears it. */
struct job_info {
    uint64_t estimate_ms;     /* up to LIMIT_TTL_MS */
    struct slice description; /* up to LIMIT_REASON_BYTES of UTF-8 */
    struct slice source;      /* up to LIMIT_NAME_BYTES of UTF-8 */
    /* The longest expected time between successes, up to LIMIT_NUMBER_MAX. Since feature version 6. */
    uint64_t expected_every_ms;
    /* For how long after a firing's instant its hosts may send their first acquire, and for how long they may retry
     * after a refusal. Up to LIMIT_NUMBER_MAX; 0: until the window ends. Both are declared together with
     * `expected_every_ms`, since feature version 6. */
    uint64_t first_request_within_ms;
    uint64_t last_request_within_ms;
};
const char *job_info_field_out_of_range(const struct job_info *info);

struct declaration {
    struct timetable_definition definition;
    struct job_info info;
    bool has_estimate;       /* false: `info.estimate_ms` is 0, and the stored estimate is kept */
    bool has_expected_every; /* likewise for `info.expected_every_ms` and the two fields after it */
    bool keeps_existing;     /* the request has "replace": false */
    /* The declaration has an admin's rights: it may set `is_enforced`, and may change an enforced timetable. The flag
     * is never set for the declaration in an acquire. The service also leaves it unset for a PUT that names a holder
     * and omits `enforced`, as an agent's PUT does. So agents change no enforced timetable even if API tokens are
     * disabled. */
    bool is_admin;
};

static inline bool declaration_informs(const struct declaration *declaration)
{
    return declaration->has_estimate || declaration->has_expected_every ||
           slice_is_present(declaration->info.description) || slice_is_present(declaration->info.source);
}

enum declaration_status {
    DECLARATION_NONE, /* the command had no declaration, or was refused before that was examined */
    DECLARATION_UNCHANGED,
    DECLARATION_DECLARED,
    DECLARATION_DIFFERS,
    DECLARATION_ENFORCED,
    DECLARATION_CAPACITY,
    DECLARATION_INVALID,
};
const char *declaration_status_name(enum declaration_status status); /* "unchanged", …; "" for NONE */

/* The firing that an acquire means by the timetable that it declares, and that timetable's firings around it. All zero:
 * it means none. */
struct own_firing {
    int64_t previous_s; /* 0: none */
    int64_t instant_s;
    int64_t next_s; /* FIRING_NEVER_S: none */
};

/* The gap between two firings of the timetable in force, into which an acquire's own firing falls. All zero: the
 * timetable in force has that firing too, or the acquire has none. */
struct firing_gap {
    uint64_t hash; /* timetable_instants_hash of the timetable in force, before the declaration is applied */
    /* The firing before `start_s`. Only a leader of release 1.2.0 sets it (ledger/sides.c); otherwise it is 0. */
    int64_t earlier_s;
    int64_t start_s; /* 0: none */
    int64_t end_s;   /* FIRING_NEVER_S: none */
};

/* The results of evaluating a timetable. The leader writes them into a command when it puts the command into a log
 * entry, and overwrites whatever the command contained. All zero: unknown. */
struct firing_facts {
    /* For a command with a declaration: the declared definition's timetable_instants_hash, and its first instant after
     * now. The hash is 0 if the leader cannot evaluate the definition. The instant is 0 without an agreed wall clock;
     * the first tick then only places the cursor, and records nothing. */
    uint64_t declared_hash;
    int64_t declared_next_s;
    /* The remaining fields are for an acquire. `hash` is the timetable_instants_hash of the timetable from which they
     * were computed; 0: they are not set.
     *
     * If the service names the firing, `instant_s` is the current firing (timetable_name), and `hash` stays 0 without
     * an agreed wall clock. Otherwise `instant_s` is the client's occurrence, truncated to seconds, if that is an
     * instant. */
    uint64_t hash;
    int64_t instant_s;
    /* Whether the timetable plans `instant_s`. If the service names the firing, false means that no firing has been due
     * yet. */
    bool is_planned;
    int64_t previous_s; /* this and `next_s`: the planned instants around `instant_s`; 0 and FIRING_NEVER_S: none */
    int64_t next_s;
    int64_t local_s; /* the local time of a planned instant (ledger/local_time.h); 0: none. Since feature version 5 */
    /* The firing that the acquire means by its own declaration, if the timetable in force does not plan that instant;
     * otherwise 0. Since feature version 11. */
    int64_t stray_s;
    /* Since feature version 12 (ledger/sides.h). */
    struct own_firing own;
    struct firing_gap gap;
};

/* The parts of a timetable that the leader needs to compute facts and ticks. EVENT_TIMETABLE carries them too. */
struct timetable_plan {
    struct slice schedule_id;
    struct timetable_definition definition;
    uint64_t hash;  /* timetable_instants_hash */
    int64_t next_s; /* the cursor: the first instant that no tick has opened; 0: not placed; FIRING_NEVER_S: none */
    int64_t due_s;  /* when a tick is next needed: at the cursor, or earlier to close an open record */
};

struct declarer_view {
    struct slice name; /* always present; empty for a PUT without a holder */
    bool is_conflict;
};

/* A timetable as responses show it. `declarers` omits a host that has not declared for long and is not active either
 * (ledger/declarers.h). */
struct timetable_view {
    struct timetable_plan plan;
    struct constraints constraints; /* as stored in this schedule */
    struct job_info info;
    bool has_changed; /* the expression or the zone has changed since the timetable was installed */
    /* The state time of the last change of expression or zone, minus the cluster's downtime since then. The age of the
     * change is therefore `now_ms` − `changed_ms`. May be negative. */
    int64_t changed_ms;
    struct declarer_view declarers[LIMIT_DECLARERS];
    size_t n_declarers;
    struct slice unplanned_occurrence; /* the last requested instant that the timetable does not plan; absent: none */
    struct slice unplanned_holder;
    bool has_last_firing;
    struct firing_view last_firing; /* the newest record without `is_ahead` */
    bool has_unknown_result;        /* a restore has lost a result, and no later firing has succeeded; only in reads */
    bool has_last_problem;
    struct firing_view last_problem;             /* the newest record for which firing_is_problem is true */
    struct firing_view triggers[LIMIT_TRIGGERS]; /* open or running, newest first */
    size_t n_triggers;
};

#endif
