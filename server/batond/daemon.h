/* daemon: what daemon.c (the way out, and what may happen in between) and startup.c (the way in) share. */
#ifndef BATON_BATOND_DAEMON_H
#define BATON_BATOND_DAEMON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "auth/tokens.h"
#include "base/limits.h"
#include "base/loop.h"
#include "batond/node.h"
#include "http/http.h"
#include "peer/network.h"
#include "peer/network_tls.h"
#include "replica/replica.h"
#include "service/service.h"
#include "storage/storage.h"
#include "sys/log_writer.h"
#include "sys/loop_uv.h"

enum { ALLOWED_HOSTS = LIMIT_MEMBERS + 64 };

struct node {
    struct options *options;
    struct spec spec; /* the one that counts */
    bool spec_is_default;
    struct endpoints endpoints;
    struct tokens *tokens; /* NULL: they are off */
    struct slice hosts[ALLOWED_HOSTS];
    size_t n_hosts;
    struct log_writer log_writer;
    struct log log;
    struct loop loop;
    struct loop_uv *uv;
    struct disk disk;
    bool has_disk;
    struct storage *storage;
    struct network network;
    struct network guarded;          /* the same behind TLS */
    struct network_tls *network_tls; /* NULL: it isn't used */
    bool has_network;
    struct service *service;
    struct http_server *http;
    struct replica *replica;
    struct reload *reload;
    struct post look;         /* something about the replica may have changed */
    struct timer *stop_timer; /* the bound on stopping */
    struct timer *poll_timer; /* looks whether all answers have left */
    struct timer *log_writer_timer;
    uint64_t answers_until_ms;
    uint64_t stall_said_ms;
    size_t connections; /* of clients, at once */
    bool was_ready;
    bool served; /* the replica was open */
    bool stopping;
    bool closing;
    int exit_code;
};

/* EXIT_ASKED: it runs. Else the code to leave with, which the log has said why; what was opened until then stays open. */
int node_start(struct node *node) MUST_CHECK;

/* Makes this node, whose data directory is fresh, a member of the cluster that --join names; asks until it is answered.
 * EXIT_ASKED, or the code to leave with. */
int node_join(struct node *node) MUST_CHECK;

/* What the rooms call; `arg` is the node. */
void node_storage_failed(void *arg, const char *path, uint64_t offset, const char *what, int os_error);
void node_storage_noted(void *arg, const char *sentence);
void node_replica_failed(void *arg, enum replica_exit code, const char *sentence);
void node_replica_changed(void *arg);
void node_replica_event(void *arg, const struct event *event);
void node_replica_skipped(void *arg);

#endif
