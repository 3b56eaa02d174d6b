/* relay: a process that reads a command's output, passes it on to the log, and keeps the end of it for error reports.
 *
 *     command ── two pipes ──▶ baton-output ──▶ the log: the caller's standard output and error
 *                                   └──▶ the tail and the screen, in memory that it shares with the caller
 *
 * The tail is the last RELAY_TAIL_BYTES of the output. The screen is what a terminal would show of it (screen.h).
 *
 * If the log blocks, the relay blocks, and then the command. The caller waits only a limited time, in `relay_finish`
 * and `relay_flush`. The relay runs until every writer has closed the pipes, even if the caller exits, so no writer
 * gets SIGPIPE. If a write to the log fails, that output is dropped. */
#ifndef BATON_RUN_OUTPUT_RELAY_H
#define BATON_RUN_OUTPUT_RELAY_H

#include <stddef.h>
#include <sys/types.h>

#include "run/job/user.h"
#include "run/output/mail.h"
#include "run/output/screen.h"

enum { RELAY_TAIL_BYTES = 64 << 10 };

struct relay_options {
    bool is_labelled; /* each line becomes a log record on standard error; otherwise bytes are passed on unchanged */
    bool is_json;
    bool is_silent; /* nothing is written to the log */
    /* True if the command keeps running after `relay_close`, as `on_failure` does. The relay then keeps waiting for the
     * end of an incomplete line, instead of treating that line as the last one. */
    bool is_detached;
    struct mail *mail; /* gets the output too; sent after the command ends, unless empty or cancelled; NULL: none */
    int archive;       /* a descriptor from `archive_begin` that gets the output too; 0: none */
    const char *schedule;
    const char *occurrence;  /* NULL: none */
    const char *source;      /* the `source` of log records, such as "on_failure"; NULL for the job's command */
    const struct user *user; /* owns the pipes, so that its command can open /dev/stdout; NULL: the caller */
};

/* A zeroed struct is a relay that is not open. The functions below, other than `relay_open`, do nothing with it. */
struct relay {
    struct relay_shared *shared;
    int fds[2]; /* the pipes' write ends, for the command's stdout and stderr; closed by `relay_finish` */
    int channel;
    pid_t pid;
    bool is_flushed;
};

/* Creates the pipes and starts the relay process. The caller may have other threads. On failure, returns false with
 * errno set. */
bool relay_open(struct relay *relay, const struct relay_options *options);

/* Records that the job has succeeded, which cancels a mail that has `is_for_failure`. Call it before `relay_finish`. */
void relay_note_success(struct relay *relay);

/* Call this after the command has ended. It waits a limited time for the relay to complete the tail, including any
 * output that is still in the pipes because the log is blocked. */
void relay_finish(struct relay *relay);

/* Call this after `relay_finish`. It waits up to `patience_ms` for the relay to write all output to the log. After a
 * timeout, the relay continues to write. */
void relay_flush(struct relay *relay, int patience_ms);

struct relay_output {
    size_t len;
    char tail[RELAY_TAIL_BYTES]; /* the last `len` bytes of both streams, interleaved by whole lines */
    struct screen screen;        /* what a terminal would show; it may include older output than `tail` */
};

/* Returns a copy of the tail and the screen, which the caller frees. Call it after `relay_finish`. Returns NULL if the
 * command printed nothing, or if memory runs out. */
struct relay_output *relay_copy_output(const struct relay *relay);

/* Releases the caller's side of the relay, without waiting. A relay process that is still running remains the caller's
 * child. */
void relay_close(struct relay *relay);

#endif
