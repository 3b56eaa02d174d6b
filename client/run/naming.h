/* naming: determines which firing a `baton run` is for, and that firing's window, from the options and this host's wall
 * clock. */
#ifndef BATON_RUN_NAMING_H
#define BATON_RUN_NAMING_H

#include "baton.h"
#include "run/firing/firing.h"
#include "run/options.h"
#include "shared/time/timetable.h"

struct naming {
    bool is_by_clock; /* the firing is named by the timetable, not by --occurrence */
    /* The timetable is @manual, or its first firing is not due yet. The service then names the firing, if a trigger is
     * open. */
    bool awaits_trigger;
    struct zone zone;
    struct timetable timetable;
    struct baton_timetable declaration;
    char rewritten_cron[TIMETABLE_TEXT_BYTES]; /* `declaration.cron` may point here */
};

/* Parses the timetable, if there is one, and fills `firing`. Returns false after printing an error. */
bool naming_open(struct naming *naming, struct firing *firing, const struct run_options *options);

/* Returns the first planned time after both `firing` and `now_ms`, or INT64_MAX if there is none. Call it only if
 * `naming_open` has found a timetable in the options. */
int64_t naming_next_firing_ms(const struct naming *naming, const struct firing *firing, int64_t now_ms);

/* Parses a declared timetable and loads its zone, for a process that may have got `declaration` from the agent. Returns
 * false if there is no timetable, or if that fails. */
bool naming_load_timetable(const struct baton_timetable *declaration, struct timetable *timetable, struct zone *zone);

#endif
