/* read: handles the requests that read the lock table. A read first waits for a read barrier (replica_read), which
 * makes it linearizable, unless the client asks for `consistency=stale`. Views point into the table, so they are filled
 * and rendered in one call, before anything can change the table. */
#include <string.h>

#include "api/status/actions.h"
#include "auth/scoped_list.h"
#include "base/check.h"
#include "core/pause_list.h"
#include "service/hosts.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

/* Returns the estimated time since the last applied entry. The table's time advances only with entries, so it lags in a
 * quiet cluster: normally by up to a second while a lock can expire. Callers subtract the result from the remaining
 * times that they show. */
static uint64_t time_since_entry_ms(const struct request *request, const struct lock_table *table)
{
    struct lock_table_counts counts;
    uint64_t now_ms = replica_now_estimate_ms(request->service->replica);
    lock_table_count(table, &counts);
    return now_ms > counts.now_ms ? now_ms - counts.now_ms : 0;
}

static uint64_t left_after(uint64_t remaining_ms, uint64_t passed_ms)
{
    return remaining_ms > passed_ms ? remaining_ms - passed_ms : 0;
}

static void age_grants(struct grant_view *grants, size_t n, uint64_t passed_ms)
{
    for (size_t i = 0; i < n; i++) {
        grants[i].remaining_ms = left_after(grants[i].remaining_ms, passed_ms);
    }
}

static void age_freezes(struct freeze_view *freezes, size_t n, uint64_t passed_ms)
{
    for (size_t i = 0; i < n; i++) {
        freezes[i].remaining_ms = left_after(freezes[i].remaining_ms, passed_ms);
    }
}

static void show_schedule(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct policy_view policy;
    struct schedule_view view;
    struct schedule_statistics statistics;
    struct slice id = request->parsed.schedule_id;
    if (!lock_table_policy(table, id, &policy)) {
        api_render_missing(&request->parsed, answer);
        return;
    }
    lock_table_view(table, id, &view);
    lock_table_statistics(table, id, &statistics);
    struct timetable_view *timetable = request->service->timetables;
    api_render_schedule(&policy, view.has_last_run ? &view.last_run : nullptr, &statistics,
                        lock_table_timetable(table, id, timetable) ? timetable : nullptr, answer);
}

static void show_timetable(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct timetable_view *timetable = request->service->timetables;
    if (lock_table_timetable(table, request->parsed.schedule_id, timetable)) {
        api_render_timetable(timetable, answer);
    } else {
        api_render_missing(&request->parsed, answer);
    }
}

static void list_timetables(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct timetable_view *timetables = request->service->timetables;
    struct list_query query = request->parsed.list;
    bool more = false;
    query.limit = query.limit < LIMIT_LIST_TIMETABLES ? query.limit : LIMIT_LIST_TIMETABLES;
    size_t n = scoped_list_timetables(table, token_permit(request->token), &query, request->parsed.only_triggered,
                                      timetables, &more);
    api_render_timetables(timetables, n, more, answer);
}

static void list_firings(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct firing_view *firings = request->service->page.firings;
    size_t limit = request->parsed.list.limit < FIRINGS_MAX ? request->parsed.list.limit : FIRINGS_MAX;
    api_render_firings(firings, lock_table_firings(table, request->parsed.schedule_id, limit, firings), answer);
}

static void show_group(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct group_view group;
    if (lock_table_group(table, request->parsed.name, &group)) {
        api_render_group(&group, answer);
    } else {
        api_render_missing(&request->parsed, answer);
    }
}

static void show_freeze(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct freeze_view freeze;
    if (lock_table_freeze_of(table, request->parsed.name, &freeze)) {
        age_freezes(&freeze, 1, time_since_entry_ms(request, table));
        const struct planned_pause *plans[LIMIT_JOB_PLANNED_PAUSES];
        size_t n_plans = lock_table_list_begun_pauses(table, freeze.scope, plans);
        api_render_freeze(&freeze, plans, n_plans, answer);
    } else {
        api_render_missing(&request->parsed, answer);
    }
}

