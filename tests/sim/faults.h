/* faults: numbers the injected faults, so that a rerun can leave out any of them.
 *
 * Each fault has its own random generator, derived from the seed and the fault's number, so its draws don't depend
 * on earlier faults. The n-th strike has number n × 1000. Faults at a member's start are numbered per member, from
 * the last strike: 17203 is n2's start fault 3, counted from 0, after strike 17. That way, leaving out one crash
 * doesn't renumber all later faults. */
#ifndef BATON_SIM_FAULTS_H
#define BATON_SIM_FAULTS_H

#include <stddef.h>
#include <stdint.h>

#include "world.h"

#define FAULTS_MAX        4096u /* per list; further faults aren't recorded */
#define FAULT_MEMBERS_MAX 9u    /* the numbering has one digit for the member */

struct fault {
    uint32_t number;
    uint64_t at_ns; /* virtual time */
    char what[80];
};

struct fault_list {
    size_t n;
    struct fault faults[FAULTS_MAX];
};

/* Which faults a run has: all but these, or only these. */
struct fault_range {
    uint32_t first, last;
};
struct fault_choice {
    bool only;
    size_t n;
    struct fault_range ranges[FAULTS_MAX];
};

/* Numbers and ranges, as in "2000,5000-7999"; empty is allowed. */
bool fault_choice_parse(struct fault_choice *choice, const char *text);
bool fault_choice_has(const struct fault_choice *choice, uint32_t number); /* a NULL choice has all faults */

/* The fault state of one run. `rng` points to the scenario's generator, which is swapped for the fault's own between
 * fault_begin_* and fault_end. */
struct faults {
    uint64_t seed;
    struct rng *rng;
    const struct fault_choice *choice;
    struct fault_list *list; /* NULL: faults are not recorded */
    struct rng story;        /* the scenario's generator, saved during a fault */
    uint32_t strikes;
    uint32_t starts[FAULT_MEMBERS_MAX]; /* start faults per member since the last strike */
    uint32_t number;                    /* of the current fault; 0: none */
};

/* Both begin functions return false if this run leaves the fault out. Call fault_end in either case. */
bool fault_begin_strike(struct faults *faults);
bool fault_begin_start(struct faults *faults, unsigned member);
void fault_end(struct faults *faults);
/* Records what the current fault does, such as "kills", "n2". Every fault that has an effect must call this. */
void fault_tell(const struct faults *faults, uint64_t now_ns, const char *what, const char *whom);

#endif
