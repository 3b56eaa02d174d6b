/* Agents, their job lists, drains and notifiers. */
#include "contract_model_private.h"

#include <string.h>

#define LONGEST_MS (365 * CONTRACT_DAY_MS) /* the limit for a drain's TTL and for forget_after */

/* ---- finding ---- */

static const char *next_job(const char *job)
{
    return strchr(job, '\n') + 1;
}

static bool has_job(const char *jobs, const char *schedule)
{
    size_t len = strlen(schedule);
    for (const char *job = jobs; *job != '\0'; job = next_job(job)) {
        if (strncmp(job, schedule, len) == 0 && job[len] == '\n') {
            return true;
        }
    }
    return false;
}

bool contract_agent_lists(const struct contract_agent *agent, const char *schedule)
{
    return has_job(agent->report.jobs, schedule);
}

/* Counts the jobs that an API token's prefix covers. An empty prefix means no API token, and covers all. */
static size_t count_lines(const char *jobs, const char *prefix)
{
    size_t n = 0;
    for (const char *job = jobs; *job != '\0'; job = next_job(job)) {
        n += strncmp(job, prefix, strcspn(prefix, "*")) == 0;
    }
    return n;
}

static size_t count_jobs(const struct contract_agent *agent, const char *prefix)
{
    return count_lines(agent->report.jobs, prefix);
}

bool model_agent_is(const struct contract_agent *agent, const char *state)
{
    return model_text_equal(agent->state, state);
}

/* Returns the agent, or NULL. If `name` is NULL, returns the host's first agent. */
static struct contract_agent *find_agent(struct contract_model *model, const char *host, const char *name)
{
    for (size_t i = 0; i < model->n_agents; i++) {
        struct contract_agent *agent = &model->agents[i];
        if (model_text_equal(agent->host, host) && (name == nullptr || model_text_equal(agent->name, name))) {
            return agent;
        }
    }
    return nullptr;
}

size_t model_count_agents(const struct contract_model *model, struct agent_filter filter)
{
    size_t n = 0;
    for (size_t i = 0; i < model->n_agents; i++) {
        const struct contract_agent *agent = &model->agents[i];
        n += (filter.job == nullptr || contract_agent_lists(agent, filter.job)) &&
             (filter.host == nullptr || model_text_equal(agent->host, filter.host)) &&
             (filter.state == nullptr || model_agent_is(agent, filter.state)) &&
             (filter.except == nullptr || !model_text_equal(agent->name, filter.except));
    }
    return n;
}

struct contract_freeze *model_drain(const struct contract_model *model, const char *host)
{
    for (size_t i = 0; i < model->n_drains; i++) {
        if (model_text_equal(model->drains[i].scope, host)) {
            return (struct contract_freeze *)&model->drains[i];
        }
    }
    return nullptr;
}

/* ---- job lists ---- */

static bool has_list(const struct contract_agent_report *report, const char *jobs, const char *definitions)
{
    return model_text_equal(report->jobs, jobs) && model_text_equal(report->definitions, definitions);
}

static struct contract_job_list *find_list(struct contract_model *model, const struct contract_agent_report *report)
{
    for (size_t i = 0; i < model->n_lists; i++) {
        if (has_list(report, model->lists[i].jobs, model->lists[i].definitions)) {
            return &model->lists[i];
        }
    }
    return nullptr;
}

static bool is_available(const struct contract_model *model, const struct contract_agent *agent)
{
    return model_agent_is(agent, "up") && model_drain(model, agent->host) == nullptr;
}

/* Call after every change of an agent or a drain. Stores exactly the job lists that are in use, and records when a
 * list lost its last available agent. */
static void settle_lists(struct contract_model *model)
{
    for (size_t i = 0; i < model->n_agents; i++) {
        if (find_list(model, &model->agents[i].report) == nullptr) {
            model->lists[model->n_lists] = (struct contract_job_list){.lost_wall_ms = 0};
            model_text(model->lists[model->n_lists].definitions, model->agents[i].report.definitions);
            model_text(model->lists[model->n_lists++].jobs, model->agents[i].report.jobs);
        }
    }
    for (size_t i = model->n_lists; i > 0; i--) {
        struct contract_job_list *list = &model->lists[i - 1];
        bool is_used = false;
        bool has_available = false;
        for (size_t j = 0; j < model->n_agents; j++) {
            const struct contract_agent *agent = &model->agents[j];
            if (has_list(&agent->report, list->jobs, list->definitions)) {
                is_used = true;
                has_available |= is_available(model, agent);
            }
        }
        list->lost_wall_ms = has_available ? 0 : list->lost_wall_ms != 0 ? list->lost_wall_ms : model->wall_ms;
        if (!is_used) {
            *list = model->lists[--model->n_lists];
        }
    }
}

