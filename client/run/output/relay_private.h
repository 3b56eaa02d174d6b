/* relay_private: the definitions that the two sides of a relay share. relay.c runs in the caller, and relay_process.c
 * in the relay process.
 *
 * To finish, the caller sets `is_finishing`, and sends RELAY_SIGNAL repeatedly to interrupt a blocked write. The relay
 * process responds with RELAY_HAS_TAIL on the socket `channel` once the tail is complete. When it has written
 * everything to the log, it exits, which closes the socket, or it sends RELAY_FLUSHED if a pipe is still open. */
#ifndef BATON_RUN_OUTPUT_RELAY_PRIVATE_H
#define BATON_RUN_OUTPUT_RELAY_PRIVATE_H

#include <signal.h>
#include <stdatomic.h>

#include "run/output/relay.h"

enum { RELAY_SIGNAL = SIGUSR1, RELAY_HAS_TAIL = 't', RELAY_FLUSHED = 'f' };

struct relay_shared {
    _Atomic bool is_finishing;
    _Atomic bool has_succeeded;
    _Atomic bool is_tail_full;
    _Atomic size_t tail_end; /* the index in the ring buffer `tail` where the next byte goes */
    char tail[RELAY_TAIL_BYTES];
    struct screen screen;
};

struct relay_setup {
    struct relay_options options;
    struct relay_shared *shared;
    pid_t caller;
    int pipes[2]; /* the read ends for stdout and stderr; the second is -1 if one pipe serves both */
    int channel;
    int events;    /* an edge-triggered epoll set of the pipes; an event's data is the index in `pipes` */
    char *buffers; /* 2 × RELAY_BUFFER_BYTES, zeroed; a page takes up memory only once it is used */
};

enum {
    RELAY_READ_BYTES = 1 << 20,  /* one read drains the largest pipe that an ordinary user can set up */
    RELAY_LINE_BYTES = 16 << 10, /* a longer line is passed on in parts, without waiting for its end */
    /* A stream's buffer has room for an incomplete line, one read, a further read by `finish_if_asked`, and a NUL. */
    RELAY_BUFFER_BYTES = RELAY_LINE_BYTES + 2 * RELAY_READ_BYTES + 1,
};

/* The main function of the relay process. Call it right after the fork, with all signals blocked. */
[[noreturn]] void relay_process_run(const struct relay_setup *setup);

#endif
