/* cluster: the simulated cluster and its clients, as shared by the simulator's files.
 *
 * The simulator's terms:
 * - run: the simulation of one seed. A step is one event of it (world.h).
 * - real time: the world's virtual time, as opposed to what a node's clock shows.
 * - nemesis: the fault injector. A strike is one of its actions, and the cluster is calm while it rests.
 * - audit: the checker (audit.h). The model is the reference model of tests/contract.
 * - first node: the node that applies a given log index before all others.
 * - ask: the audit's record of one distinct command, however often it is sent.
 * - belief: the time until which a client may assume, from its responses, that it holds a lock.
 * - founder: a member of the initial configuration. A comer is a node that joins later.
 * - roster: the set of machines that belong to the cluster.
 * - build: a node's program, identified by the newest feature version that it supports.
 * - script: a client that sends one acquire and never retries (script.c).
 * - probe: a request by which the scenario tests that a member responds.
 * - line: one direction of the network between two nodes.
 * - doomed: of a process, to be killed after the current event. Its further actions have no effect. */
#ifndef BATON_SIM_CLUSTER_H
#define BATON_SIM_CLUSTER_H

#include "audit.h"
#include "base/limits.h"
#include "base/log.h"
#include "contract_core_private.h"
#include "faults.h"
#include "jobs.h"
#include "replica/replica.h"
#include "scenario.h"
#include "service/orphans/give_back.h"
#include "storage/storage.h"
#include "world.h"

#define MEMBERS         5u  /* machines, including spares that are not in the cluster */
#define CLIENTS         16u /* the model has room for as many slots */
#define AGENTS          8u
#define RUNNERS         10u
#define SCHEDULES       12u
#define RAFT_PORT       7421u
#define COMMIT_LIMIT_MS 5000u

struct cluster;

enum member_state {
    MEMBER_DOWN,
    MEMBER_UP,
    MEMBER_CLOSING, /* shutting down gracefully */
    MEMBER_LOST,    /* it has lost its disk and refused to start; it may only join anew */
    MEMBER_SPARE,   /* a machine that belongs to no cluster, or not any more */
};

/* An admin's command that no simulated client sends: add a member, remove one, or transfer leadership. */
struct order {
    struct operation operation;
    struct member *via;     /* the member that handles it; NULL: none is in progress */
    uint64_t id;            /* the node id assigned to the joining node; 0: none yet */
    uint8_t cluster_id[16]; /* what `via` told the joining node together with its id */
    char text[32];
};

struct member {
    struct cluster *cluster;
    struct sim_node *node;
    enum member_state state;
    struct storage *storage;
    struct replica *replica;
    struct log log;
    struct request *requests; /* the requests in flight to or on this member */
    struct give_backs give_backs;
    struct orphan *orphans; /* the grants of scripts that it is giving back */
    bool wiped;             /* its disk was replaced by an empty one */
    bool refused;           /* it has refused to start with that empty disk */
    bool joins;             /* it has an empty disk and is joining the cluster */
    bool is_new;            /* it joins for the first time */
    struct order join;
    uint64_t told_late_ns; /* the delay that nemesis_greet put on the line from the leader */
    bool struck_early;     /* the nemesis strikes when it becomes a standby, not a voter */
    bool leaves;           /* its removal has been requested */
    bool may_leave;        /* a request for its removal may have taken effect */
    bool told_removed;     /* its process is exiting because it was removed */
    bool removed;          /* a restart has confirmed the removal */
    unsigned build;        /* the build that its next process runs */
    uint64_t started_ns;
    bool replica_closed;
    bool storage_closed;
    bool wants_space;       /* it exited because of ENOSPC */
    uint64_t told_ns;       /* when its disk reported an I/O error to it; 0: never */
    uint64_t full_until_ns; /* its disk is kept full until then; 0: it isn't */
    uint64_t slow_until_ns; /* its disk is slow until then */
    uint64_t last_snapshot; /* index of its newest snapshot; UINT64_MAX: not read yet */
    uint64_t last_applied;
    uint64_t stored; /* the index up to which its disk had the log when its last process died; 0: not known */
    bool leads;
    char complaint[600]; /* the message with which it exited */
    struct sim_event *restart;
};

