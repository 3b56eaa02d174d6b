/* baton ack and unack. An admin acknowledges a job's present problem to silence it: `baton status` then doesn't fail
 * because of that problem, and no alert is sent for it. */
#include "cli/api/actor.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "shared/system/errors.h"

/* Sends `method` to the job's ack route. Returns the response, or NULL after reporting an error. If `covered` is not
 * NULL, it receives three fields from the job's status: the problem's cause, the failed hosts, and for a rolling job
 * the text that summarizes its round. */
static json_t *ack_call(struct request *request, const char *method, const json_t *body, json_t *covered)
{
    json_t *job = lookup_call(request, &collection_jobs, "GET", "", nullptr);
    if (covered != nullptr) {
        (void)json_object_set(covered, "cause", json_object_get(json_object_get(job, "cause"), "text"));
        (void)json_object_set(covered, "hosts", json_object_get(job, "failed_hosts"));
        (void)json_object_set(covered, "round", json_object_get(json_object_get(job, "round"), "text"));
    }
    json_decref(job);
    return request->code != 0
               ? nullptr
               : request_fetch(request, method, request_path("/schedules/", request->arguments.list[0], "/ack"), body);
}

static void ack_put(struct request *request, json_t *body, uint64_t ttl_ms)
{
    const struct show_field fields[] = {
        {"acknowledged", "schedule_id", SHOW_TEXT, false},
        {"cause", "cause", SHOW_TEXT, false},
        {"hosts", "hosts", SHOW_WORDS, false},
        {"round", "round", SHOW_TEXT, false},
        {ttl_ms == OPTION_ABSENT ? "until a success, or" : "until", "expires_at", SHOW_INSTANT, false},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    request_set_number(body, "ttl_ms", ttl_ms);
    json_t *covered = json_object();
    json_t *response = ack_call(request, "PUT", body, covered);
    if (response != nullptr && !request->common.json) {
        (void)json_object_update(response, covered);
    }
    json_decref(covered);
    request_print(request, response, fields);
}

int fleet_ack(int argc, char **argv)
{
    struct request request;
    struct period period = {.ttl_ms = OPTION_ABSENT};
    const char *reason = nullptr;
    const char *actor = nullptr;
    const struct option_entry options[] = {
        {"reason", 'r', "TEXT", "shown by baton status and baton history; required", .text = &reason},
        {"for", 0, "DUR", "last this long, at most 365d, also if the job succeeds", .duration_ms = &period.ttl_ms},
        {"until", 0, "TIME", PERIOD_UNTIL_HELP, .text = &period.until},
        ACTOR_OPTION(&actor),
        {0},
    };
    const struct usage usage = {
        .name = "ack",
        .arguments = "JOB",
        .about =
            "Acknowledges the causes and hosts of a job's present problem, until its next success and for at most\n"
            "a week. baton status then lists the job apart and exits with 0, and no alert is sent. Any other\n"
            "cause or host is a new problem. The job keeps running and keeps its state, and no halt ends.",
        .example = "baton ack backup --reason \"disk is full, see TICKET-12\"",
        .exits = "1    there is no such job, or it has no problem",
        .options = options};
    if (!request_open(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    request_fail(&request,
                 reason_check(reason, usage.name) && period_resolve(&period, usage.name) ? EXIT_DONE : EXIT_USAGE);
    json_t *body = request.code == 0 ? actor_body(&request, actor, reason) : nullptr;
    if (body != nullptr) {
        ack_put(&request, body, period.ttl_ms);
    }
    json_decref(body);
    return request_close(&request);
}

int fleet_unack(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {.name = "unack",
                                .arguments = "JOB",
                                .about = "Ends the acknowledgement of a job, so that its problem counts again.",
                                .example = "baton unack backup",
                                .exits = "1    there is no such job, or it is not acknowledged",
                                .records_actor = true};
    if (request_open(&request, &usage, argc, argv)) {
        request_print(&request, ack_call(&request, "DELETE", nullptr, nullptr), nullptr);
    }
    return request_close(&request);
}
