/* Reads the details of an acquire's response into `baton_result.facts`, and derives warnings from them. */
#include <stdarg.h>
#include <stdio.h>

#include "lib/acquire.h"
#include "lib/result.h"

enum { TEXT_BYTES = 768 };

void acquire_read_facts(struct acquire_reply *reply)
{
    static const struct {
        const char *field;
        enum baton_fact fact;
    } flags[] = {
        {"same_occurrence", BATON_SAME_OCCURRENCE},
        {"retry_delay", BATON_RETRY_DELAY},
        {"below_floor", BATON_BELOW_FLOOR},
        {"ahead", BATON_AHEAD},
        {"unplanned", BATON_UNPLANNED},
    };
    const json_t *response = reply->response;
    const json_t *timetable = json_object_get(response, "timetable");
    struct baton_result *result = &reply->result;
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        result->facts |= json_is_true(json_object_get(response, flags[i].field)) ? flags[i].fact : 0;
    }
    if (result_number(response, "attempts_left", &result->attempts_left)) {
        result->facts |= BATON_ATTEMPTS_KNOWN;
    }
    if (json_is_false(json_object_get(response, "standby"))) {
        result->facts |= BATON_ENOUGH_STANDBYS;
    }
    if (result_has_string(timetable, "status", "unchanged") || result_has_string(timetable, "status", "declared")) {
        result->facts |= BATON_DECLARED;
    }
}

/* ---- warnings ---- */

struct listener {
    const char *schedule;
    acquire_warn *warn;
    void *context;
};

static void __attribute__((format(printf, 3, 4))) tell(const struct listener *listener, const char *code,
                                                       const char *format, ...)
{
    char line[sizeof "schedule : " + BATON_NAME_MAX + TEXT_BYTES];
    int len = snprintf(line, sizeof line, "schedule %.*s: ", BATON_NAME_MAX, listener->schedule);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line + len, TEXT_BYTES, format, arguments);
    va_end(arguments);
    listener->warn(listener->context, code, line);
}

static void check_occurrence(const struct listener *listener, const char *occurrence, unsigned facts)
{
    if ((facts & BATON_BELOW_FLOOR) != 0) {
        tell(listener, "below_floor",
             "occurrence %s is rejected because it is older than the service's retained history; it may not "
             "have run. Check this host's clock",
             occurrence);
    }
    if ((facts & BATON_AHEAD) != 0) {
        tell(listener, "ahead",
             "occurrence %s is more than an hour ahead of the service's clock. Check this host's clock", occurrence);
    }
    if ((facts & BATON_UNPLANNED) != 0) {
        tell(listener, "unplanned",
             "occurrence %s isn't a firing of the schedule's timetable, so the job may run twice. Use the "
             "same timetable on every host",
             occurrence);
    }
}

void acquire_each_warning(const struct baton_request *request, const struct acquire_reply *reply, acquire_warn *warn,
                          void *context)
{
    const struct listener listener = {request->schedule, warn, context};
    const json_t *timetable = json_object_get(reply->response, "timetable");
    const char *detail = json_string_value(json_object_get(timetable, "detail"));
    check_occurrence(&listener, request->occurrence != NULL ? request->occurrence : BATON_FIRING, reply->result.facts);
    if (timetable != NULL && (reply->result.facts & BATON_DECLARED) == 0) {
        tell(&listener, "timetable", "the timetable wasn't declared: %s", detail != NULL ? detail : "refused");
    }
}
