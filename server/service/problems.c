#include "service/problems.h"

#include "api/hosts.h"
#include "api/status/job_problems.h"
#include "auth/scoped_list.h"
#include "core/model/instant.h"
#include "core/status.h"
#include "metrics/health.h"
#include "metrics/prometheus_text.h"
#include "service/routes.h"
#include "service/service_private.h"

#define STEP_HOSTS  128u
#define OLD_HOLD_MS (7 * 86400000LL) /* of a drain or a pause */

static void append_instant(struct buffer *text, int64_t wall_ms)
{
    char instant[INSTANT_TEXT_BYTES];
    instant_render(wall_ms / 1000, instant);
    buffer_printf(text, "%s", instant);
}

/* ---- drains and pauses ---- */

static void note_old_hold(struct problem_search *search, struct slice name, const struct freeze_view *hold)
{
    if (search->wall_ms - hold->created_wall_ms <= OLD_HOLD_MS) {
        return;
    }
    if (search->n_notes == LIMIT_LIST) {
        search->list->is_truncated = true;
        return;
    }
    search->n_notes++;
    struct problem *note = problem_list_add_note(search->list, hold->is_drain ? PROBLEM_OF_HOST : PROBLEM_OF_JOB, name,
                                                 hold->is_drain ? "old_drain" : "old_pause");
    note->since_wall_ms = hold->created_wall_ms;
    buffer_printf(&note->text, "It has been %s for more than a week, by %.*s: %.*s",
                  hold->is_drain ? "drained" : "paused", SLICE_PRINT(hold->actor), SLICE_PRINT(hold->reason));
    bool is_wide = memchr(name.base, '*', name.len) != NULL;
    advice_add(&note->advice, hold->is_drain ? "undrain" : is_wide ? "unfreeze" : "resume", name);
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
            note_old_hold(search, freeze->scope, freeze);
        }
    }
}

/* ---- hosts ---- */

static void add_down_host(const struct problem_search *search, const struct host_view *host)
{
    const struct agent_image *deciding = NULL;
    const struct agent_image *down = NULL;
    for (const struct agent_view *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        deciding = agent_deciding(deciding, agent->image);
        down = agent->image->state == AGENT_DOWN ? agent_deciding(down, agent->image) : down;
    }
    if (down == NULL) {
        return;
    }
    bool is_down = deciding->state == AGENT_DOWN;
    struct problem *problem =
        problem_list_add(search->list, PROBLEM_OF_HOST, host->name, is_down ? "down" : "agent_down");
    for (const struct agent_view *agent = host->agents; !is_down && agent < host->agents + host->n_agents; agent++) {
        if (agent->image->state == AGENT_DOWN) {
            buffer_printf(&problem->text, "Agent %.*s is down. ", SLICE_PRINT(agent->image->name));
        }
    }
    buffer_printf(&problem->text, "No heartbeat since ");
    append_instant(&problem->text, replica_agent_seen_wall_ms(search->service->replica, down));
    buffer_printf(&problem->text, ".");
    append_certificate_lapse(&problem->text, service_certificate_lapse_s(search->service, down->since_wall_ms));
    problem->since_wall_ms = down->since_wall_ms;
    advice_add(&problem->advice, "hosts", host->name);
    problem->advice.only_reads = true;
    if (is_down) {
        struct advice drain = {0};
        advice_add(&drain, "drain", host->name);
        advice_set_alternative(&problem->advice, "If it stays away", &drain);
    }
}

#define ADOPT_COMMAND "`baton adopt"

