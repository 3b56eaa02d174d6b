/* baton freeze, unfreeze and freezes: no new locks for a while. */
#include "cli/api/actor.h"
#include "cli/api/listing.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/fleet/fleet.h"
#include "lib/result.h"

static const struct show_field record_fields[] = {
    {"scope", "scope", SHOW_TEXT, false},
    {"reason", "reason", SHOW_TEXT, false},
    {"by", "actor", SHOW_TEXT, false},
    {"left", "remaining_ms", SHOW_TIME, false},
    {"until", "expires_at", SHOW_INSTANT, false},
    {NULL, NULL, SHOW_TEXT, false},
};

static const struct show_field list_fields[] = {
    {"SCOPE", "scope", SHOW_TEXT, false},         {"LEFT", "remaining_ms", SHOW_TIME, false},
    {"UNTIL", "expires_at", SHOW_INSTANT, false}, {"BY", "actor", SHOW_TEXT, true},
    {"REASON", "reason", SHOW_TEXT, true},        {NULL, NULL, SHOW_TEXT, false},
};

struct freeze {
    const char *reason;
    const char *actor;
    uint64_t ttl_ms;
};

static void freeze(struct request *request, const char *scope, const struct freeze *freeze)
{
    json_t *body = actor_body(request, freeze->actor, freeze->reason);
    if (body != NULL) {
        request_set_number(body, "ttl_ms", freeze->ttl_ms);
        request_record(request, "PUT", request_path("/freezes/", scope, ""), body, record_fields);
    }
    if (request->code == 0) {
        actor_warn_of_holder(request, "pause");
    }
    if (request->code == 0 && name_is_schedule(scope)) {
        suggest_warn(request->client, &collection_jobs, scope);
    }
    json_decref(body);
}

int command_freeze(int argc, char **argv)
{
    struct request request;
    struct freeze wanted = {.ttl_ms = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"for", 0, "DUR", "duration, at most 365d; required", .duration_ms = &wanted.ttl_ms},
        REASON_OPTION(&wanted.reason),
        ACTOR_OPTION(&wanted.actor),
        {0},
    };
    const struct usage usage = {
        .name = "freeze",
        .arguments = "SCOPE",
        .about = "Pauses SCOPE: blocks its new locks for a period. Held locks are unaffected and can be renewed.\n"
                 "SCOPE is a job, a prefix followed by *, or * alone for all; quote it for the shell.\n"
                 "A pause applies to all hosts: baton drain keeps jobs off one.",
        .example = "baton freeze 'nightly-*' --for 2h --reason \"the database is being moved\"",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        if (wanted.ttl_ms == OPTION_ABSENT) {
            command_complain("a duration is required: --for 2h, 2d or 1w (see baton freeze --help)");
            request_fail(&request, EXIT_USAGE);
        } else if (!reason_check(wanted.reason, usage.name)) {
            request_fail(&request, EXIT_USAGE);
        } else {
            freeze(&request, request.arguments.list[0], &wanted);
        }
    }
    return request_close(&request);
}

int command_unfreeze(int argc, char **argv)
{
    return request_by_name(
        argc, argv,
        &(struct named){.name = "unfreeze",
                        .argument = "SCOPE",
                        .about = "Ends the pause with exactly this SCOPE. Overlapping pauses remain.",
                        .example = "baton unfreeze 'nightly-*'",
                        .method = "DELETE",
                        .path = "/freezes/",
                        .what = "freeze",
                        .names_job = true,
                        .follow_up = fleet_warn_if_all_stay_paused});
}

int command_freezes(int argc, char **argv)
{
    return listing_command(
        argc, argv,
        &(struct listed){.name = "freezes",
                         .about = "Lists active pauses, optionally only those whose scope begins with PREFIX.",
                         .example = "baton freezes",
                         .path = "/freezes",
                         .key = "freezes",
                         .fields = list_fields,
                         .none = "nothing is paused"});
}
