/* scoped_jobs: the part of agents' job lists that one request may see. Prefixes are ranges of a sorted list, so the cost doesn't
 * depend on what lies between them. */
#ifndef BATON_AUTH_SCOPED_JOBS_H
#define BATON_AUTH_SCOPED_JOBS_H

#include "core/hosts.h"
#include "core/model/permit.h"

/* Prefixes as in a permit, but there may be none. */
struct job_scope {
    struct slice prefixes[LIMIT_TOKEN_PREFIXES];
    size_t n;
};

/* What `permit` covers (NULL: everything) and begins with `prefix` (may be absent). It borrows from both. */
void job_scope_init(struct job_scope *scope, const struct permit *permit, struct slice prefix);
bool job_scope_is_whole(const struct job_scope *scope);
bool job_scope_covers(const struct job_scope *scope, struct slice id);
/* The position of the first covered job from `position` on; the list's size if there is none. */
size_t job_scope_seek(const struct job_scope *scope, const struct job_list *list, size_t position);
size_t job_scope_count(const struct job_scope *scope, const struct job_list *list);
/* Whether the agent has a covered job, or has rejected a file that may have one. The whole scope also has every other agent. */
bool job_scope_has_agent(const struct job_scope *scope, const struct agent_view *agent);

/* The prefixes as a command has them, each followed by '*'. False: the arena is full. */
bool prefixes_join(const struct slice *prefixes, size_t n, struct arena *arena, struct slice *joined);

/* Why the agent has rejected its file; absent: it has not. The text may be about any of its jobs, so `permit` must cover all. */
struct slice permit_view_rejection(const struct permit *permit, const struct agent_view *agent);

/* The covered jobs of several agents, ascending and each once. */
struct job_union {
    struct slice *ids; /* in: room for `max` */
    size_t max;
    size_t n;
    /* Of all, also beyond `max`. After LIMIT_MERGE_STEPS no more ids are added, and a job of several lists counts for each. */
    size_t count;
    size_t n_steps; /* a measure of the work */
};
void job_scope_unite(const struct job_scope *scope, const struct agent_view *agents, size_t n_agents,
                     struct job_union *jobs);

#endif