/* Only a repair on the host ends it, so the text has the steps. A report about moved lines of cron brings its own. */
static void add_rejection(const struct problem_search *search, const struct agent_view *view)
{
    const struct agent_image *agent = view->image;
    const struct slice text = permit_view_rejection(search->permit, view);
    bool is_about_cron = memmem(text.base, text.len, ADOPT_COMMAND, strlen(ADOPT_COMMAND)) != NULL;
    if (is_about_cron && agent->state != AGENT_UP) { /* the old lines don't run */
        return;
    }
    struct problem *problem = problem_list_add(search->list, PROBLEM_OF_HOST, agent->host, "file_rejected");
    problem->since_wall_ms = agent->rejected_wall_ms;
    if (is_about_cron) {
        buffer_printf(&problem->text, "%.*s", SLICE_PRINT(text));
        return;
    }
    buffer_printf(&problem->text, "Agent %.*s has rejected its file, and %s. %.*s", SLICE_PRINT(agent->name),
                  agent->state == AGENT_UP ? "keeps its previous jobs" : "is not running", SLICE_PRINT(text));
    bool is_sentence = text.len > 0 && strchr(".?", text.base[text.len - 1]) != NULL;
    buffer_printf(&problem->text, "%s Fix the file, check it with `baton agent --check`, and %s the agent.",
                  is_sentence ? "" : ".", agent->state == AGENT_UP ? "reload" : "start");
    if (agent->state != AGENT_UP) {
        struct advice forget = {0};
        advice_add(&forget, "host rm", agent->host);
        advice_set_alternative(&problem->advice, "If that agent is not to run again", &forget);
    }
}

static void add_over_limit(const struct problem_search *search, const struct agent_view *view)
{
    const struct agent_image *agent = view->image;
    struct problem *problem = problem_list_add(search->list, PROBLEM_OF_HOST, agent->host, "over_limit");
    problem->since_wall_ms = agent->rejected_wall_ms;
    buffer_printf(
        &problem->text, "Agent %.*s is over a limit: its jobs run, but the cluster lacks their full list. %.*s",
        SLICE_PRINT(agent->name), SLICE_PRINT(api_rejection_text(permit_view_rejection(search->permit, view))));
}

static void add_clone(const struct problem_search *search, const struct agent_image *agent)
{
    struct problem *problem = problem_list_add(search->list, PROBLEM_OF_HOST, agent->host, "cloned");
    advice_add(&problem->advice, "hosts", agent->host);
    problem->advice.only_reads = true;
    problem->since_wall_ms = agent->cloned_wall_ms;
    buffer_printf(
        &problem->text,
        "Two live agents share this holder and the name %.*s, as on cloned machines, so they count as one host. "
        "Give each machine its own host name or holder.",
        SLICE_PRINT(agent->name));
}

/* For an undrained host that is not rebooting. `host` has only the agents within the search's scope. */
static void add_host_problems(const struct problem_search *search, const struct host_view *host)
{
    add_down_host(search, host);
    for (const struct agent_view *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        bool is_over_limit = api_rejection_is_limit(agent->image->rejection);
        if (is_over_limit && agent->image->state == AGENT_UP) {
            add_over_limit(search, agent);
        } else if (!is_over_limit && slice_is_present(agent->image->rejection)) {
            add_rejection(search, agent);
        }
        if (agent->image->state == AGENT_UP && agent_has_clone(agent->image, search->wall_ms)) {
            add_clone(search, agent->image);
        }
    }
}

static bool visit_host(void *arg, const struct host_view *whole)
{
    struct problem_search *search = arg;
    bool sees_all = job_scope_is_whole(&search->scope);
    struct host_view host = *whole;
    host.n_agents = 0;
    for (const struct agent_view *agent = whole->agents; agent < whole->agents + whole->n_agents; agent++) {
        if (sees_all || job_scope_seek(&search->scope, agent->jobs, 0) < job_list_size(agent->jobs)) {
            host.agents[host.n_agents++] = *agent;
        }
    }
    if (host.is_drained && (sees_all || host.n_agents > 0)) {
        note_old_hold(search, host.name, &host.drain);
    } else if (!host.is_drained && host.phase == PHASE_NONE) {
        add_host_problems(search, &host);
    }
    name_copy_set(&search->last_host, host.name);
    return ++search->n_visited < STEP_HOSTS;
}

/* ---- the cluster ---- */

static bool node_is_rebooting(const struct lock_table *table, const char *node)
{
    struct host_view host;
    return table != NULL && node != NULL && lock_table_host(table, slice_of(node), &host) && host.phase != PHASE_NONE;
}

