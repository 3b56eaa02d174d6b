/* Derives problems and advice for nodes of version 0.5.0, whose GET /status has neither. The advice is a command to
 * type next, and possibly an alternative to it. */
#include "cli/fleet/legacy_status.h"

#include <string.h>

#include "base/status_entries.h"
#include "cli/fleet/advice.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"

/* Sets the advice for a rolling job that is halted: one host has failed or is down, so the other hosts may not start.
 * The advice is to inspect that host, because the job itself may have taken it down, and could do the same to the
 * others. The command that lets the other hosts go on is offered only as the alternative. */
static void advise_look_at_halt(struct status_item *item, const json_t *halt)
{
    advice_waive_halt(item, halt);
    (void)snprintf(item->retry, sizeof item->retry,
                   "To go on without a success there, so that the other hosts run the job: %.900s", item->command);
    advice_set(item, "hosts", result_string(halt, "host"), "");
}

/* Advises no next command for a paused job, because somebody has set the pause on purpose. The command that ends the
 * pause is offered only as the alternative. */
static void offer_end_of_pause(struct status_item *item, const json_t *freeze)
{
    advice_set(item, "resume", result_string(freeze, "scope"), "");
    (void)snprintf(item->retry, sizeof item->retry,
                   "To end the pause, so that every job that it covers can start: %.900s", item->command);
    item->command[0] = 0;
}

void legacy_status_advise(struct status_item *item, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const json_t *halt = json_object_get(job, "halt");
    const char *host = result_string(cause, "holder");
    bool is_rolling = json_is_object(json_object_get(job, "round")) && host[0] != 0;
    bool is_failing = result_has_string(job, "state", "failing");
    bool has_timetable = result_string(job, "cron")[0] != 0 || field_number(job, "every_ms") > 0;
    char culprit[1024];
    (void)snprintf(culprit, sizeof culprit, "%s%s%s", item->name, is_rolling ? "@" : "", is_rolling ? host : "");
    if (result_has_string(job, "state", "paused")) {
        offer_end_of_pause(item, json_object_get(job, "freeze"));
    } else if (result_has_string(job, "state", "stuck")) {
        advice_set(item, "show", culprit, "");
    } else if (result_has_string(job, "state", "no_host") || (!is_failing && json_is_object(cause))) {
        advice_set(item, "hosts --prefix", item->name, "");
    } else if (result_has_string(halt, "reason", "exit_code") && result_string(halt, "agent")[0] == 0) {
        advice_waive_halt(item, halt);
    } else if (json_is_object(halt)) {
        advise_look_at_halt(item, halt);
    } else if (is_failing && result_has_string(cause, "code", "host_down")) {
        advice_set(item, "hosts", host, "");
    } else if (is_failing && result_string(job, "source")[0] != 0) {
        /* Only agents report a job's `source`, the file that defines it. So this job has an agent, which can run the
         * extra firing that `baton trigger` opens. */
        advice_set(item, "trigger", culprit, "");
    } else if (is_failing) {
        advice_set(item, has_timetable ? "firings" : "runs", item->name, "");
    }
}

void legacy_status_add_jobs(json_t *problems, const json_t *page)
{
    const json_t *jobs = json_object_get(page, "jobs");
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        json_t *job = json_array_get(jobs, i);
        const json_t *cause = json_object_get(job, "cause");
        struct status_item item = {.name = result_string(job, "id")};
        if (status_item_is_problem(job)) {
            legacy_status_advise(&item, job);
            json_t *entry =
                status_entries_add(problems, (struct status_entry){"job", item.name, result_string(cause, "code"),
                                                                   result_string(cause, "text"), item.command});
            (void)json_object_set(entry, "since", json_object_get(job, "since"));
            if (item.retry[0] != 0) {
                (void)json_object_set_new(entry, "alternative", json_string(item.retry));
            }
            (void)json_array_append(json_object_get(entry, "jobs"), json_object_get(job, "id"));
        }
    }
}

void legacy_status_add_restore(json_t *problems, const json_t *page)
{
    if (field_flag(page, "restored")) {
        (void)status_entries_add(
            problems, (struct status_entry){
                          "cluster", "", "restored",
                          "No job starts, because the cluster was restored from a backup. End the pause once no job of "
                          "the old cluster is running.",
                          "baton unfreeze '*'"});
    }
}

void legacy_status_add_host(json_t *problems, const json_t *host)
{
    bool is_down = result_has_string(host, "state", "down");
    const json_t *subject = host;
    const json_t *agents = json_object_get(host, "agents");
    char text[2048];
    size_t len = 0;
    for (size_t i = 0; !is_down && i < json_array_size(agents) && len < sizeof text / 2; i++) {
        if (result_has_string(json_array_get(agents, i), "state", "down")) {
            subject = json_array_get(agents, i);
            len += (size_t)snprintf(text + len, sizeof text - len, "Agent %.256s is down. ",
                                    result_string(subject, "name"));
        }
    }
    (void)snprintf(text + len, sizeof text - len, "No heartbeat since %.19sZ.", result_string(subject, "last_seen_at"));
    struct status_item item = {0};
    advice_set(&item, "hosts", result_string(host, "name"), "");
    json_t *entry =
        status_entries_add(problems, (struct status_entry){"host", result_string(host, "name"),
                                                           is_down ? "down" : "agent_down", text, item.command});
    (void)json_object_set(entry, "since", json_object_get(subject, "since"));
}
