/* members: the report in which a node tells the other members what node.c has found, and one list from the reports of all. */
#ifndef BATON_PROBLEMS_MEMBERS_H
#define BATON_PROBLEMS_MEMBERS_H

#include "problems/node.h"

/* This node's health, in the form in which it knows that of the others. */
struct own_health {
    struct frame_health report; /* points into the other two */
    struct frame_health_reason reasons[LIMIT_HEALTH_REASONS];
    struct problem_list problems;
};

enum health_audience { FOR_THIS_NODE, FOR_OTHER_NODES };

/* The caller closes `problems`. */
void own_health_collect(const struct health_facts *facts, enum health_audience audience, struct own_health *own);

/* What is known of the nodes' hosts. */
struct node_hosts {
    const struct lock_table *table; /* NULL: nothing */
    bool are_visible;               /* the client may see their names */
};

/* Leaves out a node whose host reboots for a job. The facts' status may be NULL. */
void members_add_own_health(const struct health_facts *facts, struct node_hosts hosts, struct problem_list *list);
/* The same with the reports of the other members, each under its sender's name. The facts have a status. */
void members_add_all_health(const struct health_facts *facts, struct node_hosts hosts, struct problem_list *list);

#endif
