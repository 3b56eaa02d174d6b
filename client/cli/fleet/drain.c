/* baton drain and undrain. A drain doesn't stop the host's running jobs. */
#include <stdlib.h>
#include <string.h>

#include "cli/api/actor.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "lib/result.h"
#include "shared/system/errors.h"

enum { POLL_MS = 500 };

struct drain {
    const char *reason;
    const char *actor;
    struct period period;
    bool waits;
};

/* Sleeps for POLL_MS, and then reads the host's status. Returns NULL if the service doesn't know the host, because it
 * has neither a drain nor an agent, or if an error was reported. */
static json_t *host_poll(struct request *request)
{
    char *path = request_path(collection_hosts.item_path, request->arguments.list[0], "");
    return lookup_poll(request, path, POLL_MS);
}

/* Polls until the host holds no lock, and fails the request if the drain ends meanwhile. `host` is the latest status of
 * the host, and this function releases the reference to it. */
static void locks_await(struct request *request, json_t *host)
{
    const char *name = request->arguments.list[0];
    size_t announced = 0;
    size_t count;
    while (field_flag(host, "drained") && (count = json_array_size(json_object_get(host, "running"))) > 0) {
        if (count != announced && request->output.is_terminal && !request->common.json) {
            command_complain("waiting for %s%s",
                             result_string(json_array_get(json_object_get(host, "running"), 0), "schedule_id"),
                             count > 1 ? " and other jobs" : "");
        }
        announced = count;
        json_decref(host);
        host = host_poll(request);
    }
    if (request->code == 0 && !field_flag(host, "drained")) {
        command_complain("the drain of %s ended while waiting, so jobs can start there again", name);
        request_fail(request, EXIT_REFUSED);
    }
    json_decref(host);
}

/* Returns "will" or "may" for the warning that the drained host still reboots for the job that holds `lock`. Returns
 * NULL if that job will not reboot the host. */
static const char *reboot_certainty(const struct request *request, const json_t *lock)
{
    const char *id = result_string(lock, "schedule_id");
    if (result_has_string(lock, "phase", "verifying") || strchr(id, '@') == nullptr) {
        return nullptr;
    }
    if (result_string(lock, "phase")[0] != 0) {
        return "will";
    }
    json_t *job = lookup_peek_job(request, id);
    bool may_reboot = field_flag(json_object_get(job, "constraints"), "reboots");
    json_decref(job);
    return may_reboot ? "may" : nullptr;
}

static void reboots_announce(const struct request *request, const json_t *host)
{
    const json_t *locks = json_object_get(host, "running");
    for (size_t i = 0; i < json_array_size(locks); i++) {
        const char *id = result_string(json_array_get(locks, i), "schedule_id");
        const char *certainty = reboot_certainty(request, json_array_get(locks, i));
        if (certainty != nullptr) {
            command_complain(
                "%s %s still reboot for %s; to hold back a reboot that has not begun, run baton pause %s --for 1h",
                request->arguments.list[0], certainty, id, id);
        }
    }
}

static void drain_print(struct request *request, json_t *response)
{
    static const struct show_field fields[] = {
        {"drained", "host", SHOW_TEXT, false},  {"by", "actor", SHOW_TEXT, false},
        {"reason", "reason", SHOW_TEXT, false}, {"until", "expires_at", SHOW_INSTANT, false},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    if (!request->common.json) {
        (void)json_object_update(response, json_object_get(response, "drain"));
    }
    request_print(request, response, fields);
    request->has_begun = true;
    (void)output_flush(&request->output);
}

static void drain_start(struct request *request, const struct drain *drain)
{
    json_t *body = actor_body(request, drain->actor, drain->reason);
    if (body == nullptr) {
        return;
    }
    request_set_number(body, "ttl_ms", drain->period.ttl_ms);
    json_t *response = lookup_call(request, &collection_hosts, "PUT", "/drain", body);
    json_decref(body);
    if (response == nullptr) {
        return;
    }
    drain_print(request, response);
    char *path = request_path(collection_hosts.item_path, request->arguments.list[0], "");
    json_t *host = drain->waits
                       ? host_poll(request)
                       : request_find(request, &(struct baton_call){.method = "GET", .path = path, .may_repeat = true});
    free(path);
    if (result_has_string(host, "state", "unknown")) {
        char sentence[512];
        (void)snprintf(sentence, sizeof sentence, "%.256s is drained, but no agent has that name",
                       request->arguments.list[0]);
        lookup_suggest(request, &collection_hosts, sentence);
    }
    reboots_announce(request, host);
    if (drain->waits) {
        locks_await(request, json_incref(host));
    }
    json_decref(host);
}

int fleet_drain(int argc, char **argv)
{
    struct request request;
    struct drain drain = {.period.ttl_ms = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"for", 0, "DUR", "end the drain after this long (default: at baton undrain)",
         .duration_ms = &drain.period.ttl_ms},
        {"until", 0, "TIME", PERIOD_UNTIL_HELP, .text = &drain.period.until},
        {"wait", 'w', nullptr, "return only when the host holds no lock", .flag = &drain.waits},
        {"reason", 'r', "TEXT", "shown by baton hosts and to refused clients", .text = &drain.reason},
        ACTOR_OPTION(&drain.actor),
        {0},
    };
    const struct usage usage = {
        .name = "drain",
        .arguments = "HOST",
        .about =
            "Refuses new locks to HOST, so that other hosts run its jobs. Running jobs finish, with their reboots.\n"
            "HOST is any host's name, with or without an agent. A new drain replaces the old one.",
        .example = "baton drain db-1 --wait --reason \"kernel update\"",
        .exits = "1    the request was refused, or the drain ended during --wait",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        if (period_resolve(&drain.period, usage.name)) {
            drain_start(&request, &drain);
        } else {
            request_fail(&request, EXIT_USAGE);
        }
    }
    return request_close(&request);
}

int fleet_undrain(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {.name = "undrain",
                                .records_actor = true,
                                .arguments = "HOST",
                                .about = "Ends the drain of HOST, so that it gets locks again.",
                                .example = "baton undrain db-1"};
    if (request_open(&request, &usage, argc, argv)) {
        request_print(&request, lookup_call(&request, &collection_hosts, "DELETE", "/drain", nullptr), nullptr);
    }
    return request_close(&request);
}
