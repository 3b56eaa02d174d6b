/* mail: sends a command's output through sendmail, with the same headers as cron. */
#ifndef BATON_RUN_OUTPUT_MAIL_H
#define BATON_RUN_OUTPUT_MAIL_H

#include "run/job/user.h"

#define MAIL_SENDER_NAME "baton-mail" /* the process name of a child that calls `mail_send` */

struct mail {
    const char *program;
    char *const *environment; /* the job's environment, which includes MAILTO */
    int fd;                   /* a memfd that holds the message; -1 once the mail was sent or discarded */
    size_t body_len;
    bool is_for_failure; /* send the mail only if the job fails */
};

/* Creates `mail->fd`, which the caller closes, and writes the headers to it. On failure, returns false with errno
 * set. */
bool mail_open(struct mail *mail, const char *command);

/* `mail_append` adds output to the body, up to a size limit. `mail_send` runs sendmail, and returns whether it
 * succeeded. It limits its wait with alarm(), so the caller must have installed a handler for SIGALRM without
 * SA_RESTART. Neither function allocates or locks. */
void mail_append(struct mail *mail, const char *bytes, size_t len);
bool mail_send(const struct mail *mail, const struct user *user);

/* Waits a limited time until the mail of the agent's jobs has been sent. The agent calls this before it exits, because
 * its exit can end the container or systemd unit, and with it the senders. A SIGTERM or SIGINT, which the caller must
 * have blocked, ends the wait early. Returns false if mail is still being sent. */
bool mail_await_senders(void);

#endif
