/* The relay's process. Each round empties both pipes, adds their whole lines to the tail, and writes to the log. It is a fork of a
 * caller that may have threads, so nothing here allocates or locks. */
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
    STALL_LIMIT_S = 600,    /* once the command has ended, a write that takes so long ends all writing */
    SHORT_BYTES = 256,      /* see read_round */
    LABEL_BYTES = 1024,     /* a record's room for the fields after `msg` */
    OCCURRENCE_BYTES = 129, /* the API's limit, and a zero */
};

/* bytes: [ written | not written yet ] and [ in the tail | an incomplete line ], up to `len`, and then a zero. */
struct stream {
    const char *name;
    int pipe; /* -1: it has ended */
    int destination;
    char *bytes;
    size_t len;
    size_t complete; /* in the tail */
    size_t written;
};

struct process {
    const struct relay_setup *setup;
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[OCCURRENCE_BYTES];
    struct stream streams[2];
    unsigned first;                 /* the stream whose bytes are the older ones in this round */
    const struct stream *on_screen; /* the last one that wrote to the screen */
    bool has_finished;
    size_t archived;       /* the size of the archive's file */
    size_t left_out;       /* of that file since its head was complete */
    size_t dropped;        /* bytes that are missing at its end, without a note yet */
    struct log_line batch; /* whole records that go out in one write */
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

/* ---- the archive: what a full disk refuses is dropped ---- */

/* Returns how many bytes were dropped. */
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

/* The end of a long output has its error. */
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

/* The end of the last whole line. An overlong line ends before its last character, which may be incomplete. */
static size_t find_complete(const struct stream *stream)
{
    const char *newline = memrchr(stream->bytes + stream->complete, '\n', stream->len - stream->complete);
    size_t end = newline != NULL ? (size_t)(newline + 1 - stream->bytes) : stream->complete;
    if (stream->len - end > RELAY_LINE_BYTES) {
        end = stream->len - 1;
        while (end > stream->len - 4 && ((unsigned char)stream->bytes[end] & 0xc0) == 0x80) {
            end--;
        }
    }
    return end;
}

/* Returns whether anything came. Two pipes don't tell the order of their bytes. `first` is the one that became readable first,
 * but much standard output goes first in any case: it would bury an error message. Reading it last leaves none of it behind. */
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
        if (process->setup->options.mail != NULL) {
            mail_append(process->setup->options.mail, stream->bytes + stream->complete, end - stream->complete);
        }
        if (process->setup->options.archive > 0) {
            archive_add(process, stream->bytes + stream->complete, end - stream->complete);
        }
        stream->complete = end;
    }
    return errors + output > 0;
}

/* It only appends to the buffers, so it may run in the middle of a write. */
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

/* Without the limit, a log that stalls for good would collect one relay for each firing. */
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

/* As many records as the line needs; each but the last is `partial`. `record` has its time already. */
static void label_line(struct process *process, const struct stream *stream, struct log_line *record, const char *line,
                       size_t len, bool goes_on)
{
    size_t head = record->len;
    size_t at = 0;
    do {
        at += log_line_add_bytes(record, "msg", line + at, len - at, LABEL_BYTES);
        log_line_add(record, "schedule", process->schedule);
        log_line_add(record, "occurrence", process->occurrence[0] != 0 ? process->occurrence : NULL);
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
        size_t len = newline != NULL ? (size_t)(newline - line) : stream->complete - stream->written;
        stream->written += newline != NULL ? len + 1 : len;
        len -= newline != NULL && len > 0 && line[len - 1] == '\r' ? 1 : 0;
        label_line(process, stream, &record, line, len, newline == NULL && stream->written < stream->len);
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

/* Until only incomplete lines are left, which move to the front. */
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
    }
    if (process->has_finished) {
        (void)alarm(0);
    }
}

/* ---- the whole ---- */

/* Like the supervisors, it is out of reach of the terminal and of signals to the job's process group. */
static void settle(const struct relay_setup *setup)
{
    const int kept[] = {setup->pipes[0],
                        setup->pipes[1],
                        setup->channel,
                        setup->events,
                        setup->options.mail != NULL ? setup->options.mail->fd : -1,
                        setup->options.archive > 0 ? setup->options.archive : -1};
    sigset_t handled;
    (void)setsid();
    (void)!chdir("/");
    (void)close(STDIN_FILENO);
    process_close_but(kept, sizeof kept / sizeof kept[0]);
    process_rename("baton-output");
    (void)sigemptyset(&handled);
    (void)sigaddset(&handled, RELAY_SIGNAL);
    (void)sigaddset(&handled, SIGALRM);
    const struct sigaction interrupting = {.sa_handler = handle_signal};
    (void)sigaction(RELAY_SIGNAL, &interrupting, NULL);
    (void)sigaction(SIGALRM, &interrupting, NULL);
    (void)sigprocmask(SIG_UNBLOCK, &handled, NULL);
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

/* Like cron, it mails once the command has ended, even if background work keeps a pipe. A process of its own does that,
 * so a slow sendmail delays nothing. That has its name from the start, for mail_await_senders. */
static void finish_mail(struct process *process)
{
    struct mail *mail = process->setup->options.mail;
    if (mail == NULL || mail->fd < 0) {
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
    /* These may be arguments, which the new name overwrites. */
    (void)snprintf(process.schedule, sizeof process.schedule, "%s", options->schedule);
    (void)snprintf(process.occurrence, sizeof process.occurrence, "%s",
                   options->occurrence != NULL ? options->occurrence : "");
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
        if (had_finished && !is_flushed && is_open(&process)) { /* something that the command left has a pipe */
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
