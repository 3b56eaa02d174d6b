/* trigger --wait: waits for the result of the trigger that `baton trigger` has opened. It polls the job's recorded
 * firings, because the event stream can have gaps after a failover. */
#include <string.h>
#include <sys/param.h>

#include "base/format/phrase.h"
#include "base/status_entries.h"
#include "cli/api/rolling.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/status_item.h"
#include "cli/fleet/trigger.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"

enum {
    POLL_STEP_MS = 50,
    POLL_MAX_MS = 1000,
    /* If the job has several hosts: how long to keep waiting after one has skipped the trigger or could not start it.
     * Another host may still be running the job's `only_if` or `skip_if` command, which decides whether it starts the
     * job. */
    OTHER_HOSTS_MS = 30000,
    DEFAULT_WINDOW_MS = 3600000, /* the service's default window for a trigger */
    PROGRESS_BYTES = 2048,
};

static json_t *firings_find(const json_t *firings, const char *occurrence)
{
    for (size_t i = 0; i < json_array_size(firings); i++) {
        if (result_has_string(json_array_get(firings, i), "occurrence", occurrence)) {
            return json_array_get(firings, i);
        }
    }
    return nullptr;
}

/* Sleeps for `delay_ms`, and then reads the present state of the firing or round `opened`. Returns a new reference, or
 * NULL after reporting an error. */
static json_t *firing_read(struct request *request, const json_t *opened, bool is_round, long delay_ms)
{
    const char *id = request->arguments.list[0];
    const char *occurrence = result_string(opened, "occurrence");
    char *path = is_round ? rolling_round_path(id, opened) : request_path("/schedules/", id, "/firings");
    json_t *response = lookup_poll(request, path, delay_ms);
    json_t *found = json_incref(firings_find(json_object_get(response, is_round ? "rounds" : "firings"), occurrence));
    json_decref(response);
    if (found == nullptr && request->code == 0) {
        command_complain("%s is no longer recorded, so its result is unknown", occurrence);
        request_fail(request, EXIT_UNAVAILABLE);
    } else if (found != nullptr && is_round) {
        rolling_explain_round(found);
    }
    return found;
}

static bool is_closed(const json_t *firing)
{
    return !result_has_string(firing, "state", "open") && !result_has_string(firing, "state", "running");
}

/* Whether a host has skipped the firing or could not start it. Such a firing stays open until its window ends. */
static bool is_given_up(const json_t *firing)
{
    return result_has_string(firing, "pending_reason", "skipped") ||
           result_has_string(firing, "pending_reason", "could_not_start");
}

/* Returns the first host of `round` whose pending reason is `reason`, or NULL. */
static const json_t *host_waiting_for(const json_t *round, const char *reason)
{
    const json_t *hosts = json_object_get(round, "hosts");
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        if (result_has_string(json_array_get(hosts, i), "pending_reason", reason)) {
            return json_array_get(hosts, i);
        }
    }
    return nullptr;
}

/* Returns a host of `round` that waits for one of the obstacles in `reasons`, rather than just for its turn, or NULL. A
 * drained host counts only if no other host takes part in the round. */
static const json_t *host_blocked(const json_t *round)
{
    static const char *const reasons[] = {"frozen",     "halted",    "dependency",     "declined",
                                          "hosts_busy", "rebooting", "could_not_start"};
    const json_t *host = nullptr;
    for (size_t i = 0; i < _Countof(reasons) && host == nullptr; i++) {
        host = host_waiting_for(round, reasons[i]);
    }
    return host == nullptr && field_number(round, "skipped") == field_number(round, "total")
               ? host_waiting_for(round, "drained")
               : host;
}

/* Whether the firing is running. Between two turns of a round, the next host only waits for a slot or a stage. */
static bool is_under_way(const json_t *firing, bool is_round)
{
    if (!is_round) {
        return result_has_string(firing, "state", "running");
    }
    return field_number(firing, "running") > 0 || host_waiting_for(firing, "group_full") != nullptr ||
           host_waiting_for(firing, "stage") != nullptr;
}

/* If the trigger, or a host's turn in it, was missed while it shared a run, returns the other firing's name. */
static json_t *find_missed_share(const json_t *trigger)
{
    const json_t *hosts = json_object_get(trigger, "hosts");
    json_t *name =
        result_has_string(trigger, "state", "missed") ? json_object_get(trigger, "shares_run_with") : nullptr;
    for (size_t i = 0; i < json_array_size(hosts) && name == nullptr; i++) {
        name = find_missed_share(json_array_get(hosts, i));
    }
    return name;
}

/* Like `firing_read`. But a shared run can outlast the trigger's window, and its success still counts for the trigger.
 * While that run is under way, this returns the firing that it belongs to. */
