/* status: handles GET /status, GET /status/{schedule_id}, GET /report and the request for a job's rounds. For an
 * acknowledgement, it finds the causes of the job's problem before the command is proposed.
 *
 * These requests can take long: counting jobs by state needs a scan of all jobs, and the state of a rolling job needs a
 * scan of its participants. So the requests wait in a queue, and each iteration of the event loop works on the queue
 * for about STATUS_PORTION_NS.
 *
 * A job's *summary* is the data that is gathered, in steps, to compute its state. */
#include "api/status/jobs.h"

#include <stdlib.h>

#include "api/status/report.h"
#include "api/status/rounds.h"
#include "cron/definition.h"
#include "problems/job.h"
#include "service/problem_search.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

/* A page of rounds ends early once this many schedules have been read. Each round costs a walk over all participants of
 * the job, even if only one of them took part in it. */
#define ROUNDS_READS_MAX (4 * (size_t)LIMIT_JOB_HOSTS)

/* The state of the response that is being built, for the first request in the queue. */
struct job_page {
    struct status_scan scan;
    /* Each page has the counts of all jobs. If `counts_apart` is set, `counter` finds them in memory order, which is
     * much faster, and `scan` visits only the page's own jobs. */
    struct status_scan counter;
    bool counts_apart;
    struct job_summary summary;
    /* The job that the scan has found, and that `summary` describes. */
    struct status_match match;
    bool is_summarizing;
    struct problem_list problems;
    struct problem_search search;
    size_t problem_room; /* how many more jobs may add their problem to `problems` */
    size_t note_room;
    struct round_reader rounds;
    struct report_reader report;
    struct api_answer answer;
    int64_t wall_ms; /* when the scan began; the scan sees every problem that was recorded before then */
    size_t room;
    bool has_more;
    struct name_copy last;
};

struct status_queue {
    struct request_queue requests;
    bool has_begun;
    struct job_page page;
    struct post turn;
};

struct status_time service_status_time(struct service *service)
{
    return (struct status_time){.now_ms = replica_now_estimate_ms(service->replica),
                                .wall_ms = replica_wall_time(service->replica).ms};
}

/* ---- one job ---- */

/* If the job's problem may be that its hosts could not reach the service, returns the Unix time at which that happened.
 * Otherwise returns 0. The caller checks whether a certificate was expired at that time. */
static int64_t silence_wall_ms(const struct job_status *job)
{
    const struct firing_image *record = &job->history.problem.view.record;
    bool is_unasked = job_missed_for(job, FIRING_REASON_NOBODY_ASKED) && record->ttl_refusal == TTL_REFUSAL_NONE;
    if (is_unasked || job_missed_for(job, FIRING_REASON_SERVICE_DOWN)) {
        return record->planned_s * 1000;
    }
    if (job_missed_for(job, FIRING_REASON_HOLDER_LOST)) {
        return record->ended_wall_ms;
    }
    return job->cause.kind == CAUSE_NO_HOST ? job->since_wall_ms - STATUS_NO_HOST_MS : job->cause.absent_wall_ms;
}

static struct cron_definition cron_definition_of(const struct timetable_definition *definition)
{
    return (struct cron_definition){
        .cron = definition->cron, .every_ms = definition->every_ms, .timezone = definition->timezone};
}

static int64_t find_last_instant_s(void *arg, const struct timetable_definition *definition, int64_t at_s)
{
    struct service *service = arg;
    const struct cron_definition cron = cron_definition_of(definition);
    return cron_definition_last_s(service->cron_cache, &cron, at_s * 1000);
}

static struct parent_search parent_search_of(struct service *service, const struct job_summary *summary,
                                             struct status_time now, const struct job_status *job)
{
    return (struct parent_search){.permit = summary->permit,
                                  .rerun_s = job_firing_to_rerun_s(job),
                                  .now = now,
                                  .last_instant_s = find_last_instant_s,
                                  .arg = service};
}

