#include "cli/fleet/advice.h"

#include <string.h>

#include "cli/fleet/lookup.h"
#include "lib/result.h"

enum { WORD_BYTES = 800 };

static void word_quote(const char *text, char word[WORD_BYTES])
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@~/-";
    const char *quote = text[strspn(text, safe)] != 0 || text[0] == '~' ? "'" : "";
    size_t len = (size_t)snprintf(word, WORD_BYTES, "%s", quote);
    for (; *text != 0 && len + 6 < WORD_BYTES; text++) {
        len += (size_t)snprintf(word + len, WORD_BYTES - len, "%s%c", *text == '\'' ? "'\\'" : "", *text);
    }
    (void)snprintf(word + len, WORD_BYTES - len, "%s", quote);
}

void advice_set(struct finding *finding, const char *verb, const char *argument, const char *options)
{
    char word[WORD_BYTES];
    word_quote(argument, word);
    (void)snprintf(finding->command, sizeof finding->command, "baton %s %s%s%s", verb, argument[0] == '-' ? "-- " : "",
                   word, options);
}

void advice_resume_without(struct finding *finding, const char *job, const char *host)
{
    char word[WORD_BYTES];
    char options[WORD_BYTES + 16];
    word_quote(host, word);
    (void)snprintf(options, sizeof options, " --without%c%s", host[0] == '-' ? '=' : ' ', word);
    advice_set(finding, "resume", job, options);
}

void advice_waive_halt(struct finding *finding, const json_t *halt)
{
    if (result_string(halt, "agent")[0] != 0) { /* it has stopped or is down */
        advice_resume_without(finding, result_string(halt, "job"), result_string(halt, "host"));
    } else if (result_has_string(halt, "reason", "host_down")) { /* of another team's job, or from a 0.5.0 node */
        advice_set(finding, "drain", result_string(halt, "host"), "");
    } else {
        advice_set(finding, "resume", result_string(halt, "job"), " --halt");
    }
}

void advice_for_old_job(struct finding *finding, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const json_t *halt = json_object_get(job, "halt");
    const json_t *holders = json_object_get(job, "holders");
    const char *host = result_string(cause, "holder");
    bool is_rolling = json_is_object(json_object_get(job, "round")) && host[0] != 0;
    bool is_failing = result_has_string(job, "state", "failing");
    bool has_timetable = result_string(job, "cron")[0] != 0 || field_number(job, "every_ms") > 0;
    char culprit[1024];
    (void)snprintf(culprit, sizeof culprit, "%s%s%s", finding->name, is_rolling ? "@" : "", is_rolling ? host : "");
    if (result_has_string(job, "state", "paused")) {
        const char *scope = result_string(json_object_get(job, "freeze"), "scope");
        advice_set(finding, strchr(scope, '*') == NULL ? "resume" : "unfreeze", scope, "");
    } else if (result_has_string(job, "state", "stuck")) {
        char options[64];
        (void)snprintf(options, sizeof options, " %lld --reason stuck",
                       (long long)field_number(json_array_get(holders, 0), "token"));
        advice_set(finding, json_array_size(holders) == 1 ? "revoke" : "show", culprit,
                   json_array_size(holders) == 1 ? options : "");
    } else if (result_has_string(job, "state", "no_host") || (!is_failing && json_is_object(cause))) {
        advice_set(finding, "hosts --prefix", finding->name, "");
    } else if (json_is_object(halt)) {
        advice_waive_halt(finding, halt);
    } else if (is_failing && result_has_string(cause, "code", "host_down")) {
        advice_set(finding, "drain", host, "");
    } else if (is_failing && result_string(job, "source")[0] != 0) { /* only agents declare one, and run triggers */
        advice_set(finding, "trigger", culprit, "");
    } else if (is_failing) {
        advice_set(finding, has_timetable ? "firings" : "runs", finding->name, "");
    }
}
