/* receiver: a webhook, a command or a heartbeat URL. Each attempt runs on a thread of its own, so one that hangs delays nothing. */
#ifndef BATON_NOTIFY_RECEIVER_H
#define BATON_NOTIFY_RECEIVER_H

#include <pthread.h>
#include <stdatomic.h>

#include "lib/secret.h"
#include "notify/message.h"

enum { RETRY_FIRST_MS = 1000, RETRY_MAX_MS = 30000, RETRY_AFTER_MAX_MS = 3600000 };

struct attempt {
    bool is_accepted;
    bool is_too_large;
    uint64_t retry_after_ms;
    char error[320]; /* one line of UTF-8, never with the URL */
};

struct receiver {
    const char *name; /* for the log */
    /* One of these; neither: it is not configured. */
    const char *url_file; /* read for each attempt */
    const char *command;
    uint64_t timeout_ms;
    struct message_format format;
    bool has_format;   /* else the URL decides */
    uint64_t failures; /* in a row */
    uint64_t retry_ms; /* CLOCK_BOOTTIME: no attempt before this */
    bool is_busy;
    /* The thread's, from receiver_start until it sets `is_done` and signals `done_fd`. */
    pthread_t thread;
    int done_fd;
    atomic_bool is_done;
    struct secret_pipe piped_url;
    struct message message;
    struct attempt attempt;
};

bool receiver_is_configured(const struct receiver *receiver);
bool receiver_is_ready(const struct receiver *receiver, uint64_t now_ms);

/* For the next message. The receiver is not busy. */
const struct message_format *receiver_format(struct receiver *receiver);

/* Takes over the message. One without a body is a GET. `done_fd` is an eventfd, or -1. */
void receiver_start(struct receiver *receiver, struct message message, int done_fd);

/* Waits for the attempt, and plans the next one if it failed. Returns whether the message was accepted. */
bool receiver_finish(struct receiver *receiver);

/* How long to wait after so many failures in a row. */
uint64_t receiver_back_off_ms(uint64_t failures, uint64_t retry_after_ms);

/* webhook_curl.c. The caller wipes `url`. False: receiver->attempt says what is wrong with the file. */
bool webhook_read_url(struct receiver *receiver, char url[SECRET_BYTES_MAX + 1]);

/* webhook_curl.c and shell.c: send receiver->message within the timeout, and fill receiver->attempt. */
void webhook_send(struct receiver *receiver);
void shell_send(struct receiver *receiver);

#endif
