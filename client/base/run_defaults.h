/* run_defaults: defaults of `baton run` that the agent needs to validate its jobs. */
#ifndef BATON_BASE_RUN_DEFAULTS_H
#define BATON_BASE_RUN_DEFAULTS_H

enum { RUN_MARGIN_MS = 30000 }; /* the API's safety margin for schedules without a policy */
enum { RUN_KILL_AFTER_MS = 10000 };

/* The message of a run that a signal has ended. */
#define RUN_SIGNAL_MESSAGE "ended by signal %d"

/* How the first line of a message begins if it only counts what the command left behind. */
#define RUN_CHILDREN_NOTE "baton: background processes"

/* With --user, the variable RUN_USER_ENV_PREFIX "NAME" sets NAME for the command alone. `baton run` is root then, and must not
 * be steered by what is meant for the user, such as LD_LIBRARY_PATH. */
#define RUN_USER_ENV_PREFIX "BATON_USER_ENV_"

/* The same, with or without --user. */
#define RUN_JOB_ENV_PREFIX     "BATON_JOB_ENV_"
/* The same for a default, such as cron's PATH, which the job's environment_file overrides. */
#define RUN_DEFAULT_ENV_PREFIX "BATON_DEFAULT_ENV_"

#endif
