/* baton group: manages concurrency groups. A group limits how many locks its jobs may hold at once. */
#include "cli/api/listing.h"
#include "cli/cmd/command.h"

static const struct show_field record_fields[] = {
    {"group", "name", SHOW_TEXT, false},  {"slots", "slots", SHOW_NUMBER, false},
    {"held", "held", SHOW_NUMBER, false}, {"schedules", "schedules", SHOW_NUMBER, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static const struct show_field list_fields[] = {
    {"GROUP", "name", SHOW_TEXT, false},  {"SLOTS", "slots", SHOW_NUMBER, false},
    {"HELD", "held", SHOW_NUMBER, false}, {"JOBS", "schedules", SHOW_NUMBER, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static int group_set(int argc, char **argv)
{
    struct request request;
    uint64_t slots = OPTION_ABSENT;
    const struct option_entry options[] = {
        {"slots", 0, "N", "maximum number of locks held at once; 0 blocks new ones", .number = &slots},
        {0},
    };
    const struct usage usage = {.name = "group set",
                                .records_actor = true,
                                .arguments = "NAME",
                                .about = "Creates a concurrency group, or changes its number of slots.\n"
                                         "Jobs join it with baton schedule set --group NAME.",
                                .example = "baton group set database --slots 2",
                                .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        if (slots == OPTION_ABSENT) {
            command_complain("the number of slots is required: --slots N (see baton group set --help)");
            request_fail(&request, EXIT_USAGE);
        } else {
            json_t *body = json_pack("{s:I}", "slots", (json_int_t)slots);
            request_record(&request, "PUT", request_path("/groups/", request.arguments.list[0], ""), body,
                           record_fields);
            json_decref(body);
        }
    }
    return request_close(&request);
}

static int group_get(int argc, char **argv)
{
    return request_by_name(argc, argv,
                           &(struct named){.name = "group get",
                                           .argument = "NAME",
                                           .about = "Shows a group's slots, held locks and number of jobs.",
                                           .example = "baton group get database",
                                           .method = "GET",
                                           .path = "/groups/",
                                           .what = "group",
                                           .fields = record_fields});
}

static int group_rm(int argc, char **argv)
{
    return request_by_name(argc, argv,
                           &(struct named){.name = "group rm",
                                           .argument = "NAME",
                                           .about = "Removes a group that no policy or held lock uses.",
                                           .example = "baton group rm database",
                                           .method = "DELETE",
                                           .path = "/groups/",
                                           .what = "group"});
}

static int group_list(int argc, char **argv)
{
    return listing_command(argc, argv,
                           &(struct listed){.name = "group list",
                                            .about = "Lists groups, optionally only those that begin with PREFIX.",
                                            .example = "baton group list",
                                            .path = "/groups",
                                            .key = "groups",
                                            .fields = list_fields,
                                            .none = "there are no groups"});
}

int command_group(int argc, char **argv)
{
    static const struct command commands[] = {
        {"set", "create or resize a group", group_set},
        {"get", "show a group", group_get},
        {"list", "list groups", group_list},
        {"rm", "remove a group", group_rm},
        {nullptr, nullptr, nullptr},
    };
    return command_dispatch("baton group", commands, argc, argv);
}
