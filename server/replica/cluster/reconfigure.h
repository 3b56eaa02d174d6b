/* reconfigure: the leader carries out the membership change that the lock table asks for. */
#ifndef BATON_REPLICA_CLUSTER_RECONFIGURE_H
#define BATON_REPLICA_CLUSTER_RECONFIGURE_H

#include "replica/state/state.h"

struct reconfigure {
    uint64_t term;                /* of the leadership … */
    enum member_change_kind kind; /* … and the wanted change … */
    uint64_t id;                  /* … that the rest is about */
    bool is_made;                 /* its news are awaited */
    raft_index mark;              /* an entry behind it: who has that knows that the change is committed */
    bool ended;                   /* its end was proposed */
    bool is_told;                 /* … why it can't go on */
    struct raft_change request;
    bool resigns; /* an applied command says so: in the next turn … */
    uint64_t heir_id;
};

/* What the leader knows and the table doesn't: fills in the facts of a command about members. */
void reconfigure_complete(struct replica *replica, struct command *command);
/* Takes the next step, if this node leads and one is due. From the top of the loop. */
void reconfigure_tick(struct replica *replica);
void reconfigure_turn(struct replica *replica);
/* The command that the leader is to propose now, alone; false: none. */
bool reconfigure_due(struct replica *replica, struct command *command);
void reconfigure_noted(struct replica *replica, const struct command *command, const struct outcome *outcome);

#endif
