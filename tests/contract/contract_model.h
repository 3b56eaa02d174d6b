/* contract_model: the contract once more, as simply as it can be written, to hold the lock table against.
 *
 * It is made from the contract's page alone and shares nothing with the server, not even names: tests/checks/includes.py
 * sees to it that none of its files includes a header of server/. Every name is text, every search is linear, every
 * answer is worked out from the whole state. It is slow, and that doesn't matter. The counted bytes of the state aren't
 * modelled, but for what a full disk refuses. The simulator's audit has it for a model, too. */
#ifndef BATON_TESTS_CONTRACT_MODEL_H
#define BATON_TESTS_CONTRACT_MODEL_H

#include "contract_model_firings.h"
#include "contract_model_fleet.h"
#include "contract_model_rolling.h"

enum {
    CONTRACT_SCHEDULES = 16, /* that a model can have at once */
    CONTRACT_SLOTS = 26,     /* grants that a schedule can have at once in a test */
    CONTRACT_KEPT_RUNS = 16,
    CONTRACT_RULES = 10, /* the newest feature version; a new model starts with it */
    CONTRACT_OCCURRENCES = 64,
    CONTRACT_GROUPS = 8,
    CONTRACT_FREEZES = 16,
    CONTRACT_RENEWALS = 4,
    CONTRACT_GROUP_HOLDERS = 64,
    CONTRACT_GRANTS = CONTRACT_SCHEDULES * CONTRACT_SLOTS,
    CONTRACT_EVENTS = 2 * CONTRACT_GRANTS + CONTRACT_FREEZES + CONTRACT_DRAINS,
};
#define CONTRACT_DST_MARKER "DST=cron "
#define CONTRACT_DAY_MS     (24ull * 3600u * 1000u)

/* ---- what is asked ---- */

enum contract_kind {
    CONTRACT_NOOP,
    CONTRACT_ACQUIRE,
    CONTRACT_RENEW,
    CONTRACT_RENEW_BATCH,
    CONTRACT_RELEASE,
    CONTRACT_REVOKE,
    CONTRACT_PUT_SCHEDULE,
    CONTRACT_DELETE_SCHEDULE,
    CONTRACT_PUT_GROUP,
    CONTRACT_DELETE_GROUP,
    CONTRACT_PUT_FREEZE,
    CONTRACT_DELETE_FREEZE,
    CONTRACT_PUT_TIMETABLE,
    CONTRACT_DELETE_TIMETABLE,
    CONTRACT_TICK,
    CONTRACT_TRIGGER,
    CONTRACT_CLEAR_OCCURRENCES,
    CONTRACT_PURGE_SCHEDULE,
    CONTRACT_LEADER, /* the first command of a term */
    CONTRACT_HEARTBEAT,
    CONTRACT_AGENT_TIMEOUT,
    CONTRACT_FORGET_HOST,
    CONTRACT_PUT_DRAIN,
    CONTRACT_DELETE_DRAIN,
    CONTRACT_PUT_NOTIFIER, /* its state is body.metadata, and body.holder is who its API token is bound to */
    CONTRACT_STOP,
    CONTRACT_RESUME, /* of the host body.holder, or of all */
};

/* How a run ended, and what is reported of it late. */
enum contract_result {
    CONTRACT_NOTHING, /* reported */
    CONTRACT_RUNNING,
    CONTRACT_SUCCEEDED,
    CONTRACT_FAILED,
    CONTRACT_ABANDONED,
    CONTRACT_EXPIRED,
    CONTRACT_REVOKED,
    CONTRACT_ENDED,
};

/* The body of an acquire, as it was sent. */
struct contract_body {
    char holder[CONTRACT_TEXT];
    char occurrence[CONTRACT_TEXT];
    char metadata[CONTRACT_TEXT];
    bool has_ttl;
    bool has_estimate;
    bool wants_firing; /* "@firing" */
    bool lets_expire;  /* "release": false */
    bool is_endless;   /* also of a release, which then is of what the holder has without an end */
    uint64_t ttl_ms;
    uint64_t estimate_ms;
};

struct contract_renewal {
    char schedule[CONTRACT_TEXT];
    uint64_t token;
    bool has_ttl;
    uint64_t ttl_ms;
    const char *phase; /* NULL: none, as always in a batch */
};

struct contract_policy {
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t max_ttl_ms;
    uint64_t min_hold_ms;
    uint64_t expected_every_ms; /* 0: none */
    uint32_t slots;
    uint32_t max_attempts;
    char group[CONTRACT_TEXT];
    char description[CONTRACT_TEXT];
};

