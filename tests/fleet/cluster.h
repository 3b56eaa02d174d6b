/* cluster: one or three nodes, each the production service, replica and storage on the disk and network of tests/sim.
 *
 * It knows nothing of agents, jobs or the journal. There is one cluster for each real process. */
#ifndef BATON_FLEET_CLUSTER_H
#define BATON_FLEET_CLUSTER_H

#include <stdint.h>

#include "sim/world.h"

struct buffer;
struct event;
struct exchange;
struct machine;

enum { NO_LEADER = -1 };

/* Each hook may be NULL. */
struct cluster_hooks {
    void (*node_changed)(int index, bool is_on);
    void (*service_changed)(bool is_on);
    void (*event)(const struct event *event); /* called once per event, when the first node applies it */
    void (*request)(void *service, struct exchange *exchange); /* in place of service_request */
};

/* After os_init. Starts the nodes n1, n2 and so on. */
void cluster_open(struct sim_world *world, int nodes, struct cluster_hooks hooks);

const char *cluster_endpoints(void); /* BATON_ENDPOINT=… */
int cluster_leader(void);            /* NO_LEADER while the service is down */
bool cluster_has_served_for(int64_t ms);

/* Restarts the node on `host`. From then on, the node loses power and boots with that machine, but is not frozen or cut
 * off with it. */
void node_place(int index, struct machine *host);

void node_start(int index);                  /* the node starts as soon as its host is on */
void node_kill(int index);                   /* the node stays down even if its host reboots */
void node_set_power(int index, bool is_on);  /* only for a node that is not placed on a host */
void node_pause(int index, int64_t ms);      /* `ms` 0 resumes the node */
void node_step_clock(int index, int64_t ms); /* steps the node's wall clock */

/* Appends a backup of the node's state to `file`. */
void node_back_up(int index, struct buffer *file);
/* As `batond restore` does, replaces the disk of a node that was killed. The cluster must have no other node. `wait`
 * lets time pass. */
void node_restore(int index, const struct buffer *file, void (*wait)(int64_t ms));

#endif
