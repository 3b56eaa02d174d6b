/* service_rig: a test fixture that runs a service on the doubles of fake_world.h, with helpers to send it requests. */
#ifndef BATON_TESTS_NODE_SERVICE_RIG_H
#define BATON_TESTS_NODE_SERVICE_RIG_H

#include "fake_world.h"
#include "service/service.h"

#define ACQUIRE_BODY "{\"holder\": \"h\", \"ttl_ms\": 60000}"

struct rig {
    struct fake_loop world;
    struct replica replica;
    struct storage storage;
    struct http_server http;
    struct log_writer log_writer;
    struct service *service;
};

void rig_open(struct rig *rig, size_t requests); /* with a replica that follows n2, and an empty table */
void rig_close(struct rig *rig);                 /* no request may be pending */

/* Opens `exchange` and hands it to the service. `path` may have a query of up to four parameters. */
void rig_ask(struct rig *rig, struct exchange *exchange, const char *method, const char *path, const char *body);
void rig_cut_query(struct exchange *exchange, const char *path); /* sets the exchange's path and query */
/* Like rig_ask with {method, path, body}, and then completes the operation with `outcome`. */
void rig_ask_applied(struct rig *rig, struct exchange *exchange, const char *const request[3],
                     const struct outcome *outcome);
/* Sends a GET that completes at once. The caller closes the exchange. */
void rig_read(struct rig *rig, struct exchange *exchange, const char *path);
/* Puts a command into the replica's table at state time `now_ms`, and expects it to be done. */
void rig_apply(struct rig *rig, uint64_t now_ms, const struct command *command);

void rig_use_newest_rules(struct rig *rig); /* raises the table to the newest feature version */

struct outcome outcome_granted(void); /* schedule a, holder h, token 77, for a minute */

#endif
