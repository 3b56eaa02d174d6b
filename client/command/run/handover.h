/* handover: the first message on the channel between `baton agent` and a `baton run` that it starts. It carries a grant that is
 * not confirmed yet, and the firing that it is for.
 *
 * The channel is a SOCK_SEQPACKET socket. The process sends the events of --progress-fd over it, and last an "exited" event with
 * its status. When the agent shuts down its side, or dies, the process drains. */
#ifndef BATON_COMMAND_RUN_HANDOVER_H
#define BATON_COMMAND_RUN_HANDOVER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "firing/firing.h"

enum { HANDOVER_MESSAGE_BYTES = 16384 }; /* of any message on the channel */

struct handover {
    json_t *grant;        /* NULL: this process is not the agent's */
    json_t *timetable;    /* as in the request; NULL with a service that has none */
    uint64_t sent_ns;     /* CLOCK_BOOTTIME before the request */
    const char *endpoint; /* the address to ask first */
    const char *records;  /* the directory for record.h; NULL: none */
    json_t *message;      /* owns all of these, after handover_receive */
};

bool handover_send(int channel, const struct handover *handover, const struct firing *firing);

/* Also fills the times and rules of `firing`, and `declaration`, which borrows from the message. False: there is none. */
bool handover_receive(int channel, struct handover *handover, struct firing *firing,
                      struct baton_timetable *declaration);

#endif