static bool find_job(struct service *service, const struct job_summary *summary, struct status_time now,
                     struct job_status *job)
{
    bool is_job = status_of_job(replica_table(service->replica), summary, now, job);
    if (is_job) {
        job->cause.certificate_expired_s = service_certificate_lapse_s(service, silence_wall_ms(job));
    }
    if (is_job && job->state == JOB_FAILING) {
        const struct parent_search search = parent_search_of(service, summary, now, job);
        status_find_parent(replica_table(service->replica), &search, job);
    }
    return is_job;
}

static size_t find_upcoming(struct service *service, const struct job_status *job, int64_t wall_ms,
                            int64_t upcoming_s[STATUS_DETAILS])
{
    const struct cron_definition definition = cron_definition_of(&job->definition);
    upcoming_s[0] = job->next_s;
    return job->next_s == 0
               ? 0
               : cron_definition_continue(service->cron_cache, &definition, wall_ms, upcoming_s, STATUS_DETAILS);
}

static void find_detail(struct service *service, const struct job_summary *summary, const struct job_status *job,
                        int64_t wall_ms, struct api_job_detail *detail)
{
    struct lock_table *table = replica_table(service->replica);
    detail->n_recent = status_recent_firings(table, summary, detail->recent);
    detail->n_upcoming = find_upcoming(service, job, wall_ms, detail->upcoming_s);
    detail->n_hosts = status_job_hosts(table, summary, detail->hosts);
}

static void show_job(const struct request *request, const struct job_summary *summary, struct status_time now,
                     struct api_answer *answer)
{
    struct job_status job;
    struct api_job_detail detail;
    if (!find_job(request->service, summary, now, &job)) {
        api_render_problem(API_NOT_FOUND, nullptr, "There is no job with this id. GET /status lists the jobs.", answer);
        return;
    }
    if (job.state == JOB_OK || job.state == JOB_NEW) {
        const struct parent_search search = parent_search_of(request->service, summary, now, &job);
        status_find_idle_parent(replica_table(request->service->replica), &search, &job);
    }
    find_detail(request->service, summary, &job, now.wall_ms, &detail);
    api_render_job(&job, &detail, answer);
}

/* Copies the current causes of the job's problem into the request's acknowledgement command. If the job can't be
 * acknowledged, renders the refusal into `answer` instead. */
static void prepare_ack(struct request *request, const struct job_summary *summary, struct status_time now,
                        struct api_answer *answer)
{
    struct job_status job;
    struct job_causes causes;
    if (!status_of_job(replica_table(request->service->replica), summary, now, &job)) {
        api_render_problem(API_NOT_FOUND, nullptr, "There is no job with this id. GET /status lists the jobs.", answer);
        return;
    }
    if ((JOB_STATE_BIT(job.state) & JOB_STATES_PROBLEM) == 0 || job.is_participant) {
        api_render_problem(API_NOT_FOUND, nullptr,
                           job.is_participant ? "This is one host of a rolling job. Acknowledge the job itself."
                                              : "The job has no problem to acknowledge.",
                           answer);
        return;
    }
    status_job_causes(replica_table(request->service->replica), summary, now, &job, &causes);
    if (causes.has_more) {
        api_render_problem(API_INVALID_FIELD, "schedule_id",
                           "The job has problems on too many hosts for one acknowledgement. Pause it instead.", answer);
        return;
    }
    struct slice *kept = &request->parsed.command.put_ack.causes;
    *kept = arena_copy(&request->arena, (struct slice){.base = causes.hashes[0], .len = causes.n * ACK_CAUSE_BYTES});
    CHECK(slice_is_present(*kept));
}

/* ---- rounds ---- */

/* Renders one host of the current round. Once the body has reached LIMIT_JOB_PAGE_BYTES, the round's remaining hosts
 * are still listed, but their messages are left out. */
static void rounds_add_host(void *arg, struct slice host, const struct firing_view *firing)
{
    struct job_page *page = arg;
    struct firing_view shown = *firing;
    shown.message = page->answer.body.len < LIMIT_JOB_PAGE_BYTES ? shown.message : slice_of(nullptr);
    api_render_rounds_host(&page->rounds.round, host, &shown, &page->answer);
}

