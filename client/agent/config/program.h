/* program: checks whether a job's program exists on this host and is executable. These functions only look at files,
 * and may be called on any thread. */
#ifndef BATON_AGENT_CONFIG_PROGRAM_H
#define BATON_AGENT_CONFIG_PROGRAM_H

#include "agent/config/config.h"
#include "run/job/user.h"

enum { PROGRAM_WHY_BYTES = 384 };

struct program {
    const char *name;      /* the first word of the command */
    const char *directory; /* the job's working directory; NULL: the agent's own */
    const char *path;      /* the job's PATH; NULL: the agent's own */
    bool is_path_unknown;  /* an `environment_file` may set PATH, so any name without a slash is accepted */
};

struct program program_of(const struct config_job *job); /* the result borrows from `job` */
/* Like program_of, but also takes PATH from `file_variables`, the variables of the job's `environment_file`. The result
 * borrows from both arguments. */
struct program program_with_variables(const struct config_job *job, const struct words *file_variables);

/* Whether `user` can execute the program. If not, `why` gets the reason. A NULL `user` means the agent's user. */
bool program_check(const struct program *program, const struct user *user, char why[PROGRAM_WHY_BYTES]);
/* Like program_check, but `why` is safe to send to the baton cluster: it does not quote a name that contains a space,
 * which may be a whole command line with secrets. */
bool program_check_for_service(const struct program *program, const struct user *user, char why[PROGRAM_WHY_BYTES]);

/* Returns the path of sendmail, or NULL. It searches the agent's PATH, and then /usr/sbin and /usr/lib, where cron
 * expects it. */
const char *program_find_mailer(struct client_arena **arena);

#endif
