#include "command/fleet/advice.h"

#include <string.h>

#include "command/fleet/lookup.h"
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

/* Of a cause or a halt: the agent of its host has stopped or is down. */
static bool host_is_gone(const json_t *subject)
{
    return result_string(subject, "agent")[0] != 0;
}

void advice_for_halt(struct finding *finding, const json_t *halt)
{
    if (host_is_gone(halt)) {
        advice_resume_without(finding, result_string(halt, "job"), result_string(halt, "host"));
    } else if (result_has_string(halt, "reason", "host_down")) { /* of another team's job, or from a 0.5.0 node */
        advice_set(finding, "drain", result_string(halt, "host"), "");
    } else {
        advice_set(finding, "resume", result_string(halt, "job"), " --halt");
    }
}

/* The job's id, or for a rolling job that of the host that caused its state. */
static void culprit_id(const json_t *job, char *id, size_t size)
{
    const char *host = result_string(json_object_get(job, "cause"), "holder");
    bool is_rolling = json_is_object(json_object_get(job, "round")) && host[0] != 0;
    (void)snprintf(id, size, "%s%s%s", result_string(job, "id"), is_rolling ? "@" : "", is_rolling ? host : "");
}

static void advice_for_stuck(struct finding *finding, const json_t *job)
{
    const json_t *holders = json_object_get(job, "holders");
    char id[1024];
    culprit_id(job, id, sizeof id);
    if (json_array_size(holders) == 1) { /* the token keeps the command from revoking a later run */
        char options[64];
        (void)snprintf(options, sizeof options, " %lld --reason stuck",
                       (long long)field_number(json_array_get(holders, 0), "token"));
        advice_set(finding, "revoke", id, options);
    } else {
        advice_set(finding, "show", id, "");
    }
}

/* No other client declares a source, and only agents run triggers. */
static bool job_has_agent(const json_t *job)
{
    return result_string(job, "source")[0] != 0;
}

static bool is_member(const json_t *job)
{
    const char *id = result_string(job, "id");
    const char *host = result_string(json_object_get(job, "cause"), "holder");
    size_t at = strlen(id) > strlen(host) ? strlen(id) - strlen(host) - 1 : 0;
    return id[at] == '@' && strcmp(id + at + 1, host) == 0;
}

/* Whether the job's problem is a host that is gone, and has failed or counts as absent. */
static bool job_has_lost_host(const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    if (!host_is_gone(cause) || is_member(job) || !finding_is_problem(job)) {
        return false;
    }
    return result_has_string(cause, "code", "host_down")
               ? result_has_string(json_object_get(job, "constraints"), "on_error", "stop")
               : result_has_string(json_object_get(job, "last_problem"), "state", "failed");
}

/* Whether a round has left out hosts that could run now, or more than one host has to run again. */
static bool round_is_unfinished(const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const json_t *round = json_object_get(job, "round");
    if (!json_is_object(round) || !result_has_string(job, "state", "failing") || !job_has_agent(job) ||
        host_is_gone(cause) || result_has_string(cause, "code", "could_not_start") ||
        result_has_string(cause, "code", "host_down")) {
        return false;
    }
    return result_has_string(json_object_get(job, "last_problem"), "state", "missed") ||
           field_number(round, "failed") + field_number(round, "missed") > 1;
}

/* The parent's success lets the child's next firing start, and a trigger of the child waits for it. */
static void advice_for_child(struct finding *finding, const json_t *job)
{
    const json_t *parent = json_object_get(json_object_get(job, "cause"), "parent");
    advice_set(finding, "trigger", finding->name, json_is_object(json_object_get(job, "round")) ? " --remaining" : "");
    if (json_is_object(parent)) {
        (void)snprintf(finding->retry, sizeof finding->retry, "To make up for the firing as well: %.900s",
                       finding->command);
        advice_set(finding, "trigger", result_string(parent, "id"),
                   field_flag(parent, "rolling") ? " --remaining" : "");
    }
}