static void rounds_begin(struct job_page *page, const struct request *request)
{
    const struct api_request *parsed = &request->parsed;
    page->rounds = (struct round_reader){.permit = token_permit(request->token),
                                         .occurrence = parsed->filter.occurrence,
                                         .before = parsed->filter.before,
                                         .counts_retries = parsed->filter.wants_retries,
                                         .on_host = rounds_add_host,
                                         .arg = page};
    name_copy_set(&page->rounds.walk.job, parsed->schedule_id);
    page->room = parsed->list.limit;
    api_render_rounds_begin(&page->answer);
}

static bool rounds_step(struct job_page *page, struct lock_table *table)
{
    bool is_full = false;
    if (round_reader_step(table, &page->rounds)) {
        api_render_rounds_item(&page->rounds.round, &page->answer);
        is_full = --page->room == 0 || page->answer.body.len >= LIMIT_JOB_PAGE_BYTES / 2 ||
                  page->rounds.n_read >= ROUNDS_READS_MAX;
    }
    if (is_full || page->rounds.is_done) {
        api_render_rounds_end(!page->rounds.is_done, &page->answer);
    }
    return is_full || page->rounds.is_done;
}

/* ---- the report ---- */

static void report_begin(struct job_page *page, const struct request *request, int64_t wall_ms)
{
    const struct api_request *parsed = &request->parsed;
    page->report = (struct report_reader){
        .permit = token_permit(request->token), .job = parsed->schedule_id, .room = parsed->list.limit};
    name_copy_set(&page->report.last, parsed->list.after_id);
    api_render_report_begin(wall_ms, &page->answer);
}

static bool report_step(struct job_page *page, struct lock_table *table)
{
    struct report_row row;
    if (report_reader_step(table, &page->report, &row)) {
        api_render_report_row(&row, &page->answer);
    }
    if (page->report.is_done) {
        api_render_report_end(&page->report, &page->answer);
    }
    return page->report.is_done;
}

/* ---- a page of jobs ---- */

static void page_begin(struct job_page *page, const struct request *request, int64_t wall_ms)
{
    const struct api_request *parsed = &request->parsed;
    size_t most = parsed->filter.wants_detail ? LIMIT_LIST_JOB_DETAILS : LIMIT_LIST;
    int64_t since_ms = parsed->filter.changed_since_wall_ms > 0 ? parsed->filter.changed_since_wall_ms : 1;
    bool is_first = parsed->list.after_id.len == 0;
    page->scan =
        (struct status_scan){.permit = token_permit(request->token),
                             .prefix = parsed->list.prefix,
                             .search = parsed->filter.search,
                             .only_timetabled = parsed->filter.only_timetabled,
                             .filter = {.states = parsed->filter.states != 0 ? parsed->filter.states : JOB_STATES_ALL,
                                        .after_id = parsed->list.after_id,
                                        .problem_wall_ms = parsed->filter.has_changed_since ? since_ms : 0,
                                        .wants_problems = true,
                                        .wants_notes = is_first}};
    page->counts_apart = !is_first && parsed->list.prefix.len == 0 && !parsed->filter.only_timetabled &&
                         permit_covers_all(page->scan.permit);
    if (page->counts_apart) {
        page->counter.search = parsed->filter.search;
        name_copy_set(&page->scan.last, parsed->list.after_id);
    }
    page->search = (struct problem_search){.service = request->service,
                                           .list = &page->problems,
                                           .permit = page->scan.permit,
                                           .wall_ms = wall_ms,
                                           .wants_all_members = true,
                                           .is_done = !is_first};
    job_scope_init(&page->search.scope, page->scan.permit, parsed->list.prefix);
    page->wall_ms = wall_ms;
    page->room = parsed->list.limit < most ? parsed->list.limit : most;
    page->problem_room = page->note_room = page->room;
    api_render_jobs_begin(&page->answer);
}