struct contract_command {
    enum contract_kind kind;
    char name[CONTRACT_TEXT]; /* schedule, group, scope or host */
    char key[CONTRACT_TEXT];
    struct contract_body body;
    struct contract_renewal renewals[CONTRACT_RENEWALS];
    int n_renewals;               /* a single renewal is [0] */
    uint64_t token;               /* of a release; of a revoke, 0: all */
    enum contract_result outcome; /* of a release; CONTRACT_NOTHING: none was sent */
    char actor[CONTRACT_TEXT];
    char reason[CONTRACT_TEXT];
    bool force; /* of a revoke or a trigger */
    struct contract_policy policy;
    uint32_t slots;  /* of a group */
    uint64_t ttl_ms; /* of a freeze or a drain */
    bool is_provisional;
    bool has_constraints;
    bool knows_reruns;
    bool may_overlap;
    bool skips_overlap;
    bool is_standby;
    bool has_declaration;                    /* of an acquire */
    struct contract_declaration declaration; /* by body.holder; of a delete only is_admin */
    struct contract_facts facts;
    struct contract_report report;
    struct contract_tick tick;
    struct contract_presence presence;
    struct contract_constraints constraints;
    struct contract_parent_facts parents;
    const char *decline; /* NULL: none. Its message is report.message */
    int64_t rerun_of_s;
    bool is_for_remaining; /* of a trigger */
    bool has_stage;
    uint32_t stage;
    enum contract_wait_age wait_age;
};

/* What is true of a whole entry. */
struct contract_entry {
    uint64_t index;
    uint64_t now_ms;
    int64_t wall_ms;
    bool no_growth; /* a disk is full: what would grow is refused */
    bool wall_is_agreed;
};

/* ---- what is answered ---- */

struct contract_run {
    char schedule[CONTRACT_TEXT];
    char key[CONTRACT_TEXT];
    struct contract_body body;
    char asked[CONTRACT_TEXT]; /* the occurrence as it was sent; the body has the one that was granted */
    char group[CONTRACT_TEXT];
    char actor[CONTRACT_TEXT];
    char reason[CONTRACT_TEXT];
    uint64_t token;
    uint64_t granted_ms;
    uint64_t ended_ms;
    uint64_t deadline_ms;    /* UINT64_MAX: never */
    uint64_t ttl_ms;         /* of the grant or its last renewal */
    uint64_t granted_ttl_ms; /* of the grant */
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t max_ttl_ms;
    int64_t acquired_wall_ms;
    int64_t ended_wall_ms;
    enum contract_result outcome;
    enum contract_result late_outcome;
    uint32_t attempt; /* 0: it has no occurrence */
    bool has_slot;
    bool is_released; /* by its holder while it had its slot */
    bool is_unconfirmed;
    bool may_overlap;
    bool has_expired_as_planned;
    bool is_named;    /* the service put the occurrence into its body … */
    bool is_enforced; /* … by an enforced timetable */
    struct contract_report report;
    const char *phase; /* NULL: none */
    int64_t phase_wall_ms;
    bool has_reboot;
};

/* Its lock has expired as the holder announced, and the holder has reported nothing since. It counts as a success. */
static inline bool contract_run_is_unreported(const struct contract_run *run)
{
    return run->has_expired_as_planned && run->late_outcome == CONTRACT_NOTHING;
}

struct contract_group {
    char name[CONTRACT_TEXT];
    uint32_t slots;
    bool is_implicit;
};

struct contract_freeze {
    bool is_drain; /* then `scope` is the host, and a ttl_ms of 0 means no end */
    char scope[CONTRACT_TEXT];
    char actor[CONTRACT_TEXT];
    char reason[CONTRACT_TEXT];
    uint64_t ttl_ms;
    uint64_t deadline_ms;
    int64_t created_wall_ms;
    bool has_wall_end;   /* the agreed wall clock ends it too … */
    int64_t end_wall_ms; /* … at this time */
};

/* A policy and what is remembered beside it. */
struct contract_policy_answer {
    struct contract_policy policy;
    bool has_success;
    int64_t last_success_wall_ms;
    uint64_t overdue_ms; /* UINT64_MAX: never */
};

struct contract_group_answer {
    struct contract_group group;
    uint64_t held;
    uint64_t schedules;
};

/* Codes are the contract's words, and "done" for a 2xx. */
struct contract_answer {
    const char *code;
    const char *field; /* invalid_field */
    bool repeated;
    bool has_grant;
    bool has_run;
    bool has_group;
    bool has_freeze;
    bool has_policy;
    struct contract_run grant;
    struct contract_run run;
    struct contract_group_answer group;
    struct contract_freeze freeze;
    struct contract_policy_answer policy;
    const struct contract_run *holders[CONTRACT_GRANTS]; /* valid until the next command */
    size_t n_holders;
    const struct contract_run *revoked[CONTRACT_SLOTS]; /* the same */
    bool is_newly_revoked[CONTRACT_SLOTS];              /* by this very command */
    bool is_newly_freed[CONTRACT_SLOTS];
    size_t n_revoked;
    bool awaits_locks;   /* the reboot of a renewal does */
    uint64_t cool_ms;    /* cooling_down */
    uint32_t n_affected; /* by a trigger, a stop or a resume */
    uint64_t minimum_ms;
    uint64_t maximum_ms;
    uint64_t estimate_ms;
    uint64_t margin_ms;
    struct contract_notes notes;
    struct contract_fleet_notes fleet;
    bool has_firing;
    bool has_timetable;
    bool is_timetable_gone;
    struct contract_firing_answer firing;
    struct contract_timetable_answer timetable;
};

