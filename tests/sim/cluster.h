/* cluster: what scenario.c (the story), member.c (processes), roster.c (who is a member), comers.c (how one becomes it),
 * builds.c (an upgrade), clocks.c, client.c, agent.c, rolling.c and heartbeats.c (who use them), workload.c (what is asked for), request.c (what is under way),
 * tap.c (what is applied), nemesis.c (the faults), flip.c (damaged disks) and rebirth.c (a new cluster from a backup or
 * from what is left) share. */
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

#define MEMBERS         5u  /* machines; some may stand by with an empty disk */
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
    MEMBER_CLOSING, /* an orderly stop */
    MEMBER_LOST,    /* its disk was lost: it must never take part again */
    MEMBER_SPARE,   /* a machine that belongs to no cluster, or not any more */
};

/* What is asked of a member on nobody's behalf: that somebody joins, leaves, or leads. */
struct order {
    struct operation operation;
    struct member *via; /* NULL: nothing is under way */
    uint64_t id;        /* that whoever joins was given; 0: none yet */
    char text[32];
};

struct member {
    struct cluster *cluster;
    struct sim_node *node;
    enum member_state state;
    struct storage *storage;
    struct replica *replica;
    struct log log;
    struct request *requests; /* under way on it */
    struct give_backs give_backs;
    struct orphan *orphans; /* the grants of scripts that it is giving back */
    bool wiped;             /* its disk was replaced by an empty one */
    bool refused;           /* … and it has said so and ended */
    bool joins;             /* … and wants to be a member, again or for the first time */
    bool is_new;            /* … for the first time */
    struct order join;
    uint64_t told_late_ns; /* so slow is its leader's line when it comes, and the nemesis waits for it */
    bool struck_early;     /* … to get its first entries, or else a vote */
    bool leaves;           /* its removal is wanted: nobody counts on it */
    bool may_leave;        /* … or was asked for once, and may still be heard of */
    bool told_removed;     /* its process ends for that */
    bool removed;          /* … and the next one did: it belongs to nobody any more */
    unsigned build;        /* of its next process */
    uint64_t started_ns;
    bool replica_closed;
    bool storage_closed;
    bool wants_space;       /* it ended itself for want of it */
    uint64_t told_ns;       /* when its disk reported a failure to it, 0: not */
    uint64_t full_until_ns; /* other tenants fill its disk until then, 0: not */
    uint64_t slow_until_ns; /* its disk is slow until then */
    uint64_t last_snapshot; /* its index; UINT64_MAX: not looked at yet */
    uint64_t last_applied;
    uint64_t stored; /* the index up to which its disk had the log when its last process died; 0: not known */
    bool leads;
    char complaint[600]; /* why it ended itself */
    struct sim_event *restart;
};

/* What is sent, again and again if need be, and never changed. `users` point to it. */
struct sending {
    unsigned users;
    struct contract_command command;
    uint64_t wait_ms; /* an acquire may wait so long */
    bool is_script;   /* an acquire whose key was made by the node, and is unknown to the client */
};

/* What a client has under way on one member. Lives until the member has answered or died, even when the client has long
 * given up. */
struct request {
    struct client *client; /* NULL: it has given up, or it is a probe's */
    struct member *member;
    struct sending *sending; /* NULL: a read */
    uint64_t ask;            /* the audit's number for it */
    bool submitted;
    bool script_waits; /* a script sent it, and stays for the response */
    bool is_delayed;   /* it arrives after its client has abandoned it */
    bool *probe;       /* becomes true when it was answered; NULL: a client's */
    uint64_t floor;    /* acknowledged when a read began */
    struct audit_times times;
    uint64_t submitted_ns;
    uint64_t answered_ns;
    uint64_t cancelled_ns; /* its client has hung up then; 0: not */
    /* The answer travels: it is looked at when the entry that it comes from has been applied as a whole. */
    bool answered;
    enum operation_status status;
    struct outcome outcome; /* without what it pointed to, but for the results of renewals */
    struct outcome results[CONTRACT_RENEWALS];
    uint64_t fingerprint; /* of the whole */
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
    CLIENT_OPERATING, /* it sets or deletes a policy, or revokes */
};

