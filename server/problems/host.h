/* host: derives the problems and notes of a host and its agents from the facts that the service has collected. */
#ifndef BATON_PROBLEMS_HOST_H
#define BATON_PROBLEMS_HOST_H

#include "core/lock_table.h"
#include "problems/problem.h"

struct agent_facts {
    const struct agent_image *image;
    struct slice rejection; /* why the agent rejected its file, as far as the client's API token may see that */
    bool is_over_limit; /* the rejection means that the agent's job list exceeds a limit, not that its file is wrong */
    /* The next two fields are set only for an agent that is down. */
    int64_t seen_wall_ms;
    /* The time at which a certificate of this node or its CA expired, if that may have kept the agent from connecting;
     * else 0. */
    int64_t certificate_expired_s;
};

struct host_facts {
    struct slice name;
    struct agent_facts agents[LIMIT_HOST_AGENTS]; /* only the agents that the client may see */
    size_t n_agents;
    bool is_idle; /* as in `struct host_view` */
    int64_t wall_ms;
    bool (*shows_job)(const void *scope, struct slice id);
    const void *scope;
};

/* Call these for a host that is neither drained nor rebooting. */
void host_add_problems(const struct host_facts *host, struct problem_list *list);
void host_add_notes(const struct host_facts *host, struct problem_list *list);

#endif
