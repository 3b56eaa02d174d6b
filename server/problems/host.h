/* host: the problems of a host and its agents. */
#ifndef BATON_PROBLEMS_HOST_H
#define BATON_PROBLEMS_HOST_H

#include "core/lock_table.h"
#include "problems/problem.h"

struct agent_facts {
    const struct agent_image *image;
    struct slice rejection; /* as far as the client may see it */
    bool is_over_limit;     /* the rejection is about its list of jobs, and not about its file */
    /* Only of an agent that is down. */
    int64_t seen_wall_ms;
    int64_t certificate_expired_s; /* of the service, if that may have kept the agent away; else 0 */
};

struct host_facts {
    struct slice name;
    struct agent_facts agents[LIMIT_HOST_AGENTS]; /* those that the client may see */
    size_t n_agents;
    int64_t wall_ms;
    bool (*shows_job)(const void *scope, struct slice id);
    const void *scope;
};

/* For an undrained host that is not rebooting. */
void host_add_problems(const struct host_facts *host, struct problem_list *list);
void host_add_notes(const struct host_facts *host, struct problem_list *list);

#endif
