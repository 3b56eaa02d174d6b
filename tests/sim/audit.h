/* audit: an independent account of what the cluster may and may not have done.
 *
 * It hears four things: what clients ask (before they do), each command that a node applies and what came out of it
 * (tap.c), the lock table of each node after each entry, through the table's public view, and what clients are answered.
 * What is asked is said in the contract's words (tests/contract): the first node that applies an index moves the model of
 * the contract on, which says what must come out of each command, and what the table must show then. Every other node must
 * then hear the same commands, give the same outcomes and have the same state at the same index (which is compared every few
 * entries, after each snapshot and at the end). Each command that is
 * applied must have been asked for, as it is and not more often; each answer must be the outcome of a command that was
 * applied after it was asked, or a refusal that changes nothing, from a table that had all that was applied anywhere before it was
 * asked; and what a client was told stays true.
 *
 * So nothing has to be guessed about a request that nobody heard an answer of: whether and when it took effect is heard
 * where it does. What is certain in real time, whatever clocks and nodes do, is checked on top: when a lock may end, and
 * how many may believe that they hold one. And while a leader lives that nothing disturbs, locks end soon after their
 * deadlines, and whoever waits is answered soon after that has become possible.
 *
 * It shares no code with core. */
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

/* ---- what clients ask: before the request leaves ---- */

/* One more attempt at this command is on its way; returns the number of what is asked. All that says the same is one ask,
 * whoever sends it. One that waits may be applied, and refused by what can be waited out, more often than it is asked for. */
uint64_t audit_asked(struct audit *audit, const struct contract_command *command, bool waits);
/* … and then: it is known that the attempt that began at `asked_ns` was never proposed. */
void audit_not_proposed(struct audit *audit, uint64_t ask, uint64_t asked_ns);
/* The node repeats this command by itself, so it may be applied any number of times, unless audit_not_proposed is
 * called for its only attempt. */
void audit_allow_repeats(struct audit *audit, uint64_t ask);

/* ---- what they are answered ---- */

struct audit_times {
    uint64_t first_ns; /* real time at which the first attempt began */
    uint64_t this_ns;  /* … and this one */
    uint64_t index;    /* audit_index when this attempt began */
};
struct audit_answer {
    uint64_t ask;
    struct audit_times times;
    bool heard;                    /* the client was still waiting for it */
    const struct outcome *outcome; /* of its slices and arrays only the results of renewals are looked at */
    uint64_t fingerprint;          /* of the whole outcome, as it was */
};
uint64_t audit_fingerprint(struct audit *audit, const struct outcome *outcome);
void audit_answered(struct audit *audit, const struct audit_answer *answer);
/* A read began when `floor` (audit_floor) was known to be acknowledged, and sees this table. */
uint64_t audit_floor(const struct audit *audit);
void audit_read(struct audit *audit, const char *node, uint64_t floor, struct lock_table *table);

/* ---- what nodes do ---- */

/* An entry begins: the table's time has been moved. */
void audit_begins(struct audit *audit, struct lock_table *table, const struct apply_context *context);
/* A command of it was applied. */
void audit_came_out(struct audit *audit, const struct command *command, const struct outcome *outcome);
/* Likewise; `before` is what the table counted before the command. */
void audit_check_presence(struct audit *audit, const struct lock_table *table, const struct command *command,
                          const struct lock_table_counts *before);
/* A node refuses an acquire, or answers a heartbeat, from its table. `context` NULL: at the table's own time. */
void audit_unlogged(struct audit *audit, const struct lock_table *table, const struct apply_context *context,
                    const struct command *command, const struct outcome *outcome);
/* The entry is over, or a snapshot was installed. */
void audit_applied(struct audit *audit, const char *node, struct lock_table *table);
/* Nothing happens any more. */
void audit_at_rest(struct audit *audit, const char *node, struct lock_table *table);
uint64_t audit_newest_token(const struct audit *audit); /* that anybody was granted; 0: none */
void audit_leads(struct audit *audit, const char *node, uint64_t term);
/* The highest index that any node has applied. */
uint64_t audit_index(const struct audit *audit);
/* What the state at `index` has in it. */
struct audit_content {
    unsigned policies;
    unsigned revoking; /* grants that are revoked and not free yet */
};
struct audit_content audit_content_at(const struct audit *audit, uint64_t index);
/* A disk is full somewhere, so that capacity is an honest answer for a while. */
void audit_allow_capacity(struct audit *audit);

/* ---- firings and agents ---- */

/* Whether at most a minority of the voters' wall clocks is wrong, and always was. */
void audit_trust_clocks(struct audit *audit, bool are_sound);
/* An agent has started the job under this token. CONTRACT_NOTHING: its host dies before there is a result. */
void audit_job_ran(struct audit *audit, uint64_t token, enum contract_result result);

/* One of process_names dies, or begins to stop. */
void audit_agent_ends(struct audit *audit, unsigned process);

/* ---- scripts ---- */

/* A node has finished with a script's acquire, and with giving its grant back. `told_token` is the fencing token that
 * the script got, or 0. No other grant of that acquire may now be held or count as a success, and none may follow. */
void audit_script_settled(struct audit *audit, uint64_t ask, uint64_t told_token);

/* ---- rolling jobs ---- */

void audit_watch_promise(struct audit *audit); /* before the first entry */
/* Whether the leader may end this member's wait now, or not let it wait at all. */
bool audit_window_may_be_over(const struct audit *audit, const struct contract_command *acquire);

/* ---- what must happen soon ---- */

/* Every now and then: is there a leader, and does nothing disturb it? */
void audit_watch(struct audit *audit, bool is_undisturbed);
/* Between two watches: a request is at a member that is up since `arrived_ns`, and has no answer yet. `patience` begins as
 * zero. */
struct audit_patience {
    uint64_t since_ns; /* it could have been answered, 0: it couldn't */
    uint64_t index;    /* at that time */
    uint64_t token;    /* of the newest grant that could have been in its way */
};
void audit_waiting(struct audit *audit, uint64_t ask, uint64_t arrived_ns, struct audit_patience *patience);

#endif
