/* scrape: handles GET /metrics. This node's own counters are rendered in one call. The series of the individual
 * schedules are gathered before that, in portions (schedule_metrics.h), so that a scrape of thousands of schedules
 * blocks the event loop only briefly at a time.
 *
 * The series about schedules, jobs and hosts come from the replicated state, which is the same on every node, so
 * only the leader exports them. Each series then normally exists once, sums over all nodes are correct, and a node
 * that is cut off from the cluster raises no alert from its outdated state. */
#include <stdlib.h>

#include "auth/scoped_list.h"
#include "base/check.h"
#include "metrics/schedule_metrics.h"
#include "problems/members.h"
#include "service/problem_search.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

/* The part of a response's body that has been rendered so far. */
struct scrape_text {
    struct buffer bytes;
    size_t n_families;
};

/* The pending scrapes. They are served in groups: the data is gathered once, in portions, for all requests in `now`,
 * which then get their responses one after another, at most one in each iteration of the event loop. A request waits in
 * `next` if it arrives after the data is complete, or if its API token covers other schedules. */
struct scrapes {
    struct schedule_metrics schedules;
    struct problem_list problems;
    struct problem_search search; /* `search.list` is NULL until the search begins */
    bool is_gathered;
    struct scrape_text text;   /* the body for the first request in `now` */
    struct request_queue now;  /* the requests that the current data is for; empty: no scrape is pending */
    struct request_queue next; /* the requests that wait for a later gathering */
    struct post turn;
};

/* ---- the response ---- */

static struct lock_table *service_table(const struct service *service)
{
    return service->replica == nullptr ? nullptr : replica_table(service->replica);
}

/* Returns the lock table if this node is the leader, and so exports the series about schedules. Returns NULL otherwise,
 * and while a new leader is still replaying its log. */
static struct lock_table *table_to_tell(const struct service *service)
{
    struct replica_status status = {.role = REPLICA_STARTING};
    if (service->replica != nullptr) {
        replica_status(service->replica, &status);
    }
    return status.role == REPLICA_LEADER && status.ready ? service_table(service) : nullptr;
}

/* Appends the `baton_problem` series. They come from `search` if it is complete and this node is still the leader.
 * Otherwise they cover only this node's own health. */
static void scrape_put_problems(const struct service *service, const struct problem_search *search, struct buffer *text)
{
    struct problem_list own = {0};
    if (search == nullptr || !search->is_done || table_to_tell(service) == nullptr) {
        struct replica_status status;
        const struct health_facts facts = service_health_facts(service, &status);
        members_add_own_health(&facts, (struct node_hosts){.table = service_table(service)}, &own);
        search = nullptr;
    }
    problems_render_metrics(search != nullptr ? search->list : &own, text);
    problem_list_close(&own);
}

/* Completes the response whose body begins with `text`, sends it, and frees the request. Leaves `text` empty. `search`
 * may be NULL. */
static void scrape_answer(struct request *request, const struct schedule_metrics *schedules,
                          const struct problem_search *search, struct scrape_text *text)
{
    struct service *service = request->service;
    struct replica_status status;
    struct lock_table_counts counts;
    struct storage_figures storage;
    struct process_figures process;
    struct lock_table *table = service_table(service);
    uint64_t now_ms = loop_mono_ms(service->options.loop);
    struct http_load load = {0};
    if (service->http != nullptr) {
        load = http_load(service->http);
    }
    struct metrics_facts facts = {
        .uptime_ms = now_ms - service->opened_ms,
        .storage = &storage,
        .process = &process,
        .subscribers = service->subscribers,
        .schedules = schedules,
        .n_families_rendered = text->n_families,
        .connections = service->http == nullptr ? 0 : http_connections(service->http),
        .long_requests = load.long_requests,
        .long_requests_limit = load.long_requests_limit,
        .evictions = load.evictions,
        .requests_in_flight = service->in_use,
        .certificate_expiry_s = service->http == nullptr ? 0 : http_certificate_expiry_s(service->http),
        .log_lines_dropped = service->options.log_writer == nullptr ? 0 : service->options.log_writer->dropped_total,
    };
    storage_figures(service->options.storage, &storage);
    process_look(&service->process, now_ms, &process);
    if (service->replica != nullptr) {
        replica_status(service->replica, &status);
        facts.status = &status;
    }
    if (table != nullptr) {
        lock_table_count(table, &counts);
        facts.counts = &counts;
    }
    if (table_to_tell(service) != nullptr) {
        const struct list_query all = {.limit = LIMIT_LIST};
        bool more = false;
        fleetlock_stats_collect(table, service->page.locks, &facts.fleetlock_stats);
        facts.freezes = service->page.freezes;
        facts.n_freezes = scoped_list_freezes(table, token_permit(request->token), &all, service->page.freezes, &more);
    } else {
        buffer_clear(&text->bytes); /* this node may have lost leadership since `text` was rendered */
    }
    struct api_answer answer;
    api_answer_init(&answer);
    answer.body = text->bytes;
    *text = (struct scrape_text){0};
    metrics_render(service->metrics, &facts, &answer);
    scrape_put_problems(service, search, &answer.body);
    request_answer(request, &answer);
}

/* ---- gathering in portions ---- */

/* Gathers the states of jobs and hosts, and then the problems, for about STATUS_PORTION_NS. Returns true when both are
 * complete, and false if another call is needed. */
