/* relay_private: what the two sides of a relay share. relay.c is the caller's side, and relay_process.c the process.
 *
 * The caller sets `is_finishing`, and sends RELAY_SIGNAL, which interrupts a blocked write, until the process answers on the
 * channel with RELAY_HAS_TAIL. RELAY_FLUSHED or the end of the channel follows. */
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
    _Atomic size_t tail_end; /* where the next byte goes in the ring */
    char tail[RELAY_TAIL_BYTES];
    struct screen screen;
};

struct relay_setup {
    struct relay_options options;
    struct relay_shared *shared;
    pid_t caller;
    int pipes[2]; /* standard output and error; the second is -1 if the first serves both */
    int channel;
    int events;    /* epoll set of the pipes, edge-triggered, with the index as data */
    char *buffers; /* 2 × RELAY_BUFFER_BYTES of zeros, of which a page costs memory once it is used */
};

enum {
    RELAY_READ_BYTES = 1 << 20,  /* empties the largest pipe that a user can ask for */
    RELAY_LINE_BYTES = 16 << 10, /* a longer line is passed on before its end has come */
    RELAY_BUFFER_BYTES = RELAY_LINE_BYTES + 2 * RELAY_READ_BYTES + 1, /* for one read, and one more to finish */
};

/* From the fork to the end. All signals are blocked. */
_Noreturn void relay_process_run(const struct relay_setup *setup);

#endif
