/* hosts: every page of GET /hosts contains the counts by state of all hosts that the client may see, so each page
 * needs a pass over all hosts. The pass does a limited amount of work in each iteration of the event loop, and
 * resumes after the name of the last host that it visited. A host that changes during the pass is counted once, in
 * either its old or its new state.
 *
 * A request's *job scope* is the set of job id prefixes that its API token and its query allow. */
#include "service/hosts.h"

#include <stdlib.h>

#include "api/hosts.h"
#include "auth/scoped_jobs.h"
#include "auth/scoped_list.h"
#include "core/status.h"
#include "service/response.h"
#include "service/service_private.h"

/* TURN_WORK is the budget for one iteration of the event loop, and the other constants estimate costs. The unit of work
 * is one step of merging job lists (job_scope_unite), which takes about 10 ns. */
enum { TURN_WORK = 200000, AGENT_WORK = 20, PREFIX_WORK = 60, LOCK_WORK = 100, BYTES_PER_WORK = 4 };

/* ---- one host ---- */

/* A host as the client may see it: with only the agents in the request's job scope, and the states that follow from
 * them. */
struct visible_host {
    const struct host_view *whole;
    struct agent_view agents[LIMIT_HOST_AGENTS];
    size_t n_agents;
    const struct agent_image *decisive;
    uint32_t states; /* bit N is set if the host is in state N of enum api_host_state */
    int64_t last_down_wall_ms;
};

/* Fills `host` with the part of `whole` that `scope` covers. Returns false if the client may not see the host at all.
 * `is_own` means that the API token is bound to this host, in which case the host's agents without jobs are visible
 * too. */
static bool host_select(const struct job_scope *scope, const struct host_view *whole, bool is_own,
                        struct visible_host *host)
{
    bool is_whole = job_scope_is_whole(scope);
    host->whole = whole;
    host->n_agents = 0;
    host->decisive = nullptr;
    host->states = whole->is_drained ? 1U << API_HOST_DRAINED : 0;
    host->last_down_wall_ms = 0;
    for (size_t i = 0; i < whole->n_agents; i++) {
        const struct agent_view *agent = &whole->agents[i];
        size_t n_jobs = job_list_size(agent->jobs);
        if (!(is_own && n_jobs == 0) && !job_scope_has_agent(scope, agent)) {
            continue;
        }
        host->agents[host->n_agents++] = *agent;
        host->decisive = agent_deciding(host->decisive, agent->image);
        if (agent->image->last_down_wall_ms > host->last_down_wall_ms) {
            host->last_down_wall_ms = agent->image->last_down_wall_ms;
        }
        host->states |= agent->image->state == AGENT_DOWN ? 1U << API_HOST_AGENT_DOWN : 0;
    }
    host->states |= 1U << (host->decisive == nullptr ? (unsigned)API_HOST_UNKNOWN : (unsigned)host->decisive->state);
    return is_whole || host->n_agents > 0;
}

/* Lists in `shown` up to `max` of the host's locks that the request may see. The lock of a notifier (`baton notify`) is
 * left out, because a notifier is not a job, and a drain doesn't wait for it. */
static void describe_running(const struct request *request, struct lock_table *table, size_t max,
                             struct api_host *shown)
{
    struct grant_view *locks = request->service->page.locks;
    const struct list_query query = {.prefix = request->parsed.list.prefix, .holder = shown->name, .limit = max};
    enum list_rest rest;
    size_t n = scoped_list_locks(table, token_permit(request->token), &query, locks, &rest);
    shown->running = locks;
    for (size_t i = 0; i < n; i++) {
        struct slice state;
        if (!lock_table_notifier(table, locks[i].schedule_id, &state)) {
            locks[shown->n_running++] = locks[i];
        }
    }
}

static void describe_cannot_start(const struct job_scope *scope, struct api_cannot_start *problems,
                                  struct api_host *shown)
{
    shown->cannot_start = problems;
    for (size_t i = 0; i < shown->n_agents; i++) {
        struct slice lines = shown->agents[i].image->cannot_start;
        for (struct slice line; lines_next(&lines, &line);) {
            struct slice id = api_line_id(line);
            struct slice message = {.base = line.base + id.len + 1, .len = line.len - id.len - 1};
            if (job_scope_covers(scope, id)) {
                problems[shown->n_cannot_start++] = (struct api_cannot_start){.id = id, .message = message};
            }
        }
    }
}

/* Fills `shown` with the description of `host`. Its lists of jobs, locks and problems point into the service's scratch
 * space, so render it at once. Returns the work done, in the unit of TURN_WORK. */
