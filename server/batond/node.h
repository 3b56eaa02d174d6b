/* node: assembles the server's modules into one running node, and owns them all.
 *
 * main() calls node_run once. It opens the event loop, storage, the service, the HTTP server, the peer network and the
 * replica, and connects their callbacks (startup.c). It then runs the event loop until the node is asked to stop, and
 * shuts the modules down (daemon.c).
 *
 * The replica is the module that runs Raft. */
#ifndef BATON_BATOND_NODE_H
#define BATON_BATOND_NODE_H

#include "config/options.h"

/* Runs the node until SIGTERM or SIGINT, or until startup fails, and returns the exit code. If no node name was given,
 * `options->node` is set to the name stored in the data directory. A fatal error, such as a failed disk write, ends the
 * process without returning. */
int node_run(struct options *options);

#endif