static json_t *firing_poll(struct request *request, const json_t *opened, bool is_round, long delay_ms)
{
    json_t *trigger = firing_read(request, opened, is_round, delay_ms);
    json_t *name = find_missed_share(trigger);
    if (name == nullptr) {
        return trigger;
    }
    json_t *wanted = json_pack("{s:O}", "occurrence", name);
    json_t *shared = firing_read(request, wanted, is_round, 0);
    json_decref(wanted);
    json_decref(trigger);
    if (shared == nullptr || is_under_way(shared, is_round)) {
        return shared;
    }
    json_decref(shared);
    return firing_read(request, opened, is_round, 0); /* the run may have succeeded since the first read */
}

/* Whether the result of the round is known: no host is running, and either none is waiting or a failure has halted the
 * job. In the second case, this also prints a warning about the halt. Waiting for all turns to close would take too
 * long, because those of skipped and halted hosts stay open until the window ends. */
static bool round_is_decided(const struct request *request, const json_t *round)
{
    if (field_number(round, "running") > 0) {
        return false;
    }
    bool is_waiting = field_number(round, "waiting") > 0 || host_blocked(round) != nullptr;
    json_t *job = is_waiting && field_number(round, "failed") > 0 ? lookup_peek_job(request, request->arguments.list[0])
                                                                  : nullptr;
    bool is_halted = status_item_warn_of_halt(job, "the round is");
    json_decref(job);
    return !is_waiting || is_halted;
}

static const char *obstacle_text(const json_t *host)
{
    const char *message = result_nonempty(result_string(host, "message"));
    if (message != nullptr) {
        return message;
    }
    return result_has_string(host, "pending_reason", "frozen") ? "the job is paused"
                                                               : result_string(host, "pending_reason");
}

/* Prints the firing's progress on standard error if it differs from the previous text in `last`. A terminal gets every
 * change, and a pipe only the reasons why the firing waits. */
static void progress_report(const struct output *output, const json_t *firing, char last[PROGRESS_BYTES])
{
    static const struct part running[] = {{"running on ", "holder", SHOW_TEXT, ""},
                                          {"attempt ", "attempts", SHOW_PLURAL, ""},
                                          {nullptr, nullptr, SHOW_TEXT, nullptr}};
    const json_t *blocked = host_blocked(firing);
    char text[PROGRESS_BYTES] = "";
    if (blocked != nullptr) {
        (void)snprintf(text, sizeof text, "the trigger waits on %s: %s", result_string(blocked, "host"),
                       obstacle_text(blocked));
    } else if (json_object_get(firing, "text") != nullptr) {
        (void)snprintf(text, sizeof text, "%s", output->is_terminal ? result_string(firing, "text") : "");
    } else if (result_has_string(firing, "pending_reason", "nobody_asked")) {
        (void)snprintf(text, sizeof text, "%s", output->is_terminal ? "waiting for an agent" : "");
    } else if (result_has_string(firing, "pending_reason", "skipped")) {
        (void)snprintf(text, sizeof text, "a host skipped the trigger; the others have %d s to take it",
                       OTHER_HOSTS_MS / 1000);
    } else if (result_has_string(firing, "state", "open")) {
        const char *reason = result_string(firing, "pending_reason");
        const char *message = result_string(firing, "message");
        char code[64] = "";
        if (!output->is_terminal) {
            (void)snprintf(code, sizeof code, " (%s)", reason);
        }
        (void)snprintf(text, sizeof text, "the trigger waits for %s%s%s%s", status_item_describe_wait(reason, message),
                       code, message[0] != 0 ? ": " : "", message);
    } else if (output->is_terminal) {
        phrase(output, running, firing, text, sizeof text);
    }
    if (text[0] != 0 && strcmp(text, last) != 0) {
        command_complain("%s", text);
    }
    memcpy(last, text, sizeof text);
}

/* A host declines a firing if the job's `only_if` command fails there. If that has happened, this tells the user how
 * long the trigger stays open. Returns whether it printed that. */