/* A command that a client sends, and resends unchanged on a retry. `users` is its reference count. */
struct sending {
    unsigned users;
    struct contract_command command;
    uint64_t wait_ms; /* how long an acquire may wait in the leader's queue */
    bool is_script;   /* an acquire whose key was made by the node, and is unknown to the client */
};

/* One attempt of a client on one member. It lives until the member responds or dies, even if the client has given
 * up. */
struct request {
    struct client *client; /* NULL: the client gave up, or the request has none */
    struct member *member;
    struct sending *sending; /* NULL: a read */
    uint64_t ask;            /* the audit's number for it */
    bool submitted;
    bool script_waits; /* a script sent it, and stays for the response */
    bool is_delayed;   /* it arrives after its client has abandoned it */
    bool *probe;       /* set to true on success; NULL unless this is a probe */
    uint64_t floor;    /* audit_floor when a read began */
    struct audit_times times;
    uint64_t submitted_ns;
    uint64_t answered_ns;
    uint64_t cancelled_ns; /* when its client cancelled it; 0: never */
    /* The response is kept here and delivered by a later event, so the audit sees it after the whole entry is
     * applied. */
    bool answered;
    enum operation_status status;
    struct outcome outcome; /* a shallow copy; only the renewal results are copied too */
    struct outcome results[CONTRACT_RENEWALS];
    uint64_t fingerprint; /* hash of the complete outcome */
    struct audit_patience patience;
    struct core_command_parts parts; /* what the operation points to */
    struct operation operation;
    struct replica_read read;
    struct request *next, *previous;
};

enum client_state {
    CLIENT_IDLE,
    CLIENT_ACQUIRING,
    CLIENT_HOLDING,
    CLIENT_RENEWING,
    CLIENT_RELEASING,
    CLIENT_OPERATING, /* it sends an admin's command; see make_order */
};

struct client {
    struct cluster *cluster;
    unsigned index;
    /* `outcome` is valid only for a write whose status is OPERATION_APPLIED. */
    void (*answered)(struct client *client, enum operation_status status, const struct outcome *outcome);
    struct request *request; /* NULL: no request is in flight */
    struct sim_event *wake;
    enum client_state state;
    struct sending *current; /* the command being sent; NULL: none, or a read */
    struct sending *acquire; /* the request for the lock that it has or wants; NULL: none yet */
    uint64_t token;
    uint64_t ttl_ms; /* the lock's TTL in the latest response */
    uint64_t first_ns;
    unsigned attempts;
    bool late;     /* it waits for its lock to expire before it releases it */
    bool hangs_up; /* it cancels its request if `wake` fires before the response */
};

enum agent_phase {
    AGENT_IDLE, /* until the next firing */
    AGENT_DECLARING,
    AGENT_OPERATING, /* it sets the policy, triggers a firing, or changes the timetable as an admin */
    AGENT_WITHDRAWING,
    AGENT_ASKING,
    AGENT_CONFIRMING,
    AGENT_REPORTING,
};

struct agent {
    struct client client; /* must be first: callbacks cast the client to the agent */
    const struct job *job;
    struct job_timetable timetable; /* from this host's job file, which may be outdated */
    enum agent_phase state;
    int64_t skew_ms; /* of its clock */
    bool has_declared;
    bool withdraws;    /* it withdraws the timetable before its next firing */
    int64_t planned_s; /* the instant of its current firing */
    bool lets_service_name;
    uint64_t ttl_ms;
};

struct runner {           /* runs one rolling job on one host */
    struct client client; /* must be first: callbacks cast the client to the runner */
    struct contract_constraints constraints;
    char schedule[CONTRACT_TEXT]; /* of its current turn */
};

