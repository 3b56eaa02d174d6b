#include "cli/api/actor.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/client.h"
#include "shared/system/errors.h"

enum { ACTOR_BYTES = 257 };

static void actor_clean(char *actor)
{
    for (char *at = actor; *at != 0; at++) {
        *at = *at > ' ' && *at < 0x7f ? *at : '_';
    }
}

/* Writes the default actor, "user@host". Characters that the service does not accept in an actor become "_". */
static void actor_default(char actor[ACTOR_BYTES])
{
    char host[128] = "";
    (void)gethostname(host, sizeof host - 1);
    const struct passwd *user = getpwuid(getuid());
    if (user != nullptr && user->pw_name[0] != 0) {
        (void)snprintf(actor, ACTOR_BYTES, "%.120s@%s", user->pw_name, host);
    } else {
        (void)snprintf(actor, ACTOR_BYTES, "uid%u@%s", (unsigned)getuid(), host);
    }
    actor_clean(actor);
}

void actor_send_with_calls(struct request *request)
{
    char actor[ACTOR_BYTES];
    /* Invalid characters in a given actor are replaced instead of rejected, so that no value of `BATON_ACTOR` makes the
     * command fail. */
    if (request->actor != nullptr) {
        (void)snprintf(actor, sizeof actor, "%s", request->actor);
        actor_clean(actor);
    } else {
        actor_default(actor);
    }
    request->headers[0] = request_path("Baton-Actor: ", actor, "");
    request->headers[1] = request->reason != nullptr ? request_path("Baton-Reason: ", request->reason, "") : nullptr;
    request->client->headers = (const char *const *)request->headers;
}

json_t *actor_body(struct request *request, const char *actor, const char *reason)
{
    char user[ACTOR_BYTES];
    actor_default(user);
    json_t *body = json_pack("{s:s}", "actor", actor != nullptr ? actor : user);
    if (body == nullptr || (reason != nullptr && json_object_set_new(body, "reason", json_string(reason)) != 0)) {
        command_complain("--actor and --reason must be UTF-8");
        request_fail(request, EXIT_USAGE);
        json_decref(body);
        return nullptr;
    }
    return body;
}

bool reason_check(const char *reason, const char *command)
{
    if (reason == nullptr) {
        command_complain("a reason is required: --reason \"…\" (see baton %s --help)", command);
    }
    return reason != nullptr;
}

void actor_warn_of_holder(const struct request *request, const char *command)
{
    const char *holder = request->common.holder;
    if (holder != nullptr && holder != getenv("BATON_HOLDER")) {
        command_complain("warning: --holder only names this client, and the %s applies to all hosts: to keep jobs off "
                         "one, use baton drain %s",
                         command, holder);
    }
}