static size_t host_describe(const struct request *request, const struct job_scope *scope,
                            const struct visible_host *host, struct api_host *shown)
{
    struct service *service = request->service;
    bool is_listed = request->parsed.route == API_HOST_LIST;
    struct job_union jobs = {.ids = service->host_jobs, .max = is_listed ? LIMIT_LIST_HOST_JOBS : LIMIT_AGENT_JOBS};
    job_scope_unite(scope, host->agents, host->n_agents, &jobs);
    *shown = (struct api_host){
        .name = host->whole->name,
        .decisive = host->decisive,
        .drain = host->whole->is_drained ? &host->whole->drain : nullptr,
        .phase = host->whole->phase,
        .phase_wall_ms = host->whole->phase_wall_ms,
        .is_idle = host->whole->is_idle,
        .n_agents = host->n_agents,
        .job_count = jobs.count,
        .jobs = jobs.ids,
        .n_jobs = jobs.n,
    };
    for (size_t i = 0; i < host->n_agents; i++) {
        const struct agent_view *agent = &host->agents[i];
        shown->agents[i] =
            (struct api_agent){.image = agent->image,
                               .seen_wall_ms = replica_agent_seen_wall_ms(service->replica, agent->image),
                               .n_jobs = job_scope_count(scope, agent->jobs),
                               .rejection = permit_view_rejection(token_permit(request->token), agent)};
    }
    describe_cannot_start(scope, service->host_problems, shown);
    describe_running(request, replica_table(service->replica), is_listed ? LIMIT_LIST_HOST_JOBS : LIMIT_LIST, shown);
    return jobs.n_steps + 4 * host->n_agents * scope->n * PREFIX_WORK + (scope->n + shown->n_running) * LOCK_WORK;
}

void request_show_host(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct job_scope scope;
    struct host_view whole;
    struct visible_host host;
    struct api_host shown;
    job_scope_init(&scope, token_permit(request->token), (struct slice){0});
    bool is_own = request->token != nullptr && slice_equal(request->token->permit.holder, request->parsed.host);
    if (!lock_table_host(table, request->parsed.host, &whole) || !host_select(&scope, &whole, is_own, &host)) {
        api_render_missing(&request->parsed, answer);
        return;
    }
    (void)host_describe(request, &scope, &host, &shown);
    api_render_host(&shown, answer);
}

/* ---- the list of hosts ---- */

struct host_pass {
    struct request *request;
    struct post turn;
    struct job_scope scope;
    uint64_t counts[API_HOST_STATES];
    size_t work;           /* the work done in this iteration of the event loop */
    struct buffer visited; /* the name of the last host that the previous iteration visited */
    struct buffer items;
    size_t n_items;
    struct buffer last_item; /* the name of the last host in `items` */
    bool has_more;
};

static void name_keep(struct buffer *kept, struct slice name)
{
    buffer_clear(kept);
    buffer_append_slice(kept, name);
}

static bool pass_wants(const struct host_pass *pass, const struct visible_host *host)
{
    const struct api_request *parsed = &pass->request->parsed;
    const struct api_filter *filter = &parsed->filter;
    return !pass->has_more && (filter->states == 0 || (filter->states & host->states) != 0) &&
           (!filter->has_changed_since ||
            (host->last_down_wall_ms != 0 && host->last_down_wall_ms > filter->changed_since_wall_ms)) &&
           slice_compare(host->whole->name, parsed->list.after_id) > 0;
}

static void pass_add(struct host_pass *pass, const struct visible_host *host)
{
    size_t len = pass->items.len;
    if (pass->n_items == pass->request->parsed.list.limit || len >= LIMIT_LIST_HOSTS_BYTES) {
        pass->has_more = true;
        return;
    }
    struct api_host shown;
    pass->work += host_describe(pass->request, &pass->scope, host, &shown);
    api_render_host_item(&shown, &pass->items);
    pass->work += (pass->items.len - len) / BYTES_PER_WORK;
    pass->n_items++;
    name_keep(&pass->last_item, shown.name);
}

static bool pass_visit(void *arg, const struct host_view *whole)
{
    struct host_pass *pass = arg;
    struct visible_host host;
    size_t n_searches = job_scope_is_whole(&pass->scope) ? 0 : pass->scope.n;
    pass->work += AGENT_WORK + whole->n_agents * (AGENT_WORK + n_searches * PREFIX_WORK);
    if (host_select(&pass->scope, whole, false, &host)) {
        for (unsigned state = 0; state < API_HOST_STATES; state++) {
            pass->counts[state] += host.states >> state & 1;
        }
        if (pass_wants(pass, &host)) {
            pass_add(pass, &host);
        }
    }
    if (pass->work >= TURN_WORK) {
        name_keep(&pass->visited, whole->name);
    }
    return pass->work < TURN_WORK;
}

static void pass_close(struct host_pass *pass)
{
    buffer_close(&pass->visited);
    buffer_close(&pass->items);
    buffer_close(&pass->last_item);
    free(pass);
}

static void pass_turn(struct post *turn)
{
    struct host_pass *pass = turn->data;
    struct request *request = pass->request;
    const struct service *service = request->service;
    const struct lock_table *table = service->replica == nullptr ? nullptr : replica_table(service->replica);
    if (table == nullptr || service->stopping) {
        pass_close(pass);
        request_refuse_status(request, OPERATION_NOT_READY);
        return;
    }
    pass->work = 0;
    lock_table_visit_hosts(table, pass->visited.len > 0 ? buffer_slice(&pass->visited) : slice_of(nullptr), pass_visit,
                           pass);
    if (pass->work >= TURN_WORK) {
        loop_post(service->options.loop, turn);
        return;
    }
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_hosts(pass->counts, buffer_slice(&pass->items),
                     pass->has_more ? buffer_slice(&pass->last_item) : slice_of(nullptr), &answer);
    pass_close(pass);
    request_answer(request, &answer);
}

void request_list_hosts(struct request *request)
{
    struct host_pass *pass = calloc(1, sizeof *pass);
    CHECK(pass != nullptr);
    pass->request = request;
    pass->turn = (struct post){.run = pass_turn, .data = pass};
    job_scope_init(&pass->scope, token_permit(request->token), request->parsed.list.prefix);
    pass_turn(&pass->turn);
}
