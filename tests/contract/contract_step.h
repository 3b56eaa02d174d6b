/* contract_step: one step of a test run. The list of steps determines the run completely, so it can be replayed,
 * also after some steps have been dropped. */
#ifndef BATON_TESTS_CONTRACT_STEP_H
#define BATON_TESTS_CONTRACT_STEP_H

#include "contract_model.h"

enum contract_step_kind {
    CONTRACT_STEP_COMMAND,
    CONTRACT_STEP_LOOK,    /* reads everything about one schedule, and the groups, freezes, lists and counts */
    CONTRACT_STEP_RELOAD,  /* replaces the table with one loaded from its snapshot */
    CONTRACT_STEP_RESTORE, /* a restore loses the CONTRACT_LOST_MS after the entry */
};

#define CONTRACT_LOST_MS  60000
#define CONTRACT_NO_TOKEN (1ull << 50) /* a fencing token that is never issued */

/* The settings of a test run. */
struct contract_profile {
    uint32_t rules;  /* the feature version */
    bool is_rolling; /* test rolling jobs, with other schedules and another mix of commands */
};

/* A step refers to a fencing token by the id of the acquire step that got it. With literal tokens, dropping one
 * grant would change the meaning of all later steps. Times are absolute for the same reason. */
struct contract_step {
    enum contract_step_kind kind;
    struct contract_profile profile; /* the same in all steps of a run */
    uint32_t id;                     /* counts from 1 */
    uint32_t entry;                  /* the log entry; its steps are consecutive, and it begins at `time` */
    struct contract_entry time;
    struct contract_command
        command; /* in a look: name is the schedule, key a prefix, holder a filter, slots the page size */
    uint32_t granted_by[CONTRACT_RENEWALS]; /* the step that got the token to use; 0: use the command's token */
};

#endif
