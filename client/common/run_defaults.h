/* run_defaults: defaults of `baton run` that the agent needs to validate its jobs. */
#ifndef BATON_COMMON_RUN_DEFAULTS_H
#define BATON_COMMON_RUN_DEFAULTS_H

enum { RUN_MARGIN_MS = 30000 }; /* the API's safety margin for schedules without a policy */

#endif
