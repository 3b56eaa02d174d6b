#include "notify/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARK "\nreport "

char *report_append(const char *state, const struct report *report)
{
    char *text;
    if (asprintf(&text, "%s" MARK "%" PRId64 " %" PRId64 " %" PRId64 " %s", state, report->feature_version,
                 report->at_ms, report->undelivered_ms, report->error) < 0) {
        abort();
    }
    return text;
}

struct report report_parse(const char *state)
{
    struct report report = {0};
    const char *mark = state != NULL ? strstr(state, MARK) : NULL;
    if (mark != NULL) {
        char *at;
        report.feature_version = strtoll(mark + strlen(MARK), &at, 10);
        report.at_ms = strtoll(at, &at, 10);
        report.undelivered_ms = strtoll(at, &at, 10);
    }
    return report.undelivered_ms >= 0 ? report : (struct report){0};
}