static void page_add(struct job_page *page, const struct request *request, struct status_time now)
{
    struct job_status job;
    struct api_job_detail detail;
    if (!find_job(request->service, &page->summary, now, &job)) {
        return;
    }
    if (page->match.has_problem) {
        job_add_problem(&job, &page->problems);
        page->problem_room--;
    }
    if (page->match.may_have_notes) {
        size_t size = problem_list_size(&page->problems);
        job_add_notes(&job, &page->problems);
        page->note_room -= problem_list_size(&page->problems) > size ? 1 : 0;
    }
    if (!page->match.is_selected || (page->scan.filter.states & JOB_STATE_BIT(job.state)) == 0) {
        return;
    }
    bool wants_detail = request->parsed.filter.wants_detail;
    if (wants_detail) {
        find_detail(request->service, &page->summary, &job, now.wall_ms, &detail);
    }
    api_render_jobs_item(&job, wants_detail ? &detail : nullptr, &page->answer);
    name_copy_set(&page->last, job.id);
    page->room--;
}

/* A job that the scan has found may belong in three lists of the page: jobs, problems and notes. If one of them is
 * full, this marks it as incomplete, and stops both this job and the rest of the scan from adding to it. Returns false
 * if the job is left with no list to go into. */
static bool page_admit_match(struct job_page *page)
{
    struct status_match *match = &page->match;
    struct status_filter *filter = &page->scan.filter;
    bool is_full = page->answer.body.len >= LIMIT_JOB_PAGE_BYTES;
    if (match->is_selected && (page->room == 0 || is_full)) {
        page->has_more = true;
        match->is_selected = false;
        filter->states = 0;
    }
    if (match->has_problem && (page->problem_room == 0 || is_full)) {
        page->problems.is_truncated = true;
        match->has_problem = filter->wants_problems = false;
    }
    if (match->may_have_notes && page->note_room == 0) {
        page->problems.is_truncated = true;
        match->may_have_notes = filter->wants_notes = false;
    }
    return match->is_selected || match->has_problem || match->may_have_notes;
}

static void page_end(struct job_page *page, const struct request *request, const struct lock_table *table)
{
    const struct api_jobs_summary summary = {.counts = page->counts_apart ? page->counter.counts : page->scan.counts,
                                             .next = page->has_more ? name_copy_get(&page->last) : slice_of(nullptr),
                                             .wall_ms = page->wall_ms,
                                             .is_restored = status_is_restored(table),
                                             .is_first = request->parsed.list.after_id.len == 0,
                                             .jobs_quiet_wall_ms = page->scan.quiet_since_wall_ms,
                                             .hosts_quiet_wall_ms = page->search.quiet_since_wall_ms,
                                             .problems = &page->problems};
    if (summary.is_first) {
        problem_search_removals(&page->search, table);
    }
    api_render_jobs_end(&summary, &page->answer);
    problem_list_close(&page->problems);
}

static bool page_step(struct job_page *page, const struct request *request, struct lock_table *table,
                      struct status_time now)
{
    if (!page->search.is_done) {
        problem_search_step(&page->search, table);
        return false;
    }
    if (page->counts_apart && !page->counter.is_done) {
        (void)status_count_step(table, &page->counter, now, &page->match); /* its filter asks for no job */
        return false;
    }
    if (!page->is_summarizing && status_scan_step(table, &page->scan, now, &page->match) && page_admit_match(page)) {
        job_summary_begin(&page->summary, table, token_permit(request->token), page->match.id);
        page->is_summarizing = true;
    }
    if (page->is_summarizing && job_summary_step(&page->summary, table, now)) {
        page->is_summarizing = false;
        page_add(page, request, now);
    }
    bool is_full = page->has_more && !page->scan.filter.wants_problems && !page->is_summarizing;
    bool is_done = page->scan.is_done || (page->counts_apart && is_full);
    if (is_done) {
        page_end(page, request, table);
    }
    return is_done;
}

