/* receiver: a destination that the notifier sends to: a webhook, a command or a heartbeat URL. Each attempt runs on its
 * own thread, so a receiver that hangs delays nothing else. */
#ifndef BATON_NOTIFY_RECEIVER_H
#define BATON_NOTIFY_RECEIVER_H

#include <pthread.h>
#include <stdatomic.h>

#include "lib/secret.h"
#include "notify/message.h"

enum { RETRY_FIRST_MS = 1000, RETRY_MAX_MS = 30000, RETRY_AFTER_MAX_MS = 3600000, HEARTBEAT_MS = 60000 };

struct attempt {
    bool is_accepted;
    bool is_too_large;
    uint64_t retry_after_ms;
    char error[320]; /* one line of UTF-8, which never contains the secret URL */
};

struct receiver {
    const char *name; /* for the log */
    /* At most one of `url_file` and `command` is set. With neither, the receiver is not configured. */
    const char *url_file; /* the file with the URL, which is read again for each attempt */
    const char *command;
    uint64_t timeout_ms;
    struct message_format format;
    bool has_format;   /* --format was given; otherwise the URL decides the format */
    uint64_t failures; /* the number of consecutive failed attempts */
    uint64_t retry_ms; /* CLOCK_BOOTTIME: no attempt before this */
    bool is_busy;
    /* The sending thread owns the remaining fields from receiver_start until it sets `is_done`
     * and signals `done_fd`. */
    pthread_t thread;
    int done_fd;
    atomic_bool is_done;
    struct secret_pipe piped_url;
    struct message message;
    struct attempt attempt;
};

bool receiver_is_configured(const struct receiver *receiver);
bool receiver_is_ready(const struct receiver *receiver, uint64_t now_ms);

/* Returns the format for the next message, which may depend on the URL that is in the file now. The receiver must not
 * be busy. */
const struct message_format *receiver_format(struct receiver *receiver);

/* Starts a thread that sends `message`, and takes ownership of the message. A message without a body is sent as a GET.
 * `done_fd` is an eventfd to signal when the attempt ends, or -1. */
void receiver_start(struct receiver *receiver, struct message message, int done_fd);

/* Waits for the attempt to end, and sets the time of the next one if it failed. Returns whether the message was
 * accepted. */
bool receiver_finish(struct receiver *receiver);

/* Returns the delay before the next attempt after `failures` consecutive failures: an exponential backoff of up to
 * RETRY_MAX_MS, or the server's Retry-After, up to RETRY_AFTER_MAX_MS, if that is longer. */
uint64_t receiver_back_off_ms(uint64_t failures, uint64_t retry_after_ms);

/* Reads the secret URL from `receiver->url_file` (webhook_curl.c). The caller must wipe `url`. Returns false if the
 * file is unusable, with the reason in `receiver->attempt.error`. */
bool webhook_read_url(struct receiver *receiver, char url[SECRET_BYTES_MAX + 1]);

/* webhook_curl.c and shell.c: send receiver->message within the timeout, and fill receiver->attempt. */
void webhook_send(struct receiver *receiver);
void shell_send(struct receiver *receiver);

#endif
