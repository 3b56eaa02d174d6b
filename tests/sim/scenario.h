/* scenario: runs one seed. One to five members run the production storage, peer, replica and core, while simulated
 * clients use them. Phases of injected faults alternate with calm phases, in which a leader must emerge and every
 * member must respond soon. The audit checks the whole run. cluster.h defines the simulator's terms. */
#ifndef BATON_SIM_SCENARIO_H
#define BATON_SIM_SCENARIO_H

#include <stdint.h>

#include "counts.h"
#include "faults.h"

struct scenario_options {
    uint64_t seed;
    uint64_t steps;                    /* the minimum number of events; the last phase runs to its end */
    unsigned guards_off;               /* bit N − 1: guard N of docs/internals/libraft.md is off */
    bool is_rolling;                   /* the clients run rolling jobs, and nothing else */
    bool verbose;                      /* every member's log on standard error */
    const struct fault_choice *choice; /* NULL: with all faults */
    struct fault_list *faults;         /* receives the faults as they happen; may be NULL */
};

struct scenario_result {
    bool failed;
    char failure[1024];
    const char *kind; /* the failure's format string, which identifies the check */
    uint64_t trace;
    uint64_t steps;
    uint64_t virtual_ms;
    uint64_t slowest_recovery_ms; /* from the end of faults until every member had answered */
    uint64_t slowest_failover_ms; /* from killing a healthy leader until the others had responded */
    struct counts counts;         /* the run adds to these counts */
};

void scenario_run(const struct scenario_options *options, struct scenario_result *result);

#endif
