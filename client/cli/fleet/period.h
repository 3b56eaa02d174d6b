/* period: parses the options that set how long a drain, a pause or an acknowledgement lasts (--from, --for, --until),
 * and those that set how far back a list reaches, such as --since. */
#ifndef BATON_CLI_FLEET_PERIOD_H
#define BATON_CLI_FLEET_PERIOD_H

#include <stdint.h>

#define PERIOD_UNTIL_HELP                                                                                              \
    "end it at this local time: 06:00, monday, 'monday 06:00', 2027-01-04,\n'2027-01-04 06:00', or RFC 3339"

struct period {
    const char *from; /* the value of --from; NULL: the period begins now */
    int64_t from_s;
    const char *until;
    uint64_t ttl_ms;      /* OPTION_ABSENT: no end was given */
    const char *ttl_text; /* --for as it was typed; needed only with `from` */
};

/* Warns if `text`, which may be NULL, is a local time and TZ names no time zone. */
void period_warn_of_zone(const char *text);

/* Parses `from` into `from_s`. Returns false after reporting an error. */
bool period_resolve_start(struct period *period, int64_t now_s);

/* Parses `from`, if given, into `from_s`. Converts `until`, if given, into `ttl_ms`, counted from the start of the
 * period, and checks that `ttl_ms` is in range. If `from` is a local time and --for was given in days or weeks,
 * `ttl_ms` is adjusted so that the period ends at the same time of day. Returns false after reporting an error. */
bool period_resolve(struct period *period, const char *command);

/* Parses `text`, the value of `option`, into `since_ms`. It is either a duration, which counts back from `now_ms`, or a
 * day or time. Returns false after reporting an error. */
bool period_parse_since(const char *option, const char *text, int64_t now_ms, int64_t *since_ms);

#endif
