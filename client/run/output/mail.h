/* mail: a command's output as a message for sendmail, with the headers that cron gives it. */
#ifndef BATON_RUN_OUTPUT_MAIL_H
#define BATON_RUN_OUTPUT_MAIL_H

#include "run/job/user.h"

#define MAIL_SENDER_NAME "baton-mail" /* of a process that calls mail_send */

struct mail {
    const char *program;
    char *const *environment; /* the job's, with MAILTO */
    int fd;                   /* the message, in memory; -1: it is finished */
    size_t body_len;
    bool is_for_failure; /* a success sends nothing */
};

/* Sets `fd`, which the caller closes, and writes the headers. False: errno says why. */
bool mail_open(struct mail *mail, const char *command);

/* Neither allocates nor locks. mail_send waits a limited time, and needs a handler for SIGALRM that interrupts. */
void mail_append(struct mail *mail, const char *bytes, size_t len);
bool mail_send(const struct mail *mail, const struct user *user);

/* For an agent's exit, which can end its container or unit. Waits a limited time for the mail of its jobs, or until a
 * blocked SIGTERM or SIGINT arrives. False: some is still being sent. */
bool mail_await_senders(void);

#endif