struct process {          /* an agent's process, which sends the heartbeats */
    struct client client; /* must be first: callbacks cast the client to the process */
    struct contract_presence presence;
    bool is_running;
    uint64_t ends_ns;
    uint64_t epoch;  /* the last declare_epoch; 0: no heartbeat was accepted yet */
    bool redeclares; /* the epoch has changed, so the agent must declare again */
};

/* A schedule's TTL limits, as the clients last learnt them. They may be out of date. */
struct terms {
    uint64_t minimum_ms;
    uint64_t maximum_ms;
};

#define SEEN 16u
struct seen { /* a recently granted lock */
    unsigned schedule;
    uint64_t token;
};
struct failed { /* an occurrence that didn't succeed, as far as its client knows */
    unsigned schedule;
    char occurrence[CONTRACT_TEXT]; /* empty: none */
};

struct cluster {
    struct sim_world world;
    struct rng rng;  /* for the scenario's random choices */
    struct rng plan; /* chooses the phases and their lengths, independently of their events */
    struct faults faults;
    const struct scenario_options *options;
    struct counts counts;
    struct audit *audit;
    struct member members[MEMBERS];
    struct replica_member spec[MEMBERS];
    struct client clients[CLIENTS];
    struct agent agents[AGENTS];
    unsigned n_agents;
    unsigned n_runners; /* 0 unless it is a rolling run */
    struct runner runners[RUNNERS];
    struct process processes[PROCESSES];
    unsigned n_processes;                  /* 0: the agents send no heartbeats */
    struct job_timetable rolled_out[JOBS]; /* the timetables that are being rolled out to the agents */
    unsigned changes_per_mille;            /* chance of a timetable change at each firing of an agent */
    bool has_wrong_clock;                  /* exactly one member's wall clock is wrong */
    struct terms terms[SCHEDULES];
    struct seen seen[SEEN];
    uint64_t n_seen;
    struct failed failed[SEEN];
    uint64_t n_failed;
    uint64_t n_keys;    /* counter for unique idempotency keys */
    uint64_t n_orders;  /* counter for unique reasons and descriptions */
    unsigned busy;      /* the schedule that gets a stream of new occurrences; >= SCHEDULES: none */
    unsigned n_firings; /* the busy schedule's occurrences so far */
    unsigned think_ms;  /* a client's mean delay between requests */
    unsigned strike_ms; /* the longest delay between two strikes */
    unsigned n_clients;
    unsigned n_founders;       /* members 0 to n_founders - 1 bootstrap the cluster */
    bool reborn;               /* rebirth.c has replaced the cluster, and the audit is off */
    bool quiet;                /* clients start nothing new */
    bool only_agents;          /* the clients of client.c start nothing new, but agents go on */
    uint64_t outage_end_ns;    /* when the last nemesis_outage ends */
    uint64_t isolation_end_ns; /* the same if it isolated all members, else 0 */
    bool calm;
    bool disks_are_slow; /* in an otherwise calm stretch */
    bool lagging;        /* the nemesis likes to leave one member behind */
    bool has_cluster_key;
    uint8_t cluster_key[32];
    uint64_t segment_bytes;
    uint64_t snapshot_entry_bytes;
    uint64_t snapshot_log_bytes;
    unsigned snapshot_trailing;
    uint64_t disk_bytes;
    struct order transfer;
    struct order removal;
    struct member *leaver;    /* the member whose removal is in progress */
    bool removal_unknown;     /* an earlier attempt at it may have taken effect */
    bool roster_rests;        /* no further membership change begins */
    uint64_t next_change_ns;  /* the earliest time of the next membership change */
    bool upgrades;            /* the cluster started with old builds */
    bool ambush;              /* the next strike crashes the leader, or all members */
    struct sim_event *strike; /* the event of the next strike */
    struct sim_event *mend;   /* the event that heals the network */
    struct sim_node *looker;  /* an extra machine on which flip.c opens copies of disks */
};

