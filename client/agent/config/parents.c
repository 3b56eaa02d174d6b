/* The steps that need all jobs of the configuration: finds cycles in `after`, lets jobs inherit the timetable of a
 * parent, and rejects a job whose id equals JOB@HOST, the lock name of a job with `hosts: each`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/files.h"

/* A job in the depth-first search along `after`. */
struct vertex {
    const char *id;
    struct config_job *job;
    const struct vertex *parent; /* the parent that the search is following; NULL: this job is not on the search path */
    bool is_done;
};

struct graph {
    struct loader *loader;
    struct vertex *vertices; /* one for each job, sorted by id */
    size_t count;
};

static int compare_vertices(const void *a, const void *b)
{
    return strcmp(((const struct vertex *)a)->id, ((const struct vertex *)b)->id);
}

static struct vertex *vertex_find(const struct graph *graph, const char *id)
{
    return bsearch(&(struct vertex){.id = id}, graph->vertices, graph->count, sizeof(struct vertex), compare_vertices);
}

static struct place place_of_after(const struct config_job *job)
{
    return (struct place){job->file->path, job->after_line};
}

static bool fail_cycle(struct loader *loader, const struct vertex *first)
{
    (void)loader_fail(loader, place_of_after(first->job), "after: no job of this cycle could ever start: %s",
                      first->id);
    const struct vertex *vertex = first;
    loader->involved = first->job->file;
    do {
        size_t len = strlen(loader->why);
        vertex = vertex->parent;
        loader->involved = files_blame(loader->options->previous, loader->involved, vertex->job->file);
        (void)snprintf(loader->why + len, CONFIG_WHY_BYTES - len, " after %s", vertex->id);
    } while (vertex != first);
    return false;
}

/* Gives `job` the timetable of `parent`, which is NULL if no parent with a timetable is loaded. On entry,
 * job->timetable.zone is the zone from the job's own `timezone` key, or NULL. */
static bool inherit_timetable(struct loader *loader, struct config_job *job, const struct config_job *parent)
{
    if (parent == nullptr) {
        return loader->has_include ||
               loader_fail(
                   loader, place_of_after(job),
                   "after: \"%.60s\" is not in this file, so job \"%.60s\" needs a timetable: either cron or every",
                   job->spec.constraints.after[0], job->spec.id);
    }
    loader->involved = parent->file;
    if (job->timetable.zone != nullptr && !zone_names_match(job->timetable.zone->name, parent->timetable.zone->name)) {
        return loader_fail(loader, place_of_after(job),
                           "after: job \"%.60s\" takes the timetable of \"%.60s\", which is in %s: remove its timezone",
                           job->spec.id, parent->spec.id, parent->timetable.zone->name);
    }
    job->spec.cron = parent->spec.cron;
    job->timetable = parent->timetable;
    return job_check_times(loader, job);
}

/* Visits the job's parents first. If the job has no timetable, it then inherits that of the first parent that has one.
 * CONFIG_JOBS_MAX bounds the recursion. */
static bool visit(const struct graph *graph, struct vertex *vertex)
{
    struct config_job *job = vertex->job;
    const struct config_job *first = nullptr;
    if (vertex->is_done || job->spec.constraints.after == nullptr) {
        return true;
    }
    if (vertex->parent != nullptr) {
        return fail_cycle(graph->loader, vertex);
    }
    for (const char *const *id = job->spec.constraints.after; *id != nullptr; id++) {
        struct vertex *parent = vertex_find(graph, *id);
        vertex->parent = parent;
        if (parent != nullptr && !visit(graph, parent)) {
            return false;
        }
        if (first == nullptr && parent != nullptr && job_has_timetable(parent->job)) {
            first = parent->job;
        }
    }
    vertex->parent = nullptr;
    vertex->is_done = true;
    return job_has_timetable(job) || inherit_timetable(graph->loader, job, first);
}

static bool check_participant(const struct graph *graph, const struct config_job *job)
{
    const struct vertex *other = job->spec.is_rolling ? vertex_find(graph, job->schedule) : nullptr;
    graph->loader->involved = job->file;
    return other == nullptr ||
           loader_fail(graph->loader, (struct place){other->job->file->path, other->job->line},
                       "the name \"%.60s\" belongs to the job with hosts: each in line %d: rename one of them",
                       other->id, job->line);
}

/* For a job that has a timetable, a parent that this configuration lacks is no error, because the parent may run on
 * other hosts. It gets a warning, because a misspelt name would silently block the job. */
static void warn_of_absent_parents(const struct graph *graph, const struct config_job *job)
{
    for (const char *const *id = job->spec.constraints.after; id != nullptr && *id != nullptr; id++) {
        if (vertex_find(graph, *id) == nullptr) {
            loader_warn(graph->loader, place_of_after(job),
                        "after: \"%.60s\" is not in this file, so \"%.60s\" starts only if it runs elsewhere", *id,
                        job->spec.id);
        }
    }
}

bool parents_resolve(struct loader *loader)
{
    struct config_job *jobs = loader->config->jobs;
    struct graph graph = {.loader = loader, .count = (size_t)loader->config->job_count};
    graph.vertices = client_arena_alloc(&loader->arena, (graph.count + 1) * sizeof *graph.vertices);
    if (graph.vertices == nullptr) {
        return false;
    }
    for (size_t i = 0; i < graph.count; i++) {
        graph.vertices[i] = (struct vertex){.id = jobs[i].spec.id, .job = &jobs[i]};
    }
    qsort(graph.vertices, graph.count, sizeof *graph.vertices, compare_vertices);
    for (size_t i = 0; i < graph.count; i++) {
        if (!check_participant(&graph, &jobs[i]) || !visit(&graph, vertex_find(&graph, jobs[i].spec.id))) {
            return false;
        }
        if (job_has_timetable(&jobs[i])) {
            warn_of_absent_parents(&graph, &jobs[i]);
        }
    }
    return true;
}
