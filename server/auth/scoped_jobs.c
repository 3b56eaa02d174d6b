/* Filters and merges the sorted job lists that agents report. */
#include "auth/scoped_jobs.h"

#include "auth/scoped_list.h"
#include "core/model/legacy_text.h"

void job_scope_init(struct job_scope *scope, const struct permit *permit, struct slice prefix)
{
    scope->n = 0;
    for (size_t i = 0; i < (permit == nullptr ? 1 : permit->n_prefixes); i++) {
        scope->n +=
            prefixes_meet(permit == nullptr ? slice_of("") : permit->prefixes[i], prefix, &scope->prefixes[scope->n]);
    }
}

bool job_scope_is_whole(const struct job_scope *scope)
{
    return scope->n > 0 && scope->prefixes[0].len == 0;
}

/* Returns the scope's first prefix that covers `id` or sorts after it, or NULL if there is none. */
static const struct slice *prefix_from(const struct job_scope *scope, struct slice id)
{
    for (size_t i = 0; i < scope->n; i++) {
        if (slice_begins(id, scope->prefixes[i]) || slice_compare(id, scope->prefixes[i]) < 0) {
            return &scope->prefixes[i];
        }
    }
    return nullptr;
}

bool job_scope_covers(const struct job_scope *scope, struct slice id)
{
    const struct slice *prefix = prefix_from(scope, id);
    return prefix != nullptr && slice_begins(id, *prefix);
}

size_t job_scope_seek(const struct job_scope *scope, const struct job_list *list, size_t position)
{
    size_t size = job_list_size(list);
    while (position < size && !job_scope_is_whole(scope)) {
        struct slice id = job_list_at(list, position);
        const struct slice *prefix = prefix_from(scope, id);
        if (prefix != nullptr && slice_begins(id, *prefix)) {
            break;
        }
        position = prefix == nullptr ? size : job_list_rank(list, *prefix);
    }
    return position;
}

size_t job_scope_count(const struct job_scope *scope, const struct job_list *list)
{
    size_t count = 0;
    for (size_t i = 0; i < scope->n; i++) {
        struct slice prefix = scope->prefixes[i];
        uint8_t behind[LIMIT_NAME_BYTES + 1]; /* the prefix plus 0xff, which sorts after every id with that prefix */
        memcpy(behind, prefix.base, prefix.len);
        behind[prefix.len] = UINT8_MAX;
        count +=
            job_list_rank(list, (struct slice){.base = behind, .len = prefix.len + 1}) - job_list_rank(list, prefix);
    }
    return count;
}

bool job_scope_has_agent(const struct job_scope *scope, const struct agent_view *agent)
{
    bool has_agent = job_scope_is_whole(scope) || job_scope_seek(scope, agent->jobs, 0) < job_list_size(agent->jobs);
    struct slice rejected = agent->image->rejection_prefixes;
    for (struct slice prefix, both; !has_agent && prefixes_next(&rejected, &prefix);) {
        const struct slice *nearest = prefix_from(scope, prefix);
        has_agent = nearest != nullptr && prefixes_meet(*nearest, prefix, &both);
    }
    return has_agent;
}

bool prefixes_join(const struct slice *prefixes, size_t n, struct arena *arena, struct slice *joined)
{
    size_t len = 0;
    for (size_t i = 0; i < n; i++) {
        len += prefixes[i].len + 1;
    }
    uint8_t *at = arena_alloc(arena, len);
    if (at == nullptr) {
        return false;
    }
    *joined = (struct slice){.base = at, .len = len};
    for (size_t i = 0; i < n; i++) {
        memcpy(at, prefixes[i].base, prefixes[i].len);
        at += prefixes[i].len;
        *at++ = '*';
    }
    return true;
}

/* ---- merging ---- */

struct cursor {
    const struct job_list *list;
    size_t position;
    struct slice id;
};

struct merge {
    const struct job_scope *scope;
    struct cursor cursors[LIMIT_HOST_AGENTS]; /* sorted by descending id, so the last has the next job */
    size_t n;
    size_t n_steps;
};

/* Adds a cursor at the first covered job from `position` on, if there is one. */
static void merge_push(struct merge *merge, const struct job_list *list, size_t position)
{
    struct cursor cursor = {.list = list, .position = job_scope_seek(merge->scope, list, position)};
    if (cursor.position == job_list_size(list)) {
        return;
    }
    cursor.id = job_list_at(list, cursor.position);
    size_t at = merge->n++;
    for (; at > 0 && slice_compare(merge->cursors[at - 1].id, cursor.id) < 0; at--) {
        merge->cursors[at] = merge->cursors[at - 1];
    }
    merge->cursors[at] = cursor;
    merge->n_steps += merge->n - at;
}

static bool is_first_with_its_list(const struct agent_view *agents, size_t i)
{
    size_t first = 0;
    while (agents[first].jobs != agents[i].jobs) {
        first++;
    }
    return first == i;
}

void job_scope_unite(const struct job_scope *scope, const struct agent_view *agents, size_t n_agents,
                     struct job_union *jobs)
{
    struct merge merge = {.scope = scope};
    jobs->n = 0;
    jobs->count = 0;
    for (size_t i = 0; i < n_agents; i++) {
        if (is_first_with_its_list(agents, i)) {
            jobs->count += job_scope_count(scope, agents[i].jobs);
            merge_push(&merge, agents[i].jobs, 0);
        }
    }
    struct slice last = {0};
    /* Once `ids` is full, the merge continues only to subtract duplicates from `count`. A list has no duplicates within
     * itself, so when a single list remains, the only possible duplicate is the job that was taken last. */
    while (merge.n > 0 && merge.n_steps < LIMIT_MERGE_STEPS &&
           (jobs->n < jobs->max || merge.n > 1 || slice_equal(merge.cursors[0].id, last))) {
        struct cursor next = merge.cursors[--merge.n];
        if (slice_equal(next.id, last)) {
            jobs->count--;
        } else if (jobs->n < jobs->max) {
            jobs->ids[jobs->n++] = next.id;
        }
        last = next.id;
        merge_push(&merge, next.list, next.position + 1);
    }
    jobs->n_steps = merge.n_steps;
}

struct slice permit_view_rejection(const struct permit *permit, const struct agent_view *agent)
{
    if (!slice_is_present(agent->image->rejection)) {
        return agent->image->rejection;
    }
    struct job_scope scope;
    job_scope_init(&scope, permit, slice_of(nullptr));
    return job_scope_count(&scope, agent->jobs) == job_list_size(agent->jobs) ? agent_rejection(agent->image).text
                                                                              : slice_of("The reason is in its log.");
}
