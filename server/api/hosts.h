/* hosts: requests and responses about agents, hosts, drains and notifiers.
 *
 * An agent's heartbeats carry a report that lists the host's jobs. */
#ifndef BATON_API_HOSTS_H
#define BATON_API_HOSTS_H

#include "api/api.h"
#include "core/model/permit.h"

/* ---- heartbeat.c ---- */

/* `permit` describes what the client's API token allows. Removes the jobs that the token doesn't cover from a
 * heartbeat's report, and counts them in `request->n_ignored_jobs`. Returns false if the arena is full. */
bool api_heartbeat_narrow(struct api_request *request, const struct permit *permit, struct arena *arena) MUST_CHECK;

/* Returns the schedule id at the start of a line of an agent's report: the text up to the first space, or the whole
 * line. */
struct slice api_line_id(struct slice line);

struct api_triggers {
    const struct timetable_view *timetables; /* the timetables that have an open or running trigger */
    size_t n;
    bool has_more;
};
/* `agreed_wall_ms` is the wall-clock time that a majority of voters agrees on, or 0 if there is none. */
void api_render_heartbeat(const struct api_request *request, const struct fleet_notes *notes,
                          const struct api_triggers *triggers, int64_t agreed_wall_ms, struct api_answer *answer);

/* ---- status/hosts.c ---- */

/* The values of the filter `state` in GET /hosts. A host is in exactly one of the first four states, and can also be in
 * either or both of the last two. */
enum api_host_state {
    API_HOST_UP = AGENT_UP,
    API_HOST_STOPPED = AGENT_STOPPED,
    API_HOST_DOWN = AGENT_DOWN,
    API_HOST_UNKNOWN, /* the host has no agent, and is listed only because it is drained */
    API_HOST_DRAINED,
    API_HOST_AGENT_DOWN,
    API_HOST_STATES,
};
extern const char *const api_host_state_names[API_HOST_STATES];

struct api_agent {
    const struct agent_image *image;
    int64_t seen_wall_ms;
    size_t n_jobs;
    struct slice rejection; /* why the agent rejected its configuration, as far as the client may see it */
};

struct api_cannot_start {
    struct slice id;
    struct slice message;
};

/* A host, reduced to the agents and jobs that one client may see. */
struct api_host {
    struct slice name;
    const struct agent_image *decisive; /* the agent that determines the host's state; NULL if there is no agent */
    const struct freeze_view *drain;    /* NULL if the host is not drained */
    enum grant_phase phase;             /* the phase of the host's reboot */
    int64_t phase_wall_ms;
    bool is_idle;
    struct api_agent agents[LIMIT_HOST_AGENTS];
    size_t n_agents;
    size_t job_count;
    const struct slice *jobs; /* the first `n_jobs` of the host's `job_count` jobs */
    size_t n_jobs;
    const struct grant_view *running;
    size_t n_running;
    const struct api_cannot_start *cannot_start;
    size_t n_cannot_start;
};

void api_render_host(const struct api_host *host, struct api_answer *answer);
/* Appends one host to `items`, which api_render_hosts later uses as the content of the `hosts` array. */
void api_render_host_item(const struct api_host *host, struct buffer *items);
/* Renders a page of GET /hosts. `next` is the cursor for the next page, and is absent on the last page. */
void api_render_hosts(const uint64_t counts[API_HOST_STATES], struct slice items, struct slice next,
                      struct api_answer *answer);
void api_render_notifier(struct slice schedule_id, struct slice state, struct api_answer *answer);

#endif