struct client {
    struct cluster *cluster;
    unsigned index;
    /* `outcome` is there when the status is OPERATION_APPLIED and it was no read. */
    void (*answered)(struct client *client, enum operation_status status, const struct outcome *outcome);
    struct request *request; /* NULL: thinking */
    struct sim_event *wake;
    enum client_state state;
    struct sending *current; /* what it is about; NULL: nothing, or a read */
    struct sending *acquire; /* the request for the lock that it has or wants; NULL: none yet */
    uint64_t token;
    uint64_t ttl_ms; /* of the token, as it was told last */
    uint64_t first_ns;
    unsigned attempts;
    bool late;     /* it waits for its lock to expire before it releases it */
    bool hangs_up; /* when it wakes up, and has no answer by then */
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
    struct client client; /* first, because requests know only this */
    const struct job *job;
    struct job_timetable timetable; /* in its own file, which may be outdated */
    enum agent_phase state;
    int64_t skew_ms; /* of its clock */
    bool has_declared;
    bool withdraws;    /* before its next firing */
    int64_t planned_s; /* the firing that it is about */
    bool lets_service_name;
    uint64_t ttl_ms;
};

struct runner {           /* of a rolling job on one host */
    struct client client; /* first, because requests know only this */
    struct contract_constraints constraints;
    char schedule[CONTRACT_TEXT]; /* of its current turn */
};

struct process {          /* of an agent */
    struct client client; /* first, because requests know only this */
    struct contract_presence presence;
    bool is_running;
    uint64_t ends_ns;
    uint64_t epoch;  /* the last declare_epoch; 0: no heartbeat was accepted yet */
    bool redeclares; /* it has changed */
};

/* What clients have learnt about a schedule, be it out of date. */
struct terms {
    uint64_t minimum_ms;
    uint64_t maximum_ms;
};

#define SEEN 16u
struct seen { /* a lock that somebody was given lately */
    unsigned schedule;
    uint64_t token;
};
struct failed { /* an occurrence that didn't succeed, as far as its client knows */
    unsigned schedule;
    char occurrence[CONTRACT_TEXT]; /* empty: none */
};

struct cluster {
    struct sim_world world;
    struct rng rng;  /* the story's */
    struct rng plan; /* how long its parts last, whatever happens in them */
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
    unsigned n_processes;                  /* 0: the agents send no heartbeats, like those of 0.4.0 */
    struct job_timetable rolled_out[JOBS]; /* what the agents' files have, or will have soon */
    unsigned changes_per_mille;            /* of an agent's firings; 0: timetables stay as they are */
    bool has_wrong_clock;                  /* exactly one member has */
    struct terms terms[SCHEDULES];
    struct seen seen[SEEN];
    uint64_t n_seen;
    struct failed failed[SEEN];
    uint64_t n_failed;
    uint64_t n_keys;    /* made so far */
    uint64_t n_orders;  /* texts made so far */
    unsigned busy;      /* the schedule that has occurrence after occurrence; SCHEDULES or more: none */
    unsigned n_firings; /* … so many by now */
    unsigned think_ms;  /* a client's pause, about */
    unsigned strike_ms; /* the nemesis's, at most */
    unsigned n_clients;
    unsigned n_founders;       /* the first ones; 1: whoever has an empty disk must join */
    bool reborn;               /* it is another cluster by now, which the audit knows nothing of */
    bool quiet;                /* clients start nothing new */
    bool only_agents;          /* … but the agents do */
    uint64_t outage_end_ns;    /* of the last long one */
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
    struct member *leaver;    /* whose removal isn't decided yet */
    bool removal_unknown;     /* an earlier attempt at it may have taken effect */
    bool roster_rests;        /* nobody comes or goes any more */
    uint64_t next_change_ns;  /* not earlier does the next one come or go */
    bool upgrades;            /* it began with old builds */
    bool ambush;              /* the nemesis's next strike is for the leader, or for all */
    struct sim_event *strike; /* … which comes then */
    struct sim_event *mend;   /* the network's faults end */
    struct sim_node *looker;  /* a machine apart, to look at copies of disks */
};

