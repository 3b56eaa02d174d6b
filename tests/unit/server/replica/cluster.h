/* cluster: members that run the real replica, storage, peer and core modules on simulated machines. There are no faults
 * unless a test injects one. A run is determined by its seed, and tests wait for conditions in virtual time. The
 * members' states at equal indexes are compared throughout. */
#ifndef BATON_TESTS_REPLICA_CLUSTER_H
#define BATON_TESTS_REPLICA_CLUSTER_H

#include "base/log.h"
#include "replica/replica.h"
#include "replica/state/state.h"
#include "rules_steered.h"
#include "sim/world.h"
#include "storage/storage.h"

#define CLUSTER_NODES_MAX   7u
#define CLUSTER_RAFT_PORT   7421u
#define CLUSTER_STATES      65536u
#define CLUSTER_ELECTION_MS 300u
#define CLUSTER_COMMIT_MS   5000u

struct cluster;

struct told {             /* the table events that a process has reported */
    uint64_t fingerprint; /* of all events, in order */
    uint64_t events;
    uint64_t kinds[EVENT_HALT + 1];
    unsigned skips;
};

struct node {
    struct cluster *cluster;
    struct sim_node *sim;
    struct storage *storage;
    struct replica *replica;
    struct log log;
    uint32_t rules_newest; /* the newest feature version that its build supports */
    unsigned watched;      /* counts the log lines that contain cluster.watch; `watched_line` is the newest */
    char watched_line[400];
    bool joined; /* added after bootstrap */
    bool up;
    bool closed; /* an orderly stop has finished */
    char complaint[600];
    enum replica_exit exit;
    uint64_t applied; /* index of the newest entry */
    uint64_t applies; /* calls of on_applied since the start */
    struct told told;
};

struct cluster {
    struct sim_world world;
    struct node nodes[CLUSTER_NODES_MAX];
    struct replica_member spec[CLUSTER_NODES_MAX];
    unsigned n;
    unsigned founders; /* the first `founders` nodes bootstrap the cluster */
    bool verbose;
    const char *watch; /* what to look for in the log; NULL: nothing */
    /* For members that are started from now on. */
    uint64_t snapshot_entry_bytes;
    unsigned snapshot_trailing;
    unsigned guards_off;
    uint64_t state_hash_every;
    uint64_t segment_bytes;
    const uint8_t *cluster_key; /* 32 bytes, or NULL */
    struct digest128 *states;   /* by index, zero: not seen yet */
};

void cluster_open(struct cluster *cluster, unsigned n, uint64_t seed); /* nothing is started */
void cluster_close(struct cluster *cluster);
/* Makes the node behave as a build that supports feature versions up to `newest`. Works on a running node, too. */
void node_set_rules(struct node *node, uint32_t newest);
/* Selects the node's feature version. Call this before calling the node's replica directly. */
void node_enter(const struct node *node);
void node_start(struct node *node);
/* Adds a fresh node to the cluster through `via`, and starts it. The node may not be a voter yet on return. */
void node_join(struct node *node, struct node *via);
void node_kill(struct node *node, enum sim_death death);
void node_stop(struct node *node); /* only begins an orderly stop; `closed` is set when it ends */
void cluster_start_all(struct cluster *cluster);

/* Runs the cluster until `condition` holds. Fails the test after `within_ms` of virtual time. */
void cluster_wait(struct cluster *cluster, uint64_t within_ms, bool (*condition)(void *arg), void *arg,
                  const char *what);
void cluster_run(struct cluster *cluster, uint64_t ms);
struct node *cluster_wait_leader(struct cluster *cluster);                        /* ready to take proposals */
struct node *cluster_other(struct cluster *cluster, const struct node *not_this); /* a follower that is up */
void cluster_wait_applied(struct cluster *cluster, const struct node *node, uint64_t index);
struct replica_status node_status(struct node *node);
uint64_t cluster_now_ms(const struct cluster *cluster);

/* ---- what clients do ---- */

struct ask {
    struct operation operation;
    bool answered;
    enum operation_status status;
    enum outcome_code code;
    uint64_t token;
    uint64_t remaining_ms;
    uint64_t member_id;
    uint64_t answered_ns;
    char schedule[64], holder[64], key[64], occurrence[64];
    struct cluster *cluster;
};
void ask_begin(struct node *node, struct ask *ask); /* call before filling in and submitting the operation */
void ask_acquire(struct node *node, struct ask *ask, const char *schedule, const char *holder, uint64_t ttl_ms);
void ask_renew(struct node *node, struct ask *ask, const char *schedule, uint64_t token);
void ask_release(struct node *node, struct ask *ask, const char *schedule, uint64_t token);
/* Sets a policy with `slots` slots. */
void ask_put(struct node *node, struct ask *ask, const char *schedule, uint32_t slots);
void ask_add(struct node *node, struct ask *ask, const struct replica_member *member, const uint8_t incarnation[16]);
void ask_remove(struct node *node, struct ask *ask, const char *name);
void ask_transfer(struct node *node, struct ask *ask, const char *to); /* `to` NULL: any voter */
void ask_wait(struct cluster *cluster, struct ask *ask);

struct look {
    struct replica_read read;
    bool answered;
    enum operation_status status;
    bool held;
    uint64_t token;
    char schedule[64];
    struct node *node;
};
void look_at(struct node *node, struct look *look, const char *schedule);
void look_wait(struct cluster *cluster, struct look *look);

#endif