void model_recall_agents(struct contract_model *model, const char *schedule)
{
    for (size_t i = 0; i < model->n_lists; i++) {
        if (has_job(model->lists[i].jobs, schedule)) {
            model->lists[i].orphan_index = model->index;
        }
    }
}

/* ---- agents ---- */

/* Emits an event about a host. The event's job is the first that `agent` lists; `agent` may be NULL. */
static struct contract_event *tell_of_host(struct contract_model *model, enum contract_event_kind kind,
                                           const char *host, const struct contract_agent *agent)
{
    struct contract_event *event = model_tell(model, kind, host);
    if (agent != nullptr) {
        memcpy(event->job, agent->report.jobs, strcspn(agent->report.jobs, "\n"));
    }
    return event;
}

static struct contract_event *tell_of_agent(struct contract_model *model, const struct contract_agent *agent)
{
    struct contract_event *event = tell_of_host(model, CONTRACT_EVENT_HOST, agent->host, agent);
    model_text(event->agent, agent->name);
    event->state = agent->state;
    return event;
}

static struct contract_agent *add_agent(struct contract_model *model, const char *host, const char *name)
{
    REQUIRE(model->n_agents < CONTRACT_AGENTS);
    size_t at = model->n_agents++;
    for (; at > 0; at--) {
        int order = strcmp(model->agents[at - 1].host, host);
        if ((order != 0 ? order : strcmp(model->agents[at - 1].name, name)) < 0) {
            break;
        }
        model->agents[at] = model->agents[at - 1];
    }
    model->agents[at] = (struct contract_agent){.state = "new", .up_index = model->index};
    model_text(model->agents[at].host, host);
    model_text(model->agents[at].name, name);
    return &model->agents[at];
}

static bool is_same_report(const struct contract_agent_report *a, const struct contract_agent_report *b)
{
    return model_text_equal(a->version, b->version) && a->forget_after_ms == b->forget_after_ms &&
           has_list(a, b->jobs, b->definitions) && model_text_equal(a->rejection, b->rejection) &&
           a->instance == b->instance && model_text_equal(a->cannot_start, b->cannot_start);
}

/* Returns the size of a report as the server counts it. The job list is free if another agent has the same one. */
static size_t bytes_of_report(const struct contract_model *model, const struct contract_agent *agent,
                              const struct contract_agent_report *report)
{
    size_t list_bytes = 128 + strlen(report->jobs) + strlen(report->definitions);
    for (const char *job = report->jobs; *job != '\0'; job = next_job(job)) {
        list_bytes += 40;
    }
    for (const struct contract_agent *other = model->agents; other < model->agents + model->n_agents; other++) {
        list_bytes = other != agent && has_list(&other->report, report->jobs, report->definitions) ? 0 : list_bytes;
    }
    return list_bytes + strlen(report->version) + strlen(report->cannot_start) + strlen(report->rejection);
}

static bool is_counted(const struct contract_agent *agent, const struct contract_presence *presence)
{
    return presence->report.jobs[0] == '\0' ? count_jobs(agent, "") == 0 : count_jobs(agent, presence->prefix) > 0;
}

static bool is_at_quota(const struct contract_model *model, const char *host, const struct contract_presence *presence)
{
    uint64_t n = 0;
    uint64_t n_of_host = 0;
    for (size_t i = 0; i < model->n_agents; i++) {
        n += is_counted(&model->agents[i], presence);
        n_of_host += is_counted(&model->agents[i], presence) && model_text_equal(model->agents[i].host, host);
    }
    return (presence->max_agents != 0 && n >= presence->max_agents) ||
           (presence->max_host_agents != 0 && n_of_host >= presence->max_host_agents);
}

static bool has_other_user(const struct contract_model *model, const struct contract_agent *agent,
                           const struct contract_agent_report *report)
{
    for (const struct contract_agent *other = model->agents; other < model->agents + model->n_agents; other++) {
        if (other != agent && has_list(&other->report, report->jobs, report->definitions)) {
            return true;
        }
    }
    return false;
}

/* Whether the heartbeat's job list would exceed max_listed_jobs. A list that doesn't raise the total is always
 * accepted. `agent` may be NULL. */
