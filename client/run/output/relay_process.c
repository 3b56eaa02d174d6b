/* The relay process, which reads a command's stdout and stderr from pipes and passes them on to the log (see relay.h).
 * It is a fork of "the caller", which may have threads, so this code never allocates or locks.
 *
 * Each *round* of its main loop drains both pipes and writes the output to the log. Complete lines also go to:
 * - the *tail*, a ring buffer with the most recent output, for error reports;
 * - the screen (screen.h);
 * - the mail, and the *archive* file for `baton logs`, if the job has them. */
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log/log_line.h"
#include "base/log/log_queue.h"
#include "base/sandbox.h"
#include "baton.h"
#include "run/job/process.h"
#include "run/output/archive.h"
#include "run/output/relay_private.h"

enum {
    STALL_LIMIT_S = 600,    /* after the command has ended, a write that blocks this long ends all writing to the log */
    SHORT_BYTES = 256,      /* if a round reads more stdout than this, stdout goes before stderr; see `read_round` */
    LABEL_BYTES = 1024,     /* the room that a log record reserves for the fields after `msg` */
    OCCURRENCE_BYTES = 129, /* the API's limit for an occurrence, plus the terminating NUL */
};

/* The command's stdout or stderr. `bytes` holds `len` bytes from the pipe, followed by a NUL. Those before the offset
 * `written` were written to the log. That offset is independent of `complete`, and may be before or after it. */
struct stream {
    const char *name;
    int pipe; /* the read end; -1 after end of file */
    int destination;
    char *bytes;
    size_t len;
    /* The bytes before this offset have been passed on by `read_round`, for example to the buffer of recent output. The
     * rest is an incomplete line. */
    size_t complete;
    size_t written;
};

struct process {
    const struct relay_setup *setup;
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[OCCURRENCE_BYTES];
    struct stream streams[2];
    unsigned first;                 /* the index of the stream whose bytes count as older in this round */
    const struct stream *on_screen; /* the stream that last wrote to the screen */
    bool has_finished;
    size_t archived;       /* the size of the archive file */
    size_t left_out;       /* bytes that were not archived because the file had reached ARCHIVE_HEAD_BYTES */
    size_t dropped;        /* bytes that are missing at the file's end, and that no "left out" line reports yet */
    struct log_line batch; /* complete log records, collected for a single write */
};

static volatile sig_atomic_t has_stalled;

static void handle_signal(int number)
{
    if (number == SIGALRM) {
        has_stalled = 1;
    }
}

