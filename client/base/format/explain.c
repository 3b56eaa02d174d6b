#include "base/format/explain.h"

#include <stdio.h>
#include <string.h>

#include "base/format/phrase.h"
#include "base/global_options.h"
#include "shared/system/errors.h"

/* The message for one error code: the text `before`, then the fields of the error response that `parts` lists
 * (phrase.h), then the text `after`. */
struct sentence {
    const char *code;
    const char *field; /* applies only if the error response's `field` has this value; NULL: always */
    const char *before;
    const struct part *parts;
    const char *after;
};

static const struct part nothing[] = {{nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part minimum[] = {{"", "minimum_ms", SHOW_DURATION, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part maximum[] = {{"", "maximum_ms", SHOW_DURATION, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part remaining[] = {{"", "remaining_ms", SHOW_TIME, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part freeze[] = {{"", "scope", SHOW_TEXT, " is frozen"},
                                     {"by ", "actor", SHOW_TEXT, ""},
                                     {"for another ", "remaining_ms", SHOW_TIME, ""},
                                     {"because: ", "reason", SHOW_TEXT, ""},
                                     {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part drain[] = {
    {"by ", "actor", SHOW_TEXT, ""}, {"because: ", "reason", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part group[] = {{"", "group", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};

static const struct sentence sentences[] = {
    {"ttl_too_short", nullptr, "the TTL must cover the estimate and its margin: give --ttl ", minimum, " or more"},
    {"ttl_too_long", nullptr, "the TTL exceeds the policy's maximum: give --ttl ", maximum, " or less"},
    {"invalid_field", "ttl_ms", "the TTL is invalid, or missing for a job without an estimate: give --ttl DUR", nothing,
     ", up to 7d"},
    {"invalid_field", "outcome", "a valid outcome is required: --outcome succeeded, failed, abandoned or ended",
     nothing, ""},
    {"no_timetable", nullptr,
     "the job has no timetable: an agent, baton run --cron or baton schedule set --cron declares one", nothing, ""},
    {"frozen", nullptr, "", freeze, "; baton unfreeze ends the pause"},
    {"drained", nullptr, "this host is drained ", drain, "; baton undrain ends the drain"},
    {"host_is_up", nullptr, "the host is up: stop its agent first, or use baton drain to keep jobs off it", nothing,
     ". An agent that has died counts as up for 30s"},
    {"cooling_down", nullptr, "the job is in its cool-down: try again in ", remaining, ", or give --wait DUR"},
    {"group_full", nullptr, "other jobs hold all slots of group ", group, ": try again later, or give --wait DUR"},
};

/* The HTTP requests and headers that the service's error messages recommend, each with its equivalent on the command
 * line. The first match wins, so an entry must precede any that is a prefix of it. */
static const struct {
    const char *request;
    const char *command;
} equivalents[] = {
    {"Authorization: Bearer SECRET", "give --token-file FILE, or set BATON_TOKEN_FILE"},
    {"GET /health", "baton health"},
    {"GET /cluster", "baton cluster"},
    {"DELETE /cluster/members/", "baton member rm "},
    {"GET /status", "baton status"},
    {"GET /hosts?state=drained", "baton hosts"},
    {"GET /hosts", "baton hosts"},
    {"GET /timetables", "baton schedule list"},
    {"GET /groups", "baton group list"},
    {"PUT /groups/", "baton group set "},
    {"GET /freezes", "baton freezes"},
    {"DELETE /freezes/", "baton resume "},
};

void explain_detail(const char *detail, char *text, size_t size)
{
    enum { EQUIVALENTS = _Countof(equivalents) };
    text[0] = 0;
    for (size_t len = 0; *detail != 0 && len < size;) {
        size_t i = 0;
        while (i < EQUIVALENTS && strncmp(detail, equivalents[i].request, strlen(equivalents[i].request)) != 0) {
            i++;
        }
        if (i < EQUIVALENTS) {
            detail += strlen(equivalents[i].request);
            size_t prefix = strcspn(detail, " *");
            /* An argument with `*` gets quotes, because a shell would expand it. */
            int pattern = detail[prefix] == '*' ? (int)prefix + 1 : 0;
            const char *quote = pattern > 0 ? "'" : "";
            len += (size_t)snprintf(text + len, size - len, "%s%s%.*s%s", equivalents[i].command, quote, pattern,
                                    detail, quote);
            detail += pattern;
        } else {
            len += (size_t)snprintf(text + len, size - len, "%c", *detail++);
        }
    }
}

void explain(const struct baton_result *result, const json_t *problem, char *text, size_t size)
{
    static const struct output plain;
    const char *field = json_string_value(json_object_get(problem, "field"));
    const char *code = json_is_true(json_object_get(problem, "drained")) ? "drained" : result->code;
    /* A refusal with `blocked_by` keeps the service's message, because its code is too general. For example, `frozen`
     * is the code for an operator's pause, but also for a halt, in which one host's failure keeps other hosts from
     * starting. */
    bool has_own_detail = json_object_get(problem, "blocked_by") != nullptr;
    for (size_t i = 0; problem != nullptr && !has_own_detail && i < _Countof(sentences); i++) {
        const struct sentence *sentence = &sentences[i];
        if (strcmp(sentence->code, code) != 0 ||
            (sentence->field != nullptr && (field == nullptr || strcmp(sentence->field, field) != 0))) {
            continue;
        }
        char middle[2048];
        phrase(&plain, sentence->parts, problem, middle, sizeof middle);
        (void)snprintf(text, size, "%s%s%s", sentence->before, middle, sentence->after);
        return;
    }
    bool is_outage = common_exit(result) == EXIT_UNAVAILABLE;
    char detail[2 * sizeof result->text];
    explain_detail(result->text, detail, sizeof detail);
    (void)snprintf(text, size, "%s%s", is_outage ? "the lock service is unavailable: " : "", detail);
}
