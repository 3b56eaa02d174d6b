/* zone_rule: parses and evaluates a POSIX TZ string such as "CET-1CEST,M3.5.0,M10.5.0/3". A zone file ends with such a
 * rule, which applies after the file's last transition. */
#ifndef BATON_SHARED_TIME_ZONE_RULE_H
#define BATON_SHARED_TIME_ZONE_RULE_H

#include <stdint.h>

/* The day and time of one yearly clock change. */
struct zone_rule_day {
    char form;  /* 'M': month, week, weekday; 'J': day 1 to 365, without 29 February; 'n': day 0 to 365 */
    int month;  /* 1 to 12 */
    int week;   /* 1 to 5; 5 is the last */
    int day;    /* the weekday for 'M' (Sunday is 0), else the day of the year */
    int time_s; /* the time of day of the change, in the local time that applies before it */
};

struct zone_rule {
    int standard_s; /* the UTC offset outside summer time: local = Unix time + offset */
    int summer_s;
    bool has_summer;
    struct zone_rule_day begin;
    struct zone_rule_day end;
};

bool zone_rule_parse(const char *text, struct zone_rule *rule);

/* Returns the UTC offset at `at_s`. Sets `*until_s` to the next instant at which the offset may change, or to INT64_MAX
 * if it never does. */
int64_t zone_rule_offset(const struct zone_rule *rule, int64_t at_s, int64_t *until_s);

#endif
