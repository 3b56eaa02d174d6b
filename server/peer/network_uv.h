/* network_uv: implements network.h with TCP sockets on a libuv loop. batond opens it at startup for the replica's peer
 * connections, and closes it after the replica. */
#ifndef BATON_PEER_NETWORK_UV_H
#define BATON_PEER_NETWORK_UV_H

#include <uv.h>

#include "peer/network.h"

void network_uv_open(struct network *network, uv_loop_t *loop);
/* Frees the network, and then calls `closed` from the event loop. The caller must have closed every listener and
 * connection. */
void network_uv_close(struct network *network, void (*closed)(void *arg), void *arg);

#endif