static bool lists_too_many(const struct contract_model *model, const struct contract_agent *agent,
                           const struct contract_presence *presence)
{
    size_t before = 0;
    for (size_t i = 0; i < model->n_lists; i++) {
        before += count_lines(model->lists[i].jobs, presence->prefix);
    }
    size_t added = has_other_user(model, agent, &presence->report) ? 0 : count_lines(presence->report.jobs, "");
    size_t freed = agent == nullptr || has_other_user(model, agent, &agent->report) ? 0 : count_jobs(agent, "");
    return presence->max_listed_jobs != 0 && added > freed && before + added - freed > presence->max_listed_jobs;
}

/* Returns the code with which the heartbeat is refused, or NULL. */
static const char *refuse_heartbeat(struct contract_model *model, const char *host, const struct contract_agent *agent,
                                    const struct contract_presence *presence)
{
    if (agent != nullptr && count_jobs(agent, presence->prefix) < count_jobs(agent, "")) {
        return "forbidden";
    }
    if (presence->is_short) {
        bool is_known = agent != nullptr && is_same_report(&agent->report, &presence->report) &&
                        (presence->is_stopping || !model_agent_is(agent, "stopped"));
        return is_known ? nullptr : "unknown_revision";
    }
    if (lists_too_many(model, agent, presence)) {
        return "capacity";
    }
    if (agent == nullptr) {
        return model->no_growth || is_at_quota(model, host, presence) ? "capacity" : nullptr;
    }
    if (!is_counted(agent, presence) && is_at_quota(model, host, presence)) {
        return "capacity";
    }
    bool grows = bytes_of_report(model, agent, &presence->report) > bytes_of_report(model, agent, &agent->report);
    return model->no_growth && grows ? "capacity" : nullptr;
}

static void move_agent(struct contract_model *model, struct contract_agent *agent, const char *state)
{
    agent->state = state;
    agent->since_wall_ms = model->wall_ms;
    agent->up_index = model_agent_is(agent, "up") ? model->index : agent->up_index;
    if (model_agent_is(agent, "down") && !model_is_rebooting(model, agent->host)) {
        agent->last_down_wall_ms = model->wall_ms;
    }
    (void)tell_of_agent(model, agent);
}

/* Stores the agent's report. A heartbeat from an older process that a newer one has displaced shows that both are
 * running, so the agent is marked as cloned. */
static void adopt_report(const struct contract_model *model, struct contract_agent *agent,
                         const struct contract_presence *presence)
{
    const struct contract_agent_report *report = &presence->report;
    if (presence->is_displaced && !presence->is_stopping && model_agent_is(agent, "up") && report->instance != 0 &&
        report->instance < agent->report.instance) {
        bool goes_on = agent->clone_seen_wall_ms != 0 && model->wall_ms < agent->clone_seen_wall_ms + 45000;
        agent->cloned_wall_ms = goes_on ? agent->cloned_wall_ms : model->wall_ms;
        agent->clone_seen_wall_ms = model->wall_ms;
    }
    if (report->rejection[0] == '\0') {
        agent->rejected_wall_ms = 0;
    } else if (agent->report.rejection[0] == '\0') {
        agent->rejected_wall_ms = model->wall_ms;
    }
    agent->report = *report;
}

void model_heartbeat(struct contract_model *model, const struct contract_command *command,
                     struct contract_answer *answer)
{
    struct contract_presence meant = command->presence;
    const struct contract_presence *presence = &meant;
    struct contract_agent *agent = find_agent(model, command->name, presence->agent);
    if (agent != nullptr && meant.keeps_report) {
        meant.report = agent->report;
        model_text(meant.report.rejection, command->presence.report.rejection);
        meant.is_stopping = meant.is_stopping && !model_agent_is(agent, "up");
    }
    const char *refusal = refuse_heartbeat(model, command->name, agent, presence);
    if (refusal != nullptr) {
        answer->code = refusal;
        if (agent == nullptr || !model_text_equal(refusal, "capacity")) {
            return;
        }
    }
    bool is_failed_start = agent != nullptr && meant.keeps_report && meant.is_stopping;
    agent = agent != nullptr ? agent : add_agent(model, command->name, presence->agent);
    const char *state = presence->is_stopping ? "stopped" : "up";
    bool is_news = refusal == nullptr && !is_same_report(&agent->report, &presence->report);
    bool moves = !is_failed_start && !model_agent_is(agent, state);
    if (is_news) {
        adopt_report(model, agent, presence);
    }
    if (moves) {
        move_agent(model, agent, state);
    }
    if (is_news || moves) {
        agent->seen_wall_ms = is_failed_start ? agent->seen_wall_ms : model->wall_ms;
        settle_lists(model);
    }
    if (refusal == nullptr) {
        uint64_t orphan_index = find_list(model, &agent->report)->orphan_index;
        answer->repeated = !is_news && !moves;
        answer->fleet = (struct contract_fleet_notes){.has_report = true,
                                                      .report = agent->report,
                                                      .declare_epoch = orphan_index > agent->up_index ? orphan_index
                                                                                                      : agent->up_index,
                                                      .is_drained = model_drain(model, agent->host) != nullptr};
    }
}

