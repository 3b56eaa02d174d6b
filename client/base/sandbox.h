/* sandbox: what baton-agent.service denies to set-user-ID programs such as sendmail and sudo, and what to tell the operator. */
#ifndef BATON_BASE_SANDBOX_H
#define BATON_BASE_SANDBOX_H

#include <stdbool.h>

/* Whether this process runs in a systemd unit with NoNewPrivileges, which many other settings imply. Does not allocate. */
bool sandbox_is_active(void);

/* One sentence that names the remedy. Does not allocate. */
const char *sandbox_advice(void);

/* The first program that needs a set-ID bit among those that a command or its shell line visibly starts.
 * NULL: none, or `words` is NULL. */
const char *sandbox_blocked_program(char *const *words);

#endif
