/* stale_write: detects a write that was delayed on this node and that its client has given up. Such a write is
 * *stale*.
 *
 * A request can wait in the socket buffer of a stalled node, behind a burst, or in the queue of a node that has no
 * leader. Meanwhile its client retries on another node and sends further requests. If the old request ran
 * afterwards, it would undo those: it could restore an old policy, lift a newer pause of a job, or free the slot of
 * a later holder. Renewals, releases and revocations that name a fencing token are harmless in any order, and are
 * never stale. A late acquire with a TTL undoes nothing either, but is dropped if it has an Idempotency-Key and its
 * client has disconnected, because nobody would use the lock. */
#ifndef BATON_SERVICE_STALE_WRITE_H
#define BATON_SERVICE_STALE_WRITE_H

#include <stdint.h>

#include "core/model/command.h"
#include "http/http.h"

/* Records the event loop's last stall, during which requests may have waited in socket buffers. */
struct loop_stalls {
    uint64_t turn_ms;    /* end of the last iteration; 0: none yet */
    uint64_t resumed_ms; /* end of the last stall; 0: none yet */
};

void loop_stalls_note_turn(struct loop_stalls *stalls, uint64_t now_ms);

/* Whether the command could undo its client's later requests if it were applied after them. */
bool stale_write_can_undo(const struct command *command);
/* Whether a request that was just read is stale, and must be dropped. Makes system calls only shortly after a stall, or
 * if the HTTP server has deferred the request for long. */
bool stale_write_on_arrival(const struct loop_stalls *stalls, uint64_t now_ms, const struct command *command,
                            const struct exchange *exchange);
/* Whether the client has closed the connection, and its last bytes arrived at least 100 ms ago. Makes up to two system
 * calls. */
bool stale_write_is_abandoned(const struct exchange *exchange);

#endif
