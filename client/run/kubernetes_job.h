/* kubernetes_job: implements --kubernetes-job, which derives the firing from the name of a Job that a CronJob
 * created. */
#ifndef BATON_RUN_KUBERNETES_JOB_H
#define BATON_RUN_KUBERNETES_JOB_H

#include "run/options.h"

/* Sets the occurrence of a scheduled Job, or drops all options about firings for a manual one. Does nothing without
 * --kubernetes-job. It must run before the options about firings are checked. Returns false after printing an error. */
bool kubernetes_job_apply(struct run_options *options);

#endif
