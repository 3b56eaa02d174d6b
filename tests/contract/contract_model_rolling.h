/* contract_model_rolling: the model's rolling jobs, declared groups and parents. Part of contract_model.h. */
#ifndef BATON_TESTS_CONTRACT_MODEL_ROLLING_H
#define BATON_TESTS_CONTRACT_MODEL_ROLLING_H

#include "contract_model_firings.h"

enum { CONTRACT_PARENTS = 2 }; /* the most parents of one schedule in a test */
#define CONTRACT_PARALLEL_ALL UINT32_MAX

#define CONTRACT_STAGE_MAX 1000000u

enum contract_staging { CONTRACT_UNSTAGED, CONTRACT_STAGE_FIXED, CONTRACT_STAGE_REPORTED };

/* How long the leader has had an acquire in its queue. */
enum contract_wait_age { CONTRACT_WAIT_NONE, CONTRACT_WAIT_BRIEF, CONTRACT_WAIT_LONG };

struct contract_constraints {
    char job[CONTRACT_TEXT];
    char group[CONTRACT_TEXT];
    char after[CONTRACT_TEXT]; /* ids, each followed by '\n' */
    uint64_t pause_ms;
    uint32_t parallel;
    bool halts;
    bool parallel_is_percent;
    bool max_failures_is_percent;
    bool reboots;
    uint32_t max_failures;
    uint32_t stage;
    enum contract_staging staging;
};

struct contract_stage_report {
    uint64_t epoch;  /* 0: the member has never reported a stage */
    int64_t until_s; /* the report is valid for rounds planned up to this time */
    uint32_t stage;
};

/* What the leader resolved for an acquire with parents. */
struct contract_parent_facts {
    bool is_current; /* the leader used the timetables that are now in force */
    int64_t at_s;
    int64_t instants_s[CONTRACT_PARENTS];
};

struct contract_halt {
    uint64_t token; /* 0: there is none */
    char holder[CONTRACT_TEXT];
    char group[CONTRACT_TEXT];
    const char *reason;
    int64_t since_wall_ms;
};

/* A schedule's stored constraints, and its state as part of a rolling job. */
struct contract_rolling {
    struct contract_constraints constraints;
    bool is_member;
    bool is_placeholder; /* implies is_member */
    bool has_vanished;   /* its agent timed out, and no admin has removed the host since */
    struct contract_halt halt;
    uint64_t pause_end_ms;
    char pause_group[CONTRACT_TEXT];
    struct contract_stage_report report;
    uint64_t waived_token; /* a resume has waived the failures of all runs up to this one */
    int64_t joined_wall_ms;
    int64_t reboot_from_ms; /* of its last reboot; 0: none */
    int64_t reboot_to_ms;
};

/* All zero for an unknown schedule. */
struct contract_rolling contract_model_rolling(const struct contract_model *model, const char *id);
/* Returns the constraints in force for a schedule. `job` is never empty, `parallel` is CONTRACT_PARALLEL_ALL unless
 * something limits it, and percentages are converted to numbers of hosts. */
struct contract_constraints contract_model_in_force(const struct contract_model *model, const char *id);
/* Whether the job tolerates all failures, also those from before it had `on_error: continue`. */
bool contract_model_continues(const struct contract_model *model, const struct contract_constraints *in_force);
/* The group whose slot a grant would take; "": none. */
void contract_model_group_of(const struct contract_model *model, const char *id, char group[CONTRACT_TEXT]);

#endif
