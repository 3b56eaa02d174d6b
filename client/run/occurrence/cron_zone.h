/* cron_zone: the time zone in which this host's cron reads the line that started this process, and what it does when that
 * zone changes its clocks. */
#ifndef BATON_RUN_OCCURRENCE_CRON_ZONE_H
#define BATON_RUN_OCCURRENCE_CRON_ZONE_H

#include "shared/time/timetable.h"
#include "shared/time/zone.h"

/* CRON_TZ, else TZ, else the system's zone; but below a cron daemon only the variables that it schedules by. `source` names
 * the origin, for error messages. zone_make has yet to check the name. False: `why` says what is wrong. */
bool cron_zone_name(char name[ZONE_NAME_BYTES], const char **source, char *why, size_t why_size);

/* Below a cron daemon, gives a timetable that was parsed from `text` the daemon's rule for a change of the clocks that affects
 * the current firing or the next. False: it is unchanged. Otherwise `marked` is the expression to declare. */
bool cron_zone_mark_dst(struct timetable *timetable, const char *text, int64_t now_s,
                        char marked[TIMETABLE_MARKED_BYTES]);

#endif
