/* agents: renders the response to the heartbeat of an agent, and logs the state changes of agents. */
#include "service/agents.h"

#include "api/hosts.h"
#include "core/hosts.h"
#include "service/service_private.h"

enum { MINUTE_MS = 60000 };

/* ---- heartbeats ---- */

/* Returns the job list of the agent that sent the heartbeat. Returns NULL if this node has not applied the agent's
 * first heartbeat yet. */
static const struct job_list *find_jobs(const struct lock_table *table, const struct heartbeat_command *heartbeat)
{
    struct host_view host;
    size_t n_agents = lock_table_host(table, heartbeat->host, &host) ? host.n_agents : 0;
    for (size_t i = 0; i < n_agents; i++) {
        if (slice_equal(host.agents[i].image->name, heartbeat->agent)) {
            return host.agents[i].jobs;
        }
    }
    return nullptr;
}

void request_render_heartbeat(const struct request *request, const struct fleet_notes *notes, struct api_answer *answer)
{
    struct lock_table *table = replica_table(request->service->replica);
    const struct job_list *jobs = table == nullptr ? nullptr : find_jobs(table, &request->parsed.command.heartbeat);
    struct timetable_view *timetables = request->service->timetables;
    struct api_triggers triggers = {.timetables = timetables};
    struct timetable_view view;
    struct slice after = {0};
    for (size_t n_seen = 0; jobs != nullptr && lock_table_next_triggered_job(table, jobs, after, &view); n_seen++) {
        if (n_seen == LIMIT_LIST_TIMETABLES) {
            triggers.has_more = true;
            break;
        }
        after = view.plan.schedule_id;
        if (permit_covers(token_permit(request->token), after)) {
            timetables[triggers.n++] = view;
        }
    }
    const struct replica_wall_time now = replica_wall_time(request->service->replica);
    api_render_heartbeat(&request->parsed, notes, &triggers, now.is_agreed ? now.ms : 0, answer);
}

/* ---- logging state changes ---- */

static const char *kind_name(unsigned kind)
{
    return kind == AGENT_LOG_FORGOTTEN ? "forgotten" : agent_state_name((enum agent_state)kind);
}

void agent_log_flush(struct agent_log *state, const struct log *log, uint64_t now_ms)
{
    if (!state->has_begun || now_ms - state->began_ms < MINUTE_MS) {
        return;
    }
    for (unsigned kind = 0; kind < AGENT_LOG_KINDS; kind++) {
        if (state->counts[kind] > LIMIT_AGENT_LOG_LINES) {
            log_warning(log, "more lines about agents were suppressed: GET /hosts shows their states",
                        LOG_TEXT("state", kind_name(kind)),
                        LOG_U64("count", state->counts[kind] - LIMIT_AGENT_LOG_LINES));
        }
    }
    *state = (struct agent_log){0};
}

void agent_log_event(struct agent_log *state, const struct log *log, const struct event *event, uint64_t now_ms)
{
    static const char *const messages[AGENT_LOG_KINDS] = {[AGENT_UP] = "agent is up",
                                                          [AGENT_STOPPED] = "agent stopped",
                                                          [AGENT_DOWN] = "agent is down",
                                                          [AGENT_LOG_FORGOTTEN] = "agent forgotten"};
    agent_log_flush(state, log, now_ms);
    if (!state->has_begun) {
        *state = (struct agent_log){.has_begun = true, .began_ms = now_ms};
    }
    const struct host_event *host = &event->host;
    unsigned kind = event->is_gone ? (unsigned)AGENT_LOG_FORGOTTEN : (unsigned)host->state;
    if (++state->counts[kind] > LIMIT_AGENT_LOG_LINES) {
        return;
    }
    if (kind == AGENT_DOWN) {
        log_warning(log, messages[kind], LOG_SLICE("host", host->host), LOG_SLICE("agent", host->agent));
    } else {
        log_info(log, messages[kind], LOG_SLICE("host", host->host), LOG_SLICE("agent", host->agent));
    }
}
