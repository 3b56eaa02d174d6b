/* heartbeat: tells the service that this agent is alive, and which jobs it has.
 *
 * It has a thread and a connection of its own, and waits for nothing but the service. So neither a long list of declarations nor a
 * busy loop makes the host look down. What it learns is kept as `struct heartbeat_news`, which the sync thread reads when it can. */
#ifndef BATON_AGENT_SYNC_HEARTBEAT_H
#define BATON_AGENT_SYNC_HEARTBEAT_H

#include <jansson.h>
#include <stdbool.h>

#include "baton.h"
#include "lib/call.h"

/* A short outage changes no state. */
enum heartbeat_state { HEARTBEAT_UNKNOWN, HEARTBEAT_ACCEPTED, HEARTBEAT_UNSUPPORTED, HEARTBEAT_FAILING };

/* What the service takes of a report about a rejected file. */
enum rejection_support {
    REJECTIONS_UNKNOWN,
    REJECTIONS_REFUSED,        /* up to feature version 5 */
    REJECTIONS_WITHOUT_PREFIX, /* 6 and 7 */
    REJECTIONS_WITH_PREFIX,
};

struct heartbeat_news {
    bool is_pending; /* the first heartbeat of the newest configuration has not ended yet */
    enum heartbeat_state state;
    char text[512];     /* why it is unsupported, failing or over a limit */
    bool has_response;  /* the service has accepted or refused the last heartbeat */
    bool is_over_limit; /* the service takes the heartbeats, but not their list of jobs */
    bool is_drained;
    int64_t booted_ms;  /* the cluster's time at this host's boot, if the host's clock is over a minute ahead; else 0 */
    bool lacks_details; /* the service has refused the fields of feature version 6 */
    enum rejection_support rejection_support;
    bool has_namesake;      /* another agent keeps registering under the same host and name */
    unsigned declare_round; /* changes whenever the timetables have to be declared again */
    bool has_more_triggers; /* than fit into a response */
    json_t *triggers;       /* of the newest response, or NULL; whoever reads the news owns them */
    json_t *former_jobs;    /* see heartbeat_open; given once, and owned likewise */
    bool owns_former_jobs;  /* none of them is that of another agent that is not up */
};

struct heartbeat;

/* With `recalls`, it reads the host's jobs before the first heartbeat replaces those of this agent. NULL: errno says
 * why. */
struct heartbeat *heartbeat_open(bool recalls);

/* Reports the agent as stopped, which takes at most about 3 s. NULL is allowed. */
void heartbeat_close(struct heartbeat *heartbeat);

/* `body` is the full form of POST /heartbeats. If it names another host or agent, the former one is reported as stopped. Takes
 * over both arguments. */
void heartbeat_configure(struct heartbeat *heartbeat, struct baton *client, json_t *body);

/* Replaces these fields of the body, and sends it at once if that is a change. Takes over `fields`. */
void heartbeat_amend(struct heartbeat *heartbeat, json_t *fields);

/* Sends the body of `call` as one heartbeat, on the caller's thread. Repeats it without `rejected_kind` if the service doesn't know that. */
enum baton_status heartbeat_post(struct baton *client, struct baton_call call, json_t **response,
                                 struct baton_result *result);

/* The value for `clock_error_ms`, in whole seconds; 0: the clocks agree. Once it is amended, the heartbeat removes it when they do. */
int64_t heartbeat_clock_error_ms(int64_t early_ms);

int heartbeat_fd(const struct heartbeat *heartbeat); /* readable when there may be news */
struct heartbeat_news heartbeat_read(struct heartbeat *heartbeat);

#endif