static void show_notifier(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct slice state;
    if (lock_table_notifier(table, request->parsed.schedule_id, &state)) {
        api_render_notifier(request->parsed.schedule_id, state, answer);
    } else {
        api_render_missing(&request->parsed, answer);
    }
}

static void show_status(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct schedule_view view;
    const struct api_request *parsed = &request->parsed;
    uint64_t waiting =
        parsed->stale ? replica_waiting(request->service->replica, parsed->schedule_id) : request->read.waiting;
    lock_table_view(table, parsed->schedule_id, &view);
    struct grant_view *holders = request->service->page.locks;
    if (view.n_holders > 0) {
        memcpy(holders, view.holders, view.n_holders * sizeof *holders);
        age_grants(holders, view.n_holders, time_since_entry_ms(request, table));
        view.holders = holders;
    }
    api_render_status(parsed->schedule_id, &view, waiting, answer);
}

/* An API token that is restricted to prefixes sees only part of a list. For such a token and the routes below, this
 * adds the length of the unfiltered list to the response, as `total`. */
static void count_list(const struct request *request, const struct lock_table *table, struct api_answer *answer)
{
    struct lock_table_counts counts;
    if (permit_covers_all(token_permit(request->token))) {
        return;
    }
    lock_table_count(table, &counts);
    answer->has_total = true;
    switch (request->parsed.route) {
    case API_LOCK_LIST:
        answer->total = counts.held;
        return;
    case API_SCHEDULE_LIST:
        answer->total = counts.policies;
        return;
    case API_TIMETABLE_LIST:
        answer->total = counts.timetables;
        return;
    case API_GROUP_LIST:
        answer->total = counts.groups;
        return;
    case API_FREEZE_LIST:
        answer->total = counts.freezes;
        return;
    default:
        answer->has_total = false;
    }
}

/* Trims `runs`, which is sorted newest first, to the newest LIMIT_RUNS_PER_SCHEDULE and any older ones that are still
 * running. Returns the new count. The table may keep more for a while, for example after many were revoked at once. */
static size_t drop_surplus_runs(struct run_view *runs, size_t n_runs)
{
    size_t n = 0;
    for (size_t i = 0; i < n_runs; i++) {
        if (i < LIMIT_RUNS_PER_SCHEDULE || runs[i].outcome == RUN_RUNNING) {
            runs[n++] = runs[i];
        }
    }
    return n;
}

/* Removes the policies whose jobs are not overdue from a page, and returns the new count. The page is filtered after it
 * was read, so that its cost stays bounded even if few are overdue. A page can therefore be empty without being the
 * last. */
static size_t keep_overdue(struct policy_view *policies, size_t n_policies, uint64_t now_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < n_policies; i++) {
        if (now_ms >= policies[i].overdue_ms) {
            policies[n++] = policies[i];
        }
    }
    return n;
}

static void list_schedules(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    struct policy_view *policies = request->service->page.policies;
    struct timetable_view *timetables = request->service->timetables;
    struct api_schedules page = {.policies = policies, .timetables = timetables};
    bool more = false;
    size_t n = scoped_list_policies(table, token_permit(request->token), &request->parsed.list, policies, &more);
    if (more && n > 0) {
        page.next = policies[n - 1].schedule_id;
    }
    if (request->parsed.only_overdue) {
        n = keep_overdue(policies, n, answer->now_ms);
    }
    while (page.n_policies < n && page.n_timetables < LIMIT_LIST_TIMETABLES) {
        struct slice id = policies[page.n_policies++].schedule_id;
        page.n_timetables += lock_table_timetable(table, id, &timetables[page.n_timetables]);
    }
    if (page.n_policies < n) {
        page.next = policies[page.n_policies - 1].schedule_id;
    }
    api_render_schedules(&page, answer);
}

