/* fleet: stores the agents, their job lists, the drains and the cluster's nodes. Private to core.
 *
 *   agents, by host and name ──▶ job_list (by hash; has a chain of its agents) ◀── listings, by schedule id
 *   drains, by host, by deadline and by wall-clock end
 *
 * Like freezes, these are blocks that a snapshot may read on another thread, so agents, drains and nodes are replaced
 * rather than changed. A job list is changed in place. A snapshot therefore copies the list's `image`, in which
 * `lost_wall_ms` and `orphan_index` can change.
 *
 * A drain's deadline is in state time, and its wall-clock end is compared with the agreed time. */
#ifndef BATON_CORE_STORE_FLEET_H
#define BATON_CORE_STORE_FLEET_H

#include "base/list.h"
#include "core/hosts.h"
#include "core/store/table.h"

struct listing {
    struct job_list *list;
    struct slice id;
};

struct job_list {
    struct table_block block;
    struct job_list_image image;
    uint64_t hash;
    struct chain agents;
    size_t n_up;
    size_t n_available;
    uint64_t status_reads; /* `status_cache.n_reads` when this list's jobs were last dropped from that cache */
    size_t n_jobs;
    struct listing listings[]; /* followed in memory by the texts of `image.jobs` and `image.definitions` */
};

struct table_agent {
    struct table_block block;
    struct agent_image image;
    uint64_t revision;
    struct job_list *list;
    struct chain_link link;
    uint8_t texts[];
};

struct table_drain {
    struct table_block block;
    struct drain_image image;
    uint8_t texts[];
};

struct cluster_node {
    struct table_block block;
    struct node_image image;
    uint8_t texts[];
};

void fleet_open(struct lock_table *table);
void fleet_close(struct lock_table *table);

/* ---- job_lists.c ---- */

void job_lists_open(struct lock_table *table);
struct job_list *job_lists_find(const struct lock_table *table, uint64_t hash);
/* Adds a job list. The image must be valid, and no list with the same hash may exist. */
struct job_list *job_lists_add(struct lock_table *table, const struct job_list_image *image);
void job_lists_remove(struct lock_table *table, struct job_list *list);
uint64_t job_list_count_bytes(const struct job_list_image *image, size_t n_jobs);
/* The hash of the definition of the job `id`, as hexadecimal digits. The job must be in the list. The result is absent
 * if the list's agents report no definitions. */
struct slice job_list_definition(const struct job_list *list, struct slice id);
/* Whether any job of the list begins with one of `prefixes`, which has the form "db.*web.*". */
bool job_list_meets(const struct job_list *list, struct slice prefixes);
/* Whether every job of the list begins with one of `prefixes`. The prefixes must be in ascending order, as in `struct
 * permit`. */
bool job_list_is_covered(const struct job_list *list, struct slice prefixes);

/* Iterates over the job lists that contain a given schedule id. */
struct listing_cursor {
    struct ordered_cursor at;
    struct slice id;
};
struct listing_cursor job_lists_seek(const struct lock_table *table, struct slice schedule_id);
struct job_list *job_lists_next(struct listing_cursor *cursor);    /* NULL at the end */
struct job_list *job_lists_next_of_all(struct ordered_cursor *at); /* iterates over `fleet.lists`; NULL at the end */

/* ---- agents.c ---- */

void agents_open(struct lock_table *table);
struct table_agent *agents_find(const struct lock_table *table, struct slice host, struct slice name);
/* Returns a cursor that is positioned before the host's first agent. */
struct ordered_cursor agents_seek(const struct lock_table *table, struct slice host);
struct table_agent *agents_next(struct ordered_cursor *at); /* the next agent of any host; NULL at the end */
struct table_agent *agents_next_of(struct ordered_cursor *at, struct slice host); /* NULL after the host's last agent */
size_t agents_count_of(const struct lock_table *table, struct slice host);
/* Returns "host" or "agent" if that name is empty or too long, or else NULL. */
const char *agent_names_bad_field(struct slice host, struct slice name);
/* Stores an agent, replacing `before` (NULL: the agent is new). The agent's job list must exist already, and the slices
 * of `image` may point into `before`. If the job list of `before` is left without an agent, that list is removed. */
