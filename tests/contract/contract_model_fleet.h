/* contract_model_fleet: the model's agents, drains and notifiers, from feature version 5 on. Part of contract_model.h. */
#ifndef BATON_TESTS_CONTRACT_MODEL_FLEET_H
#define BATON_TESTS_CONTRACT_MODEL_FLEET_H

#include "contract_model_firings.h"

enum {
    CONTRACT_AGENTS = 48, /* that a model can have at once */
    CONTRACT_DRAINS = 32,
    CONTRACT_HOSTS = CONTRACT_AGENTS + CONTRACT_DRAINS,
};

struct contract_agent_report {
    char version[CONTRACT_TEXT];
    uint64_t forget_after_ms;
    char jobs[CONTRACT_TEXT]; /* ids in ascending order, each with a '\n' behind it */
    char cannot_start[CONTRACT_TEXT];
    /* From feature version 6 on; "" and 0: none. */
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
    char prefix[CONTRACT_TEXT]; /* of its API token, as in "db-*" */
    uint64_t max_agents;
    uint64_t max_host_agents;
    uint64_t max_listed_jobs;
    bool forgets; /* a time-out's, like the next */
    int64_t last_seen_wall_ms;
};

struct contract_agent {
    char host[CONTRACT_TEXT];
    char name[CONTRACT_TEXT];
    struct contract_agent_report report;
    const char *state; /* the contract's word */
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

/* By host and name. Gives how many; valid until the next change. */
size_t contract_model_agents(const struct contract_model *model, const struct contract_agent **agents);
/* Those with an agent or a drain, by name. */
size_t contract_model_hosts(const struct contract_model *model, const char *names[CONTRACT_HOSTS]);
/* False unless only agents declare the job. Then `since_wall_ms` says since when none has been up and undrained; 0: one is. */
bool contract_model_hostless(const struct contract_model *model, const char *id, int64_t *since_wall_ms);
bool contract_agent_lists(const struct contract_agent *agent, const char *schedule);
/* The stored state, which may be ""; NULL: the schedule is no notifier's. */
const char *contract_model_notifier(const struct contract_model *model, const char *schedule);

#endif