/* A resume goes on without the failed host. A success there is the safer way to end the halt. */
static void advice_add_retry(struct finding *finding, const json_t *halt)
{
    if (result_has_string(halt, "job", finding->name) && !result_has_string(halt, "reason", "host_down")) {
        const char *host = result_string(halt, "host");
        (void)snprintf(finding->retry, sizeof finding->retry, "To retry %s %s: baton trigger %s@%s", host,
                       host_is_gone(halt) ? "once it is back" : "first", finding->name, host);
    }
}

/* Whether the job's own halt is for a failed check on a host that can repeat it. A resume would leave that host unverified, and the
 * job failing. */
static bool halt_awaits_verification(const json_t *job, const json_t *halt)
{
    return result_has_string(halt, "reason", "unverified") && !host_is_gone(halt) && job_has_agent(job) &&
           result_has_string(halt, "job", result_string(job, "id")) && result_has_string(job, "state", "failing");
}

static void advice_verify_again(struct finding *finding, const json_t *halt)
{
    const char *host = result_string(halt, "host");
    char id[1024];
    advice_for_halt(finding, halt);
    (void)snprintf(finding->retry, sizeof finding->retry, "To go on although %.256s is not verified: %.700s", host,
                   finding->command);
    (void)snprintf(id, sizeof id, "%s@%s", finding->name, host);
    advice_set(finding, "trigger", id, "");
}

void advice_for_job(struct finding *finding, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const json_t *halt = json_object_get(job, "halt");
    bool has_timetable = result_string(job, "cron")[0] != 0 || field_number(job, "every_ms") > 0;
    bool is_failing = result_has_string(job, "state", "failing");
    bool has_agent = job_has_agent(job);
    bool is_about_hosts = result_has_string(cause, "code", "drained") ||
                          (result_has_string(cause, "code", "nobody_asked") && has_agent) ||
                          (result_has_string(cause, "code", "could_not_start") && (has_agent || !is_failing));
    bool is_explained =
        is_failing && has_agent &&
        (finding_has_output(json_object_get(job, "last_problem")) || result_has_string(cause, "code", "unverified"));
    if (result_has_string(job, "state", "paused")) {
        const char *scope = result_string(json_object_get(job, "freeze"), "scope");
        advice_set(finding, strchr(scope, '*') == NULL ? "resume" : "unfreeze", scope, "");
    } else if (job_has_lost_host(job) && !(is_failing && json_is_object(halt))) {
        advice_resume_without(finding, finding->name, result_string(cause, "holder"));
    } else if (result_has_string(job, "state", "stuck")) {
        advice_for_stuck(finding, job);
    } else if (halt_awaits_verification(job, halt)) {
        advice_verify_again(finding, halt);
    } else if (json_is_object(halt) && !result_has_string(job, "state", "no_host")) {
        advice_for_halt(finding, halt);
        advice_add_retry(finding, halt);
    } else if (is_failing && result_has_string(cause, "code", "host_down")) {
        advice_set(finding, "drain", result_string(cause, "holder"), "");
    } else if (result_has_string(cause, "code", "dependency")) {
        advice_for_child(finding, job);
    } else if (round_is_unfinished(job)) {
        advice_set(finding, "trigger", finding->name, " --remaining");
    } else if (result_has_string(job, "state", "no_host") || (is_about_hosts && has_timetable)) {
        advice_set(finding, "hosts --prefix", finding->name, "");
    } else if (result_has_string(cause, "code", "group_full") && result_string(job, "group")[0] != 0) {
        advice_set(finding, "group get", result_string(job, "group"), "");
    } else if (result_has_string(cause, "code", "previous_running") && field_flag(job, "running")) {
        advice_set(finding, "show", finding->name, "");
    } else if (result_has_string(cause, "code", "service_down") || is_explained) {
        char id[1024];
        culprit_id(job, id, sizeof id);
        advice_set(finding, "trigger", is_explained ? id : finding->name, "");
    } else if (is_failing) {
        advice_set(finding, has_timetable ? "firings" : "runs", finding->name, "");
    }
}
