/* dispatch: connects the replica to the peer module, and routes incoming frames and stream events to its modules. */
#ifndef BATON_REPLICA_DISPATCH_H
#define BATON_REPLICA_DISPATCH_H

#include "replica/state/state.h"

/* Opens replica->peers. members_close closes it. */
enum error dispatch_open(struct replica *replica, struct error_text *text) MUST_CHECK;

#endif
