/* contract_model_firings: the model's timetables and ledger. Part of contract_model.h.
 *
 * Like the lock table, the model evaluates no cron expression: commands carry the instants. */
#ifndef BATON_TESTS_CONTRACT_MODEL_FIRINGS_H
#define BATON_TESTS_CONTRACT_MODEL_FIRINGS_H

#include <stddef.h>
#include <stdint.h>

enum {
    CONTRACT_TEXT = 48, /* size of a name, including the NUL; "" means absent */
    CONTRACT_DECLARERS = 16,
    CONTRACT_TICK_INSTANTS = 16,
    CONTRACT_TRIGGERS = 8,
    CONTRACT_FIRINGS = 256,
    CONTRACT_AHEAD_FIRINGS = 64,
};
#define CONTRACT_NEVER_S 253402300800

struct contract_definition {
    char cron[CONTRACT_TEXT];
    uint64_t every_ms;
    char timezone[CONTRACT_TEXT];
    uint64_t rule; /* hash of the three fields above; never 0 */
    uint64_t window_ms;
    uint64_t retry_delay_ms;
    uint32_t max_attempts;
    bool is_enforced;
};

struct contract_job_info {
    uint64_t estimate_ms;
    uint64_t expected_every_ms;
    char description[CONTRACT_TEXT];
    char source[CONTRACT_TEXT];
};

struct contract_declaration {
    struct contract_definition definition;
    struct contract_job_info info;
    bool has_estimate; /* false: keep the stored value; the same for the next three */
    bool has_description;
    bool has_source;
    bool has_expected_every;
    bool keeps_existing;
    bool is_admin;
};

/* The firing that an acquire means by the timetable that it declares. All 0: none. */
struct contract_own_firing {
    int64_t previous_s;
    int64_t instant_s;
    int64_t next_s;
};

/* The firings of the timetable `rule` around an acquire's own firing, if it lacks that one. Otherwise all 0. */
struct contract_gap {
    uint64_t rule;
    int64_t earlier_s; /* the firing before start_s */
    int64_t start_s;
    int64_t end_s;
};

/* The facts that the leader puts into a command. A rule of 0 means that it resolved no timetable. */
struct contract_facts {
    uint64_t declared_rule;
    int64_t declared_next_s;
    uint64_t rule;
    int64_t instant_s;
    bool is_planned;
    int64_t previous_s;
    int64_t next_s;
    int64_t local_s; /* 0: none */
    int64_t stray_s; /* the firing by the acquire's own declaration, if `rule` lacks it; 0: none */
    struct contract_own_firing own;
    struct contract_gap gap;
};

struct contract_tick {
    uint64_t rule;
    int64_t expected_next_s;
    int64_t next_s;
    uint64_t gap_count;
    int64_t gap_first_s;
    int64_t gap_last_s;
    int64_t instants_s[CONTRACT_TICK_INSTANTS];
    int64_t locals_s[CONTRACT_TICK_INSTANTS]; /* all 0: none */
    size_t n_instants;
    int64_t outage_from_ms;
    int64_t outage_to_ms;
};

/* What a holder reports about its run. Here and below, states and reasons are string literals as the API spells
 * them, and NULL means no reason. */
struct contract_report {
    char message[CONTRACT_TEXT];
    bool has_exit_code;
    int32_t exit_code;
    const char *failure;
};

/* Why a trigger is not needed, from the weakest reason to the strongest. */
enum contract_cover { CONTRACT_COVER_NONE, CONTRACT_COVER_SUCCEEDED, CONTRACT_COVER_WAITING, CONTRACT_COVER_RUNNING };