/* Forgets the host's members that none of its agents lists, and returns their number. If `jobs` is not NULL, only
 * members in that list are considered. */
static size_t forget_members(struct contract_model *model, const char *host, const char *jobs, bool has_vanished)
{
    const char *ids[CONTRACT_SCHEDULES];
    size_t n_ids = contract_model_schedules(model, ids);
    size_t n = 0;
    for (size_t i = 0; i < n_ids; i++) {
        struct contract_schedule *schedule = model_schedule(model, ids[i]);
        if (schedule->rolling.is_member && !schedule->rolling.is_placeholder &&
            model_text_equal(model_host_of(schedule), host) && (jobs == nullptr || has_job(jobs, ids[i])) &&
            model_count_agents(model, (struct agent_filter){.job = ids[i], .host = host}) == 0) {
            schedule->rolling.has_vanished = has_vanished;
            model_forget_member(model, schedule);
            n++;
        }
    }
    return n;
}

/* An admin removes a host without agents. Returns the number of its members, including those that had vanished. */
static size_t retire_members(struct contract_model *model, const char *host)
{
    size_t n = forget_members(model, host, nullptr, false);
    const char *ids[CONTRACT_SCHEDULES];
    size_t n_ids = contract_model_schedules(model, ids);
    for (size_t i = 0; i < n_ids; i++) {
        struct contract_schedule *schedule = model_schedule(model, ids[i]);
        if (schedule->rolling.has_vanished && model_text_equal(model_host_of(schedule), host)) {
            schedule->rolling.has_vanished = false;
            n++;
        }
    }
    return n;
}

static void forget_agent(struct contract_model *model, struct contract_agent *agent, bool has_vanished)
{
    const struct contract_agent gone = *agent;
    int64_t lost_wall_ms = find_list(model, &gone.report)->lost_wall_ms;
    size_t behind = (size_t)(&model->agents[--model->n_agents] - agent);
    memmove(agent, agent + 1, behind * sizeof *agent);
    settle_lists(model);
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        struct contract_schedule *schedule = &model->schedules[i];
        if (!schedule->has_timetable || !contract_agent_lists(&gone, schedule->id)) {
            continue;
        }
        if (find_list(model, &gone.report) == nullptr && lost_wall_ms > schedule->timetable.hostless_wall_ms) {
            schedule->timetable.hostless_wall_ms = lost_wall_ms;
        }
        if (model_count_agents(model, (struct agent_filter){.job = schedule->id, .host = gone.host}) == 0) {
            model_forget_declarer(model, schedule, gone.host);
        }
    }
    (void)forget_members(model, gone.host, gone.report.jobs, has_vanished);
    tell_of_agent(model, &gone)->is_gone = true;
    model->counts.agents_forgotten++;
}

void model_agent_timeout(struct contract_model *model, const struct contract_command *command,
                         struct contract_answer *answer)
{
    const struct contract_presence *presence = &command->presence;
    struct contract_agent *agent = find_agent(model, command->name, presence->agent);
    bool is_up = agent != nullptr && model_agent_is(agent, "up");
    if (is_up && !presence->forgets) {
        if (presence->last_seen_wall_ms != 0) {
            agent->seen_wall_ms = presence->last_seen_wall_ms;
        }
        move_agent(model, agent, "down");
        settle_lists(model);
        model->counts.agents_down++;
    } else if (agent != nullptr && !is_up && presence->forgets &&
               model->wall_ms - agent->since_wall_ms >= (int64_t)agent->report.forget_after_ms) {
        forget_agent(model, agent, agent->report.forget_after_ms >= CONTRACT_DAY_MS);
    } else {
        answer->repeated = true;
    }
}

/* ---- drains ---- */

