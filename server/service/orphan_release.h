/* orphan_release: releases a grant that no client can claim, because its client has disconnected or lost its API token
 * before the response. This applies only if the client sent no Idempotency-Key: with a key, a retry can claim the
 * grant. Without the release, the lock would stay held until its TTL expires. */
#ifndef BATON_SERVICE_ORPHAN_RELEASE_H
#define BATON_SERVICE_ORPHAN_RELEASE_H

#include "service/request.h"

/* An acquire was applied with `outcome`, or nobody knows whether it was (NULL). True: its client has hung up and nobody
 * can claim the grant, so that it is given back, and the request is answered. */
bool orphan_release_granted(struct request *request, const struct outcome *outcome) MUST_CHECK;
bool orphan_release_unknown(struct request *request) MUST_CHECK;
void orphan_release_timer_fired(void *service);
void orphan_release_stop(struct service *service); /* forgets those that wait for their next attempt */

void key_draw(const struct service *service, char key[MADE_KEY_TEXT_BYTES]);

#endif
