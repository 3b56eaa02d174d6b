/* report: a status line by which the active notifier shows that it works. It is the last line of the *state*, the text
 * that the service stores for the notifier. Standbys read the report, and so does the service
 * (server/core/status/notifiers.c). Pure. */
#ifndef BATON_NOTIFY_REPORT_H
#define BATON_NOTIFY_REPORT_H

#include <stdint.h>

enum {
    REPORT_INTERVAL_MS = 20000,
    REPORT_VALID_MS = 120000,       /* if the newest report is older than this, no notifier is working */
    REPORT_UNDELIVERED_MS = 300000, /* a message that has waited this long counts as undeliverable */
};

struct report {
    int64_t at_ms;          /* when the report was made, by the service's clock; 0: there is no report */
    int64_t undelivered_ms; /* how long a message has been waiting; 0: none is */
    const char *error;      /* why the message is waiting, in one line; report_parse doesn't read it */
};

/* Returns a malloc'd copy of `state` with the report appended as its last line. */
char *report_append(const char *state, const struct report *report);

/* Parses the report in the stored state. Returns a zeroed report if there is none, or if `state` is NULL. */
struct report report_parse(const char *state);

#endif