enum contract_event_kind {
    CONTRACT_EVENT_GRANTED,
    CONTRACT_EVENT_RENEWED,
    CONTRACT_EVENT_RELEASED,
    CONTRACT_EVENT_EXPIRED,
    CONTRACT_EVENT_REVOKED,
    CONTRACT_EVENT_POLICY,
    CONTRACT_EVENT_GROUP,
    CONTRACT_EVENT_FREEZE,
    CONTRACT_EVENT_MISSED,
    CONTRACT_EVENT_FAILED,
    CONTRACT_EVENT_TRIGGERED,
    CONTRACT_EVENT_TIMETABLE,
    CONTRACT_EVENT_HOST,
    CONTRACT_EVENT_DRAIN,
    CONTRACT_EVENT_HALT,
    CONTRACT_EVENT_CONFLICT,
    CONTRACT_EVENT_UNPLANNED,
};
enum { CONTRACT_EVENT_KINDS = CONTRACT_EVENT_UNPLANNED + 1 };

struct contract_event {
    enum contract_event_kind kind;
    char name[CONTRACT_TEXT]; /* schedule, group, scope or host */
    uint64_t token;
    char group[CONTRACT_TEXT]; /* that the grant takes a slot of, or took until now */
    enum contract_result outcome;
    enum contract_result late_outcome;
    bool is_gone;
    bool is_unused; /* the timetable has lapsed */
    bool is_newly_revoked;
    bool is_newly_freed;
    char holder[CONTRACT_TEXT]; /* of a mismatch */
    char job[CONTRACT_TEXT];    /* of a host or a drain */
    char agent[CONTRACT_TEXT];
    const char *state; /* of the agent */
    struct contract_halt halt;
    struct contract_firing_answer firing;
};

/* ---- the model ---- */

/* Empty, time 0, next token 1. `rule_of` gives the `rule` of a definition, which is opaque to the model. */
struct contract_model *contract_model_open(uint64_t (*rule_of)(const struct contract_definition *));
struct contract_model *contract_model_copy(const struct contract_model *model);
void contract_model_close(struct contract_model *model);

/* Rules 1 are those of the first version; a new model has the newest. */
void contract_model_set_rules(struct contract_model *model, uint32_t version);

/* Both forget the events of the call before. */
void contract_model_advance(struct contract_model *model, const struct contract_entry *entry);
void contract_model_apply(struct contract_model *model, const struct contract_command *command,
                          struct contract_answer *answer);
/* One renewal, of a batch or alone. */
void contract_model_renew(struct contract_model *model, const struct contract_renewal *renewal,
                          struct contract_answer *answer);
/* The code that this acquire would be answered with now, without its declaration and whatever room there is. Changes nothing. */
const char *contract_model_probe(struct contract_model *model, const struct contract_command *command,
                                 struct contract_answer *answer);
/* What the last advance or apply made happen, in order. Gives how many. */
size_t contract_model_events(const struct contract_model *model, const struct contract_event **events);

/* ---- reading ---- */

