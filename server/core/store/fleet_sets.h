/* fleet_sets: the containers of the fleet items (agents, job lists, drains and so on), in the table and in a snapshot.
 * fleet.h declares the functions for them. */
#ifndef BATON_CORE_STORE_FLEET_SETS_H
#define BATON_CORE_STORE_FLEET_SETS_H

#include "core/model/btree.h"
#include "core/model/fleet.h"

struct table_nodes {
    struct cluster_node *list[LIMIT_MEMBERS];
    size_t n;
};

struct table_fleet {
    struct ordered agents;
    struct ordered lists;
    struct ordered listings;
    struct ordered drains;
    struct ordered drains_by_deadline;
    struct ordered drains_by_wall_end; /* only the drains that have a wall-clock end */
    struct ordered removals;           /* oldest first */
    struct ordered removals_by_job;
    struct ordered pauses; /* planned pauses, by scope and start */
    struct ordered pauses_by_due;
    struct ordered actions; /* admin actions, by number */
    struct ordered actions_by_subject;
    struct ordered acks;  /* acknowledgements, by job */
    uint64_t n_settings;  /* how many of the actions are changes of settings */
    uint64_t last_action; /* the number of the newest action */
    uint64_t n_up;
    struct table_nodes nodes;
};

struct fleet_snapshot {
    const struct table_drain *drains[LIMIT_DRAINS];
    struct job_list_image lists[LIMIT_AGENTS];
    const struct table_agent *agents[LIMIT_AGENTS];
    const struct table_action *actions[2 * LIMIT_ACTIONS + LIMIT_ACKS];
    const struct table_removal *removals[LIMIT_REMOVALS];
    const struct planned_pause *pauses[LIMIT_PLANNED_PAUSES];
    size_t n_drains;
    size_t n_lists;
    size_t n_agents;
    size_t n_actions;
    size_t n_removals;
    size_t n_pauses;
    size_t next; /* the reader's position, counted across all kinds of item */
    struct table_nodes nodes;
};

#endif
