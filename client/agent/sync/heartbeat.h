/* heartbeat: reports to the service that this agent is alive, and which jobs it has.
 *
 * Heartbeats have a thread and a connection of their own, and that thread waits only for the service. So neither a long
 * list of timetables to declare nor a busy event loop makes the host look down. The thread publishes what it learns
 * from the responses as a `struct heartbeat_news`, which the sync thread (sync.h) reads when it has time. */
#ifndef BATON_AGENT_SYNC_HEARTBEAT_H
#define BATON_AGENT_SYNC_HEARTBEAT_H

#include <jansson.h>

#include "baton.h"
#include "lib/call.h"

/* Whether the service accepts this agent's heartbeats. An outage changes the state only after about a minute. */
enum heartbeat_state { HEARTBEAT_UNKNOWN, HEARTBEAT_ACCEPTED, HEARTBEAT_FAILING };

struct heartbeat_news {
    bool is_pending; /* the first heartbeat with the newest configuration has not finished yet */
    enum heartbeat_state state;
    char text[512];     /* the error, while heartbeats are failing or over a limit */
    bool has_response;  /* the last heartbeat was accepted or refused, and met no outage */
    bool is_over_limit; /* the service accepts the heartbeats, but refuses their list of jobs */
    bool is_drained;
    /* If this host's clock is over a minute ahead of the cluster's, `booted_ms` is the time at which the host booted,
     * by the cluster's wall clock. It is 0 until a response has shown that, and again once the clock is less than 58 s
     * ahead. */
    int64_t booted_ms;
    bool has_namesake;      /* another agent keeps registering under the same host and name */
    unsigned declare_round; /* changes whenever the timetables have to be declared again */
    bool has_more_triggers; /* there are more triggers than fit into a response */
    json_t *triggers;       /* from the newest response, or NULL; the caller of heartbeat_read owns them */
    json_t *former_jobs;    /* the host's jobs (see heartbeat_open), or NULL; delivered once, to be decref'd */
    bool owns_former_jobs;  /* this is the host's only agent that is not up, so it may withdraw those jobs */
};

struct heartbeat;

/* Starts the heartbeat thread, which is idle until heartbeat_configure. With `recalls`, the thread reads the host's
 * jobs from the service into `former_jobs`, before the first heartbeat replaces this agent's list. On failure, returns
 * NULL and sets errno. */
struct heartbeat *heartbeat_open(bool recalls);

/* Tries to report the agent as stopped, if the service has accepted its heartbeats, and ends the thread. That takes at
 * most about 3 s. `heartbeat` may be NULL. */
void heartbeat_close(struct heartbeat *heartbeat);

/* Sets the client and the body for the heartbeats from here on. `body` is the full form of POST /heartbeats, with the
 * list of jobs. If it names another host or agent than the previous body, or `client` has no endpoint in common with
 * the previous one, the previous agent is reported as stopped. Takes ownership of `client` and `body`. */
void heartbeat_configure(struct heartbeat *heartbeat, struct baton *client, json_t *body);

/* Sets the members of the object `fields` in the heartbeat's body. If that changes the body, a heartbeat is sent at
 * once. Takes ownership of `fields`. */
void heartbeat_amend(struct heartbeat *heartbeat, json_t *fields);

/* Sends the body of `call` as one heartbeat, on the caller's thread. */
enum baton_status heartbeat_post(struct baton *client, struct baton_call call, json_t **response,
                                 struct baton_result *result);

/* Converts `early_ms`, by which this host's clock is ahead of the cluster's, to the heartbeat's `clock_error_ms`: the
 * absolute value, rounded to whole seconds. Returns 0 if the clocks agree within 2 s. The caller sets the field with
 * heartbeat_amend, and the heartbeat thread removes it once the clocks agree. */
int64_t heartbeat_clock_error_ms(int64_t early_ms);

int heartbeat_fd(const struct heartbeat *heartbeat); /* readable when there may be news */
struct heartbeat_news heartbeat_read(struct heartbeat *heartbeat);

#endif
