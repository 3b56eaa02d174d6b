/* fleet: how agents, job lists and drains lie in memory. Private to core.
 *
 *   agents, by host and name ──▶ job_list (by hash; has a chain of its agents) ◀── listings, by schedule id
 *   drains, by host, by deadline and by wall-clock end
 *
 * Like freezes they are blocks that a snapshot may read. Agents and drains are replaced rather than changed; of a list the
 * image keeps a copy of the two numbers that change. */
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
    uint64_t status_reads; /* status_cache.n_reads when its jobs were last dropped from that cache */
    size_t n_jobs;
    struct listing listings[]; /* and behind them the lines and the definitions */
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
struct job_list *job_lists_add(struct lock_table *table, const struct job_list_image *image); /* a sound, new one */
void job_lists_remove(struct lock_table *table, struct job_list *list);
uint64_t job_list_count_bytes(const struct job_list_image *image, size_t n_jobs);
/* Of one of its jobs; absent: its agents report none. */
struct slice job_list_definition(const struct job_list *list, struct slice id);
bool job_list_meets(const struct job_list *list, struct slice prefixes); /* it has a job under them */
/* Whether it has no job outside the prefixes, which ascend as in a permit. */
bool job_list_is_covered(const struct job_list *list, struct slice prefixes);

/* The lists that have one job. */
struct listing_cursor {
    struct ordered_cursor at;
    struct slice id;
};
struct listing_cursor job_lists_seek(const struct lock_table *table, struct slice schedule_id);
struct job_list *job_lists_next(struct listing_cursor *cursor);    /* NULL: no more */
struct job_list *job_lists_next_of_all(struct ordered_cursor *at); /* in fleet.lists */

/* ---- agents.c ---- */

void agents_open(struct lock_table *table);
struct table_agent *agents_find(const struct lock_table *table, struct slice host, struct slice name);
struct ordered_cursor agents_seek(const struct lock_table *table, struct slice host); /* before its first agent */
struct table_agent *agents_next(struct ordered_cursor *at);                           /* of any host; NULL: no more */
struct table_agent *agents_next_of(struct ordered_cursor *at, struct slice host);     /* NULL: no more of that host */
size_t agents_count_of(const struct lock_table *table, struct slice host);
const char *agent_names_bad_field(struct slice host, struct slice name); /* NULL: none */
/* Adds an agent whose list exists, in place of `before` (NULL: none), which `image` may point into. A list that loses its last
 * agent is removed. */
struct table_agent *agents_put(struct lock_table *table, const struct agent_image *image, struct table_agent *before);
struct table_agent *agents_load(struct lock_table *table, const struct agent_image *image); /* dates no loss */
/* For each job of an agent's list, the other agents of its host that list it too: a bit for each of their states. */
struct job_sharers {
    uint8_t states[LIMIT_AGENT_JOBS];
};
void agents_find_sharers(const struct lock_table *table, const struct table_agent *agent, struct job_sharers *sharers);
void agents_remove(struct lock_table *table, struct table_agent *agent, const struct job_sharers *sharers);
uint64_t agent_count_bytes(const struct agent_image *image);
/* After the host was drained or undrained. */
void agents_follow_drain(struct lock_table *table, struct slice host, bool is_drained);
/* The host's agents that list the job, by state. `except` (may be absent) is the name of one that doesn't count. */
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
const char *drain_image_bad_field(const struct drain_image *image); /* NULL: none */
uint64_t drain_count_bytes(const struct drain_image *image);
struct freeze_view drain_view_of(const struct lock_table *table, const struct table_drain *drain);
struct table_drain *drains_put(struct lock_table *table, const struct drain_image *image); /* replaces the host's */
void drains_tell(struct lock_table *table, const struct table_drain *drain, bool is_gone);
void drains_end(struct lock_table *table, struct table_drain *drain);       /* with its event */
uint64_t drains_next_ms(const struct lock_table *table);                    /* SCHEDULE_NEVER_MS: none */
bool drains_have_ended_by(const struct lock_table *table, int64_t wall_ms); /* whether that agreed time ends one */
void drains_end_due(struct lock_table *table);
/* Gives the drains of an older feature version the wall-clock end that they show by `clocks`. */
void drains_fix_wall_ends(struct lock_table *table, const struct table_image *clocks);

/* ---- nodes.c ---- */

const struct node_image *nodes_find(const struct lock_table *table, struct slice name);
bool node_image_is_sound(const struct node_image *image);
void nodes_put(struct lock_table *table,
               const struct node_image *image);                 /* which may point into the one that it replaces */
void nodes_remove(struct lock_table *table, struct slice name); /* if it is there */
void nodes_clear(struct lock_table *table);

/* ---- fleet.c: as a whole ---- */

/* Calls `visit` for every item, in the order of a snapshot. */
void fleet_visit(const struct lock_table *table, void (*visit)(void *arg, const struct fleet_item *item), void *arg);
void fleet_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot);
bool fleet_is_whole(const struct lock_table *table);  /* every list has an agent, and its loss is dated rightly */
uint64_t fleet_check(const struct lock_table *table); /* returns the counted bytes */

#endif
