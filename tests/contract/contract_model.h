/* contract_model: a reference implementation of the lock table, as simple as possible. Tests compare the two.
 *
 * The model is written from the specification (the *contract*) alone, and shares no code or names with the server:
 * tests/checks/includes.py ensures that it includes no header of server/. Names are plain strings, searches are
 * linear, and every response is computed from the whole state. Speed doesn't matter. The size of the state is
 * modelled only as far as it decides what a full disk refuses. The simulator's audit uses this model too.
 *
 * The model's own terms:
 * - answer: the outcome of a command.
 * - member: a participant of a rolling job, not a node.
 * - rule: the hash of a timetable's expression and zone. `rules` is the feature version.
 * - kept run: a run that is still in its schedule's bounded history.
 * - a run *counts* if it uses up an attempt, and *closes* its occurrence if it succeeded or has the outcome `ended`.
 * - endless grant: a grant without a TTL.
 * - ahead: of an instant, over an hour later than the wall clock.
 * - twin: the record of the same local time at another instant, after the rules of the time zone have changed.
 * - unlisted declarer: a declarer for which the timetable's list has no room. Only its name and a day are stored.
 * - private constraints: constraints that apply to one command, and are not stored. */
#ifndef BATON_TESTS_CONTRACT_MODEL_H
#define BATON_TESTS_CONTRACT_MODEL_H

#include "contract_model_firings.h"
#include "contract_model_fleet.h"
#include "contract_model_rolling.h"

enum {
    CONTRACT_SCHEDULES = 16, /* the most schedules that a model can hold */
    CONTRACT_SLOTS = 26,     /* the most live grants of one schedule in a test */
    CONTRACT_KEPT_RUNS = 16,
    CONTRACT_RULES_FLOOR = 12, /* the oldest feature version that the model knows */
    CONTRACT_RULES = 13,       /* the newest feature version; a new model starts with it */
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

/* ---- commands ---- */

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
    CONTRACT_PUT_NOTIFIER, /* body.metadata is the state; body.holder is the host that the API token is bound to */
    CONTRACT_STOP,
    CONTRACT_RESUME, /* for the host body.holder; "": for all hosts */
};

/* A run's outcome or late outcome. */
enum contract_result {
    CONTRACT_NOTHING, /* no outcome was reported */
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
    bool wants_firing; /* the occurrence is "@firing": the service picks it */
    bool lets_expire;  /* "release": false */
    bool is_endless;   /* the grant has no TTL; in a release: release the holder's endless grant */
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
    uint64_t token;               /* for a release or a revoke; 0 in a revoke means all grants */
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
    struct contract_declaration declaration; /* declared by body.holder; a withdrawal uses only is_admin */
    struct contract_facts facts;
    struct contract_report report;
    struct contract_tick tick;
    struct contract_presence presence;
    struct contract_constraints constraints;
    struct contract_parent_facts parents;
    const char *decline; /* NULL: none. Its message is report.message */
    int64_t rerun_of_s;
    bool has_seen;         /* the trigger states the newest token that its sender has seen, in `token` */
    bool is_for_remaining; /* the trigger is only for the hosts that remain of a round */
    bool has_stage;
    uint32_t stage;
    enum contract_wait_age wait_age;
};

/* The values that all commands of a log entry share. */
struct contract_entry {
    uint64_t index;
    uint64_t now_ms;
    int64_t wall_ms;
    bool no_growth; /* a disk is full, so commands that would enlarge the state are refused */
    bool wall_is_agreed;
};

/* ---- responses ---- */

struct contract_run {
    char schedule[CONTRACT_TEXT];
    char key[CONTRACT_TEXT];
    struct contract_body body;
    char asked[CONTRACT_TEXT]; /* the occurrence as requested; the body has the one that was granted */
    char group[CONTRACT_TEXT];
    char actor[CONTRACT_TEXT];
    char reason[CONTRACT_TEXT];
    uint64_t token;
    uint64_t granted_ms;
    uint64_t ended_ms;
    uint64_t deadline_ms;     /* UINT64_MAX: never */
    uint64_t ttl_ms;          /* of the grant or its last renewal */
    uint64_t granted_ttl_ms;  /* the TTL at the time of the grant */
    uint64_t own_estimate_ms; /* model only: the estimate without the policy */
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t max_ttl_ms;
    int64_t acquired_wall_ms;
    int64_t ended_wall_ms;
    enum contract_result outcome;
    enum contract_result late_outcome;
    uint32_t attempt; /* 0: it has no occurrence */
    bool has_slot;
    bool is_released; /* the holder released it while it still had its slot */
    bool is_unconfirmed;
    bool may_overlap;
    bool has_expired_as_planned;
    bool is_scripted;
    uint64_t outlived_ms; /* from the grant to the first result that a script reported without its lock; 0: none */
    bool is_named;        /* the service chose the occurrence in `body` */
    bool is_enforced;     /* the service chose it because the timetable is enforced */
    struct contract_report report;
    const char *phase; /* NULL: none */
    int64_t phase_wall_ms;
    bool has_reboot;
};

