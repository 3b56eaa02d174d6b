/* cron_zone: for a process that cron has started, finds the time zone in which cron interprets the crontab line, and
 * adapts the timetable to how cron handles daylight saving time. */
#ifndef BATON_RUN_OCCURRENCE_CRON_ZONE_H
#define BATON_RUN_OCCURRENCE_CRON_ZONE_H

#include "shared/time/timetable.h"
#include "shared/time/zone.h"

/* Returns whether a cron daemon is an ancestor of this process. */
bool cron_zone_has_daemon(void);

/* Finds the name of the default time zone for a cron expression: CRON_TZ, else TZ, else the system's zone. If a cron
 * daemon is an ancestor of this process, only the variables that this daemon schedules by are used. `*source` is set to
 * a description of where the name came from, for error messages. The name is not validated; `zone_make` does that. On
 * failure, returns false with a message in `why`. */
bool cron_zone_name(char name[ZONE_NAME_BYTES], const char **source, char *why, size_t why_size);

/* Makes `timetable`, which was parsed from `text`, follow cron's rule for daylight saving time, if all of this holds:
 * - A cron daemon is an ancestor of this process.
 * - The minute or hour field begins with a wildcard, and the expression doesn't follow cron's rule already. In a
 *   list, one such expression is enough.
 * - A clock change affects the current or the next firing.
 * The function then returns true, and writes the expression with "DST=cron" to `marked`, for declaring to the service.
 * Otherwise it returns false and changes nothing. */
bool cron_zone_mark_dst(struct timetable *timetable, const char *text, int64_t now_s,
                        char marked[TIMETABLE_TEXT_BYTES]);

#endif
