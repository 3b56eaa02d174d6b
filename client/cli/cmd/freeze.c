/* baton freeze, unfreeze and freezes: set, end and list pauses, which block new locks for a period. */
#include "cli/api/actor.h"
#include "cli/api/listing.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/fleet/fleet.h"
#include "lib/result.h"

#define PLANNED_PAUSES "/freezes?planned=true"

static const struct show_field record_fields[] = {
    {"scope", "scope", SHOW_TEXT, false},       {"reason", "reason", SHOW_TEXT, false},
    {"by", "actor", SHOW_TEXT, false},          {"left", "remaining_ms", SHOW_TIME, false},
    {"until", "expires_at", SHOW_ZONED, false}, {nullptr, nullptr, SHOW_TEXT, false},
};

static const struct show_field list_fields[] = {
    {"SCOPE", "scope", SHOW_TEXT, false},       {"LEFT", "remaining_ms", SHOW_TIME, false},
    {"UNTIL", "expires_at", SHOW_ZONED, false}, {"BY", "actor", SHOW_TEXT, true},
    {"REASON", "reason", SHOW_TEXT, true},      {nullptr, nullptr, SHOW_TEXT, false},
};

static const struct show_field planned_fields[] = {
    {"PLANNED", "scope", SHOW_TEXT, false},     {"FROM", "starts_at", SHOW_ZONED, false},
    {"UNTIL", "expires_at", SHOW_ZONED, false}, {"BY", "actor", SHOW_TEXT, true},
    {"REASON", "reason", SHOW_REMARK, true},    {nullptr, nullptr, SHOW_TEXT, false},
};

struct freeze {
    const char *reason;
    const char *actor;
    uint64_t ttl_ms;
};

static void freeze(struct request *request, const char *scope, const struct freeze *freeze)
{
    json_t *body = actor_body(request, freeze->actor, freeze->reason);
    if (body != nullptr) {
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
                 "Unlike baton pause, it replaces a longer pause of the same SCOPE.\n"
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

static char *list_path(const struct request *request, const char *route)
{
    return request_query(request_path(route, "", ""), "prefix", request->arguments.list[0]);
}

/* Prints the list for a terminal: the active pauses, and below them the planned ones if there are any. */
static void all_pauses_print(struct request *request)
{
    json_t *first = request_peek(request->client, list_path(request, PLANNED_PAUSES "&limit=1"));
    bool has_plans = json_array_size(json_object_get(first, "freezes")) > 0;
    json_decref(first);
    const char *none = has_plans ? "no pause is active now" : "nothing is paused";
    listing_print(request, list_path(request, "/freezes"), "freezes",
                  &(struct list_layout){.fields = list_fields, .none = none});
    if (has_plans && request->code == 0) {
        (void)fputc('\n', request->output.file);
        listing_print(request, list_path(request, PLANNED_PAUSES), "freezes",
                      &(struct list_layout){.fields = planned_fields});
    }
}

int command_freezes(int argc, char **argv)
{
    struct request request;
    bool only_planned = false;
    const struct option_entry options[] = {
        {"planned", 0, nullptr, "list only the planned pauses, earliest first", .flag = &only_planned},
        {0},
    };
    const struct usage usage = {
        .name = "freezes",
        .arguments = "[PREFIX]",
        .about = "Lists active and planned pauses, optionally only those whose scope begins with PREFIX.\n"
                 "A pipe and --json get only the active ones, unless you add --planned.",
        .example = "baton freezes\nbaton freezes --planned",
        .options = options};
    if (!request_open(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    if (only_planned) {
        listing_print(&request, list_path(&request, PLANNED_PAUSES), "freezes",
                      &(struct list_layout){.fields = planned_fields, .none = "no pause is planned"});
    } else if (request.output.is_terminal && !request.common.json) {
        all_pauses_print(&request);
    } else {
        listing_print(&request, list_path(&request, "/freezes"), "freezes",
                      &(struct list_layout){.fields = list_fields});
    }
    return request_close(&request);
}
