/* baton member: changes which nodes are members of the cluster. */
#include "cli/api/request.h"
#include "cli/cmd/command.h"

static int member_rm(int argc, char **argv)
{
    return request_by_name(
        argc, argv,
        &(struct named){.name = "member rm",
                        .argument = "NODE",
                        .about =
                            "Removes a member permanently, running or not. A leader first transfers its leadership.\n"
                            "Rejected if too few members would remain. baton cluster shows when it has left.",
                        .example = "baton member rm n4",
                        .method = "DELETE",
                        .path = "/cluster/members/",
                        .what = "member"});
}

int command_member(int argc, char **argv)
{
    static const struct command commands[] = {
        {"rm", "remove a member permanently", member_rm},
        {"sync", "follow the replica count of a Kubernetes StatefulSet", command_member_sync},
        {nullptr, nullptr, nullptr},
    };
    return command_dispatch("baton member", commands, argc, argv);
}
