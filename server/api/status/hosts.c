/* hosts: renders hosts, with their agents, and notifiers as JSON. */
#include "api/hosts.h"

#include "api/render.h"
#include "core/model/legacy_text.h"

/* The values for the JSON fields that both a host and an agent have, such as `state` and `last_seen_at`. */
struct presence {
    const struct agent_image *image; /* NULL: there is no agent */
    int64_t seen_wall_ms;
    int64_t last_down_wall_ms;
};

static void put_presence(struct json_writer *json, const struct presence *presence)
{
    const struct agent_image *image = presence->image;
    bool is_known = image != nullptr;
    json_put_word(json, "state", is_known ? agent_state_name(image->state) : api_host_state_names[API_HOST_UNKNOWN]);
    json_put_instant_or_null(json, "since", is_known, is_known ? image->since_wall_ms : 0);
    json_put_instant_or_null(json, "last_seen_at", is_known, presence->seen_wall_ms);
    json_put_instant_or_null(json, "last_down_at", presence->last_down_wall_ms != 0, presence->last_down_wall_ms);
    json_put_text_or_null(json, "version", is_known && image->version.len > 0 ? image->version : slice_of(nullptr));
}

static struct presence host_presence(const struct api_host *host)
{
    struct presence presence = {.image = host->decisive};
    for (size_t i = 0; i < host->n_agents; i++) {
        const struct api_agent *agent = &host->agents[i];
        if (agent->seen_wall_ms > presence.seen_wall_ms) {
            presence.seen_wall_ms = agent->seen_wall_ms;
        }
        if (agent->image->last_down_wall_ms > presence.last_down_wall_ms) {
            presence.last_down_wall_ms = agent->image->last_down_wall_ms;
        }
    }
    return presence;
}

static void put_agents(struct json_writer *json, const struct api_host *host)
{
    json_begin(json, "agents", '[');
    for (size_t i = 0; i < host->n_agents; i++) {
        const struct api_agent *agent = &host->agents[i];
        json_begin(json, nullptr, '{');
        json_put_text(json, "name", agent->image->name);
        put_presence(json, &(struct presence){.image = agent->image,
                                              .seen_wall_ms = agent->seen_wall_ms,
                                              .last_down_wall_ms = agent->image->last_down_wall_ms});
        json_put_number(json, "job_count", agent->n_jobs);
        if (slice_is_present(agent->rejection)) {
            bool is_over_limit = agent_rejection(agent->image).kind == REJECTION_OVER_LIMIT;
            json_put_text(json, is_over_limit ? "over_limit" : "rejected", agent->rejection);
        }
        json_end(json, '}');
    }
    json_end(json, ']');
}

static void put_jobs(struct json_writer *json, const struct api_host *host)
{
    json_put_number(json, "job_count", host->job_count);
    json_begin(json, "jobs", '[');
    for (size_t i = 0; i < host->n_jobs; i++) {
        json_put_text(json, nullptr, host->jobs[i]);
    }
    json_end(json, ']');
    json_begin(json, "running", '[');
    for (size_t i = 0; i < host->n_running; i++) {
        json_begin(json, nullptr, '{');
        json_put_text(json, "schedule_id", host->running[i].schedule_id);
        json_put_number(json, "token", host->running[i].token);
        json_put_instant(json, "acquired_at", host->running[i].acquired_wall_ms);
        render_phase(json, host->running[i].phase, host->running[i].phase_wall_ms);
        json_end(json, '}');
    }
    json_end(json, ']');
    json_begin(json, "cannot_start", '[');
    for (size_t i = 0; i < host->n_cannot_start; i++) {
        json_begin(json, nullptr, '{');
        json_put_text(json, "id", host->cannot_start[i].id);
        json_put_text(json, "message", host->cannot_start[i].message);
        json_end(json, '}');
    }
    json_end(json, ']');
}

static void put_host_fields(struct json_writer *json, const struct api_host *host)
{
    const struct presence presence = host_presence(host);
    json_put_text(json, "name", host->name);
    put_presence(json, &presence);
    render_phase(json, host->phase, host->phase_wall_ms);
    if (host->is_idle) {
        json_put_flag(json, "idle", true);
    }
    json_put_flag(json, "drained", host->drain != nullptr);
    render_drain(json, host->drain);
    put_jobs(json, host);
    put_agents(json, host);
}

void api_render_host(const struct api_host *host, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    put_host_fields(&json, host);
    answer_end(&json);
}

void api_render_host_item(const struct api_host *host, struct buffer *items)
{
    struct json_writer json = {.text = items, .follows = items->len > 0};
    json_begin(&json, nullptr, '{');
    put_host_fields(&json, host);
    json_end(&json, '}');
}

void api_render_hosts(const uint64_t counts[API_HOST_STATES], struct slice items, struct slice next,
                      struct api_answer *answer)
{
    static const enum api_host_state counted[] = {API_HOST_UP, API_HOST_STOPPED, API_HOST_DOWN, API_HOST_DRAINED};
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "counts", '{');
    for (size_t i = 0; i < _Countof(counted); i++) {
        json_put_number(&json, api_host_state_names[counted[i]], counts[counted[i]]);
    }
    json_end(&json, '}');
    json_begin(&json, "hosts", '[');
    json_put_raw(&json, nullptr, items);
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", next);
    answer_end(&json);
}

void api_render_notifier(struct slice schedule_id, struct slice state, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_put_text(&json, "schedule_id", schedule_id);
    json_put_text_or_null(&json, "state", state);
    answer_end(&json);
}