static void list_freezes(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    const struct permit *permit = token_permit(request->token);
    struct freeze_view *freezes = request->service->page.freezes;
    bool more = false;
    if (request->parsed.only_planned) {
        size_t n = lock_table_list_planned_pauses(table, permit, &request->parsed.list, freezes, &more);
        api_render_planned_pauses(freezes, n, more, answer);
        return;
    }
    size_t n = scoped_list_freezes(table, permit, &request->parsed.list, freezes, &more);
    age_freezes(freezes, n, time_since_entry_ms(request, table));
    api_render_freezes(freezes, n, more, answer);
}

static void render_read(struct request *request, struct lock_table *table, struct api_answer *answer)
{
    const struct api_request *parsed = &request->parsed;
    const struct permit *permit = token_permit(request->token);
    union page *page = &request->service->page;
    bool more = false;
    enum list_rest rest = LIST_REST_NONE;
    size_t n;
    switch (parsed->route) {
    case API_LOCK_STATUS:
        show_status(request, table, answer);
        return;
    case API_LOCK_LIST:
        n = scoped_list_locks(table, permit, &parsed->list, page->locks, &rest);
        age_grants(page->locks, n, time_since_entry_ms(request, table));
        api_render_locks(page->locks, n, rest, answer);
        return;
    case API_SCHEDULE_GET:
        show_schedule(request, table, answer);
        return;
    case API_SCHEDULE_LIST:
        list_schedules(request, table, answer);
        return;
    case API_TIMETABLE_GET:
        show_timetable(request, table, answer);
        return;
    case API_TIMETABLE_LIST:
        list_timetables(request, table, answer);
        return;
    case API_FIRINGS:
        list_firings(request, table, answer);
        return;
    case API_SCHEDULE_RUNS:
        n = lock_table_runs(table, parsed->schedule_id, parsed->list.limit, page->runs);
        api_render_runs(page->runs, drop_surplus_runs(page->runs, n), answer);
        return;
    case API_GROUP_GET:
        show_group(request, table, answer);
        return;
    case API_GROUP_LIST:
        n = scoped_list_groups(table, permit, &parsed->list, page->groups, &more);
        api_render_groups(page->groups, n, more, answer);
        return;
    case API_FREEZE_GET:
        show_freeze(request, table, answer);
        return;
    case API_FREEZE_LIST:
        list_freezes(request, table, answer);
        return;
    case API_HOST_GET:
        request_show_host(request, table, answer);
        return;
    case API_ACTION_LIST:
        api_render_actions(table, parsed, permit, answer);
        return;
    case API_NOTIFIER_GET:
        show_notifier(request, table, answer);
        return;
    default:
        CHECK(false); /* no other route is a read */
    }
}

static void request_show(struct request *request)
{
    struct lock_table *table = replica_table(request->service->replica);
    if (table == nullptr) {
        request_refuse_status(request, OPERATION_NOT_READY);
        return;
    }
    if (request->parsed.route == API_JOB_LIST || request->parsed.route == API_JOB_GET ||
        request->parsed.route == API_ROUNDS || request->parsed.route == API_REPORT ||
        request->parsed.route == API_ACK_PUT) {
        request_show_status(request);
        return;
    }
    if (request->parsed.route == API_HOST_LIST) {
        request_list_hosts(request);
        return;
    }
    struct api_answer answer;
    api_answer_init(&answer);
    answer.now_ms = replica_now_estimate_ms(request->service->replica);
    answer.has_fleetlock = request->service->options.has_fleetlock;
    count_list(request, table, &answer);
    render_read(request, table, &answer);
    request_answer(request, &answer);
}

static void read_done(struct replica_read *read, enum operation_status status)
{
    struct request *request = read->data;
    if (status == OPERATION_APPLIED) {
        request_show(request);
    } else if (status == OPERATION_UNKNOWN) {
        request_refuse_status(request, OPERATION_NO_LEADER); /* 503 instead of 504: a read changes nothing */
    } else {
        request_refuse_status(request, status);
    }
}

void request_read(struct request *request)
{
    if (request->parsed.stale) {
        request_show(request);
        return;
    }
    request->read = (struct replica_read){.done = read_done, .data = request};
    if (request->parsed.route == API_LOCK_STATUS) {
        request->read.waiting_of = request->parsed.schedule_id;
    }
    replica_read(request->service->replica, &request->read);
}
