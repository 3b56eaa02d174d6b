/* hosts: reading the lock table's agents and drains. Everything is valid until the table's next
 * change. */
#ifndef BATON_CORE_HOSTS_H
#define BATON_CORE_HOSTS_H

#include "core/lock_table.h"

/* Schedule ids in ascending order. */
struct job_list;
size_t job_list_size(const struct job_list *list);
struct slice job_list_at(const struct job_list *list, size_t position);
size_t job_list_rank(const struct job_list *list, struct slice id); /* how many go before it; O(log n) */
bool job_list_has(const struct job_list *list, struct slice id);

struct agent_view {
    const struct agent_image *image;
    const struct job_list *jobs;
};

struct host_view {
    struct slice name;
    struct agent_view agents[LIMIT_HOST_AGENTS]; /* by name; none: a drained holder */
    size_t n_agents;
    bool is_drained;
    struct freeze_view drain;
    enum grant_phase phase; /* of its reboot; PHASE_NONE: it is not rebooting */
    int64_t phase_wall_ms;
};

bool lock_table_host(const struct lock_table *table, struct slice name, struct host_view *view); /* false: unknown */
/* Visits the hosts behind `after` (absent: all) by name, until `visit` returns false. O(log n) for each. */
void lock_table_visit_hosts(const struct lock_table *table, struct slice after,
                            bool (*visit)(void *arg, const struct host_view *host), void *arg);
/* The host that a node of the cluster runs on: the one with its name, else the only one with its boot id, unless that has the
 * name of another node. Absent: none. It may be `node` itself. */
struct slice lock_table_node_host(const struct lock_table *table, struct slice node);
bool lock_table_node_is_rebooting(const struct lock_table *table, struct slice node); /* with its host, for a job */
struct slice lock_table_node_at(const struct lock_table *table,
                                size_t position); /* of those with a boot id; absent: no more */
bool lock_table_node_needs_update(const struct lock_table *table, const struct put_node_command *command);
/* A host whose reboot waits for a missing node; absent: none. */
struct slice lock_table_host_awaiting_majority(const struct lock_table *table);
/* Up to `max` of the agents that list the job, in no particular order. Returns how many. */
size_t lock_table_job_agents(const struct lock_table *table, struct slice schedule_id, size_t max,
                             struct agent_view *agents);
/* The first timetable of the list's jobs behind `after_id` (absent: the first) that has an open or running trigger. */
bool lock_table_next_triggered_job(struct lock_table *table, const struct job_list *list, struct slice after_id,
                                   struct timetable_view *view);

/* True when applying the heartbeat would change nothing. `outcome` is then its answer, which may be a refusal. */
bool lock_table_heartbeat_is_unchanged(const struct lock_table *table, const struct heartbeat_command *command,
                                       struct outcome *outcome);

#endif
