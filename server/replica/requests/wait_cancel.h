/* wait_cancel: ends waits whose client, member or leader has gone. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_CANCEL_H
#define BATON_REPLICA_REQUESTS_WAIT_CANCEL_H

#include "replica/state/state.h"

void parting_send_cancels(struct replica *replica);
void parting_take_cancels(struct replica *replica, const struct member *member, const struct frame_cancel *frame);
void parting_leadership_lost(struct replica *replica);
void parting_stream_lost(struct replica *replica, const struct member *member);
void parting_member_begins(struct replica *replica, const struct member *member); /* maybe as another process */
void parting_tick(struct replica *replica);                                       /* the replica runs */
void parting_close(struct replica *replica);                                      /* the node takes nothing more */

#endif
