/* hosts: read-only access to the lock table's agents and drains, grouped by host. A host is known if it has an agent or
 * a drain. service uses this for the host routes, and replica for heartbeats and boot ids. Results point into the
 * table, and are valid until its next change. */
#ifndef BATON_CORE_HOSTS_H
#define BATON_CORE_HOSTS_H

#include "core/lock_table.h"

/* Schedule ids in ascending order. */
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
    struct agent_view agents[LIMIT_HOST_AGENTS]; /* by name; empty for a host with only a drain */
    size_t n_agents;
    bool is_drained;
    struct freeze_view drain;
    enum grant_phase phase; /* of its reboot; PHASE_NONE: it is not rebooting */
    int64_t phase_wall_ms;
};

bool lock_table_host(const struct lock_table *table, struct slice name, struct host_view *view); /* false: unknown */
/* Visits the hosts after `after` (absent: all) in name order, until `visit` returns false. O(log n) for each. */
void lock_table_visit_hosts(const struct lock_table *table, struct slice after,
                            bool (*visit)(void *arg, const struct host_view *host), void *arg);
/* The host on which a batond node runs: the host with the node's name, or else the only host with its boot id, unless
 * that host has another node's name. Absent: none. The result may be the slice `node` itself. */
struct slice lock_table_node_host(const struct lock_table *table, struct slice node);
bool lock_table_node_is_rebooting(const struct lock_table *table, struct slice node); /* a job is rebooting its host */
/* Iterates over the nodes that have a boot id. Absent: `position` is past the end. */
struct slice lock_table_node_at(const struct lock_table *table, size_t position);
bool lock_table_node_needs_update(const struct lock_table *table, const struct put_node_command *command);
/* A host whose reboot waits for a missing node; absent: none. */
struct slice lock_table_host_awaiting_majority(const struct lock_table *table);
/* Up to `max` of the agents that list the job, in no particular order. Returns how many. */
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
