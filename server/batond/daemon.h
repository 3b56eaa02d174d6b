/* daemon: struct node, which holds all modules of a running batond, and the functions that this folder's files
 * share.
 *
 * The replica is the module that runs Raft. EXIT_ASKED is the exit code 0. */
#ifndef BATON_BATOND_DAEMON_H
#define BATON_BATOND_DAEMON_H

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
    struct spec spec; /* the member list in effect */
    bool spec_is_default;
    struct endpoints endpoints;
    struct tokens *tokens; /* NULL: API tokens are disabled */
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
    struct network guarded;          /* `network`, wrapped in TLS */
    struct network_tls *network_tls; /* NULL: no TLS between nodes */
    bool has_network;
    struct service *service;
    struct http_server *http;
    struct replica *replica;
    struct reload *reload;
    struct post look;         /* posted when the replica's status may have changed */
    struct timer *stop_timer; /* ends the process if the shutdown takes too long */
    struct timer *poll_timer; /* during the shutdown, polls for unsent responses and an unfinished reload */
    struct timer *log_writer_timer;
    uint64_t answers_until_ms;
    uint64_t stall_said_ms;
    size_t connections; /* the maximum number of client connections */
    bool was_ready;
    bool served; /* the replica was opened successfully */
    bool stopping;
    bool closing;
    int exit_code;
};

/* Opens all modules, and returns EXIT_ASKED on success. Otherwise logs the reason and returns the exit code; the caller
 * closes the modules that are already open. */
int node_start(struct node *node) MUST_CHECK;

/* Joins the cluster that --join names, for a node whose data directory belongs to no cluster yet. Retries until a
 * member accepts the node. Returns EXIT_ASKED on success, and otherwise the exit code. */
int node_join(struct node *node) MUST_CHECK;

/* The callbacks of storage and of the replica; `arg` is the node. */
void node_storage_failed(void *arg, const char *path, uint64_t offset, const char *what, int os_error);
void node_storage_noted(void *arg, const char *sentence);
void node_replica_failed(void *arg, enum replica_exit code, const char *sentence);
void node_replica_changed(void *arg);
void node_replica_event(void *arg, const struct event *event);
void node_replica_skipped(void *arg);

#endif
