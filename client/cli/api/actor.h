/* actor: the name of the person who takes an admin action, and their reason. The service records both for others to
 * read. */
#ifndef BATON_CLI_API_ACTOR_H
#define BATON_CLI_API_ACTOR_H

#include "cli/api/request.h"

/* Returns a new request body with "actor" and "reason". If `actor` is NULL, user@host is used. If `reason` is NULL, it
 * is left out. Returns NULL after reporting an error. */
json_t *actor_body(struct request *request, const char *actor, const char *reason);

/* Makes the request's client send the actor and the reason as HTTP headers with every call. */
void actor_send_with_calls(struct request *request);

/* The entries for --actor and --reason in a command's table of options. `place` receives the value. */
#define ACTOR_OPTION(place)                                                                                            \
    {"actor", 0, "NAME", "name to record (default: user@host)", .text = (place), .variable = "BATON_ACTOR"}
#define REASON_OPTION(place)                                                                                           \
    {"reason", 'r', "TEXT", "shown to rejected clients and in the history; required", .text = (place)}

/* Checks that --reason was given. If not, prints an error that refers to the help of `command`, and returns false. */
bool reason_check(const char *reason, const char *command);

/* For a command that affects all hosts, such as `baton pause`. If the user gave --holder, warns that this option does
 * not limit the command to one host, and suggests `baton drain`, which keeps new runs off one host. */
void actor_warn_of_holder(const struct request *request, const char *command);

#endif
