/* handover: the first message on the channel between `baton agent` and a `baton run` that it starts. It carries an
 * unconfirmed grant, the firing that the grant is for, and the job's checks. The job's other keys are passed as
 * command-line arguments.
 *
 * The channel is a SOCK_SEQPACKET socket. When the agent shuts down its side, or dies, `baton run` drains. `baton run`
 * sends the events of --progress-fd over the channel, and also these:
 * - "settled" follows the attempt to confirm the grant, whatever its result.
 * - "phase" announces the wait for a reboot, the reboot, and `verify`.
 * - "output" has what a check has printed.
 * - "exited" comes last, and has the status of the process.
 *
 * With --report-output, the "ended" event of a failure carries the descriptor of a file with the end of the output.
 *
 * The checks here include `reboot_if` and `verify`. control.h says what it means for `baton run` to drain. */
#ifndef BATON_RUN_HANDOVER_H
#define BATON_RUN_HANDOVER_H

#include <jansson.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/arena.h"
#include "run/firing/firing.h"
#include "run/spec/spec.h"

enum { HANDOVER_MESSAGE_BYTES = 32768 }; /* the maximum size of any message on the channel */

struct handover {
    json_t *grant;                             /* the response with the grant; NULL: no agent started this process */
    json_t *timetable;                         /* as in the request */
    uint64_t sent_ns;                          /* CLOCK_BOOTTIME just before the acquire was sent */
    const char *endpoint;                      /* the endpoint to try first */
    const json_t *addresses;                   /* for `known_addresses_import`; set only by `handover_receive` */
    bool is_directory_optional, checks_expiry; /* as in `struct config_job` */
    bool has_yielded;                          /* only for sending: the previous process has let other hosts go first */
    const char *records;                       /* the directory of the lock records (record.h); NULL: none */
    const char *agent;                         /* only for sending: the agent's name */
    const char *owner;                         /* the user whose own crontab has the job; NULL: none */
    uint64_t margin_ms;
    bool has_ttl;             /* the job has the key `ttl`; set only by `handover_receive` */
    bool has_group;           /* likewise for the key `group` */
    uint64_t window_until_ms; /* the end of an explicit window or a trigger's, on CLOCK_BOOTTIME; 0: none */
    bool is_stored;           /* this process resumes the turn of an earlier one, which stored the message */
    uint64_t agent_began_ms;  /* with `is_stored`: when the current agent started, on CLOCK_BOOTTIME */
    json_t *message;          /* after `handover_receive`, owns the strings and JSON values above */
};

bool handover_send(int channel, const struct handover *handover, const struct firing *firing, const struct spec *spec);

/* Sends a `message` that an earlier process, perhaps of an older release, has received and stored. What it says about
 * the grant and the firing, including the timetable and the endpoint, is kept. The job's settings and commands come
 * from `handover` and `spec`. A job could have modified the stored file, so nothing in it may decide what runs. */
bool handover_send_stored(int channel, const struct handover *handover, json_t *message, const struct spec *spec);

/* Reads the message into `handover`. Also sets those fields of `firing` that the message carries, such as the planned
 * time, the window and the stage; of its rules, only `has_timetable`, `is_participant` and `jitter_ms`. Sets `cron`,
 * `timezone` and `every_ms` in `declaration`, whose strings then point into the message. Returns false if no valid
 * message is waiting. */
bool handover_receive(int channel, struct handover *handover, struct firing *firing,
                      struct baton_timetable *declaration);

/* After `handover_receive`, sets the commands of `spec` from the message, into which they then point. Returns false if
 * memory runs out. */
bool handover_get_commands(const struct handover *handover, struct spec *spec, struct client_arena **arena);

/* Frees what `handover_receive` has allocated. */
void handover_close(struct handover *handover);

/* These write and read the decline in an "exited" event, for checks that declined when `baton run` repeated them with
 * the lock held. The reader returns false if the checks did not decline. */
void handover_write_decline(json_t *event, const struct decline *decline);
bool handover_read_decline(const json_t *event, struct decline *decline);

/* Sends an event together with a copy of `fd`. */
bool handover_send_event(int channel, char *event, int fd);

/* Receives an event like a non-blocking `recv`. `*fd` is the descriptor that came with the event, which the caller
 * closes, or -1. */
ssize_t handover_receive_event(int channel, char event[HANDOVER_MESSAGE_BYTES], int *fd);

#endif
