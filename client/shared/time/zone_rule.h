/* zone_rule: a POSIX TZ string such as "CET-1CEST,M3.5.0,M10.5.0/3". A zone file ends with one, for the years after its
 * last transition. */
#ifndef BATON_SHARED_TIME_ZONE_RULE_H
#define BATON_SHARED_TIME_ZONE_RULE_H

#include <stdbool.h>
#include <stdint.h>

/* When the clocks change in each year. */
struct zone_rule_day {
    char form;  /* 'M': month, week, weekday; 'J': day 1 to 365, without 29 February; 'n': day 0 to 365 */
    int month;  /* 1 to 12 */
    int week;   /* 1 to 5; 5 is the last */
    int day;    /* of the week or of the year */
    int time_s; /* local time before the change */
};

struct zone_rule {
    int standard_s; /* local = Unix time + offset */
    int summer_s;
    bool has_summer;
    struct zone_rule_day begin;
    struct zone_rule_day end;
};

bool zone_rule_parse(const char *text, struct zone_rule *rule);

/* Returns the offset at `at_s`. *until_s is the next instant at which it may change; INT64_MAX: never. */
int64_t zone_rule_offset(const struct zone_rule *rule, int64_t at_s, int64_t *until_s);

#endif
