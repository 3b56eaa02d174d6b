/* again: reruns a failed seed with fewer and fewer faults, to find a minimal set that still fails. */
#ifndef BATON_SIM_AGAIN_H
#define BATON_SIM_AGAIN_H

#include "scenario.h"

/* Prints the minimal list of faults and the command that reproduces the failure. Each rerun is a child process,
 * because it may abort. The search stops after a minute. */
void again_with_fewer_faults(const struct scenario_options *scenario);

/* Prints the command line that reproduces this run. */
void again_print_command(const struct scenario_options *scenario);

#endif
