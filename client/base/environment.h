/* environment: cleans the BATON_* variables of stray bytes that an editor may have left in an environment file. */
#ifndef BATON_BASE_ENVIRONMENT_H
#define BATON_BASE_ENVIRONMENT_H

/* Removes a byte order mark before the name or value of each BATON_* variable, and blanks and line ends around the
 * value. Variables that are meant for a job's command (run_defaults.h) stay as they are. It changes the process's
 * environment, so call it before any thread starts. */
void environment_trim(void);

#endif
