/* kubernetes_job: --kubernetes-job, which names the firing by the name of a CronJob's Job. */
#ifndef BATON_RUN_KUBERNETES_JOB_H
#define BATON_RUN_KUBERNETES_JOB_H

#include <stdbool.h>

#include "run/options.h"

/* Before run_options_settle: sets the occurrence of a scheduled Job, and drops all options about firings for a manual one.
 * Does nothing without the option. False: the error was printed. */
bool kubernetes_job_apply(struct run_options *options);

#endif
