/* period: how long a drain, a pause or an acknowledgement lasts, from --for or --until, and how far a list looks back. */
#ifndef BATON_CLI_FLEET_PERIOD_H
#define BATON_CLI_FLEET_PERIOD_H

#include <stdbool.h>
#include <stdint.h>

#define PERIOD_UNTIL_HELP                                                                                              \
    "end it at this local time: 06:00, monday, 'monday 06:00', 2027-01-04,\n'2027-01-04 06:00', or RFC 3339"

struct period {
    const char *from; /* NULL: it begins now */
    int64_t from_s;
    const char *until;
    uint64_t ttl_ms;      /* OPTION_ABSENT: no end was given */
    const char *ttl_text; /* --for as it was typed; needed only with `from` */
};

/* Warns if `text`, which may be NULL, is a local time and TZ names no time zone. */
void period_warn_of_zone(const char *text);

/* Turns `from` into `from_s`. False: the error was reported. */
bool period_resolve_start(struct period *period, int64_t now_s);

/* Also turns `until` into `ttl_ms`, counted from the start, and checks the range. After a local `from`, a `ttl_ms` that was typed
 * in days or weeks is adjusted to end at the same time of day. False: the error was reported. */
bool period_resolve(struct period *period, const char *command);

/* `text` is a duration before `now_ms`, or a local time. False: the error was reported. */
bool period_parse_since(const char *option, const char *text, int64_t now_ms, int64_t *since_ms);

#endif
