#include "notify/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARK "\nreport "

/* The first number of a report. The service ignores a stored report with a lower one. */
enum { REPORT_VERSION = 6 };

char *report_append(const char *state, const struct report *report)
{
    char *text;
    if (asprintf(&text, "%s" MARK "%d %" PRId64 " %" PRId64 " %s", state, REPORT_VERSION, report->at_ms,
                 report->undelivered_ms, report->error) < 0) {
        abort();
    }
    return text;
}

struct report report_parse(const char *state)
{
    struct report report = {0};
    const char *mark = state != nullptr ? strstr(state, MARK) : nullptr;
    if (mark != nullptr) {
        char *at;
        (void)strtoll(mark + strlen(MARK), &at, 10); /* skips the version */
        report.at_ms = strtoll(at, &at, 10);
        report.undelivered_ms = strtoll(at, &at, 10);
    }
    return report.undelivered_ms >= 0 ? report : (struct report){0};
}
