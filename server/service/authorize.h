/* authorize: checks the API token of a request, and removes from the response what that token may not see.
 *
 * An API token that is *bound* to a holder may take locks only under that name. */
#ifndef BATON_SERVICE_AUTHORIZE_H
#define BATON_SERVICE_AUTHORIZE_H

#include "service/request.h"

/* Authenticates a parsed request, and calls the next two functions as needed. If any of the three returns false, it has
 * sent the error response and freed the request. */
bool request_authorize(struct request *request) MUST_CHECK;
/* Names the holder of an acquire that has none: the holder that the API token is bound to, else this node's name for a
 * client on loopback, else the client's IP address. */
bool request_default_holder(struct request *request) MUST_CHECK;
/* Checks that request->token, if there is one, allows the request. */
bool request_check_permit(struct request *request) MUST_CHECK;
/* Returns the permissions that accompany the request's command, so that the leader can check a forwarded command again.
 * NULL if API tokens are disabled. */
const struct permit *request_permit(const struct request *request);
/* Renders the outcome, without the details of other jobs that the request's API token doesn't cover. */
void request_render_outcome(struct request *request, const struct outcome *outcome, struct api_answer *answer);

#endif
