/* asks: more client requests than cluster.h has: waiting acquires, policies with groups, groups, freezes and
 * revocations. All need feature version 2. */
#ifndef BATON_TESTS_REPLICA_ASKS_H
#define BATON_TESTS_REPLICA_ASKS_H

#include "cluster.h"

/* Starts `n` members, waits until feature version 2 is in force, and returns the leader. */
struct node *asks_begin(struct cluster *cluster, unsigned n, uint64_t seed);

struct wanted {
    const char *schedule;
    const char *holder;
    const char *occurrence; /* NULL: none */
    const char *key;        /* NULL: a unique key */
    uint64_t ttl_ms;        /* 0: ten minutes */
    uint64_t wait_ms;
    bool lets_expire;
};
void ask_wanted(struct node *node, struct ask *ask, const struct wanted *wanted);
/* Like ask_wanted, and then runs the cluster until the schedule has `n` waiters. */
void ask_queued(struct node *node, struct ask *ask, const struct wanted *wanted, uint64_t n);

void ask_policy(struct node *node, struct ask *ask, const char *schedule, const struct policy *policy);
void ask_delete_policy(struct node *node, struct ask *ask, const char *schedule);
void ask_group(struct node *node, struct ask *ask, const char *name, uint32_t slots);
void ask_freeze(struct node *node, struct ask *ask, const char *scope);
void ask_thaw(struct node *node, struct ask *ask, const char *scope);
void ask_revoke(struct node *node, struct ask *ask, const char *schedule, bool force);
void ask_released(struct node *node, const char *schedule, uint64_t token, enum run_outcome outcome);

/* Each of these runs the cluster until the expected result arrives. */
uint64_t take(struct node *node, const char *schedule, const char *holder); /* acquires; returns the fencing token */
void expect_granted(struct cluster *cluster, struct ask *ask);
void expect_refused(struct cluster *cluster, struct ask *ask, enum outcome_code code);
void expect_status(struct cluster *cluster, struct ask *ask, enum operation_status status);
void expect_done(struct cluster *cluster, struct ask *ask); /* for commands other than acquire */
void expect_waiting(struct node *leader, const char *schedule, uint64_t n);
/* Runs the cluster for a while, and asserts that none of `asks` gets a response. */
void expect_silence(struct cluster *cluster, struct ask *const asks[], size_t n);

struct policy policy_of(uint32_t slots);

#endif
