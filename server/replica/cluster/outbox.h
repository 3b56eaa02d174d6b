/* outbox: collects the leader's responses to forwarded operations. Each member has an outbox. Responses are added as
 * operations are decided, and operations_turn sends them with outbox_flush_all. */
#ifndef BATON_REPLICA_CLUSTER_OUTBOX_H
#define BATON_REPLICA_CLUSTER_OUTBOX_H

#include "codec/frame.h"
#include "replica/state/state.h"

/* An outbox has the responses for one member's next FRAME_OUTCOMES. Responses that list the same holders, such as
 * refusals for a lock whose slots are all taken, share that list if it has more than one holder. The last
 * OUTBOX_LISTS lists are remembered for sharing. */
#define OUTBOX_LISTS 8u
struct outbox {
    struct arena arena; /* copies of outcomes */
    uint8_t run_id[16]; /* identifies the process that forwarded the operations */
    struct frame_operation_result *results;
    size_t n_results, capacity;
    uint32_t lists[OUTBOX_LISTS]; /* a ring of the results whose holders can be shared; positions count from 1 */
    size_t n_lists;               /* how many were added to the ring since the last flush */
    size_t bytes;
};

struct outbox *outbox_new(void);
void outbox_add(struct replica *replica, struct member *member, const uint8_t run_id[16],
                const struct frame_operation_result *result);
void outbox_flush_all(struct replica *replica);
void outbox_free(struct outbox *outbox);

#endif
