/* firing: which firing this `baton run` is for, and until when it may start. Both go by this host's wall clock. */
#ifndef BATON_COMMAND_RUN_FIRING_H
#define BATON_COMMAND_RUN_FIRING_H

#include "baton.h"
#include "command/run/clock.h"
#include "command/run/options.h"
#include "common/firing_times.h"
#include "time/timetable.h"

enum { FIRING_NAME_BYTES = 160 }; /* a name that is too long for the service is kept so */

struct firing {
    char name[FIRING_NAME_BYTES]; /* the occurrence; "": none, or the service has yet to name it */
    bool has_timetable;
    bool is_by_clock; /* named by the timetable, not by --occurrence */
    struct zone zone;
    struct timetable timetable;
    struct baton_timetable declaration;
    char marked_cron[TIMETABLE_MARKED_BYTES]; /* its expression, if that has gained the DST marker */
    int64_t planned_ms;                       /* for a name that is no instant: when this process began */
    int64_t window_end_ms;                    /* INT64_MAX: there is no window */
    int64_t last_start_ms;
};

/* Reads the timetable, if there is one, and names the firing. False: the error was printed. */
bool firing_open(struct firing *firing, const struct run_options *options);

/* NULL: there is none. */
const char *firing_name(const struct firing *firing);

/* 0: nothing may start any more. */
uint64_t firing_left_ms(const struct firing *firing);
uint64_t firing_window_left_ms(const struct firing *firing);

/* Since the planned instant; negative before it. */
int64_t firing_age_ms(const struct firing *firing);

/* How long a holder that starts on time waits before it asks, so that the fastest clock doesn't win every firing. */
uint64_t firing_spread_ms(const struct firing *firing, const char *schedule, const char *holder);

#endif
