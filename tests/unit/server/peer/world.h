/* world: an event loop with a virtual clock, and an in-memory network, which make the tests of peer deterministic.
 *
 * The test drives everything: world_run delivers all pending events, and world_advance also advances the clock. A
 * window of sent but undelivered bytes models the kernel's socket buffer. Bytes that don't fit count as unsent. */
#ifndef BATON_TESTS_PEER_WORLD_H
#define BATON_TESTS_PEER_WORLD_H

#include <stddef.h>
#include <stdint.h>

#include "base/loop.h"
#include "base/slice.h"
#include "peer/network.h"

struct world {
    struct loop loop;
    struct network network;
    uint64_t now_ns;
    uint64_t seed;
    struct timer *timers;
    struct post *posts, **posts_end;
    struct listener *listeners;
    struct connection *connections;
    size_t window_bytes; /* the size of the socket buffer; 256 KiB by default */
    size_t piece_bytes;  /* bytes per delivery; 0: all at once */
    bool silent;         /* dials get no answer, and time out after 2 s */
    size_t n_dials;
    uint64_t last_dial_ms; /* since world_open */
    size_t n_sends;
    const char *source;      /* the remote address of accepted connections; NULL: loopback */
    uint16_t stale_ports[2]; /* dials to these by name get no answer */
    size_t n_numeric_dials;
    char last_dial_host[64];
};

void world_open(struct world *world);
void world_close(struct world *world); /* checks that nothing was left open */
void world_run(struct world *world);
void world_advance(struct world *world, uint64_t ms);
uint64_t world_now_ms(const struct world *world);

/* Ends every connection that was dialled to `port`, for both sides, after what was sent on it. */
void world_cut_port(struct world *world, uint16_t port, enum connection_end end);
/* Nothing is delivered any more, either way, on connections that were dialled to `port`. */
void world_pause_port(struct world *world, uint16_t port, bool paused);
/* Stops delivery to the dialling end of each connection to `port`. */
void world_pause_diallers(struct world *world, uint16_t port);

/* The dialler's end of the oldest connection that was dialled to `port`. */
struct connection *world_first_dialled(struct world *world, uint16_t port);

/* A connection on which the test itself plays the peer. It sends raw bytes, and collects the bytes that arrive. */
struct raw {
    struct world *world;
    struct connection *connection; /* NULL: ended */
    struct buffer received;
    bool opened;
    bool closed;
    enum connection_end end;
};
void raw_dial(struct raw *raw, struct world *world, uint16_t port);
/* Accepts the next connection to `port` into `raw`. Only one `raw` may listen at a time. */
struct listener *raw_listen(struct raw *raw, struct world *world, uint16_t port);
void raw_send(struct raw *raw, const void *bytes, size_t len);
void raw_close(struct raw *raw); /* also frees the received bytes */

#endif
