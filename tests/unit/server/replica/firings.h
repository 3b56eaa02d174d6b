/* firings: a cluster at feature version 4 whose wall clocks agree, and helpers for requests about timetables. */
#ifndef BATON_TESTS_REPLICA_FIRINGS_H
#define BATON_TESTS_REPLICA_FIRINGS_H

#include "asks.h"

#define NOON_S INT64_C(1803902400) /* 2027-03-01T12:00:00Z */
#define HOUR_S INT64_C(3600)

/* Starts the cluster and returns the leader. The wall clocks then show one second after NOON_S. */
struct node *firings_begin(struct cluster *cluster, unsigned n, uint64_t seed);
/* Sets every wall clock, and runs until the nodes have sampled each other. */
void firings_set_time(struct cluster *cluster, int64_t at_s);
void firings_run_until(struct cluster *cluster, int64_t at_s, uint64_t later_ms);
int64_t firings_now_ms(const struct cluster *cluster); /* by the last node's clock */

struct request {
    struct ask ask;
    struct declaration declaration;
    struct acquire_notes notes;
    bool repeated;
    char granted[64]; /* the grant's occurrence */
};

struct declaration declaration_cron(const char *cron, const char *zone);
struct declaration declaration_every(uint64_t every_ms);

void request_put(struct node *node, struct request *request, const char *schedule, struct declaration declaration);
void declare(struct node *node, const char *schedule, struct declaration declaration); /* request_put, then waits */
/* Fills in the holder, the key and a TTL. `acquire.declaration` is copied. */
void request_acquire(struct node *node, struct request *request, struct acquire_command acquire, uint64_t wait_ms);

size_t ledger_size(struct node *node, const char *schedule);
struct firing_image ledger_record(struct node *node, const char *schedule, size_t i); /* 0: the newest */
int64_t cursor_s(struct node *node, const char *schedule);

#endif
