/* firings: extends the fixture for the schedule "job" and its timetable, which uses every_ms instead of cron. The
 * helpers play the leader: they add the facts to each command. Times are seconds after T0_S, which is a full hour. The
 * wall clock starts 30 s before T0_S, and is agreed. */
#ifndef BATON_TESTS_CORE_FIRINGS_H
#define BATON_TESTS_CORE_FIRINGS_H

#include "fixture.h"

#define T0_S  1800000000
#define DAY_S ((int64_t)86400)

void firings_open(struct fixture *f);                                         /* without a timetable */
void firings_open_with(struct fixture *f, struct timetable_definition given); /* with a timetable that "h1" declares */
/* Like firings_open and firings_open_with, under the given feature version. */
void firings_open_version(struct fixture *f, uint32_t rules_version);
void firings_open_under(struct fixture *f, uint32_t rules_version, struct timetable_definition given);
void firings_at(struct fixture *f, int64_t s);    /* moves both clocks forward */
int64_t firings_wall_ms(const struct fixture *f); /* the wall-clock time of the next entry */

/* Returns `given` with defaults for the fields that are 0 or absent: every minute, UTC, one attempt. */
struct timetable_definition every(struct timetable_definition given);
#define MINUTELY ((struct timetable_definition){.every_ms = MINUTE_MS})

/* Commands with the facts that a leader would add now. */
struct command firings_put_command(const struct fixture *f, const char *holder, struct declaration declaration);
struct command firings_tick_command(const struct fixture *f, int64_t instants_s[LIMIT_TICK_INSTANTS]);
struct command firings_tick_command_of(const struct fixture *f, struct slice id,
                                       int64_t instants_s[LIMIT_TICK_INSTANTS]);
void firings_resolve(const struct timetable_definition *definition, int64_t instant_s, struct firing_facts *facts);

struct firing_ask {
    const char *holder; /* "h1" when NULL */
    const char *key;    /* the idempotency key; generated when NULL */
    int64_t at_s;       /* the occurrence, unless one of the next three is set */
    const char *occurrence;
    bool wants_firing;
    bool is_bare; /* no occurrence */
    bool is_provisional;
    const struct declaration *declaration;
};
/* Builds an acquire with a TTL of a minute. Its strings are valid until the next call. */
struct command firings_acquire_command(struct fixture *f, struct firing_ask ask);

const struct outcome *firings_put(struct fixture *f, const char *holder, struct declaration declaration);
/* Declares the job `id` from "h1", with the parents in `after`. Expects that to succeed. */
void firings_add_job(struct fixture *f, const char *id, struct timetable_definition given, struct slice after);
const struct outcome *firings_delete(struct fixture *f, const char *holder, bool is_admin);
const struct outcome *firings_acquire(struct fixture *f, struct firing_ask ask);
uint64_t firings_grant(struct fixture *f, struct firing_ask ask);            /* expects a grant; returns its token */
void firings_run(struct fixture *f, int64_t at_s, enum run_outcome outcome); /* grants and releases */
/* Declares a timetable whose period divides an hour, and asks for its firing at 0, so that it is stored as a side. */
void firings_ask_as_side(struct fixture *f, int64_t every_s);
const struct outcome *firings_report(struct fixture *f, uint64_t token, enum run_outcome outcome,
                                     struct run_report report);
const struct outcome *firings_trigger(struct fixture *f, const char *key);
void firings_tick_at(struct fixture *f, int64_t s); /* firings_at, and a tick */

struct timetable_view firings_timetable(struct fixture *f); /* fails if "job" has no timetable */
size_t firings_count(struct fixture *f);
struct firing_view firings_record(struct fixture *f, size_t position);
/* Compares the whole ledger, newest first, with a text such as "120 open nobody_asked, 0..60 missed frozen x2, -60
 * succeeded". A sign after the time marks a record: '+' is_ahead, '?' unplanned, '!' a trigger. */
void expect_ledger(struct fixture *f, const char *expected);
/* The events of timetables and firings since the last call, as in "timetable, missed 60 frozen". */
void expect_firing_events(const char *expected);

#endif