static void answer(const struct process *process, char what)
{
    (void)send(process->setup->channel, &what, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* ---- the archive file ---- */

/* Appends to the archive file, up to a size of ARCHIVE_FILE_BYTES. If the write fails, as on a full disk, the unwritten
 * bytes are dropped and the file is marked as incomplete. Returns how many bytes were dropped for that reason. */
static size_t archive_append(struct process *process, const char *bytes, size_t len)
{
    len = MIN(len, ARCHIVE_FILE_BYTES - MIN(process->archived, (size_t)ARCHIVE_FILE_BYTES));
    ssize_t result = len > 0 ? write(process->setup->options.archive, bytes, len) : 0;
    size_t written = (size_t)MAX(result, 0);
    process->archived += written;
    if (written < len) {
        archive_mark_incomplete(process->setup->options.archive);
    }
    return len - written;
}

static bool archive_note_gap(struct process *process, size_t len)
{
    char note[64];
    return archive_append(process, note, (size_t)snprintf(note, sizeof note, "\n[baton: %zu bytes left out]\n", len)) ==
           0;
}

static void archive_write(struct process *process, const char *bytes, size_t len)
{
    if (process->dropped > 0 && !archive_note_gap(process, process->dropped)) {
        process->dropped += len;
    } else {
        process->dropped = archive_append(process, bytes, len);
    }
}

static void archive_add(struct process *process, const char *bytes, size_t len)
{
    size_t kept = MIN(len, ARCHIVE_HEAD_BYTES - MIN(process->archived, (size_t)ARCHIVE_HEAD_BYTES));
    archive_write(process, bytes, kept);
    process->left_out += len - kept;
}

/* If the output exceeded ARCHIVE_HEAD_BYTES, appends its end from the tail, because that is where an error message
 * usually is. */
static void archive_add_tail(struct process *process)
{
    const struct relay_shared *shared = process->setup->shared;
    size_t len = MIN(process->left_out, (size_t)RELAY_TAIL_BYTES);
    size_t end = atomic_load(&shared->tail_end);
    size_t newer = MIN(len, end);
    process->dropped += process->left_out - len;
    archive_write(process, shared->tail + RELAY_TAIL_BYTES - (len - newer), len - newer);
    archive_write(process, shared->tail + end - newer, newer);
    process->left_out = 0;
}

/* ---- reading ---- */

static size_t stream_read(struct stream *stream)
{
    ssize_t got = stream->pipe >= 0 ? read(stream->pipe, stream->bytes + stream->len, RELAY_READ_BYTES) : -1;
    if (got == 0) {
        (void)close(stream->pipe);
        stream->pipe = -1;
    }
    stream->len += (size_t)MAX(got, 0);
    stream->bytes[stream->len] = 0;
    return (size_t)MAX(got, 0);
}

static void tail_add(struct relay_shared *shared, const char *bytes, size_t len)
{
    size_t kept = MIN(len, RELAY_TAIL_BYTES);
    size_t end = atomic_load(&shared->tail_end);
    size_t before_wrap = MIN(kept, RELAY_TAIL_BYTES - end);
    memcpy(shared->tail + end, bytes + len - kept, before_wrap);
    memcpy(shared->tail, bytes + len - kept + before_wrap, kept - before_wrap);
    atomic_store(&shared->tail_end, (end + kept) % RELAY_TAIL_BYTES);
    if (end + kept >= RELAY_TAIL_BYTES) {
        atomic_store(&shared->is_tail_full, true);
    }
}

static void screen_add(struct process *process, const struct stream *stream, size_t end)
{
    struct screen *screen = &process->setup->shared->screen;
    if (process->on_screen != stream) {
        screen_change_writer(screen);
        process->on_screen = stream;
    }
    screen_write(screen, stream->bytes + stream->complete, end - stream->complete);
}

/* Returns the offset after the last complete line in the buffer. If the incomplete line after it is longer than
 * RELAY_LINE_BYTES, that line is included too, except for its last UTF-8 character, which may be incomplete. */
static size_t find_complete(const struct stream *stream)
{
    const char *newline = memrchr(stream->bytes + stream->complete, '\n', stream->len - stream->complete);
    size_t end = newline != nullptr ? (size_t)(newline + 1 - stream->bytes) : stream->complete;
    if (stream->len - end > RELAY_LINE_BYTES) {
        end = stream->len - 1;
        while (end > stream->len - 4 && ((unsigned char)stream->bytes[end] & 0xc0) == 0x80) {
            end--;
        }
    }
    return end;
}

/* Reads both pipes, and adds their complete lines to the screen, the tail, the mail and the archive. With `is_last`,
 * incomplete lines are added too. The screen and the tail get nothing more once `has_finished` is set. Returns whether
 * any bytes were read.
 *
 * The order of writes to two pipes is unknown, so the stream that became readable first is added first. But if stdout
 * has more than SHORT_BYTES, it always goes first, since it would otherwise bury an error message. Stdout is read after
 * stderr, so that no output that preceded an error message is left in the pipe for the next round. */
static bool read_round(struct process *process, bool is_last)
{
    size_t errors = stream_read(&process->streams[1]);
    size_t output = stream_read(&process->streams[0]);
    process->first = output > SHORT_BYTES ? 0 : process->first;
    for (unsigned i = 0; i < 2; i++) {
        struct stream *stream = &process->streams[process->first ^ i];
        size_t end = is_last || stream->pipe < 0 ? stream->len : find_complete(stream);
        if (!process->has_finished && end > stream->complete) {
            screen_add(process, stream, end);
            tail_add(process->setup->shared, stream->bytes + stream->complete, end - stream->complete);
        }
        if (process->setup->options.mail != nullptr) {
            mail_append(process->setup->options.mail, stream->bytes + stream->complete, end - stream->complete);
        }
        if (process->setup->options.archive > 0) {
            archive_add(process, stream->bytes + stream->complete, end - stream->complete);
        }
        stream->complete = end;
    }
    return errors + output > 0;
}

/* If the caller has asked the relay to finish, or has died, reads the pipes once more to complete the tail, and sends
 * RELAY_HAS_TAIL. This only appends to the streams' buffers, so it is safe to call in the middle of a write from
 * them. */
static void finish_if_asked(struct process *process)
{
    bool is_asked = atomic_load(&process->setup->shared->is_finishing) || getppid() != process->setup->caller;
    if (is_asked && !process->has_finished) {
        (void)read_round(process, !process->setup->options.is_detached);
        archive_add_tail(process);
        process->has_finished = true;
        answer(process, RELAY_HAS_TAIL);
    }
}

/* ---- writing ---- */

/* The cancellation callback for `log_write_all`. Once the command has ended, it cancels a write that blocks for
 * STALL_LIMIT_S. Without that limit, a log that is stalled permanently would leave one relay process behind for each
 * firing. */
static bool is_given_up(void *context)
{
    struct process *process = context;
    finish_if_asked(process);
    if (process->has_finished) {
        (void)alarm(STALL_LIMIT_S);
    }
    return has_stalled != 0;
}

static void write_batch(struct process *process)
{
    log_write_all(STDERR_FILENO, process->batch.text, process->batch.len, is_given_up, process);
    process->batch.len = 0;
}

/* Adds one line of output to the batch, as one log record or, if it is too long, as several. Each record but the last
 * is marked `partial`, and with `goes_on` the last one too. `record` already has the leading fields, such as the
 * time. */
static void label_line(struct process *process, const struct stream *stream, struct log_line *record, const char *line,
                       size_t len, bool goes_on)
{
    size_t head = record->len;
    size_t at = 0;
    do {
        at += log_line_add_bytes(record, "msg", line + at, len - at, LABEL_BYTES);
        log_line_add(record, "schedule", process->schedule);
        log_line_add(record, "occurrence", process->occurrence[0] != 0 ? process->occurrence : nullptr);
        log_line_add(record, "source", process->setup->options.source);
        log_line_add(record, "stream", stream->name);
        if (at < len || goes_on) {
            log_line_add_literal(record, "partial", "true");
        }
        log_line_end(record);
        if (process->batch.len + record->len > sizeof process->batch.text) {
            write_batch(process);
        }
        memcpy(process->batch.text + process->batch.len, record->text, record->len);
        process->batch.len += record->len;
        record->len = head;
    } while (at < len);
}

static void write_labelled(struct process *process, struct stream *stream)
{
    struct log_line record;
    log_line_begin(&record, process->setup->options.is_json, "info");
    while (stream->written < stream->complete) {
        const char *line = stream->bytes + stream->written;
        const char *newline = memchr(line, '\n', stream->complete - stream->written);
        size_t len = newline != nullptr ? (size_t)(newline - line) : stream->complete - stream->written;
        stream->written += newline != nullptr ? len + 1 : len;
        len -= newline != nullptr && len > 0 && line[len - 1] == '\r' ? 1 : 0;
        label_line(process, stream, &record, line, len, newline == nullptr && stream->written < stream->len);
    }
    write_batch(process);
}

static void write_raw(struct process *process, struct stream *stream)
{
    size_t begin = stream->written;
    stream->written = stream->len;
    if (!process->setup->options.is_silent) {
        log_write_all(stream->destination, stream->bytes + begin, stream->len - begin, is_given_up, process);
    }
}

/* Closes the destination of a stream that has ended. Its reader, such as a shell's `$(…)`, would otherwise wait for a
 * daemon that has only the other stream open. Log records and sendmail need the destinations until the end. */
static void pass_on_end(const struct process *process, struct stream *stream)
{
    const struct relay_options *options = &process->setup->options;
    if (stream->pipe < 0 && stream->destination >= 0 && !options->is_labelled && options->mail == nullptr) {
        (void)close(stream->destination);
        stream->destination = -1;
    }
}

/* Writes both streams to the log until all complete lines are written. Then moves the incomplete lines to the front of
 * their buffers. */
static void write_round(struct process *process)
{
    struct stream *streams = process->streams;
    bool is_labelled = process->setup->options.is_labelled;
    do {
        for (unsigned i = 0, first = process->first; i < 2; i++) {
            (is_labelled ? write_labelled : write_raw)(process, &streams[first ^ i]);
        }
    } while (streams[0].written < streams[0].complete || streams[1].written < streams[1].complete);
    for (struct stream *stream = streams; stream < streams + 2; stream++) {
        stream->len -= stream->complete;
        stream->written -= stream->complete;
        memmove(stream->bytes, stream->bytes + stream->complete, stream->len);
        stream->complete = 0;
        pass_on_end(process, stream);
    }
    if (process->has_finished) {
        (void)alarm(0);
    }
}

/* ---- setup, mail and the main loop ---- */

/* Detaches the relay process from the caller, and sets up its signals. Like the job's supervisor processes (job.h), it
 * starts its own session, so that signals from the terminal or to the job's process group don't reach it. */
static void settle(const struct relay_setup *setup)
{
    const int kept[] = {setup->pipes[0],
                        setup->pipes[1],
                        setup->channel,
                        setup->events,
                        setup->options.mail != nullptr ? setup->options.mail->fd : -1,
                        setup->options.archive > 0 ? setup->options.archive : -1};
    sigset_t handled;
    (void)setsid();
    (void)!chdir("/");
    (void)close(STDIN_FILENO);
    process_close_but(kept, _Countof(kept));
    process_rename("baton-output");
    (void)sigemptyset(&handled);
    (void)sigaddset(&handled, RELAY_SIGNAL);
    (void)sigaddset(&handled, SIGALRM);
    const struct sigaction interrupting = {.sa_handler = handle_signal};
    (void)sigaction(RELAY_SIGNAL, &interrupting, nullptr);
    (void)sigaction(SIGALRM, &interrupting, nullptr);
    (void)sigprocmask(SIG_UNBLOCK, &handled, nullptr);
    (void)prctl(PR_SET_PDEATHSIG, RELAY_SIGNAL);
}

static bool is_open(const struct process *process)
{
    return process->streams[0].pipe >= 0 || process->streams[1].pipe >= 0;
}

static void send_mail(struct process *process)
{
    const struct relay_options *options = &process->setup->options;
    if (!mail_send(options->mail, options->user)) {
        log_line_begin(&process->batch, options->is_json, "warning");
        log_line_add(&process->batch, "msg", "sendmail failed");
        log_line_add(&process->batch, "schedule", process->schedule);
        if (sandbox_is_active()) {
            log_line_add(&process->batch, "hint", sandbox_advice());
        }
        log_line_end(&process->batch);
        write_batch(process);
    }
}

/* Sends the mail, if one is due. As with cron, that happens once the command has ended, even if a background process
 * still has a pipe open. A child process sends it, so that a slow sendmail delays nothing. The relay takes the name
 * MAIL_SENDER_NAME during the fork, so that `mail_await_senders` can see the child from its start. */
static void finish_mail(struct process *process)
{
    struct mail *mail = process->setup->options.mail;
    if (mail == nullptr || mail->fd < 0) {
        return;
    }
    if (mail->body_len > 0 && !(mail->is_for_failure && atomic_load(&process->setup->shared->has_succeeded))) {
        (void)prctl(PR_SET_NAME, MAIL_SENDER_NAME);
        pid_t pid = fork();
        if (pid == 0) {
            process_close_but(&mail->fd, 1);
            send_mail(process);
            _exit(0);
        }
        if (pid < 0) {
            send_mail(process);
        }
        (void)signal(SIGCHLD, SIG_IGN);
        (void)prctl(PR_SET_NAME, "baton-output");
    }
    (void)close(mail->fd);
    mail->fd = -1;
}

void relay_process_run(const struct relay_setup *setup)
{
    const struct relay_options *options = &setup->options;
    struct process process = {
        .setup = setup,
        .streams = {{"stdout", setup->pipes[0], STDOUT_FILENO, .bytes = setup->buffers},
                    {"stderr", setup->pipes[1], STDERR_FILENO, .bytes = setup->buffers + RELAY_BUFFER_BYTES}},
    };
    /* Copy these strings now. They may point into the process's arguments, which `process_rename` overwrites. */
    (void)snprintf(process.schedule, sizeof process.schedule, "%s", options->schedule);
    (void)snprintf(process.occurrence, sizeof process.occurrence, "%s",
                   options->occurrence != nullptr ? options->occurrence : "");
    struct stat file;
    process.archived = options->archive > 0 && fstat(options->archive, &file) == 0 ? (size_t)file.st_size : 0;
    settle(setup);
    for (bool is_idle = false, is_flushed = false; is_open(&process);) {
        struct epoll_event ready[2];
        process.first = epoll_wait(setup->events, ready, 2, is_idle ? -1 : 0) > 0 ? ready[0].data.u32 : 0;
        bool had_finished = process.has_finished;
        bool has_read = read_round(&process, false);
        finish_if_asked(&process);
        write_round(&process);
        if (had_finished && !is_flushed && is_open(&process)) { /* a background process still has a pipe open */
            finish_mail(&process);
            answer(&process, RELAY_FLUSHED);
            is_flushed = true;
        }
        is_idle = !has_read && had_finished == process.has_finished;
    }
    if (!process.has_finished) {
        archive_add_tail(&process);
    }
    finish_mail(&process);
    _exit(0);
}
