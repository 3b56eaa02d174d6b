/* fixture: a lock table with a clock that the test moves, and helpers that apply commands to it. Each command gets an
 * entry of its own. After each command the fixture checks the table's invariants, and that a refusal or a repeated
 * request left the state unchanged, apart from what timetables and ledgers record about it. */
#ifndef BATON_TESTS_CORE_FIXTURE_H
#define BATON_TESTS_CORE_FIXTURE_H

#include "core/lock_table.h"
#include "core/model/feature_version.h"

#define MINUTE_MS 60000ull
#define HOUR_MS   (60 * MINUTE_MS)

struct fixture {
    struct lock_table *table;
    struct apply_context context; /* of the last entry */
    uint64_t now_ms;              /* of the next entry */
    bool no_growth;               /* of the next entry */
    int64_t wall_ahead_ms;        /* the next entry's wall clock minus now_ms */
    bool wall_is_agreed;          /* of the next entry */
    unsigned keys;                /* counts the idempotency keys that the fixture has generated */
    struct outcome outcome;       /* of the last command */
};

void fixture_open(struct fixture *fixture);        /* at feature version 1 */
void fixture_open_newest(struct fixture *fixture); /* at the newest feature version */
void fixture_close(struct fixture *fixture);

/* The arguments of an acquire. NULL means absent, but a missing key is generated. A TTL or estimate of 0 is not
 * sent. */
struct ask {
    const char *id;     /* "job" when NULL */
    const char *holder; /* "h1" when NULL */
    const char *key;
    const char *occurrence;
    const char *metadata;
    uint64_t ttl_ms;
    uint64_t estimate_ms;
};

/* Each of these applies one command in a new entry at now_ms. The outcome is valid until the next command. */
const struct outcome *fixture_apply(struct fixture *fixture, const struct command *command);
const struct outcome *fixture_acquire(struct fixture *fixture, struct ask ask);
const struct outcome *fixture_renew(struct fixture *fixture, const char *id, uint64_t token,
                                    uint64_t ttl_ms); /* 0: the renewal has no TTL */
/* With RUN_OUTCOME_NONE as `outcome`, the release reports no outcome. */
const struct outcome *fixture_release(struct fixture *fixture, const char *id, uint64_t token, int outcome);
const struct outcome *fixture_put(struct fixture *fixture, const char *id, struct policy policy);
const struct outcome *fixture_delete(struct fixture *fixture, const char *id);
void fixture_tick(struct fixture *fixture);        /* a no-op entry at now_ms */
void fixture_begin_entry(struct fixture *fixture); /* only advances the table, without any check */

/* The arguments of a revocation. */
struct revoke_ask {
    const char *id;     /* "job" when NULL */
    const char *actor;  /* "ops" when NULL */
    const char *reason; /* "why" when NULL */
    uint64_t token;     /* 0: all grants of the schedule */
    bool force;
};
const struct outcome *fixture_revoke(struct fixture *fixture, struct revoke_ask ask);

const struct outcome *fixture_put_group(struct fixture *fixture, const char *name, uint32_t slots);
const struct outcome *fixture_delete_group(struct fixture *fixture, const char *name);
/* The freeze's actor is "ops", and its reason is "why". */
const struct outcome *fixture_put_freeze(struct fixture *fixture, const char *scope, uint64_t ttl_ms);
const struct outcome *fixture_delete_freeze(struct fixture *fixture, const char *scope);
/* Sets the schedule's policy to the default, except for `slots` and `group` (NULL: no group). */
void fixture_join(struct fixture *fixture, const char *id, const char *group, uint32_t slots);

/* Like fixture_acquire, but expects a grant, and returns its fencing token. */
uint64_t fixture_grant(struct fixture *fixture, struct ask ask);

/* The helpers below act on the schedule "job", and ask for a TTL of a minute. */
/* Acquires as "h1". The occurrence may be NULL. */
const struct outcome *fixture_try(struct fixture *fixture, const char *occurrence);
/* Acquires the lock for the occurrence, and releases it with `outcome`. Returns the fencing token. */
uint64_t fixture_run(struct fixture *fixture, const char *occurrence, enum run_outcome outcome);
/* fixture_run_strings calls fixture_run for each occurrence from "string-FIRST" to "string-LAST". */
struct span {
    int first;
    int last;
};
void fixture_run_strings(struct fixture *fixture, struct span span, enum run_outcome outcome);
/* Acquires the lock for the occurrence (NULL: none), and moves now_ms to its deadline. Returns the fencing token. */
uint64_t fixture_expire(struct fixture *fixture, const char *occurrence);
/* Sets the default policy, but with this number of slots. */
void fixture_slots(struct fixture *fixture, uint32_t slots);
/* Acquires one slot for the holder. Returns the fencing token. */
uint64_t fixture_take(struct fixture *fixture, const char *holder);
/* Acquires `n` slots, for the holders "h0", "h1" and so on. Returns the first fencing token. */
uint64_t fixture_take_many(struct fixture *fixture, unsigned n);

/* Writes an instant for the given day into `name`, and returns `name`. Day 0 is 2026-01-01. Odd days are written with a
 * UTC offset. */
const char *instant_name(char name[32], int day);
struct policy policy_default(void);
struct policy policy_full(void); /* every field differs from the default */
/* Returns the run with this token, as GET runs shows it. Fails if the table no longer keeps that run. */
struct run_view fixture_kept_run(struct fixture *fixture, uint64_t token);

void expect_code(const struct outcome *outcome, enum outcome_code code);
void expect_text(struct slice slice, const char *text); /* NULL: absent */

struct lock_table_counts fixture_count(const struct fixture *fixture);
/* Returns a copy of the table, made by taking a snapshot and loading it. */
struct lock_table *table_copy(struct lock_table *table);
/* Loads the snapshot into a new table. */
struct lock_table *table_load(struct lock_table_snapshot *snapshot);
void expect_equal_digests(struct lock_table *a, struct lock_table *b);

#endif