/* Whether the run had a planned expiry, and its holder has reported no outcome since. Such a run is a success. */
static inline bool contract_run_is_unreported(const struct contract_run *run)
{
    return run->has_expired_as_planned && run->late_outcome == CONTRACT_NOTHING;
}

static inline uint64_t contract_run_duration_ms(const struct contract_run *run)
{
    return run->outlived_ms != 0 ? run->outlived_ms : run->ended_ms - run->granted_ms;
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
    bool has_wall_end; /* it also ends when the agreed time reaches end_wall_ms */
    int64_t end_wall_ms;
};

/* A policy, with the schedule's last success and the cluster time at which it becomes overdue. */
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

/* The response to a command. `code` is the API's error code, or "done" for a 2xx. */
struct contract_answer {
    const char *code;
    const char *field; /* the field at fault, with invalid_field */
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
    const struct contract_run *revoked[CONTRACT_SLOTS]; /* valid until the next command */
    bool is_newly_revoked[CONTRACT_SLOTS];              /* revoked by this command, not by an earlier one */
    bool is_newly_freed[CONTRACT_SLOTS];
    size_t n_revoked;
    bool awaits_locks; /* the reboot that a renewal announces must wait for the host's other locks */
    uint64_t cool_ms;  /* time left, with cooling_down */
    enum contract_cover cover;
    uint32_t n_affected; /* the count that a command for a whole job reports, such as a stop */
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
    char group[CONTRACT_TEXT]; /* the group in which the grant has, or just gave up, a slot */
    enum contract_result outcome;
    enum contract_result late_outcome;
    bool is_gone;
    bool is_unused; /* the timetable has lapsed */
    bool is_newly_revoked;
    bool is_newly_freed;
    char holder[CONTRACT_TEXT]; /* set in conflict and unplanned events */
    char job[CONTRACT_TEXT];    /* set in host and drain events */
    char agent[CONTRACT_TEXT];
    const char *state; /* of the agent */
    struct contract_halt halt;
    struct contract_firing_answer firing;
};

/* ---- the model ---- */

/* Returns an empty model at time 0, whose next token is 1. `rule_of` computes a definition's `rule`, which is opaque
 * to the model. */
struct contract_model *contract_model_open(uint64_t (*rule_of)(const struct contract_definition *));
struct contract_model *contract_model_copy(const struct contract_model *model);
void contract_model_close(struct contract_model *model);

/* Sets the feature version. A new model has the newest. Below the floor, the model knows only the beginning of a new
 * log: the first entry starts at version 1, with the leader's command, and then raises the version to the floor. */
void contract_model_set_rules(struct contract_model *model, uint32_t version);
/* Likewise, but never lowers the version. A leader that has not yet replayed its log may propose an older one. */
void contract_model_raise_rules(struct contract_model *model, uint32_t version);

/* advance begins an entry, and apply executes one of its commands. Each discards the events of the previous call. */
void contract_model_advance(struct contract_model *model, const struct contract_entry *entry);
/* Between two entries: a restore at `wall_ms` loses all that followed the last entry. Its pause and its new fencing
 * tokens are not modelled. */
#define CONTRACT_RESTORES 8u /* in one run */
void contract_model_restore(struct contract_model *model, int64_t wall_ms);
void contract_model_apply(struct contract_model *model, const struct contract_command *command,
                          struct contract_answer *answer);
/* Applies one renewal, which may be part of a batch. */
void contract_model_renew(struct contract_model *model, const struct contract_renewal *renewal,
                          struct contract_answer *answer);
/* Returns the code that this acquire would get now, ignoring its declaration and capacity limits. Changes nothing. */
const char *contract_model_probe(struct contract_model *model, const struct contract_command *command,
                                 struct contract_answer *answer);
