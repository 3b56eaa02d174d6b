/* report: the last line of the stored state, by which the active notifier shows that it works. Standbys read it, and so does the
 * service (server/core/status/notifiers.c). Pure. */
#ifndef BATON_NOTIFY_REPORT_H
#define BATON_NOTIFY_REPORT_H

#include <stdbool.h>
#include <stdint.h>

enum {
    REPORT_INTERVAL_MS = 20000,
    REPORT_VALID_MS = 120000,       /* without a newer one, no notifier works */
    REPORT_UNDELIVERED_MS = 300000, /* a message that waits so long can't be delivered */
};

struct report {
    int64_t feature_version; /* of the node that the notifier reads; below 6 only standbys heed the report */
    int64_t at_ms;           /* by the service's clock; 0: there is no report */
    int64_t undelivered_ms;  /* how long a message has been waiting; 0: none is */
    const char *error;       /* why, in one line; is not read back */
};

/* `state` with the report. malloc'd. */
char *report_append(const char *state, const struct report *report);

/* `state` may be NULL. */
struct report report_parse(const char *state);

#endif
