/* problem_search: collects the problems and notes that don't come from the scan of the jobs, a limited number of hosts
 * in each step. The search's *scope* is the set of job id prefixes that the request may see. */
#include "service/problem_search.h"

#include <sys/param.h>

#include "api/hosts.h"
#include "auth/scoped_list.h"
#include "core/model/legacy_text.h"
#include "core/status.h"
#include "metrics/prometheus_text.h"
#include "problems/cluster.h"
#include "problems/host.h"
#include "problems/members.h"
#include "problems/removal.h"
#include "service/routes.h"
#include "service/service_private.h"

#define STEP_HOSTS 128u

/* ---- drains and pauses ---- */

static void search_freeze(struct problem_search *search, struct slice name, const struct freeze_view *freeze)
{
    if (!freeze_is_old(freeze, search->wall_ms)) {
        return;
    }
    if (search->n_notes >= LIMIT_LIST) {
        search->list->is_truncated = true;
        return;
    }
    search->n_notes++;
    cluster_note_old_freeze(name, freeze, search->list);
}

static void search_pauses(struct problem_search *search, struct lock_table *table)
{
    struct freeze_view *freezes = search->service->page.freezes;
    bool has_more;
    size_t n =
        scoped_list_freezes(table, search->permit, &(struct list_query){.limit = LIMIT_FREEZES}, freezes, &has_more);
    for (const struct freeze_view *freeze = freezes; freeze < freezes + n; freeze++) {
        bool is_wide = freeze->scope.base[freeze->scope.len - 1] == '*';
        const struct slice stem = {.base = freeze->scope.base, .len = freeze->scope.len - (is_wide ? 1 : 0)};
        bool is_in_scope = job_scope_covers(&search->scope, stem);
        for (size_t i = 0; is_wide && i < search->scope.n; i++) {
            is_in_scope |= slice_begins(search->scope.prefixes[i], stem);
        }
        if (is_in_scope) {
            search_freeze(search, freeze->scope, freeze);
        }
    }
}

/* ---- hosts ---- */

static bool scope_has_job(const void *scope, struct slice id)
{
    return job_scope_covers(scope, id);
}

/* Adds the problems and notes of one host. The caller has removed from `host` the agents outside the search's scope. */
static void search_host(struct problem_search *search, const struct host_view *host)
{
    struct host_facts facts = {.name = host->name,
                               .n_agents = host->n_agents,
                               .is_idle = host->is_idle,
                               .wall_ms = search->wall_ms,
                               .shows_job = scope_has_job,
                               .scope = &search->scope};
    for (size_t i = 0; i < host->n_agents; i++) {
        const struct agent_image *image = host->agents[i].image;
        struct agent_facts *agent = &facts.agents[i];
        agent->image = image;
        agent->rejection = permit_view_rejection(search->permit, &host->agents[i]);
        agent->is_over_limit = agent_rejection(image).kind == REJECTION_OVER_LIMIT;
        if (image->state == AGENT_DOWN) {
            agent->seen_wall_ms = replica_agent_seen_wall_ms(search->service->replica, image);
            agent->certificate_expired_s = service_certificate_lapse_s(search->service, image->since_wall_ms);
        }
    }
    host_add_problems(&facts, search->list);
    if (search->n_notes >= LIMIT_LIST) {
        search->list->is_truncated = true;
        return;
    }
    size_t size = problem_list_size(search->list);
    host_add_notes(&facts, search->list);
    search->n_notes += problem_list_size(search->list) - size;
}

static bool visit_host(void *arg, const struct host_view *whole)
{
    struct problem_search *search = arg;
    bool sees_all = job_scope_is_whole(&search->scope);
    struct host_view host = *whole;
    host.n_agents = 0;
    for (const struct agent_view *agent = whole->agents; agent < whole->agents + whole->n_agents; agent++) {
        if (job_scope_has_agent(&search->scope, agent)) {
            host.agents[host.n_agents++] = *agent;
            search->quiet_since_wall_ms = MAX(search->quiet_since_wall_ms, agent->image->last_down_wall_ms);
        }
    }
    if (host.is_drained && (sees_all || host.n_agents > 0)) {
        search_freeze(search, host.name, &host.drain);
    } else if (!host.is_drained && host.phase == PHASE_NONE) {
        search_host(search, &host);
    }
    name_copy_set(&search->last_host, host.name);
    return ++search->n_visited < STEP_HOSTS;
}