struct table_agent *agents_put(struct lock_table *table, const struct agent_image *image, struct table_agent *before);
/* Adds an agent from a snapshot. Unlike `agents_put`, it updates neither the job list's `lost_wall_ms` nor the index of
 * participants (pools.h). */
struct table_agent *agents_load(struct lock_table *table, const struct agent_image *image);
/* Describes which jobs of an agent are also listed by other agents of the same host. `states[i]` is a bit mask for the
 * agent's i-th job. It has one bit for each `enum agent_state`, which is set if another agent in that state lists the
 * job. */
struct job_sharers {
    uint8_t states[LIMIT_AGENT_JOBS];
};
void agents_find_sharers(const struct lock_table *table, const struct table_agent *agent, struct job_sharers *sharers);
void agents_remove(struct lock_table *table, struct table_agent *agent, const struct job_sharers *sharers);
uint64_t agent_count_bytes(const struct agent_image *image);
/* Updates the job lists of the host's agents, and the status cache, when a drain of the host begins or ends. */
void agents_follow_drain(struct lock_table *table, struct slice host, bool is_drained);
/* How many of a host's agents list a given schedule, counted by the agents' state. `agents_tally` does not count the
 * agent named `except`; pass an absent slice to count all. */
struct agent_tally {
    size_t n_up;
    size_t n_down;
    size_t n_stopped;
};
struct agent_tally agents_tally(const struct lock_table *table, struct slice host, struct slice schedule_id,
                                struct slice except);

/* ---- drains.c ---- */

void drains_open(struct lock_table *table);
struct table_drain *drains_find(const struct lock_table *table, struct slice host);
struct table_drain *drains_next(struct ordered_cursor *at);
const char *drain_image_bad_field(const struct drain_image *image); /* the name of the first invalid field, or NULL */
uint64_t drain_count_bytes(const struct drain_image *image);
struct freeze_view drain_view_of(const struct lock_table *table, const struct table_drain *drain);
/* Stores the drain, replacing the host's previous one. */
struct table_drain *drains_put(struct lock_table *table, const struct drain_image *image);
void drains_tell(struct lock_table *table, const struct table_drain *drain, bool is_gone);
void drains_end(struct lock_table *table, struct table_drain *drain); /* removes the drain and emits its event */
uint64_t drains_next_ms(const struct lock_table *table);              /* the earliest deadline, or SCHEDULE_NEVER_MS */
/* Whether any drain has a wall-clock end at or before the agreed time `wall_ms`. */
bool drains_have_ended_by(const struct lock_table *table, int64_t wall_ms);
void drains_end_due(struct lock_table *table);
/* Sets the wall-clock end of the existing drains when the table is upgraded to the feature version that has such ends,
 * or is restored from a backup of an earlier version. Each deadline is converted with the state time and the wall-clock
 * time in `clocks`. An endless drain gets no end, and no drain does if `clocks` has no agreed time. */
void drains_fix_wall_ends(struct lock_table *table, const struct table_image *clocks);

/* ---- nodes.c ---- */

const struct node_image *nodes_find(const struct lock_table *table, struct slice name);
bool node_image_is_sound(const struct node_image *image);
/* Stores the node, replacing any with the same name. The texts of `image` may point into the replaced node. */
void nodes_put(struct lock_table *table, const struct node_image *image);
void nodes_remove(struct lock_table *table, struct slice name); /* does nothing for an unknown node */
void nodes_clear(struct lock_table *table);

/* ---- fleet.c: all fleet items together ---- */

/* Calls `visit` for every item, in the order of a snapshot. */
void fleet_visit(const struct lock_table *table, void (*visit)(void *arg, const struct fleet_item *item), void *arg);
void fleet_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot);
/* Checks two invariants of every job list: it has an agent, and its `lost_wall_ms` is 0 if and only if one of its
 * agents is up on a host that is not drained. */
bool fleet_is_whole(const struct lock_table *table);
/* Aborts if the fleet items are inconsistent. Returns the bytes that they add to `state_bytes`. */
uint64_t fleet_check(const struct lock_table *table);

#endif
