/* reconfigure: the leader carries out the requested membership change, which is stored in the lock table. Each
 * "step" is one change of libraft's configuration, such as adding, promoting or removing a member. */
#ifndef BATON_REPLICA_CLUSTER_RECONFIGURE_H
#define BATON_REPLICA_CLUSTER_RECONFIGURE_H

#include "replica/state/state.h"

struct reconfigure {
    /* `term`, `kind` and `id` identify this leader's term and the requested change. When one of them changes, the four
     * fields after them are reset. */
    uint64_t term;
    enum member_change_kind kind;
    uint64_t id;
    bool is_made;    /* all steps are done, and the voters have yet to learn that */
    raft_index mark; /* an entry after the change; a member that has it knows that the change is committed */
    bool ended;      /* COMMAND_END_CHANGE was proposed */
    bool is_told;    /* the error that the joining node is too old was logged */
    struct raft_change request;
    bool resigns; /* a COMMAND_TRANSFER was applied: reconfigure_turn hands leadership to `heir_id` */
    uint64_t heir_id;
};

/* Fills in the facts (struct member_facts) of a command that adds or removes a member or transfers leadership. The
 * leader calls this before proposing, because the table doesn't know the Raft configuration. Other commands are left
 * alone. */
void reconfigure_complete(struct replica *replica, struct command *command);
/* Takes the next step of the change, if this node leads and a step is due. Must not be called from inside libraft. */
void reconfigure_tick(struct replica *replica);
void reconfigure_turn(struct replica *replica);
/* Returns true if the leader must propose `command` now, in an entry of its own, to conclude the change. */
bool reconfigure_due(struct replica *replica, struct command *command);
void reconfigure_noted(struct replica *replica, const struct command *command, const struct outcome *outcome);

#endif