/* ---- scenario.c ---- */
void cluster_step(struct cluster *cluster); /* runs one event, then checks the members */
void cluster_run_for(struct cluster *cluster, uint64_t ns);

/* ---- member.c ---- */
void member_open(struct member *member, unsigned index);
void member_close(struct member *member);
/* Starts the member's process. If an injected fault makes the start fail, it is retried later. */
void member_start(struct member *member);
void member_restart_in(struct member *member, uint64_t ns);
void member_kill(struct member *member, enum sim_death death);
void member_stop(struct member *member); /* shuts it down gracefully */
/* Call this after each event. Cleans up a process that has ended, and fails the run if one ignores a disk error. */
void member_look_after(struct member *member);
struct member *cluster_leader(struct cluster *cluster); /* NULL if no running member claims to lead */
void member_storage_options(struct member *member, struct storage_options *options);

enum error member_start_replica(struct member *member, struct error_text *text);
void member_complain(struct member *member, const char *sentence); /* makes the process exit */

/* Whether the member is up and has a replica that accepts commands. */
bool member_takes_orders(const struct member *member);
void member_order(struct member *member, struct operation *operation); /* submits it to the replica */
void member_lose_disk(struct member *member);                          /* replaces its disk with an empty one */
/* The index of the last entry, or of the snapshot. */
uint64_t log_end(const struct storage_loaded *loaded);

/* Whether the member is expected to serve: it is not a spare, has not lost its disk, and is not being removed. */
bool member_is_counted(const struct member *member);

/* ---- stored.c ---- */
uint64_t replica_stored(const struct replica *replica); /* the last log index that libraft knows to be durable */

/* ---- roster.c: membership changes ---- */
void roster_open(struct cluster *cluster); /* draws the founders */
/* Starts random membership changes in some runs. After roster_rest, only a change in progress continues. */
void roster_begin(struct cluster *cluster);
void roster_rest(struct cluster *cluster);
unsigned roster_size(const struct cluster *cluster); /* machines that are members, or are joining */
void roster_forget(struct member *via);              /* `via` has died: drops the removal that it was handling */

/* ---- builds.c: rolling upgrades ---- */
void builds_open(struct cluster *cluster); /* decides whether the members start with an old build */
void builds_close(void);
void builds_begin(struct cluster *cluster); /* schedules the upgrade */
/* Product code that is called between these two sees the member's build. */
void builds_enter(struct member *member);
void builds_leave(struct member *member);
bool builds_are_newest(const struct cluster *cluster);
/* Checks that the newest feature version is in force once all members have run the newest build for a while. */
void builds_check(struct cluster *cluster);

/* ---- clocks.c ---- */
void clocks_open(struct cluster *cluster);  /* sets clock rates, and schedules jumps of wall clocks */
void clocks_watch(struct cluster *cluster); /* before each entry */

/* ---- rebirth.c: disaster recovery into a new cluster ---- */
void rebirth(struct cluster *cluster);

/* ---- comers.c ---- */
/* Makes a spare machine join as a new member. */
void comer_recruit(struct member *member);
/* After `ns`, a member that has lost its disk joins again under its old name, with a new node id. */
void comer_in(struct member *member, uint64_t ns);
/* Call this with the storage open. Asks to join, and starts the replica once the cluster has assigned an id. */
enum error comer_start(struct member *member, struct error_text *text);
void comers_forget(struct member *via); /* `via` has died: drops the joins and transfers that it was handling */
/* Whether there is a ready leader and no upgrade or membership change in progress. */
bool members_are_settled(struct cluster *cluster);
/* `to` NULL: any voter. */
void transfer_leadership(struct cluster *cluster, struct member *via, const struct member *to);

/* ---- client.c ---- */
void client_open(struct client *client, struct cluster *cluster, unsigned index);
void client_close(struct client *client);

/* ---- agent.c ---- */
void job_agents_open(struct cluster *cluster); /* some runs have none */
void job_agents_close(struct cluster *cluster);

