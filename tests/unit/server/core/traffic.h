/* traffic: random commands of a few hosts and an operator, for tests of properties that hold in every state.
 *
 * Each seed leaves out some kinds of commands and limits the hosts and jobs, so that both quiet and crowded states occur. */
#ifndef BATON_TESTS_CORE_TRAFFIC_H
#define BATON_TESTS_CORE_TRAFFIC_H

#include "firings.h"

#define TRAFFIC_JOBS  3u
#define TRAFFIC_HOSTS 5u
extern const char *const traffic_jobs[TRAFFIC_JOBS];

struct traffic {
    struct fixture f;
    uint64_t random;
    uint32_t omitted; /* one bit for each action */
    uint32_t n_jobs;
    uint32_t n_hosts;
    uint32_t member_share; /* how many actions out of 4 are about a participant */
    uint32_t rarity;       /* one in so many choices is unusual */
    bool halts;
    /* The job and host of the current action. */
    const char *job;
    const char *host;
    bool is_member;
    char id[32];
};

void traffic_open(struct traffic *t, uint64_t seed); /* close it with fixture_close */
void traffic_step(struct traffic *t);
uint32_t traffic_below(struct traffic *t, uint32_t n);

#endif
