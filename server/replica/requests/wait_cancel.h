/* wait_cancel: ends waits whose client, member or leader has gone. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_CANCEL_H
#define BATON_REPLICA_REQUESTS_WAIT_CANCEL_H

#include "replica/state/state.h"

void wait_cancel_send(struct replica *replica);
void wait_cancel_take(struct replica *replica, const struct member *member, const struct frame_cancel *frame);
void wait_cancel_leadership_lost(struct replica *replica);
void wait_cancel_stream_lost(struct replica *replica, const struct member *member);
void wait_cancel_member_begins(struct replica *replica, const struct member *member); /* maybe as another process */
void wait_cancel_tick(struct replica *replica);                                       /* the replica runs */
void wait_cancel_close(struct replica *replica);                                      /* the node takes nothing more */

#endif
