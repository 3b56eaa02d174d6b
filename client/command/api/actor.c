#include "command/api/actor.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/errors.h"

enum { ACTOR_BYTES = 257 };

/* "user@host", in the form that the service takes. */
static void actor_default(char actor[ACTOR_BYTES])
{
    char host[128] = "";
    (void)gethostname(host, sizeof host - 1);
    const struct passwd *user = getpwuid(getuid());
    if (user != NULL && user->pw_name[0] != 0) {
        (void)snprintf(actor, ACTOR_BYTES, "%.120s@%s", user->pw_name, host);
    } else {
        (void)snprintf(actor, ACTOR_BYTES, "uid%u@%s", (unsigned)getuid(), host);
    }
    for (char *at = actor; *at != 0; at++) {
        *at = *at > ' ' && *at < 0x7f ? *at : '_';
    }
}

json_t *actor_body(struct request *request, const char *actor, const char *reason)
{
    char user[ACTOR_BYTES];
    actor_default(user);
    json_t *body = json_pack("{s:s}", "actor", actor != NULL ? actor : user);
    if (body == NULL || (reason != NULL && json_object_set_new(body, "reason", json_string(reason)) != 0)) {
        command_complain("--actor and --reason must be UTF-8");
        request_fail(request, EXIT_USAGE);
        json_decref(body);
        return NULL;
    }
    return body;
}

bool reason_check(const char *reason, const char *command)
{
    if (reason == NULL) {
        command_complain("a reason is required: --reason \"…\" (see baton %s --help)", command);
    }
    return reason != NULL;
}

void actor_warn_of_holder(const struct request *request, const char *command)
{
    const char *holder = request->common.holder;
    if (holder != NULL && holder != getenv("BATON_HOLDER")) {
        command_complain("warning: --holder only names this client, and the %s applies to all hosts: to keep jobs off "
                         "one, use baton drain %s",
                         command, holder);
    }
}
