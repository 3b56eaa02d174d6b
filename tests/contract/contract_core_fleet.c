/* Agents, drains and notifiers: converts their commands for the lock table, and renders their state as text. */
#include "contract_core_private.h"

#include <string.h>

#include "contract_show_fleet.h"
#include "core/hosts.h"
#include "core/ledger/declarers.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"

static struct agent_report make_report(const struct contract_agent_report *report)
{
    return (struct agent_report){.version = slice_of(report->version),
                                 .forget_after_ms = report->forget_after_ms,
                                 .jobs = slice_of(report->jobs),
                                 .cannot_start = slice_of(report->cannot_start),
                                 .definitions = core_slice(report->definitions),
                                 .rejection = core_slice(report->rejection),
                                 .instance = report->instance};
}

uint64_t contract_core_revision(const struct contract_agent_report *report)
{
    struct agent_report made = make_report(report);
    return agent_revision(&made, job_lines_hash(made.jobs, made.definitions));
}

static struct heartbeat_command make_heartbeat(const struct contract_command *from)
{
    const struct contract_presence *presence = &from->presence;
    struct heartbeat_command heartbeat = {.host = slice_of(from->name),
                                          .agent = slice_of(presence->agent),
                                          .is_stopping = presence->is_stopping,
                                          .is_displaced = presence->is_displaced,
                                          .keeps_report = presence->keeps_report,
                                          .prefixes = core_slice(presence->prefix),
                                          .max_agents = presence->max_agents,
                                          .max_host_agents = presence->max_host_agents,
                                          .max_listed_jobs = presence->max_listed_jobs};
    if (presence->is_short) {
        heartbeat.revision = contract_core_revision(&presence->report);
    } else {
        heartbeat.report = make_report(&presence->report);
    }
    return heartbeat;
}

struct command core_fleet_command(const struct contract_command *from)
{
    struct slice name = slice_of(from->name);
    switch (from->kind) {
    case CONTRACT_HEARTBEAT:
        return (struct command){.kind = COMMAND_HEARTBEAT, .heartbeat = make_heartbeat(from)};
    case CONTRACT_AGENT_TIMEOUT:
        return (struct command){.kind = COMMAND_AGENT_TIMEOUT,
                                .agent_timeout = {.host = name,
                                                  .agent = slice_of(from->presence.agent),
                                                  .forgets = from->presence.forgets,
                                                  .last_seen_wall_ms = from->presence.last_seen_wall_ms}};
    case CONTRACT_FORGET_HOST:
        return (struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {.host = name}};
    case CONTRACT_PUT_DRAIN:
        return (struct command){.kind = COMMAND_PUT_DRAIN,
                                .put_drain = {.host = name,
                                              .actor = slice_of(from->actor),
                                              .reason = slice_of(from->reason),
                                              .ttl_ms = from->ttl_ms}};
    case CONTRACT_DELETE_DRAIN:
        return (struct command){.kind = COMMAND_DELETE_DRAIN, .delete_drain = {.host = name}};
    default:
        CHECK(from->kind == CONTRACT_PUT_NOTIFIER);
        return (struct command){.kind = COMMAND_PUT_NOTIFIER,
                                .put_notifier = {.schedule_id = name,
                                                 .token = from->token,
                                                 .state = core_slice(from->body.metadata),
                                                 .bound_holder = core_slice(from->body.holder)}};
    }
}

struct contract_command core_agent_timeout(const struct agent_timeout_command *timeout)
{
    struct contract_command command = {
        .kind = CONTRACT_AGENT_TIMEOUT,
        .presence = {.forgets = timeout->forgets, .last_seen_wall_ms = timeout->last_seen_wall_ms}};
    core_take_text(command.name, timeout->host);
    core_take_text(command.presence.agent, timeout->agent);
    return command;
}

/* ---- reading ---- */

static void show_agent_view(const struct agent_view *view, struct contract_text *text)
{
    const struct agent_image *image = view->image;
    struct contract_agent agent = {.report = {.forget_after_ms = image->forget_after_ms, .instance = image->instance},
                                   .state = agent_state_name(image->state),
                                   .up_index = image->up_index,
                                   .since_wall_ms = image->since_wall_ms,
                                   .seen_wall_ms = image->seen_wall_ms,
                                   .last_down_wall_ms = image->last_down_wall_ms,
                                   .rejected_wall_ms = image->rejected_wall_ms,
                                   .cloned_wall_ms = image->cloned_wall_ms,
                                   .clone_seen_wall_ms = image->clone_seen_wall_ms};
    core_take_text(agent.host, image->host);
    core_take_text(agent.name, image->name);
    core_take_text(agent.report.version, image->version);
    core_take_text(agent.report.cannot_start, image->cannot_start);
    core_take_text(agent.report.rejection, image->rejection);
    core_take_text(agent.report.definitions, view->jobs->image.definitions);
    for (size_t i = 0, len = 0; i < job_list_size(view->jobs); i++) {
        struct slice id = job_list_at(view->jobs, i);
        CHECK(len + id.len + 1 < CONTRACT_TEXT && job_list_rank(view->jobs, id) == i);
        memcpy(agent.report.jobs + len, id.base, id.len);
        len += id.len;
        agent.report.jobs[len++] = '\n';
    }
    show_agent(text, &agent);
}

struct host_page {
    struct contract_text *text;
    size_t room;
    struct slice last;
};

static bool show_host_view(void *arg, const struct host_view *host)
{
    struct host_page *page = arg;
    show_host(page->text, core_piece(host->name));
    for (size_t i = 0; i < host->n_agents; i++) {
        show_agent_view(&host->agents[i], page->text);
    }
    if (host->is_drained) {
        core_show_freeze(&host->drain, page->text);
    }
    page->last = host->name;
    return --page->room > 0;
}

void core_look_at_fleet(struct lock_table *table, const struct contract_command *look, struct contract_text *text)
{
    struct agent_view agents[CONTRACT_AGENTS];
    struct host_page page = {.text = text};
    struct slice state;
    if (lock_table_notifier(table, slice_of(look->name), &state)) {
        show_notifier(text, core_piece(state));
    }
    const struct schedule_image *image = &table->draft.image;
    (void)table_open_draft(table, slice_of(look->name));
    if (image->has_timetable && timetable_depends_on_agents(table, image)) {
        text_instant(text, "hostless_since", timetable_hostless_wall_ms(table, image));
    }
    text_number(text, "agents_of_job", lock_table_job_agents(table, slice_of(look->name), CONTRACT_AGENTS, agents));
    text_add(text, "\n");
    while (page.room == 0) {
        page.room = look->slots;
        lock_table_visit_hosts(table, page.last, show_host_view, &page);
    }
}
