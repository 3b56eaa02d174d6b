/* naming: which firing a `baton run` is for, and its window, from its options and this host's wall clock. */
#ifndef BATON_RUN_NAMING_H
#define BATON_RUN_NAMING_H

#include "baton.h"
#include "run/firing/firing.h"
#include "run/options.h"
#include "shared/time/timetable.h"

struct naming {
    bool is_by_clock;    /* the firing is named by the timetable, not by --occurrence */
    bool awaits_trigger; /* @manual, or the first firing is not due: the service names the firing, if one is open */
    struct zone zone;
    struct timetable timetable;
    struct baton_timetable declaration;
    char rewritten_cron[TIMETABLE_MARKED_BYTES]; /* the declaration may point here */
};

/* Reads the timetable, if there is one, and fills `firing`. False: the error was printed. */
bool naming_open(struct naming *naming, struct firing *firing, const struct run_options *options);

#endif
