/* members: the health of all cluster members. Each node regularly sends the others a report of the problems that it
 * finds (node.h), except those marked `is_local`. These functions build that report, and combine all reports into one
 * list. */
#ifndef BATON_PROBLEMS_MEMBERS_H
#define BATON_PROBLEMS_MEMBERS_H

#include "problems/node.h"

/* This node's health, in the format of the reports that the other members send. */
struct own_health {
    struct frame_health report; /* points into `reasons` and `problems` */
    struct frame_health_reason reasons[LIMIT_HEALTH_REASONS];
    struct problem_list problems;
};

enum health_audience { FOR_THIS_NODE, FOR_OTHER_NODES };

/* Fills `own`. The caller closes `own->problems`. */
void own_health_collect(const struct health_facts *facts, enum health_audience audience, struct own_health *own);

/* Where to look up which host a node runs on. */
struct node_hosts {
    const struct lock_table *table; /* NULL: the hosts are unknown */
    bool are_visible;               /* whether the client may see host names */
};

/* Adds the problems that this node finds, except those about a node whose host a job is rebooting. `facts->status` may
 * be NULL. */
void members_add_own_health(const struct health_facts *facts, struct node_hosts hosts, struct problem_list *list);
/* Like members_add_own_health, but also adds the problems that the other members have reported, each under the name of
 * its sender. It skips problems that are already listed, outdated reports, and those of members that are being
 * rebooted. `facts->status` must not be NULL. */
void members_add_all_health(const struct health_facts *facts, struct node_hosts hosts, struct problem_list *list);

#endif
