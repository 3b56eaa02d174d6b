/* relay: a process that reads what a command prints, passes it on, and keeps the end of it.
 *
 *     command ── two pipes ──▶ baton-output ──▶ the caller's standard output and error
 *                                   └──▶ the tail and the screen, in memory that it shares with the caller
 *
 * The relay blocks when the log does, and then the command does, but never the caller. It lives until every writer has closed
 * the pipes, whatever becomes of the caller, so nothing dies of a closed pipe. What the log refuses is dropped. */
#ifndef BATON_RUN_OUTPUT_RELAY_H
#define BATON_RUN_OUTPUT_RELAY_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "run/job/user.h"
#include "run/output/mail.h"
#include "run/output/screen.h"

enum { RELAY_TAIL_BYTES = 64 << 10 };

struct relay_options {
    bool is_labelled; /* each line becomes a log record on standard error; else the bytes stay as they are */
    bool is_json;
    bool is_silent;    /* nothing is passed on, and only the tail is kept */
    bool is_detached;  /* the command goes on after relay_close, so an incomplete line still waits for its end */
    struct mail *mail; /* sent after relay_finish; NULL: none */
    int archive;       /* a file of archive.h that also gets the output; 0: none */
    const char *schedule;
    const char *occurrence;  /* NULL: none */
    const char *source;      /* NULL: the job's own command */
    const struct user *user; /* owns the pipes, so that it can open /dev/stdout; NULL: the caller */
};

/* All zeros is a relay that isn't open, with which every function below does nothing. */
struct relay {
    struct relay_shared *shared;
    int fds[2]; /* the command's standard output and error, until relay_finish */
    int channel;
    pid_t pid;
    bool is_flushed;
};

/* Safe beside other threads. False: errno says why. */
bool relay_open(struct relay *relay, const struct relay_options *options);

/* Before relay_finish: cancels a mail that is only for a failure. */
void relay_note_success(struct relay *relay);

/* After the command's end: completes the tail, also with what a stalled log has kept in the pipes. */
void relay_finish(struct relay *relay);

/* After relay_finish: waits at most so long until the log has taken everything. The relay goes on after that. */
void relay_flush(struct relay *relay, int patience_ms);

struct relay_output {
    size_t len;
    char tail[RELAY_TAIL_BYTES]; /* the last bytes of both streams, whose lines aren't mixed */
    struct screen screen;        /* what they have left on a screen; it can reach further back */
};

/* After relay_finish. The caller frees it. NULL: nothing was printed, or there is no memory. */
struct relay_output *relay_copy_output(const struct relay *relay);

/* Never waits. A relay that is still at work remains the caller's child. */
void relay_close(struct relay *relay);

#endif
