/* actor: who does an admin's action, and why, for others to read. */
#ifndef BATON_CLI_API_ACTOR_H
#define BATON_CLI_API_ACTOR_H

#include "cli/api/request.h"

/* A body with "actor", which is user@host if that is NULL, and with "reason" unless that is. NULL: the error was reported. */
json_t *actor_body(struct request *request, const char *actor, const char *reason);

/* Adds the request's actor and reason to all its calls, as headers. */
void actor_send_with_calls(struct request *request);

/* --actor and --reason, for the tables of revoke and freeze. */
#define ACTOR_OPTION(place)                                                                                            \
    {                                                                                                                  \
        "actor", 0, "NAME", "name to record (default: user@host)", .text = (place), .variable = "BATON_ACTOR"          \
    }
#define REASON_OPTION(place)                                                                                           \
    {                                                                                                                  \
        "reason", 'r', "TEXT", "shown to rejected clients and in the history; required", .text = (place)               \
    }

/* False: it was said that --reason is missing. */
bool reason_check(const char *reason, const char *command);

/* Points to drain if --holder was given to a command that affects all hosts. */
void actor_warn_of_holder(const struct request *request, const char *command);

#endif
