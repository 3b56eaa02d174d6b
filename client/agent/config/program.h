/* program: whether this host has a job's program. It only looks at files, and may be called on any thread. */
#ifndef BATON_AGENT_CONFIG_PROGRAM_H
#define BATON_AGENT_CONFIG_PROGRAM_H

#include "agent/config/config.h"
#include "run/job/user.h"

enum { PROGRAM_WHY_BYTES = 384 };

struct program {
    const char *name;      /* the first word of the command */
    const char *directory; /* NULL: the agent's own */
    const char *path;      /* the job's PATH; NULL: the agent's own */
    bool is_path_unknown;  /* an environment_file may set it, so any name without a slash passes */
};

struct program program_of(const struct config_job *job); /* borrows from `job` */
/* The same once its environment_file is read. Borrows from both. */
struct program program_with_variables(const struct config_job *job, const struct words *file_variables);

/* False: `user` (NULL: the agent's own) can't execute it, and `why` says why. */
bool program_check(const struct program *program, const struct user *user, char why[PROGRAM_WHY_BYTES]);
/* The same, but `why` does not quote what may be a whole command line. */
bool program_check_for_service(const struct program *program, const struct user *user, char why[PROGRAM_WHY_BYTES]);

/* The path of sendmail, on the agent's PATH or where cron has it; NULL: none. */
const char *program_find_mailer(struct client_arena **arena);

#endif