/* Gets the events of the last advance or apply, in order. Returns their number. */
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
    uint64_t next_end_ms;    /* the next end of a grant, a freeze or a drain; UINT64_MAX: none */
    uint64_t next_change_ms; /* next_end_ms, or the next time a schedule is forgotten if that is earlier */
    uint64_t expired;        /* grants that expired; this and the fields below are totals since the start */
    uint64_t thawed;         /* freezes that expired */
    uint64_t forgotten;      /* schedules */
    uint64_t floors_raised;  /* past instants evicted from the occurrence memory */
    uint64_t strings_forgotten;
    uint64_t given_back;    /* abandoned grants of an occurrence */
    uint64_t late_outcomes; /* outcomes reported for expired or revoked grants */
    uint64_t late_successes;
    uint64_t planned_expiries;
    uint64_t refuted_successes;
    uint64_t outdated_successes; /* late successes whose occurrence had been granted again */
    uint64_t unkept_successes;   /* successes reported for runs that were no longer kept */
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
    uint64_t respelled;        /* declarations whose zone differed from the stored one only in case */
    uint64_t ticks_superseded; /* instants for which a tick opened no record, because another record stood for them */
    uint64_t asked_elsewhere;  /* acquires for a firing that was granted as another instant */
    uint64_t twins_moved;
    uint64_t names_skipped; /* trigger numbers skipped because the name was in use */
    uint64_t agents_down;
    uint64_t agents_forgotten;
    uint64_t drains_over;
    uint64_t refusals_drained; /* refusals that the ledger recorded as `drained` */
    uint64_t unlisted;
    uint64_t declarers_superseded;
    uint64_t orphans_replaced;
    uint64_t second_runs_refused; /* this and the next three count acquires that declared other times */
    uint64_t enforced_refusals;
    uint64_t stand_ins; /* grants despite an enforced timetable */
    uint64_t wins;      /* despite keeps_existing */
    uint64_t sides_evicted;
    uint64_t halts;
    uint64_t recoveries; /* halts that a success ended */
    uint64_t members_forgotten;
    uint64_t placeholders;
    uint64_t groups_dropped; /* implicit groups that were removed */
    uint64_t followed;       /* copies of an enforced timetable */
    uint64_t staged_grants;  /* grants to members that came after a lower stage */
    uint64_t stage_changes;  /* reports that changed a member's stage */
    uint64_t held_by_stage;  /* acquires refused for a lower stage; the next two also count refusals */
    uint64_t held_by_report;
    uint64_t held_by_fault;
    uint64_t tolerated_grants; /* while another host had failed or was absent */
    uint64_t retry_grants;
    uint64_t private_grants; /* grants under private constraints */
    uint64_t reboots;
    uint64_t reboots_expired;
    uint64_t waivers;            /* failures that caused no halt because of a resume */
    uint64_t parents_by_trigger; /* this and the next three count how a parent's schedule was judged */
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
/* These list all names, sorted bytewise, and return their number. */
size_t contract_model_schedules(const struct contract_model *model, const char *ids[CONTRACT_SCHEDULES]);
size_t contract_model_groups(const struct contract_model *model, const char *names[CONTRACT_GROUPS]);
size_t contract_model_freezes(const struct contract_model *model, const char *scopes[CONTRACT_FREEZES]);
/* Gets the schedule's kept runs, oldest first, and returns their number. They are valid until the next change. */
size_t contract_model_runs(const struct contract_model *model, const char *schedule, const struct contract_run **runs);
/* Orders two ended runs by their end time, and then by token. */
bool contract_run_ended_before(const struct contract_run *a, const struct contract_run *b);
/* Gets the schedule's live grants, starting with the one that ends first, and returns their number. */
size_t contract_model_holders(const struct contract_model *model, const char *schedule,
                              const struct contract_run *holders[CONTRACT_SLOTS]);
bool contract_model_policy(const struct contract_model *model, const char *schedule,
                           struct contract_policy_answer *policy);
bool contract_model_group(const struct contract_model *model, const char *name, struct contract_group_answer *group);
uint64_t contract_model_time_left_ms(const struct contract_model *model, const struct contract_freeze *freeze);
bool contract_model_freeze(const struct contract_model *model, const char *scope, struct contract_freeze *freeze);
bool contract_model_drain(const struct contract_model *model, const char *host, struct contract_freeze *drain);
bool contract_model_is_frozen(const struct contract_model *model, const char *schedule);
/* Returns how many more grants the free slots of the schedule, its job and its group allow now. */
uint64_t contract_model_free_slots(const struct contract_model *model, const char *schedule, bool may_overlap);
uint64_t contract_model_own_slots(const struct contract_model *model, const char *schedule, bool may_overlap);

/* ---- instants ---- */

/* An ISO 8601 instant with an offset, as Unix seconds and nanoseconds. */
struct contract_instant {
    bool is_valid;
    int64_t s;
    uint32_t ns;
};
struct contract_instant contract_instant_read(const char *text);
int contract_instant_compare(struct contract_instant a, struct contract_instant b);

const char *contract_result_name(enum contract_result result);

#endif