static void end_drain(struct contract_model *model, struct contract_freeze *drain)
{
    tell_of_host(model, CONTRACT_EVENT_DRAIN, drain->scope, find_agent(model, drain->scope, nullptr))->is_gone = true;
    *drain = model->drains[--model->n_drains];
    settle_lists(model);
}

struct contract_freeze *model_next_drain_to_end(const struct contract_model *model)
{
    const struct contract_freeze *next = nullptr;
    for (size_t i = 0; i < model->n_drains; i++) {
        const struct contract_freeze *drain = &model->drains[i];
        if (next == nullptr || drain->deadline_ms < next->deadline_ms ||
            (drain->deadline_ms == next->deadline_ms && strcmp(drain->scope, next->scope) < 0)) {
            next = drain;
        }
    }
    return (struct contract_freeze *)next;
}

void model_end_drains(struct contract_model *model)
{
    struct contract_freeze *drain;
    while ((drain = model_next_over(model, model->drains, model->n_drains)) != nullptr) {
        end_drain(model, drain);
        model->counts.drains_over++;
    }
}

void model_put_drain(struct contract_model *model, const struct contract_command *command,
                     struct contract_answer *answer)
{
    if (command->ttl_ms > LONGEST_MS) {
        answer->code = "invalid_field";
        answer->field = "ttl_ms";
        return;
    }
    struct contract_freeze *drain = model_drain(model, command->name);
    if (model->no_growth && (drain == nullptr || strlen(drain->actor) + strlen(drain->reason) <
                                                     strlen(command->actor) + strlen(command->reason))) {
        answer->code = "capacity";
        return;
    }
    REQUIRE(drain != nullptr || model->n_drains < CONTRACT_DRAINS);
    drain = drain != nullptr ? drain : &model->drains[model->n_drains++];
    *drain =
        (struct contract_freeze){.is_drain = true,
                                 .ttl_ms = command->ttl_ms,
                                 .deadline_ms = command->ttl_ms == 0 ? UINT64_MAX : model->now_ms + command->ttl_ms,
                                 .created_wall_ms = model->wall_ms};
    model_set_wall_end(model, drain);
    model_text(drain->scope, command->name);
    model_text(drain->actor, command->actor);
    model_text(drain->reason, command->reason);
    answer->has_freeze = true;
    answer->freeze = *drain;
    settle_lists(model);
    (void)tell_of_host(model, CONTRACT_EVENT_DRAIN, command->name, find_agent(model, command->name, nullptr));
}

void model_delete_drain(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer)
{
    answer->has_freeze = contract_model_drain(model, command->name, &answer->freeze);
    if (answer->has_freeze) {
        end_drain(model, model_drain(model, command->name));
    } else {
        answer->code = "not_found";
    }
}

void model_forget_host(struct contract_model *model, const struct contract_command *command,
                       struct contract_answer *answer)
{
    struct contract_freeze *drain = model_drain(model, command->name);
    if (drain == nullptr && find_agent(model, command->name, nullptr) == nullptr) {
        answer->code = retire_members(model, command->name) == 0 ? "not_found" : "done";
        return;
    }
    for (size_t i = 0; i < model->n_agents;) {
        struct contract_agent *agent = &model->agents[i];
        if (model_text_equal(agent->host, command->name) && !model_agent_is(agent, "up")) {
            answer->fleet.has_more = answer->fleet.n_forgotten == 1;
            if (answer->fleet.has_more) {
                return;
            }
            forget_agent(model, agent, false);
            answer->fleet.n_forgotten++;
        } else {
            i++;
        }
    }
    if (find_agent(model, command->name, nullptr) != nullptr) {
        answer->code = answer->fleet.n_forgotten == 0 ? "host_is_up" : "done";
        return;
    }
    (void)retire_members(model, command->name);
    if (drain != nullptr) {
        end_drain(model, drain);
    }
}

/* ---- notifiers ---- */

bool model_is_notifier(const struct contract_schedule *schedule)
{
    if (schedule == nullptr || !schedule->is_notifier || schedule->has_timetable) {
        return false;
    }
    return schedule->rolling.constraints.job[0] == '\0' &&
           (!schedule->has_policy || (schedule->notifier_state[0] != '\0' && schedule->policy.expected_every_ms == 0));
}

static bool has_notifier_state(const struct contract_schedule *schedule)
{
    return model_is_notifier(schedule) ||
           (schedule != nullptr && !schedule->has_timetable && schedule->notifier_state[0] != '\0');
}