/* ---- the queue ---- */

static void response_begin(struct job_page *page, const struct request *request, const struct lock_table *table,
                           struct status_time now)
{
    *page = (struct job_page){0};
    api_answer_init(&page->answer);
    if (request->parsed.route == API_JOB_LIST) {
        page_begin(page, request, now.wall_ms);
    } else if (request->parsed.route == API_ROUNDS) {
        rounds_begin(page, request);
    } else if (request->parsed.route == API_REPORT) {
        report_begin(page, request, now.wall_ms);
    } else {
        job_summary_begin(&page->summary, table, token_permit(request->token), request->parsed.schedule_id);
        if (request->parsed.route == API_ACK_PUT) {
            job_summary_prepare_ack(&page->summary);
        }
    }
}

/* Does the next step of the work on the response. Returns true when the response is complete. */
static bool response_step(struct job_page *page, struct request *request, struct lock_table *table,
                          struct status_time now)
{
    if (request->parsed.route == API_REPORT) {
        return report_step(page, table);
    }
    if (request->parsed.route == API_ROUNDS || request->parsed.route == API_JOB_LIST) {
        return request->parsed.route == API_ROUNDS ? rounds_step(page, table) : page_step(page, request, table, now);
    }
    bool is_complete = job_summary_step(&page->summary, table, now);
    if (is_complete && request->parsed.route == API_ACK_PUT) {
        prepare_ack(request, &page->summary, now, &page->answer);
    } else if (is_complete) {
        show_job(request, &page->summary, now, &page->answer);
    }
    return is_complete;
}

static void status_queue_step(struct service *service, struct lock_table *table, struct status_time now)
{
    struct status_queue *queue = service->status_queue;
    if (!queue->has_begun) {
        response_begin(&queue->page, queue->requests.first, table, now);
        queue->has_begun = true;
    }
    if (!response_step(&queue->page, queue->requests.first, table, now)) {
        return;
    }
    queue->has_begun = false;
    struct request *request = request_queue_take(&queue->requests);
    if (request->parsed.route == API_ACK_PUT && slice_is_present(request->parsed.command.put_ack.causes)) {
        api_answer_close(&queue->page.answer);
        request_propose(request);
    } else {
        request_answer(request, &queue->page.answer);
    }
}

static void status_queue_turn(struct post *post)
{
    struct service *service = post->data;
    const struct request_queue *requests = &service->status_queue->requests;
    struct lock_table *table = replica_table(service->replica);
    if (table == nullptr) {
        status_queue_end(service);
        return;
    }
    const struct status_time now = service_status_time(service);
    uint64_t end_ns = loop_mono_ns(service->options.loop) + STATUS_PORTION_NS;
    do {
        status_queue_step(service, table, now);
    } while (requests->first != nullptr && loop_mono_ns(service->options.loop) < end_ns);
    if (requests->first != nullptr) {
        loop_post(service->options.loop, post);
    }
}

void request_show_status(struct request *request)
{
    struct service *service = request->service;
    if (service->stopping) {
        request_refuse_status(request, OPERATION_NOT_READY);
        return;
    }
    request_queue_add(&service->status_queue->requests, request);
    loop_post(service->options.loop, &service->status_queue->turn);
}

void status_queue_open(struct service *service)
{
    service->status_queue = calloc(1, sizeof *service->status_queue);
    CHECK(service->status_queue != nullptr);
    service->status_queue->turn = (struct post){.run = status_queue_turn, .data = service};
}

void status_queue_end(struct service *service)
{
    struct status_queue *queue = service->status_queue;
    if (queue->has_begun) {
        api_answer_close(&queue->page.answer);
        problem_list_close(&queue->page.problems);
        queue->has_begun = false;
    }
    while (queue->requests.first != nullptr) {
        request_refuse_status(request_queue_take(&queue->requests), OPERATION_NOT_READY);
    }
    loop_post_cancel(service->options.loop, &queue->turn);
}