/* ---- heartbeats.c ---- */
void processes_open(struct cluster *cluster); /* after job_agents_open */
/* Adds the agent's job to the process's job list or removes it, and sends a heartbeat at once. */
void process_report(struct process *process, bool has_job);
void processes_close(struct cluster *cluster);

/* ---- rolling.c ---- */
void runners_open(struct cluster *cluster); /* after processes_open */
void runners_close(struct cluster *cluster);

/* ---- workload.c: the caller owns one reference to each returned sending ---- */
void workload_open(struct cluster *cluster);
struct sending *sending_new(enum contract_kind kind);
struct sending *make_acquire(struct client *client);
/* Copies the acquire with the same idempotency key but another TTL, to provoke a conflict. */
struct sending *make_altered(const struct sending *acquire);
struct sending *make_renew(struct client *client);
struct sending *make_release(struct client *client);
/* Makes a release of an unknown token: a write that changes nothing, but needs a log entry. */
struct sending *make_nothing(void);
/* A policy, a timetable, a group, a freeze or a drain is set or deleted, a host is forgotten, or grants are revoked. */
struct sending *make_order(struct client *client);
struct sending *sending_use(struct sending *sending);
void sending_drop(struct sending *sending); /* NULL is allowed */
/* Notes that the client's current occurrence won't succeed soon, so that other clients may retry it. */
void workload_failed(const struct client *client);
/* Shares what a response reveals, such as tokens and TTL limits, with all clients. */
void workload_learn(struct cluster *cluster, const struct sending *sending, const struct outcome *outcome);

/* ---- request.c ---- */
/* Sends a request to a member that is up. If `sending` is NULL, the request is a read. */
void request_send(struct member *member, struct client *client, struct sending *sending, uint64_t delay_ns);
void request_cancel(struct request *request); /* its client disconnects, and gets no response */
void requests_drop(struct member *member);    /* call this when the member's process has died */
void requests_free(struct member *member);    /* call this at the end of the run */
void requests_check(struct member *member);
/* Sends a read or a write to the member as a probe. Sets *done when it succeeds. */
void request_probe(struct member *member, bool writes, bool *done);
/* Sends a write that does not wait, and takes ownership of `sending`. No client reads the response, but the audit
 * checks it. */
void request_abandoned(struct member *member, struct sending *sending);
/* Sends a script's acquire, and takes ownership of `sending`. `waits`: the script stays for the response. */
void request_of_script(struct member *member, struct sending *sending, bool waits);
void requests_forget_probes(struct cluster *cluster); /* detaches pending probes from their `done` */

/* ---- script.c ---- */
void scripts_ask(void *cluster); /* an event: each member gets the acquire of a script */
/* Call this from the `done` of a script's operation. Checks the operation's duration, and may begin a give-back. */
void script_decided(const struct request *request, enum operation_status status, const struct outcome *outcome);
void orphans_open(struct member *member); /* its process has started */
void orphans_drop(struct member *member); /* its process is gone, and so is the timer of its give_backs */

/* ---- tap.c ---- */
void tap_open(struct cluster *cluster); /* routes applied commands to this cluster's audit until tap_close */
void tap_close(void);

/* ---- nemesis.c ---- */
void nemesis_begin(struct cluster *cluster);
void nemesis_end(struct cluster *cluster); /* no new faults; heals what can heal */
/* Starts a total outage of `ns`: isolates all members, or pauses all or all but the leader. Call nemesis_end
 * afterwards. */
void nemesis_outage(struct cluster *cluster, uint64_t ns);
/* The member can still send, but receives nothing. nemesis_end follows. */
void nemesis_block_lines_to(struct cluster *cluster, const struct member *member);
/* May aim faults at a node that has just joined, because that is a delicate moment. */
void nemesis_greet(struct member *comer);

/* ---- flip.c ---- */
/* Tries to start from damaged copies of the member's disk, and checks the results. The member must be down. */
void flip_try(struct member *member);

#endif