/* ---- scenario.c ---- */
void cluster_step(struct cluster *cluster); /* one event, and what follows from it */
void cluster_run_for(struct cluster *cluster, uint64_t ns);

/* ---- member.c ---- */
void member_open(struct member *member, unsigned index);
void member_close(struct member *member);
/* Starts its process, or tries to; a start that fails for a reason that was asked for is tried again later. */
void member_start(struct member *member);
void member_restart_in(struct member *member, uint64_t ns);
void member_kill(struct member *member, enum sim_death death);
void member_stop(struct member *member); /* orderly */
/* After each event: buries who has ended, and notices who should have. */
void member_look_after(struct member *member);
struct member *cluster_leader(struct cluster *cluster); /* NULL when nobody says so */
void member_storage_options(struct member *member, struct storage_options *options);

enum error member_start_replica(struct member *member, struct error_text *text);
void member_complain(struct member *member, const char *sentence); /* it ends itself */

/* It has a replica that lives. */
bool member_takes_orders(const struct member *member);
void member_order(struct member *member, struct operation *operation); /* on nobody's behalf */
void member_lose_disk(struct member *member);                          /* an empty one is in its place */
/* The index of the last entry, or of the snapshot. */
uint64_t log_end(const struct storage_loaded *loaded);

/* Somebody must be able to count on it: it is a member, or soon will be, and has a disk. */
bool member_is_counted(const struct member *member);

/* ---- stored.c ---- */
uint64_t
replica_stored(const struct replica *replica); /* the index up to which it has heard that the log is on its disk */

/* ---- roster.c: who is a member ---- */
void roster_open(struct cluster *cluster); /* draws the founders */
/* Members come and go from now on, until it rests: then only what is under way goes on. */
void roster_begin(struct cluster *cluster);
void roster_rest(struct cluster *cluster);
unsigned roster_size(const struct cluster *cluster); /* machines that belong to it, or are about to */
void roster_forget(struct member *via);              /* its process is gone, with what it was asked */

/* ---- builds.c: what programs the members run ---- */
void builds_open(struct cluster *cluster); /* draws whether they begin with an old one */
void builds_close(void);
void builds_begin(struct cluster *cluster); /* the upgrade */
/* What is called on behalf of a member runs its build. */
void builds_enter(struct member *member);
void builds_leave(struct member *member);
bool builds_are_newest(const struct cluster *cluster);
/* All members have had the newest build for a while: then its rules must be in force. */
void builds_check(struct cluster *cluster);

/* ---- clocks.c ---- */
void clocks_open(struct cluster *cluster);  /* their rates, and jumps of wall clocks at any time */
void clocks_watch(struct cluster *cluster); /* before each entry */

/* ---- rebirth.c: the cluster ends, and goes on as another one ---- */
void rebirth(struct cluster *cluster);

/* ---- comers.c ---- */
/* A machine that belongs to nobody joins as a new member. */
void comer_recruit(struct member *member);
/* A member whose disk was lost comes back under its name, as another one. */
void comer_in(struct member *member, uint64_t ns);
/* Its storage is open: asks, and starts the replica when it is answered. */
enum error comer_start(struct member *member, struct error_text *text);
void comers_forget(struct member *via); /* its process is gone, with what it was asked */
/* No change of the members is in progress: another disk may be lost. */
bool members_are_settled(struct cluster *cluster);
void transfer_leadership(struct cluster *cluster, struct member *via);