/* ---- the cluster ---- */

static void search_members(const struct problem_search *search, const struct lock_table *table)
{
    struct replica_status status;
    const struct health_facts facts = service_health_facts(search->service, &status);
    const struct node_hosts hosts = {table, permit_covers_all(search->permit)};
    if (search->wants_all_members) {
        members_add_all_health(&facts, hosts, search->list);
    } else {
        members_add_own_health(&facts, hosts, search->list);
    }
}

static void visit_notifier(void *list, const struct notifier_fault *fault)
{
    cluster_add_notifier_problem(fault, list);
}

/* Adds the problems of the notifiers in the search's scope. Returns false if there were too many notifiers to check
 * all. */
static bool search_notifiers(struct problem_search *search, struct lock_table *table)
{
    const struct status_time now = service_status_time(search->service);
    bool is_complete = true;
    for (size_t i = 0; i < search->scope.n; i++) {
        is_complete &= status_visit_notifiers(table, search->scope.prefixes[i], now, visit_notifier, search->list);
    }
    return is_complete;
}

void problem_search_step(struct problem_search *search, struct lock_table *table)
{
    search->n_visited = 0;
    lock_table_visit_hosts(table, name_copy_get(&search->last_host), visit_host, search);
    bool has_more = search->n_visited == STEP_HOSTS;
    search->is_done = !has_more || problem_list_size(search->list) - search->n_notes > LIMIT_LIST;
    if (search->is_done) {
        cluster_add_problems(table, search->list);
        search_members(search, table);
        if (!search_notifiers(search, table) || has_more) {
            cluster_add_truncation(search->list);
            /* A host that was not visited may have gone down just now. */
            search->quiet_since_wall_ms = search->wall_ms;
        }
        search_pauses(search, table);
    }
}

/* ---- removed jobs ---- */

struct scoped_removals {
    const struct job_scope *scope;
    struct buffer images;
};

static void visit_removal(void *arg, const struct removal_image *removal)
{
    struct scoped_removals *found = arg;
    if (job_scope_covers(found->scope, removal->job)) {
        buffer_append(&found->images, removal, sizeof *removal);
    }
}

void problem_search_removals(const struct problem_search *search, const struct lock_table *table)
{
    struct scoped_removals found = {.scope = &search->scope};
    status_visit_removals(table, search->wall_ms, visit_removal, &found);
    removals_add_notes((const void *)found.images.base, found.images.len / sizeof(struct removal_image), search->list);
    buffer_close(&found.images);
}

/* ---- metrics ---- */

/* Whether `problem` has the same labels as `before`, the problem that was rendered last. Two problems may differ only
 * in their text, and the metrics must not contain the same series twice. */
static bool repeats_series(const struct problem *problem, const struct problem *before)
{
    return before != nullptr && before->kind == problem->kind && strcmp(before->code, problem->code) == 0 &&
           slice_equal(buffer_slice(&before->name), buffer_slice(&problem->name));
}

void problems_render_metrics(const struct problem_list *list, struct buffer *text)
{
    static const char family[] = "baton_problem";
    exposition_family(text, family, "gauge",
                      "1 for each problem of a host or the cluster, acknowledged or not. A follower has only its own.");
    const struct problem *before = nullptr;
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *problem = problem_list_at(list, i);
        if (problem->is_note || repeats_series(problem, before)) {
            continue;
        }
        struct labels labels;
        labels_clear(&labels);
        labels_add(&labels, "code", problem->code);
        labels_add(&labels, "kind", problem_kind_names[problem->kind]);
        labels_add_slice(&labels, "name", buffer_slice(&problem->name));
        exposition_number(text, family, &labels, 1);
        before = problem;
    }
}