bool model_limits_ttl(const struct contract_schedule *schedule)
{
    return schedule != nullptr && (model_is_notifier(schedule) || schedule->notifier_state[0] != '\0');
}

static bool is_name_of_job(const struct contract_model *model, const struct contract_schedule *schedule, const char *id)
{
    if (model_schedules_of(model, id).n > (schedule != nullptr ? 1u : 0u)) {
        return true;
    }
    return schedule != nullptr && (schedule->has_timetable || schedule->n_runs > 0 || schedule->n_firings > 0 ||
                                   schedule->has_policy || schedule->rolling.constraints.job[0] != '\0');
}

uint64_t model_notifier_ttl_ms(uint64_t asked_ms, uint64_t minimum_ms)
{
    if (asked_ms <= 9000 || asked_ms <= minimum_ms) {
        return asked_ms;
    }
    return minimum_ms > 9000 ? minimum_ms : 9000;
}

static void store_state(const struct contract_model *model, struct contract_schedule *schedule,
                        const struct contract_command *command, struct contract_answer *answer)
{
    const struct contract_run *run = model_run(schedule, command->token);
    if (run == nullptr || !run->has_slot || !has_notifier_state(schedule)) {
        answer->code = "lock_lost";
    } else if (command->body.holder[0] != '\0' && !model_text_equal(command->body.holder, run->body.holder)) {
        answer->code = "forbidden";
    } else if (model->no_growth && strlen(command->body.metadata) > strlen(schedule->notifier_state)) {
        answer->code = "capacity";
    } else {
        model_text(schedule->notifier_state, command->body.metadata);
    }
}

void model_put_notifier(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    if (command->token != 0) {
        store_state(model, schedule, command, answer);
    } else if (has_notifier_state(schedule)) {
        answer->repeated = true;
    } else if (is_name_of_job(model, schedule, command->name)) {
        answer->code = "name_in_use";
    } else if (model->no_growth && schedule == nullptr) {
        answer->code = "capacity";
    } else {
        schedule = model_schedule_make(model, command->name);
        schedule->is_notifier = true;
        schedule->unused_since_ms = model->now_ms;
    }
}

/* ---- reading ---- */

size_t contract_model_agents(const struct contract_model *model, const struct contract_agent **agents)
{
    *agents = model->agents;
    return model->n_agents;
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Returns the latest time at which a declaring host's agents stopped listing the job, taken from their last change.
 * Returns 1 if that time is unknown, and 0 if no declarer is an agent. */
static int64_t when_declarers_left(const struct contract_model *model, const struct contract_schedule *schedule)
{
    int64_t wall_ms = 0;
    for (size_t i = 0; i < schedule->timetable.n_declarers; i++) {
        const struct contract_declarer *declarer = &schedule->timetable.declarers[i];
        const struct agent_filter filter = {.job = schedule->id, .host = declarer->name};
        bool has_left = declarer->is_agent && model_count_agents(model, filter) == 0;
        wall_ms = later(wall_ms, declarer->is_agent);
        for (const struct contract_agent *agent = model->agents; agent < model->agents + model->n_agents; agent++) {
            if (has_left && model_text_equal(agent->host, declarer->name)) {
                wall_ms = later(wall_ms, agent->seen_wall_ms);
            }
        }
    }
    return wall_ms;
}

bool contract_model_hostless(const struct contract_model *model, const char *id, int64_t *since_wall_ms)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, id);
    if (schedule == nullptr || !schedule->has_timetable || !model_has_only_agents(model, schedule)) {
        return false;
    }
    *since_wall_ms = later(schedule->timetable.hostless_wall_ms, when_declarers_left(model, schedule));
    for (const struct contract_agent *agent = model->agents; agent < model->agents + model->n_agents; agent++) {
        if (!contract_agent_lists(agent, id)) {
            continue;
        }
        if (is_available(model, agent)) {
            *since_wall_ms = 0;
            return true;
        }
        *since_wall_ms = later(*since_wall_ms, find_list((struct contract_model *)model, &agent->report)->lost_wall_ms);
    }
    REQUIRE(*since_wall_ms != 0);
    return true;
}

bool contract_model_drain(const struct contract_model *model, const char *host, struct contract_freeze *drain)
{
    const struct contract_freeze *found = model_drain(model, host);
    if (found != nullptr) {
        *drain = *found;
    }
    return found != nullptr;
}

const char *contract_model_notifier(const struct contract_model *model, const char *id)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, id);
    return has_notifier_state(schedule) ? schedule->notifier_state : nullptr;
}
