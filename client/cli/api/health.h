/* health: what the nodes say about themselves. */
#ifndef BATON_CLI_API_HEALTH_H
#define BATON_CLI_API_HEALTH_H

#include "cli/api/request.h"

/* Shortens the timeout, unless --timeout is given. */
void health_limit_timeout(struct common *common);

/* Asks the first node that responds. One that can't serve responds with 503, but in full: then there is an answer and no BATON_OK. */
enum baton_status health_ask(struct baton *client, json_t **answer, struct baton_result *result);

/* Asks all endpoints at once, and returns the document of `baton cluster --json`. NULL: an error was reported. `can_serve`, unless
 * it is NULL, says whether one of them can. */
json_t *health_of_cluster(struct request *request, bool *can_serve);

/* Whether the node's host is rebooting for a job, which excuses the node. False also if that cannot be read. */
bool health_node_is_rebooting(struct baton *client, const char *node);

#endif