static bool decline_explain(const struct request *request, const json_t *firing, const json_t *job)
{
    static const struct show_field end_field = {"", "ends_at", SHOW_INSTANT, false};
    const json_t *host = host_waiting_for(firing, "declined");
    if (host == nullptr && !result_has_string(firing, "pending_reason", "declined")) {
        return false;
    }
    char id[1024];
    (void)snprintf(id, sizeof id, "%s%s%s", request->arguments.list[0], host != nullptr ? "@" : "",
                   result_string(host, "host"));
    json_t *timetable = request_peek(request->client, request_path("/schedules/", id, "/timetable"));
    if (timetable == nullptr) {
        return false;
    }
    int64_t window_ms = field_number(timetable, "window_ms");
    int64_t planned_s = 0;
    (void)datetime_parse(result_string(firing, "planned_at"), &planned_s);
    json_object_set_new(timetable, "ends_at",
                        field_instant_new(planned_s + (window_ms > 0 ? window_ms : DEFAULT_WINDOW_MS) / 1000));
    char end[64];
    (void)show_value(&request->output, &end_field, timetable, end, sizeof end);
    bool waits_in_window = window_ms > 0 && field_number(timetable, "last_request_within_ms") == 0;
    json_decref(timetable);
    bool checks_again = waits_in_window || result_has_string(json_object_get(job, "constraints"), "hosts", "each");
    if (checks_again) {
        command_complain("a host that declined checks again every 30 s");
    } else {
        command_complain("the job has %s, so only a host that has not declined can run it",
                         window_ms > 0 ? "if_blocked: skip" : "no window");
    }
    command_complain("the trigger stays open until %s, also after Ctrl-C", end);
    return true;
}

static void error_report(struct request *request, const json_t *firing, const json_t *job)
{
    struct output errors;
    output_init(&errors, stderr);
    const char *message = result_string(firing, "message");
    if (is_given_up(firing)) {
        command_complain("the job could not start, and the trigger stays open: see baton status %s",
                         request->arguments.list[0]);
    } else if (!status_message_has_output(result_string(firing, "reason"), message) &&
               result_string(firing, "holder")[0] != 0) {
        char hint[PROGRESS_BYTES];
        status_locate_output(result_string(firing, "holder"),
                             field_flag(job, "agentless") ? nullptr : result_string(job, "id"), hint, sizeof hint);
        command_complain("%s", hint);
    }
    while (*message != 0) {
        char line[PROGRESS_BYTES];
        size_t len = strcspn(message, "\n");
        (void)snprintf(line, sizeof line, "%.*s", (int)len, message);
        status_item_print_line(&errors, "", line);
        message += len + (message[len] != 0);
    }
    int64_t code = field_number(firing, "exit_code");
    request_fail(request, code >= 1 && code <= UINT8_MAX ? (int)code : EXIT_REFUSED);
}

static void result_report(struct request *request, json_t *firing, const json_t *job)
{
    static const struct part parts[] = {{"", "reason", SHOW_CAUSE, ""},
                                        {"", "pending_reason", SHOW_CAUSE, ""},
                                        {"", "unreported", SHOW_UNREPORTED, ""},
                                        {"on ", "holder", SHOW_TEXT, ""},
                                        {"exit code ", "exit_code", SHOW_NUMBER, ""},
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct show_field fields[] = {{"state", "state", SHOW_OUTCOME, false},
                                               {"result", "result", SHOW_TEXT, false},
                                               {nullptr, nullptr, SHOW_TEXT, false}};
    if (!request->common.json) {
        char text[PROGRESS_BYTES];
        phrase(&request->output, parts, firing, text, sizeof text);
        const char *round = result_nonempty(result_string(firing, "text"));
        json_object_set_new(firing, "result", json_string_nocheck(round != nullptr ? round : text));
    }
    request_print(request, json_incref(firing), fields);
    (void)output_flush(&request->output);
    const char *reason = result_string(firing, is_given_up(firing) ? "pending_reason" : "reason");
    if (reason[0] != 0 && strcmp(reason, "skipped") != 0) {
        error_report(request, firing, job);
    }
}

void trigger_follow(struct request *request, const json_t *opened, const json_t *job)
{
    bool is_round = field_number(opened, "hosts") > 0;
    bool has_other_hosts = json_array_size(json_object_get(job, "hosts")) > 1 &&
                           !result_has_string(json_object_get(job, "cause"), "code", "could_not_start");
    long patience_ms = has_other_hosts ? OTHER_HOSTS_MS : 0;
    long given_up_ms = 0;
    char progress[PROGRESS_BYTES] = "";
    bool is_over = false;
    bool is_explained = false;
    for (long delay_ms = POLL_STEP_MS; !is_over; delay_ms = MIN(delay_ms + POLL_STEP_MS, POLL_MAX_MS)) {
        json_t *firing = firing_poll(request, opened, is_round, delay_ms);
        if (firing == nullptr) {
            return;
        }
        given_up_ms = is_given_up(firing) ? given_up_ms + delay_ms : 0;
        is_over = is_round ? round_is_decided(request, firing) : is_closed(firing) || given_up_ms > patience_ms;
        if (is_over) {
            result_report(request, firing, job);
        } else {
            progress_report(&request->output, firing, progress);
            is_explained = is_explained || decline_explain(request, firing, job);
        }
        json_decref(firing);
    }
}