struct contract_counts {
    uint64_t now_ms;
    int64_t wall_ms;
    uint64_t next_token;
    size_t schedules; /* remembered */
    size_t policies;
    size_t held;
    size_t groups;
    size_t freezes;
    size_t timetables;
    size_t agents;
    size_t agents_up;
    size_t drains;
    uint64_t next_end_ms;    /* of a grant, a freeze or a drain; UINT64_MAX: none */
    uint64_t next_change_ms; /* the same, or when a schedule is forgotten */
    uint64_t expired;        /* grants, so far, and so on below */
    uint64_t thawed;         /* freezes whose time was over */
    uint64_t forgotten;      /* schedules */
    uint64_t floors_raised;  /* by a forgotten instant */
    uint64_t strings_forgotten;
    uint64_t given_back;    /* abandoned grants of an occurrence */
    uint64_t late_outcomes; /* reported of what had expired, or had been revoked */
    uint64_t late_successes;
    uint64_t planned_expiries;
    uint64_t refuted_successes;
    uint64_t outdated_successes; /* … whose occurrence had been granted again */
    uint64_t unkept_successes;   /* of runs that were kept no longer */
    uint64_t unconfirmed;        /* grants that lapsed */
    uint64_t superseded;         /* unconfirmed grants that a late success ended */
    uint64_t futures_forgotten;
    uint64_t outages;
    uint64_t firings_missed;
    uint64_t firings_failed;
    uint64_t firings_dropped; /* from a full ledger */
    uint64_t misses_collapsed;
    uint64_t gaps;
    uint64_t rewinds;
    uint64_t lapsed;           /* idle timetables */
    uint64_t respelled;        /* declarations */
    uint64_t ticks_superseded; /* instants that got no record */
    uint64_t asked_elsewhere;  /* acquires for a firing that was granted as another instant */
    uint64_t twins_moved;
    uint64_t names_skipped; /* by triggers */
    uint64_t agents_down;
    uint64_t agents_forgotten;
    uint64_t drains_over;
    uint64_t refusals_drained; /* recorded in the ledger */
    uint64_t unlisted;
    uint64_t declarers_superseded;
    uint64_t orphans_replaced;
    uint64_t halts;
    uint64_t recoveries; /* halts that a success ended */
    uint64_t members_forgotten;
    uint64_t placeholders;
    uint64_t groups_dropped; /* implicit ones */
    uint64_t followed;       /* copies of an enforced timetable */
    uint64_t staged_grants;  /* to members that followed a lower stage */
    uint64_t stage_changes;  /* reports that began an epoch */
    uint64_t held_by_stage;  /* acquires, likewise the next two */
    uint64_t held_by_report;
    uint64_t held_by_fault;
    uint64_t tolerated_grants; /* while another host had failed or was absent */
    uint64_t retry_grants;
    uint64_t private_grants; /* under constraints that were not stored */
    uint64_t reboots;
    uint64_t reboots_expired;
    uint64_t waivers;            /* failures that caused no halt because of a resume */
    uint64_t parents_by_trigger; /* judgements of a parent's schedule, likewise the next three */
    uint64_t parents_locked;
    uint64_t parents_joined;
    uint64_t parents_unrecorded;
};
void contract_model_count(const struct contract_model *model, struct contract_counts *counts);
struct contract_entry contract_model_time(const struct contract_model *model);

struct contract_durations {
    size_t n_runs;
    uint64_t p50_ms;
    uint64_t p95_ms;
    uint64_t p99_ms;
    uint64_t last_ms;
};
void contract_model_durations(const struct contract_model *model, const char *schedule,
                              struct contract_durations *durations);
/* What there is, by name in the order of bytes. Gives how many. */
size_t contract_model_schedules(const struct contract_model *model, const char *ids[CONTRACT_SCHEDULES]);
size_t contract_model_groups(const struct contract_model *model, const char *names[CONTRACT_GROUPS]);
size_t contract_model_freezes(const struct contract_model *model, const char *scopes[CONTRACT_FREEZES]);
/* Kept runs, oldest first. Gives how many; valid until the next change. */
size_t contract_model_runs(const struct contract_model *model, const char *schedule, const struct contract_run **runs);
/* Of two that have ended; at the same moment, the one with the smaller token. */
bool contract_run_ended_before(const struct contract_run *a, const struct contract_run *b);
/* Of a schedule, who ends first at [0]. */
size_t contract_model_holders(const struct contract_model *model, const char *schedule,
                              const struct contract_run *holders[CONTRACT_SLOTS]);
bool contract_model_policy(const struct contract_model *model, const char *schedule,
                           struct contract_policy_answer *policy);
bool contract_model_group(const struct contract_model *model, const char *name, struct contract_group_answer *group);
uint64_t contract_model_time_left_ms(const struct contract_model *model, const struct contract_freeze *freeze);
bool contract_model_freeze(const struct contract_model *model, const char *scope, struct contract_freeze *freeze);
bool contract_model_drain(const struct contract_model *model, const char *host, struct contract_freeze *drain);
bool contract_model_is_frozen(const struct contract_model *model, const char *schedule);
/* So many grants could follow one another now, by the slots of schedule, job and group. */
uint64_t contract_model_free_slots(const struct contract_model *model, const char *schedule, bool may_overlap);
uint64_t contract_model_own_slots(const struct contract_model *model, const char *schedule, bool may_overlap);

/* ---- instants ---- */

/* An ISO 8601 instant with an offset, in seconds since 1970 and nanoseconds. Earlier rules than 4 know only RFC 3339, so
 * whoever runs the model under those writes no other spelling. */
struct contract_instant {
    bool is_valid;
    int64_t s;
    uint32_t ns;
};
struct contract_instant contract_instant_read(const char *text);
int contract_instant_compare(struct contract_instant a, struct contract_instant b);

const char *contract_result_name(enum contract_result result);

#endif
