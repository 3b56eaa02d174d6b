/* baton schedule: the policies that new locks are held to. */
#include <stdio.h>
#include <stdlib.h>

#include "command/api/request.h"
#include "command/cmd/command.h"

/* What comes behind the description is in the answer to `get` only. */
static const struct show_field record_fields[] = {
    {"schedule", "schedule_id", SHOW_TEXT, false},
    {"estimate", "estimated_duration_ms", SHOW_DURATION, false},
    {"margin", "safety_margin_ms", SHOW_DURATION, false},
    {"longest ttl", "max_ttl_ms", SHOW_DURATION, false},
    {"least gap", "min_hold_ms", SHOW_DURATION, false},
    {"slots", "slots", SHOW_NUMBER, false},
    {"group", "group", SHOW_TEXT, false},
    {"attempts", "max_attempts", SHOW_NUMBER, false},
    {"expected every", "expected_every_ms", SHOW_DURATION, false},
    {"description", "description", SHOW_TEXT, false},
    {"last success", "last_success_at", SHOW_INSTANT, false},
    {"overdue", "overdue", SHOW_YES, false},
    {"half take", "duration_p50_ms", SHOW_TIME, false},
    {"95% take", "duration_p95_ms", SHOW_TIME, false},
    {"99% take", "duration_p99_ms", SHOW_TIME, false},
    {"estimate too low", "estimate_risky", SHOW_YES, false},
    {NULL, NULL, SHOW_TEXT, false},
};

static const struct show_field list_fields[] = {
    {"SCHEDULE", "schedule_id", SHOW_TEXT, true},
    {"ESTIMATE", "estimated_duration_ms", SHOW_DURATION, false},
    {"MARGIN", "safety_margin_ms", SHOW_DURATION, false},
    {"SLOTS", "slots", SHOW_NUMBER, false},
    {"GROUP", "group", SHOW_TEXT, true},
    {"ATTEMPTS", "max_attempts", SHOW_NUMBER, false},
    {"EVERY", "expected_every_ms", SHOW_DURATION, false},
    {"DESCRIPTION", "description", SHOW_TEXT, true},
    {NULL, NULL, SHOW_TEXT, false},
};

struct policy {
    uint64_t estimate_ms, margin_ms, max_ttl_ms, min_hold_ms, every_ms;
    uint64_t slots, attempts;
    const char *group;
    const char *description;
};

/* What isn't given is left out, and has the service's default. NULL: it was said what is wrong. */
static json_t *policy_body(const struct policy *policy)
{
    json_t *body = json_pack("{s:s*, s:s*}", "group", policy->group, "description", policy->description);
    if (body == NULL) {
        command_complain("--group and --description are UTF-8");
        return NULL;
    }
    const struct {
        const char *key;
        uint64_t value;
    } numbers[] = {
        {"estimated_duration_ms", policy->estimate_ms},
        {"safety_margin_ms", policy->margin_ms},
        {"max_ttl_ms", policy->max_ttl_ms},
        {"min_hold_ms", policy->min_hold_ms},
        {"slots", policy->slots},
        {"max_attempts", policy->attempts},
        {"expected_every_ms", policy->every_ms},
    };
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (numbers[i].value != OPTION_ABSENT) {
            json_object_set_new(body, numbers[i].key, json_integer((json_int_t)numbers[i].value));
        }
    }
    return body;
}

static int schedule_set(int argc, char **argv)
{
    struct request request;
    struct policy policy = {OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT,
                            OPTION_ABSENT, OPTION_ABSENT, NULL,          NULL};
    const struct option_entry options[] = {
        {"estimate", 0, "DUR", "how long the job is expected to run (default: 0)", .duration_ms = &policy.estimate_ms},
        {"margin", 0, "DUR", "what a TTL must have beyond the estimate (default: 30s)",
         .duration_ms = &policy.margin_ms},
        {"max-ttl", 0, "DUR", "the longest TTL (default: 7d, also the most)", .duration_ms = &policy.max_ttl_ms},
        {"min-hold", 0, "DUR", "the least time between two grants (default: 0)", .duration_ms = &policy.min_hold_ms},
        {"slots", 0, "N", "how many may hold the lock at once (default: 1)", .number = &policy.slots},
        {"group", 0, "NAME", "whose slots it takes as well (default: none)", .text = &policy.group},
        {"max-attempts", 0, "N", "how often one occurrence may be tried (default: 1)", .number = &policy.attempts},
        {"expected-every", 0, "DUR", "overdue when nothing succeeds for so long (default: never)",
         .duration_ms = &policy.every_ms},
        {"description", 0, "TEXT", "for people", .text = &policy.description},
        {0},
    };
    const struct usage usage = {
        .name = "schedule set",
        .arguments = "SCHEDULE",
        .about = "Sets the policy of a schedule, whole: an option that isn't given has its default again.\n"
                 "Locks that are held keep the terms that they were granted under.",
        .example = "baton schedule set nightly --estimate 45m --margin 5m --max-attempts 3 --expected-every 1d",
        .options = options,
        .common = &request.common,
        .least = 1,
        .most = 1};
    struct arguments arguments;
    int code = request_open(&request, &usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    json_t *body = policy_body(&policy);
    if (body == NULL) {
        request_fail(&request, EXIT_USAGE);
    } else {
        request_record(&request, "PUT", request_path("/schedules/", arguments.list[0], ""), body, record_fields);
    }
    json_decref(body);
    return request_close(&request);
}

static int schedule_get(int argc, char **argv)
{
    return request_by_name(argc, argv,
                           &(struct named){.name = "schedule get",
                                           .argument = "SCHEDULE",
                                           .about = "The policy of a schedule, and how it went lately.",
                                           .example = "baton schedule get nightly",
                                           .method = "GET",
                                           .path = "/schedules/",
                                           .what = "policy for schedule",
                                           .fields = record_fields});
}

static int schedule_rm(int argc, char **argv)
{
    return request_by_name(
        argc, argv,
        &(struct named){.name = "schedule rm",
                        .argument = "SCHEDULE",
                        .about =
                            "Removes the policy of a schedule: the defaults are in force again. Locks and runs stay.",
                        .example = "baton schedule rm nightly",
                        .method = "DELETE",
                        .path = "/schedules/",
                        .what = "policy for schedule"});
}

static int schedule_list(int argc, char **argv)
{
    return request_list_command(
        argc, argv,
        &(struct listed){.name = "schedule list",
                         .about = "The schedules that have a policy, all or those that begin with PREFIX.",
                         .example = "baton schedule list nightly-",
                         .path = "/schedules",
                         .key = "schedules",
                         .fields = list_fields,
                         .none = "no schedule has a policy"});
}

int command_schedule(int argc, char **argv)
{
    static const struct command commands[] = {
        {"set", "set the policy, whole", schedule_set},
        {"get", "show one, and how it went lately", schedule_get},
        {"list", "show all", schedule_list},
        {"rm", "remove one", schedule_rm},
        {NULL, NULL, NULL},
    };
    return command_dispatch("baton schedule", commands, argc, argv);
}
