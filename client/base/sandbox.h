/* sandbox: the sandbox of baton-agent.service keeps set-user-ID programs such as sendmail and sudo from working. This
 * module detects the sandbox and commands that use such programs, and provides advice for the operator. */
#ifndef BATON_BASE_SANDBOX_H
#define BATON_BASE_SANDBOX_H

/* Whether this process runs in a systemd unit with NoNewPrivileges, which many other settings imply. Does not
 * allocate. */
bool sandbox_is_active(void);

/* Returns a sentence that tells the operator how to allow such programs. Does not allocate. */
const char *sandbox_advice(void);

/* Returns the name of the first known set-user-ID or set-group-ID program that the command `words` visibly starts,
 * directly or in the line after `sh -c`. Returns NULL if there is none, or if `words` is NULL. */
const char *sandbox_blocked_program(char *const *words);

#endif
