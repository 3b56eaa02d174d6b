/* What the response to an acquire says beyond its code, and the warnings that follow from it. */
#include <stdio.h>
#include <string.h>

#include "lib/acquire.h"
#include "lib/result.h"

enum { TEXT_BYTES = 768 };

/* For 0.3.0, which doesn't say so. */
static bool is_held_for(const json_t *problem, const char *occurrence)
{
    const json_t *holders = json_object_get(problem, "holders");
    for (size_t i = 0; i < json_array_size(holders); i++) {
        if (result_has_string(json_array_get(holders, i), "occurrence", occurrence)) {
            return true;
        }
    }
    return false;
}

void acquire_read_facts(const struct baton_request *request, struct acquire_reply *reply)
{
    static const struct {
        const char *member;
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
        result->facts |= json_is_true(json_object_get(response, flags[i].member)) ? flags[i].fact : 0;
    }
    if (result->status == BATON_HELD && is_held_for(response, request->occurrence)) {
        result->facts |= BATON_SAME_OCCURRENCE;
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

/* ---- warnings: each function writes one into `text`, or leaves it empty ---- */

static const char *occurrence_of(const struct baton_request *request)
{
    return request->occurrence != NULL ? request->occurrence : BATON_FIRING;
}

static void check_floor(const struct baton_request *request, const struct acquire_reply *reply, char *text)
{
    if ((reply->result.facts & BATON_BELOW_FLOOR) != 0) {
        (void)snprintf(text, TEXT_BYTES,
                       "occurrence %s is rejected because it is older than the service's retained history; it may not "
                       "have run. Check this host's clock",
                       occurrence_of(request));
    }
}

static void check_ahead(const struct baton_request *request, const struct acquire_reply *reply, char *text)
{
    if ((reply->result.facts & BATON_AHEAD) != 0) {
        (void)snprintf(text, TEXT_BYTES,
                       "occurrence %s is more than an hour ahead of the service's clock. Check this host's clock",
                       occurrence_of(request));
    }
}

static void check_planned(const struct baton_request *request, const struct acquire_reply *reply, char *text)
{
    if ((reply->result.facts & BATON_UNPLANNED) != 0) {
        (void)snprintf(text, TEXT_BYTES,
                       "occurrence %s isn't a firing of the schedule's timetable, so the job may run twice. Use the "
                       "same timetable on every host",
                       occurrence_of(request));
    }
}

static void check_declaration(const struct baton_request *request, const struct acquire_reply *reply, char *text)
{
    (void)request;
    const json_t *timetable = json_object_get(reply->response, "timetable");
    const char *detail = json_string_value(json_object_get(timetable, "detail"));
    if (timetable != NULL && (reply->result.facts & BATON_DECLARED) == 0) {
        (void)snprintf(text, TEXT_BYTES, "the timetable wasn't declared: %s", detail != NULL ? detail : "refused");
    }
}

/* Only with a grant: one host for each firing is enough to say so. */
static void check_ledger(const struct baton_request *request, const struct acquire_reply *reply, char *text)
{
    if (request->timetable != NULL && reply->lock != NULL && json_object_get(reply->response, "timetable") == NULL) {
        (void)snprintf(text, TEXT_BYTES,
                       "the timetable wasn't declared, so missed firings aren't recorded: upgrade all nodes of the "
                       "service from 0.3.0");
    }
}

static void check_conflicts(const struct baton_request *request, const struct acquire_reply *reply, char *text)
{
    (void)request;
    const json_t *conflicts = json_object_get(json_object_get(reply->response, "timetable"), "conflicts");
    const char *first = json_string_value(json_array_get(conflicts, 0));
    char others[48] = "";
    if (json_array_size(conflicts) > 1) {
        (void)snprintf(others, sizeof others, " and %zu more", json_array_size(conflicts) - 1);
    }
    if (first != NULL) {
        (void)snprintf(text, TEXT_BYTES,
                       "conflicting timetables: %.256s%s declared a different one. Use the same on every host",
                       first[0] != 0 ? first : "an unnamed client", others);
    }
}

void acquire_each_warning(const struct baton_request *request, const struct acquire_reply *reply, acquire_warn *warn,
                          void *context)
{
    static const struct {
        const char *code;
        void (*check)(const struct baton_request *, const struct acquire_reply *, char *);
    } checks[] = {
        {"below_floor", check_floor},     {"ahead", check_ahead},      {"unplanned", check_planned},
        {"timetable", check_declaration}, {"no_ledger", check_ledger}, {"timetable", check_conflicts},
    };
    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        char text[TEXT_BYTES] = "";
        char line[sizeof "schedule : " + BATON_NAME_MAX + TEXT_BYTES];
        checks[i].check(request, reply, text);
        if (text[0] != 0) {
            (void)snprintf(line, sizeof line, "schedule %s: %s", request->schedule, text);
            warn(context, checks[i].code, line);
        }
    }
}
