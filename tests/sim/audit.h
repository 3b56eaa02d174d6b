/* audit: the simulator's checker. It shares no code with core. cluster.h defines the simulator's terms.
 *
 * The audit sees each request before it is sent, each applied command with its outcome (tap.c), each node's lock
 * table after each entry, and each response. It checks that:
 * - The first node to apply an index matches the reference model (tests/contract) in outcomes and state.
 * - All other nodes apply the same commands with the same outcomes, and reach the same state. States are compared
 *   every few entries, after a snapshot is installed, and at the end.
 * - Each applied client command was requested, and is not applied more often than it was sent.
 * - Each response is the outcome of a command applied after the request, or a refusal from an up-to-date table.
 * - In real time, no lock expires early, and no more clients believe that they hold a lock than it has slots.
 * - Under an undisturbed leader, locks expire and waiters get their responses promptly.
 *
 * The audit sees commands as they are applied, so it never has to guess whether a request without a response took
 * effect. */
#ifndef BATON_SIM_AUDIT_H
#define BATON_SIM_AUDIT_H

#include "contract_model.h"
#include "core/lock_table.h"
#include "core/model/command.h"
#include "counts.h"
#include "world.h"

struct audit;

struct audit *audit_open(struct sim_world *world, struct counts *counts);
void audit_close(struct audit *audit);

/* ---- requests: call these before the request is sent ---- */

/* Registers one attempt to send this command, and returns the number of its ask. Identical commands share one ask.
 * If `waits`, refusals that a waiter can wait out don't count against the number of attempts. */
uint64_t audit_asked(struct audit *audit, const struct contract_command *command, bool waits);
/* Reports that the attempt that began at `asked_ns` was never proposed to Raft. */
void audit_not_proposed(struct audit *audit, uint64_t ask, uint64_t asked_ns);
/* The node repeats this command by itself, so it may be applied any number of times, unless audit_not_proposed is
 * called for its only attempt. */
void audit_allow_repeats(struct audit *audit, uint64_t ask);

/* ---- responses ---- */

struct audit_times {
    uint64_t first_ns; /* real time at which the first attempt began */
    uint64_t this_ns;  /* real time at which this attempt began */
    uint64_t index;    /* audit_index when this attempt began */
};
struct audit_answer {
    uint64_t ask;
    struct audit_times times;
    bool heard;                    /* the client was still waiting for it */
    const struct outcome *outcome; /* of its slices and arrays, only the renewal results may be read */
    uint64_t fingerprint;          /* hash of the complete original outcome */
};
uint64_t audit_fingerprint(struct audit *audit, const struct outcome *outcome);
void audit_answered(struct audit *audit, const struct audit_answer *answer);
/* audit_floor returns the highest index that any response or read has reflected. A read that began at `floor` must
 * see a table that is at least as new, which audit_read checks. */
uint64_t audit_floor(const struct audit *audit);
void audit_read(struct audit *audit, const char *node, uint64_t floor, struct lock_table *table);

/* ---- what nodes do ---- */

/* A node begins to apply an entry, and has advanced the table's time. */
void audit_begins(struct audit *audit, struct lock_table *table, const struct apply_context *context);
/* The node has applied one command of that entry. */
void audit_came_out(struct audit *audit, const struct command *command, const struct outcome *outcome);
/* Checks that a heartbeat or other command about a host changed no lock or timetable that it must leave alone.
 * `before` has the table's counts from before the command. */
void audit_check_presence(struct audit *audit, const struct lock_table *table, const struct command *command,
                          const struct lock_table_counts *before);
/* A node refuses an acquire, or answers a heartbeat, from its table. `context` NULL: at the table's own time. */
void audit_unlogged(struct audit *audit, const struct lock_table *table, const struct apply_context *context,
                    const struct command *command, const struct outcome *outcome);
/* The node has applied the whole entry, or has installed a snapshot. */
void audit_applied(struct audit *audit, const char *node, struct lock_table *table);
/* Makes the final checks of a node's table, once the clients have stopped and the nodes have caught up. */
void audit_at_rest(struct audit *audit, const char *node, struct lock_table *table);
uint64_t audit_newest_token(const struct audit *audit); /* the newest granted fencing token; 0: none */
void audit_leads(struct audit *audit, const char *node, uint64_t term);
/* The highest index that any node has applied. */
uint64_t audit_index(const struct audit *audit);
/* Counts of the state at one index, for the statistics about snapshots. */
struct audit_content {
    unsigned policies;
    unsigned revoking; /* grants that are revoked and not free yet */
};
struct audit_content audit_content_at(const struct audit *audit, uint64_t index);
/* Reports that some disk is full, so the nodes may refuse requests with `capacity` for a while. */
void audit_allow_capacity(struct audit *audit);

/* ---- firings and agents ---- */

/* Whether at most a minority of the voters' wall clocks is wrong, and always was. */
void audit_trust_clocks(struct audit *audit, bool are_sound);
/* An agent has started the job under this token. CONTRACT_NOTHING: its host dies before there is a result. */
void audit_job_ran(struct audit *audit, uint64_t token, enum contract_result result);

/* Reports that agent process number `process` (see process_names) dies, or begins to stop. */
void audit_agent_ends(struct audit *audit, unsigned process);

/* ---- scripts ---- */

/* A node has finished with a script's acquire, and with giving its grant back. `told_token` is the fencing token that
 * the script got, or 0. No other grant of that acquire may now be held or count as a success, and none may follow. */
void audit_script_settled(struct audit *audit, uint64_t ask, uint64_t told_token);

/* ---- rolling jobs ---- */

void audit_watch_promise(struct audit *audit); /* enables the checks of rolling jobs; call it before the first entry */
/* Whether the round's window may have closed, so that the leader may end or refuse this participant's wait. */
bool audit_window_may_be_over(const struct audit *audit, const struct contract_command *acquire);

/* ---- liveness ---- */

/* Runs the periodic liveness checks. `is_undisturbed`: the cluster has a leader, and no fault is active. */
void audit_watch(struct audit *audit, bool is_undisturbed);
/* audit_waiting checks periodically that a waiter, which reached its member at `arrived_ns`, doesn't wait
 * needlessly. This struct keeps its state between calls, and starts zeroed. */
struct audit_patience {
    uint64_t since_ns; /* since when the waiter could have had a response; 0: it must still wait */
    uint64_t index;    /* the highest applied index at that time */
    uint64_t token;    /* of the newest grant that competed with the waiter */
};
void audit_waiting(struct audit *audit, uint64_t ask, uint64_t arrived_ns, struct audit_patience *patience);

#endif