static bool scrape_gather_fleet(struct service *service, struct lock_table *table, const struct permit *permit,
                                struct fleet_metrics *fleet)
{
    const struct status_time now = service_status_time(service);
    uint64_t end_ns = loop_mono_ns(service->options.loop) + STATUS_PORTION_NS;
    struct problem_search *search = &service->scrapes->search;
    if (search->list == nullptr) {
        *search = (struct problem_search){
            .service = service, .list = &service->scrapes->problems, .permit = permit, .wall_ms = now.wall_ms};
        job_scope_init(&search->scope, permit, slice_of(nullptr));
    }
    while (!search->is_done && loop_mono_ns(service->options.loop) < end_ns) {
        if (fleet->is_done) {
            problem_search_step(search, table);
        } else {
            fleet_metrics_gather(fleet, table, permit, now);
        }
    }
    return search->is_done;
}

static bool scrape_gather(struct service *service)
{
    struct lock_table *table = table_to_tell(service);
    const struct permit *permit = token_permit(service->scrapes->now.first->token);
    struct schedule_metrics *schedules = &service->scrapes->schedules;
    if (table == nullptr) {
        return false;
    }
    if (!scrape_gather_fleet(service, table, permit, &schedules->fleet)) {
        return true;
    }
    if (!schedules->policies.is_done) {
        schedule_metrics_gather_policies(schedules, table, permit, replica_now_estimate_ms(service->replica),
                                         service->page.policies);
    }
    if (schedules->policies.is_done) {
        schedule_metrics_gather_timetables(schedules, table, permit, service->timetables);
    }
    return !schedules->timetables.is_done;
}

/* Whether two requests can share the gathered data: they have the same API token, or both may see all schedules. */
static bool requests_see_the_same(const struct request *a, const struct request *b)
{
    return a->token == b->token ||
           (permit_covers_all(token_permit(a->token)) && permit_covers_all(token_permit(b->token)));
}

static void scrapes_forget(struct scrapes *scrapes)
{
    schedule_metrics_close(&scrapes->schedules);
    problem_list_close(&scrapes->problems);
    scrapes->search = (struct problem_search){0};
}

static void scrapes_begin_next(struct service *service)
{
    struct scrapes *scrapes = service->scrapes;
    scrapes_forget(scrapes);
    scrapes->is_gathered = false;
    struct request_queue waiting = scrapes->next;
    scrapes->now = scrapes->next = (struct request_queue){0};
    while (waiting.first != nullptr) {
        struct request *request = request_queue_take(&waiting);
        bool is_now = scrapes->now.first == nullptr || requests_see_the_same(scrapes->now.first, request);
        request_queue_add(is_now ? &scrapes->now : &scrapes->next, request);
    }
}

static void scrapes_turn(struct post *post)
{
    struct service *service = post->data;
    struct scrapes *scrapes = service->scrapes;
    if (!scrapes->is_gathered) {
        scrapes->is_gathered = !scrape_gather(service);
    } else if (!schedule_metrics_render_portion(&scrapes->schedules, &scrapes->text.n_families, &scrapes->text.bytes)) {
        scrape_answer(request_queue_take(&scrapes->now), &scrapes->schedules, &scrapes->search, &scrapes->text);
    }
    if (scrapes->now.first == nullptr) {
        scrapes_begin_next(service);
    }
    if (scrapes->now.first != nullptr) {
        loop_post(service->options.loop, post);
    }
}

void request_scrape(struct request *request)
{
    struct service *service = request->service;
    struct scrapes *scrapes = service->scrapes;
    struct lock_table *table = table_to_tell(service);
    struct lock_table_counts counts = {.policies = 0};
    if (table != nullptr) {
        lock_table_count(table, &counts);
    }
    bool is_empty = counts.schedules == 0 && counts.agents == 0 && counts.drains == 0;
    if (is_empty || service->stopping) {
        const struct schedule_metrics none = {.fleet.is_done = is_empty && table != nullptr};
        scrape_answer(request, &none, nullptr, &(struct scrape_text){0});
        return;
    }
    bool is_late =
        scrapes->is_gathered || (scrapes->now.first != nullptr && !requests_see_the_same(scrapes->now.first, request));
    request_queue_add(is_late ? &scrapes->next : &scrapes->now, request);
    loop_post(service->options.loop, &scrapes->turn);
}

/* ---- life cycle ---- */

void scrapes_open(struct service *service)
{
    service->scrapes = calloc(1, sizeof *service->scrapes);
    CHECK(service->scrapes != nullptr);
    service->scrapes->turn = (struct post){.run = scrapes_turn, .data = service};
    schedule_metrics_init(&service->scrapes->schedules);
}

void scrapes_end(struct service *service)
{
    struct scrapes *scrapes = service->scrapes;
    while (scrapes->now.first != nullptr) {
        scrape_answer(request_queue_take(&scrapes->now), &scrapes->schedules, &scrapes->search, &scrapes->text);
        if (scrapes->now.first == nullptr) {
            scrapes_begin_next(service);
        }
    }
    scrapes_forget(scrapes);
    loop_post_cancel(service->options.loop, &scrapes->turn);
}

void scrapes_close(struct service *service)
{
    CHECK(service->scrapes->now.first == nullptr);
    scrapes_end(service);
    free(service->scrapes);
}
