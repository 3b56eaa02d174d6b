/* run_defaults: defaults and fixed texts of `baton run` that the agent and other subcommands need too. */
#ifndef BATON_BASE_RUN_DEFAULTS_H
#define BATON_BASE_RUN_DEFAULTS_H

/* The API's default safety margin, by which a lock's TTL must exceed the job's estimated duration. A job's policy can
 * set another margin. */
enum { RUN_MARGIN_MS = 30000 };
enum { RUN_KILL_AFTER_MS = 10000 };

/* The message that `baton run` reports for a command that a signal has ended. */
#define RUN_SIGNAL_MESSAGE "ended by signal %d"

/* If a command left processes running, `baton run` adds a note with their number to the message that it reports for the
 * run. The note starts with this text if the message has no other text before it. */
#define RUN_CHILDREN_NOTE "baton: background processes"

/* With --user, the variable RUN_USER_ENV_PREFIX "NAME" sets NAME only for the command. `baton run` itself runs as root
 * then, and must not be influenced by variables that are meant for the user, such as LD_LIBRARY_PATH. */
#define RUN_USER_ENV_PREFIX "BATON_USER_ENV_"

/* Like RUN_USER_ENV_PREFIX, but applies with or without --user. */
#define RUN_JOB_ENV_PREFIX     "BATON_JOB_ENV_"
/* Like RUN_JOB_ENV_PREFIX, but sets only a default, such as cron's PATH. The job's `environment_file` overrides it. */
#define RUN_DEFAULT_ENV_PREFIX "BATON_DEFAULT_ENV_"

#endif