struct contract_firing {
    int64_t planned_s;
    int64_t first_s;
    uint64_t count;
    int64_t window_end_ms;
    int64_t local_s;  /* 0: none */
    uint64_t trigger; /* the trigger's number; 0 for a planned firing */
    int64_t rerun_of_s;
    int64_t continues_s; /* the round whose remaining hosts a trigger is for; 0: none */
    int64_t joined_s;    /* this or `joined_trigger` names the first of the firings whose run a trigger shares */
    uint64_t joined_trigger;
    char key[CONTRACT_TEXT];
    const char *state;
    const char *reason;
    uint32_t attempts;
    bool is_ahead;
    bool is_unplanned;
    bool is_claimed;
    bool is_forced;
    bool is_solo;         /* a trigger of this member alone */
    bool is_unreported;   /* it succeeded by a planned expiry, without a report */
    bool is_in_doubt;     /* model only: the cluster from before a restore may have run it */
    bool was_missed;      /* model only: its `missed` event has been emitted */
    bool is_excused;      /* model only: a reboot held it back until the next firing */
    bool has_host_pause;  /* model only: its host had a pause of its own when it last became `frozen` */
    bool is_paused_later; /* model only: it is `frozen` by a pause that began after it had come due */
    bool is_given_up;     /* model only: a member with a stage has skipped it during a pause or drain */
    bool has_ttl_refusal; /* model only: a host was refused for its TTL */
    bool has_moved;       /* model only: settled, closed or passed by the cursor since model_ledger_tidy */
    uint64_t token;       /* this and the fields below come from the run that decided the state */
    char holder[CONTRACT_TEXT];
    int64_t started_wall_ms;
    int64_t ended_wall_ms;
    bool has_exit_code;
    int32_t exit_code;
};

struct contract_firing_answer {
    struct contract_firing firing;
    char message[CONTRACT_TEXT];
};

struct contract_timetable_answer {
    struct contract_definition definition;
    struct contract_job_info info;
    int64_t next_s;
    int64_t due_s;
    bool has_changed;
    int64_t changed_ms;
    char declarers[CONTRACT_DECLARERS][CONTRACT_TEXT];
    bool is_conflict[CONTRACT_DECLARERS];
    size_t n_declarers;
    char unplanned_occurrence[CONTRACT_TEXT];
    char unplanned_holder[CONTRACT_TEXT];
    bool has_last_firing;
    bool has_last_problem;
    struct contract_firing_answer last_firing;
    struct contract_firing_answer last_problem;
    struct contract_firing_answer triggers[CONTRACT_TRIGGERS];
    size_t n_triggers;
};

/* The details about the firing in the response to an acquire. */
struct contract_notes {
    bool has_attempts_left;
    uint32_t attempts_left;
    bool is_same_occurrence;
    bool is_retry_delay;
    bool is_below_floor;
    bool is_in_doubt;
    bool is_ahead;
    bool is_unplanned;
    int64_t next_s;
    const char *declaration;                   /* status of the request's declaration; NULL: it had none */
    const char *conflicts[CONTRACT_DECLARERS]; /* valid until the next command */
    size_t n_conflicts;
    const char *blocked_by; /* NULL: nothing */
    int64_t planned_s;      /* this and is_rerun are set for the grant of a trigger */
    bool is_rerun;
};

/* What becomes of an acquire that declares other times than those in force. */
enum contract_verdict {
    CONTRACT_EXEMPT,    /* it is judged like all other commands */
    CONTRACT_WINS,      /* its times come into force */
    CONTRACT_REFUSED,   /* it doesn't get its own firing */
    CONTRACT_STANDS_IN, /* it may have its own firing, because the latest one of the enforced timetable was left out */
};

struct contract_model;
struct contract_command;
enum contract_verdict contract_model_verdict(const struct contract_model *model,
                                             const struct contract_command *command);
bool contract_model_timetable(const struct contract_model *model, const char *schedule,
                              struct contract_timetable_answer *timetable);
/* Gets the ledger's record at `position`, where 0 is the newest. Returns false past the last record. */
bool contract_model_firing(const struct contract_model *model, const char *schedule, size_t position,
                           struct contract_firing_answer *firing);
/* Writes the firing's occurrence: its instant as RFC 3339 in UTC, or trigger-N. */
void contract_firing_name(const struct contract_firing *firing, char name[CONTRACT_TEXT]);

#endif
