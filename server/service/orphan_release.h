/* orphan_release: releases a grant that no client can claim, because its client has disconnected or lost its API token
 * before the response. This applies only if the client sent no Idempotency-Key: with a key, a retry can claim the
 * grant. Without the release, the lock would stay held until its TTL expires.
 *
 * A grant without a client's key is also released in two other cases:
 * - A script has sent a form with release=no, and gets a 504 in plain text. It skips its job and doesn't retry, but the
 *   expiry of its grant would count as a success.
 * - The replica has repeated an acquire whose outcome was unknown, and finds that the grant of the first attempt has
 *   already ended. The client never learned of that grant.
 *
 * Such an acquire is called *orphaned*. Its grant is not released while the service is stopping, or if
 * LIMIT_GIVE_BACKS releases are already pending. */
#ifndef BATON_SERVICE_ORPHAN_RELEASE_H
#define BATON_SERVICE_ORPHAN_RELEASE_H

#include "service/request.h"

void orphan_release_init(struct service *service); /* initializes service->give_backs */

/* operation_done calls the first function if the request has an outcome, and the second if the outcome is unknown. Both
 * return true if the request is an orphaned acquire. They have then sent the response, and this module owns the request
 * object. */
bool orphan_release_granted(struct request *request, const struct outcome *outcome) MUST_CHECK;
bool orphan_release_unknown(struct request *request) MUST_CHECK;

void key_draw(const struct service *service, char key[MADE_KEY_TEXT_BYTES]);

#endif
