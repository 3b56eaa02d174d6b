/* date_guard: recognizes a shell line such as [ $(date +%u) = 7 ] && job. On other days it exits with 1, which cron ignores and baton
 * records as a failure. */
#ifndef BATON_AGENT_CRONTAB_DATE_GUARD_H
#define BATON_AGENT_CRONTAB_DATE_GUARD_H

#include <stdbool.h>

#define DATE_GUARD_WARNING                                                                                             \
    "the date test makes the job fail on the other days: write [ ... ] || exit 0; COMMAND, or give baton a timetable " \
    "such as 0 1 * * sun#2; set success_codes to 0 if the failure is meant"

/* Whether a test of the date decides the exit code of `line` when it is false. */
bool date_guard_fails_line(const char *line);

#endif
