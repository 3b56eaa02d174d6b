/* hosts: read-only access to the lock table's agents and drains, grouped by host. A host is known if it has an agent or
 * a drain. server/service uses this for the host routes, and server/replica for heartbeats and boot ids. Results point
 * into the table, and are valid until its next change. */
#ifndef BATON_CORE_HOSTS_H
#define BATON_CORE_HOSTS_H

#include "core/lock_table.h"

/* The schedule ids of the jobs that an agent has, in ascending order. */
struct job_list;
size_t job_list_size(const struct job_list *list);
struct slice job_list_at(const struct job_list *list, size_t position);
size_t job_list_rank(const struct job_list *list, struct slice id); /* the number of ids before `id`; O(log n) */
bool job_list_has(const struct job_list *list, struct slice id);

struct agent_view {
    const struct agent_image *image;
    const struct job_list *jobs;
};

struct host_view {
    struct slice name;
    struct agent_view agents[LIMIT_HOST_AGENTS]; /* sorted by name; empty for a host with only a drain */
    size_t n_agents;
    bool is_drained;
    struct freeze_view drain;
    enum grant_phase phase; /* the phase of the grant that reboots the host; PHASE_NONE: it is not rebooting */
    int64_t phase_wall_ms;
    bool is_idle; /* it has agents, but nothing depends on it, so it is no problem when it is down */
};

/* Fills `view`, or returns false if the host is unknown. */
bool lock_table_host(const struct lock_table *table, struct slice name, struct host_view *view);
/* Visits the hosts after `after` (absent: all) in name order, until `visit` returns false. O(log n) for each. */
void lock_table_visit_hosts(const struct lock_table *table, struct slice after,
                            bool (*visit)(void *arg, const struct host_view *host), void *arg);
/* Returns the host on which the batond node `node` runs, or an absent slice if that is unknown. A host with the same
 * name as the node is preferred, and the result is then the slice `node` itself. Otherwise the result is the host that
 * was matched to the node as the only one with the node's boot id, unless that host is named like another node. The
 * match lasts even if the host reports a new boot id (commands/node.c). */
struct slice lock_table_node_host(const struct lock_table *table, struct slice node);
/* True if a job is rebooting the node's host. */
bool lock_table_node_is_rebooting(const struct lock_table *table, struct slice node);
/* Returns the name at `position` among the nodes that have reported a boot id; absent if `position` is past the end. */
struct slice lock_table_node_at(const struct lock_table *table, size_t position);
bool lock_table_node_needs_update(const struct lock_table *table, const struct put_node_command *command);
/* Returns a host whose reboot is waiting because a node is missing, without which the cluster would lose its majority
 * during the reboot. The result is absent if there is no such host. */
struct slice lock_table_host_awaiting_majority(const struct lock_table *table);
/* Fills `agents` with up to `max` of the agents that list the job, in no particular order, and returns their number. */
size_t lock_table_job_agents(const struct lock_table *table, struct slice schedule_id, size_t max,
                             struct agent_view *agents);
/* Finds the first job in `list` after `after_id` (absent: from the start) whose timetable has an open or running
 * trigger. */
bool lock_table_next_triggered_job(struct lock_table *table, const struct job_list *list, struct slice after_id,
                                   struct timetable_view *view);

/* True if applying the heartbeat would change nothing, so that it needs no log entry. `outcome` is then its result,
 * which may be a refusal. */
bool lock_table_heartbeat_is_unchanged(const struct lock_table *table, const struct heartbeat_command *command,
                                       struct outcome *outcome);

#endif
