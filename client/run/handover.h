/* handover: the first message on the channel between `baton agent` and a `baton run` that it starts. It carries a grant that is
 * not confirmed yet, the firing that it is for, and the job's checks. Its other keys are arguments.
 *
 * The channel is a SOCK_SEQPACKET socket. The process sends the events of --progress-fd over it, and last an "exited" event with
 * its status. When the agent shuts down its side, or dies, the process drains.
 * A "settled" event follows the attempt to confirm the grant, whatever its result.
 * A "phase" event tells of each step after the command, and an "output" event of what a check has printed.
 * A "reboot_if" event has the exit code of that check, unless it fails the turn.
 * With --report-output, the "ended" event of a failure carries a file with the end of the output. */
#ifndef BATON_RUN_HANDOVER_H
#define BATON_RUN_HANDOVER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/arena.h"
#include "run/firing/firing.h"
#include "run/spec/spec.h"

enum { HANDOVER_MESSAGE_BYTES = 32768 }; /* of any message on the channel */

struct handover {
    json_t *grant;                             /* NULL: this process is not the agent's */
    json_t *timetable;                         /* as in the request; NULL with a service that has none */
    uint64_t sent_ns;                          /* CLOCK_BOOTTIME before the request */
    const char *endpoint;                      /* the address to ask first */
    const json_t *addresses;                   /* for known_addresses_import; only after handover_receive */
    bool is_directory_optional, checks_expiry; /* as in struct config_job */
    bool has_yielded;                          /* the firing's last process has; only for handover_send */
    const char *records;                       /* the directory for record.h; NULL: none */
    const char *agent;                         /* its name; only for sending */
    const char *owner;                         /* the user whose own crontab has the job; NULL: none */
    uint64_t margin_ms;
    uint64_t window_until_ms; /* the end of an explicit window, on CLOCK_BOOTTIME; 0: there is none */
    bool is_stored;           /* the message is that of an earlier process, whose turn this one resumes … */
    uint64_t agent_began_ms;  /* … for an agent that started then, on CLOCK_BOOTTIME */
    json_t *message;          /* owns the texts of all of these, after handover_receive */
};

bool handover_send(int channel, const struct handover *handover, const struct firing *firing, const struct spec *spec);

/* Sends the `message` that an earlier process has received and stored, perhaps one of an older release. Only its grant and its firing
 * are kept: a job may have written the file, so nothing in it may decide what runs. */
bool handover_send_stored(int channel, const struct handover *handover, json_t *message, const struct spec *spec);

/* Also fills the times and rules of `firing`, and `declaration`, which borrows from the message. False: there is none. */
bool handover_receive(int channel, struct handover *handover, struct firing *firing,
                      struct baton_timetable *declaration);

/* After handover_receive: the commands of `spec`, which borrow from the message. False: no memory. */
bool handover_get_commands(const struct handover *handover, struct spec *spec, struct client_arena **arena);

/* Frees what handover_receive has filled. */
void handover_close(struct handover *handover);

/* The "exited" event of a process whose checks declined under the grant. False: they did not. */
void handover_write_decline(json_t *event, const struct decline *decline);
bool handover_read_decline(const json_t *event, struct decline *decline);

/* Sends an event together with a copy of `fd`. */
bool handover_send_event(int channel, char *event, int fd);

/* Like a recv that doesn't wait. *fd is the descriptor that came with the event, which the caller closes, or -1. */
ssize_t handover_receive_event(int channel, char event[HANDOVER_MESSAGE_BYTES], int *fd);

#endif