void problems_add_health(const struct service *service, const struct lock_table *table, struct problem_list *list)
{
    struct replica_status status;
    const struct health_facts facts = service_health_facts(service, &status);
    struct health_reasons reasons = {0};
    health_collect(&facts, &reasons);
    for (const struct health_reason *reason = reasons.list; reason < reasons.list + reasons.n; reason++) {
        if (!node_is_rebooting(table, reason->node)) {
            struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, slice_of(reason->node), reason->code);
            problem->is_note = reason->is_note;
            buffer_printf(&problem->text, "%s", reason->text);
            advice_add(&problem->advice, "cluster", slice_of(NULL));
        }
    }
}

static void search_cluster(const struct problem_search *search, const struct lock_table *table)
{
    if (status_is_restored(table)) {
        struct problem *problem = problem_list_add(search->list, PROBLEM_OF_CLUSTER, slice_of(NULL), "restored");
        buffer_printf(&problem->text, "No job starts, because the cluster was restored from a backup. End the freeze "
                                      "once no job of the old cluster is running.");
        advice_add(&problem->advice, "unfreeze", slice_of("*"));
    }
    problems_add_health(search->service, table, search->list);
}

/* ---- notifiers ---- */

static void add_notifier_problem(void *arg, const struct notifier_fault *fault)
{
    const struct problem_search *search = arg;
    struct problem *problem = problem_list_add(search->list, PROBLEM_OF_CLUSTER, fault->id,
                                               fault->is_silent ? "notifier_down" : "undelivered");
    problem->since_wall_ms = fault->since_wall_ms;
    buffer_printf(&problem->text, "Alerts can't be delivered: the notifier %.*s ", SLICE_PRINT(fault->id));
    if (!fault->is_silent) {
        buffer_printf(&problem->text, "has failed to send a message for 5 minutes (%.*s). Repair its receiver.",
                      SLICE_PRINT(fault->error));
    } else if (fault->is_held) {
        buffer_printf(&problem->text,
                      "no longer works, although %.*s holds its lock. Stop that holder, and start baton notify.",
                      SLICE_PRINT(fault->holder));
    } else {
        buffer_printf(&problem->text, "no longer works. Start baton notify again.");
    }
    advice_add(&problem->advice, "show", fault->id);
    problem->advice.only_reads = true;
    struct advice purge = {0};
    advice_add(&purge, "schedule rm", fault->id);
    advice_add_option(&purge, "--purge", slice_of(NULL));
    advice_set_alternative(&problem->advice, "To retire the notifier once it is stopped", &purge);
}

/* False: there are more. */
static bool search_notifiers(struct problem_search *search, struct lock_table *table)
{
    const struct status_time now = service_status_time(search->service);
    bool is_complete = true;
    for (size_t i = 0; i < search->scope.n; i++) {
        is_complete &= status_visit_notifiers(table, search->scope.prefixes[i], now, add_notifier_problem, search);
    }
    return is_complete;
}

/* No later page has the rest, and all that is listed may be acknowledged. */
static void add_truncation(struct problem_list *list)
{
    list->is_truncated = true;
    struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, slice_of(NULL), "list_truncated");
    buffer_printf(&problem->text, "Not all hosts or notifiers were checked, because there are too many to list.");
    advice_add(&problem->advice, "hosts", slice_of(NULL));
    problem->advice.only_reads = true;
}

void problem_search_step(struct problem_search *search, struct lock_table *table)
{
    search->n_visited = 0;
    lock_table_visit_hosts(table, name_copy_get(&search->last_host), visit_host, search);
    bool has_more = search->n_visited == STEP_HOSTS;
    search->is_done = !has_more || problem_list_size(search->list) - search->n_notes > LIMIT_LIST;
    if (search->is_done) {
        search_cluster(search, table);
        if (!search_notifiers(search, table) || has_more) {
            add_truncation(search->list);
        }
        search_pauses(search, table);
    }
}

/* ---- metrics ---- */

/* Two entries may differ only in their text, and a series must not be repeated. */
static bool repeats_series(const struct problem *problem, const struct problem *before)
{
    return before != NULL && before->kind == problem->kind && strcmp(before->code, problem->code) == 0 &&
           slice_equal(buffer_slice(&before->name), buffer_slice(&problem->name));
}

void problems_render_metrics(const struct problem_list *list, struct buffer *text)
{
    static const char family[] = "baton_problem";
    exposition_family(text, family, "gauge", "1 for each problem of a host or the cluster, acknowledged or not.");
    const struct problem *before = NULL;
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
