/* scoped_jobs: filters the job lists that agents report down to the jobs that a request may see. The service uses it
 * for responses about hosts. The lists are sorted, so each prefix is one range of a list, and hidden jobs are skipped
 * by binary search. */
#ifndef BATON_AUTH_SCOPED_JOBS_H
#define BATON_AUTH_SCOPED_JOBS_H

#include "core/hosts.h"
#include "core/model/permit.h"

/* A sorted set of job id prefixes. Unlike the prefixes of an API token's permit, the set may be empty, and then covers
 * no job. */
struct job_scope {
    struct slice prefixes[LIMIT_TOKEN_PREFIXES];
    size_t n;
};

/* Sets `scope` to the ids that `permit` covers (NULL: all) and that begin with `prefix` (may be absent). The scope's
 * slices point into `permit` and `prefix`, which must outlive it. */
void job_scope_init(struct job_scope *scope, const struct permit *permit, struct slice prefix);
bool job_scope_is_whole(const struct job_scope *scope);
bool job_scope_covers(const struct job_scope *scope, struct slice id);
/* The position of the first covered job from `position` on; the list's size if there is none. */
size_t job_scope_seek(const struct job_scope *scope, const struct job_list *list, size_t position);
size_t job_scope_count(const struct job_scope *scope, const struct job_list *list);
/* Whether the client may see the agent. It may if the agent has a covered job, or has rejected a configuration file
 * that may contain one. A scope that covers everything includes all agents. */
bool job_scope_has_agent(const struct job_scope *scope, const struct agent_view *agent);

/* Concatenates the prefixes, each followed by '*', as commands store them. Returns false if the arena is full. */
bool prefixes_join(const struct slice *prefixes, size_t n, struct arena *arena, struct slice *joined);

/* Returns why the agent has rejected its configuration file; absent if it has not. The reason may name any of the
 * agent's jobs, so a client whose `permit` doesn't cover them all gets a generic sentence. */
struct slice permit_view_rejection(const struct permit *permit, const struct agent_view *agent);

/* The union of several agents' covered jobs, sorted and without duplicates. */
struct job_union {
    struct slice *ids; /* provided by the caller, with room for `max` ids */
    size_t max;
    size_t n;
    /* The size of the whole union, which may exceed `max`. The merge stops after LIMIT_MERGE_STEPS; beyond that point,
     * a job that is in several lists counts once for each. */
    size_t count;
    size_t n_steps; /* the steps that the merge took, so that the caller can limit its work */
};
void job_scope_unite(const struct job_scope *scope, const struct agent_view *agents, size_t n_agents,
                     struct job_union *jobs);

#endif
