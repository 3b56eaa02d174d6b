/* contract_model_fleet: the model's agents, drains and notifiers. Part of contract_model.h. */
#ifndef BATON_TESTS_CONTRACT_MODEL_FLEET_H
#define BATON_TESTS_CONTRACT_MODEL_FLEET_H

#include "contract_model_firings.h"

enum {
    CONTRACT_AGENTS = 48, /* the most agents that a model can hold */
    CONTRACT_DRAINS = 32,
    CONTRACT_HOSTS = CONTRACT_AGENTS + CONTRACT_DRAINS,
};

struct contract_agent_report {
    char version[CONTRACT_TEXT];
    uint64_t forget_after_ms;
    char jobs[CONTRACT_TEXT]; /* ids in ascending order, each followed by '\n' */
    char cannot_start[CONTRACT_TEXT];
    /* In the next three, "" and 0 mean none. */
    char definitions[CONTRACT_TEXT];
    char rejection[CONTRACT_TEXT];
    uint64_t instance;
};

/* The agent's part of a heartbeat, a time-out or a withdrawal. */
struct contract_presence {
    char agent[CONTRACT_TEXT];
    struct contract_agent_report report;
    bool is_short; /* the heartbeat carries only the revision of `report` */
    bool is_stopping;
    bool is_displaced;
    bool keeps_report;
    char prefix[CONTRACT_TEXT]; /* the scope of the agent's API token, such as "db-*" */
    uint64_t max_agents;
    uint64_t max_host_agents;
    uint64_t max_listed_jobs;
    bool forgets; /* this and the next field are for timeouts only */
    int64_t last_seen_wall_ms;
};

struct contract_agent {
    char host[CONTRACT_TEXT];
    char name[CONTRACT_TEXT];
    struct contract_agent_report report;
    const char *state; /* as the API spells it */
    uint64_t up_index;
    int64_t since_wall_ms;
    int64_t seen_wall_ms;
    int64_t last_down_wall_ms;
    int64_t rejected_wall_ms;
    int64_t cloned_wall_ms;
    int64_t clone_seen_wall_ms;
};

struct contract_fleet_notes {
    bool has_report; /* the heartbeat was accepted, and `report` is what its revision stands for */
    struct contract_agent_report report;
    uint64_t declare_epoch;
    bool is_drained;
    uint32_t n_forgotten;
    bool has_more;
};

/* Gets all agents, sorted by host and name, and returns their number. They are valid until the next change. */
size_t contract_model_agents(const struct contract_model *model, const struct contract_agent **agents);
/* Lists the hosts that have an agent or a drain, sorted by name, and returns their number. */
size_t contract_model_hosts(const struct contract_model *model, const char *names[CONTRACT_HOSTS]);
/* Returns whether only agents declare the job. If so, sets `since_wall_ms` to the time since which none of them has
 * been up and undrained, or to 0 if one is now. */
bool contract_model_hostless(const struct contract_model *model, const char *id, int64_t *since_wall_ms);
bool contract_agent_lists(const struct contract_agent *agent, const char *schedule);
/* Returns the notifier's stored state, which may be "", or NULL if the schedule is not a notifier's. */
const char *contract_model_notifier(const struct contract_model *model, const char *schedule);

#endif