/* ---- client.c ---- */
void client_open(struct client *client, struct cluster *cluster, unsigned index);
void client_close(struct client *client);

/* ---- agent.c ---- */
void job_agents_open(struct cluster *cluster); /* some runs have none */
void job_agents_close(struct cluster *cluster);

/* ---- heartbeats.c ---- */
void processes_open(struct cluster *cluster); /* after job_agents_open */
/* Puts its agent's job on its list or takes it off, and sends a heartbeat at once. */
void process_report(struct process *process, bool has_job);
void processes_close(struct cluster *cluster);

/* ---- rolling.c ---- */
void runners_open(struct cluster *cluster); /* after processes_open */
void runners_close(struct cluster *cluster);

/* ---- workload.c: each result has one user ---- */
void workload_open(struct cluster *cluster);
struct sending *sending_new(enum contract_kind kind);
struct sending *make_acquire(struct client *client);
/* The same key with another TTL, on purpose. */
struct sending *make_altered(const struct sending *acquire);
struct sending *make_renew(struct client *client);
struct sending *make_release(struct client *client);
/* Gives back what nobody has: it changes nothing, but has to get into the log. */
struct sending *make_nothing(void);
/* A policy, a timetable, a group, a freeze or a drain is set or deleted, a host is forgotten, or grants are revoked. */
struct sending *make_order(struct client *client);
struct sending *sending_use(struct sending *sending);
void sending_drop(struct sending *sending); /* NULL is allowed */
/* The lock that the client has won't see its occurrence succeed, or not soon: others may try it again. */
void workload_failed(const struct client *client);
/* Everybody hears of what one of them was told. */
void workload_learn(struct cluster *cluster, const struct sending *sending, const struct outcome *outcome);

/* ---- request.c ---- */
/* Sends it to a member that is up; `sending` NULL: a read. */
void request_send(struct member *member, struct client *client, struct sending *sending, uint64_t delay_ns);
void request_cancel(struct request *request); /* its client hangs up, and hears nothing more */
void requests_drop(struct member *member);    /* its process is gone */
void requests_free(struct member *member);    /* the world ends */
void requests_check(struct member *member);
/* A read, or a write, through this member on nobody's behalf; *done becomes true when it was answered. */
void request_probe(struct member *member, bool writes, bool *done);
/* Takes over a write that does not wait. No client reads the response, but the audit judges it. */
void request_abandoned(struct member *member, struct sending *sending);
/* Takes over the acquire of a script. */
void request_of_script(struct member *member, struct sending *sending, bool waits);
void requests_forget_probes(struct cluster *cluster); /* nobody waits for them any more */

/* ---- script.c ---- */
void scripts_ask(void *cluster); /* an event: each member gets the acquire of a script */
/* Call this from the `done` of a script's operation. Checks the operation's duration, and may begin a give-back. */
void script_decided(const struct request *request, enum operation_status status, const struct outcome *outcome);
void orphans_open(struct member *member); /* its process has started */
void orphans_drop(struct member *member); /* its process is gone, and so is the timer of its give_backs */

/* ---- tap.c ---- */
void tap_open(struct cluster *cluster); /* until tap_close all members are this cluster's */
void tap_close(void);

/* ---- nemesis.c ---- */
void nemesis_begin(struct cluster *cluster);
void nemesis_end(struct cluster *cluster); /* no new faults; heals what can heal */
/* For so long no majority can meet, or all members stand still. nemesis_end follows. */
void nemesis_outage(struct cluster *cluster, uint64_t ns);
/* The member can still send, but receives nothing. nemesis_end follows. */
void nemesis_block_lines_to(struct cluster *cluster, const struct member *member);
/* Somebody is about to become a member: much can go wrong then. */
void nemesis_greet(struct member *comer);

/* ---- flip.c ---- */
/* The member is down. Tries starts from damaged copies of its disk, and judges them. */
void flip_try(struct member *member);

#endif
