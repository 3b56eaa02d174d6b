/* health: reads the health that the nodes report about themselves (GET /health). */
#ifndef BATON_CLI_API_HEALTH_H
#define BATON_CLI_API_HEALTH_H

#include "cli/api/request.h"

/* Sets the short timeout for health checks (3 s), unless the user gave --timeout. */
void health_limit_timeout(struct common *common);

/* Gets the health document of the first node that responds. A node that can't serve requests responds with 503 but
 * still sends the document, so `*answer` can be set although the result is not `BATON_OK`. */
enum baton_status health_ask(struct baton *client, json_t **answer, struct baton_result *result);

/* Queries all endpoints in parallel, and returns the document of `baton cluster --json`, or NULL after reporting an
 * error. Sets `*can_serve` to true if any endpoint can serve requests, and otherwise leaves it unchanged. `can_serve`
 * may be NULL. */
json_t *health_of_cluster(struct request *request, bool *can_serve);

/* Whether the node's host is rebooting for a job, or still running the job's health check afterwards. The node is then
 * expected to be unhealthy. Returns false if the request to find that out fails. */
bool health_node_is_rebooting(struct baton *client, const char *node);

#endif
