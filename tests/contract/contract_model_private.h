/* What the model's files share. */
#ifndef BATON_TESTS_CONTRACT_MODEL_PRIVATE_H
#define BATON_TESTS_CONTRACT_MODEL_PRIVATE_H

#include "contract_model.h"

/* An assertion that is active in every build. It catches bugs in the model, and tests that exceed its fixed sizes. */
#define REQUIRE(condition) ((condition) ? (void)0 : model_fail(#condition))
[[noreturn]] void model_fail(const char *condition);

#define MODEL_FORGET_MS (40 * CONTRACT_DAY_MS)
enum {
    MODEL_GRACE_MS = 2000,          /* between the end of a window and the close of its record */
    MODEL_AHEAD_MS = 3600000,       /* an instant more than this after the wall clock is marked as ahead */
    MODEL_CHANGE_MS = 60000,        /* an instant this long before a change of expression is still due */
    MODEL_LATE_CHANGE_MS = 3600000, /* the same for the firing of the acquire that makes the change */
    MODEL_OPEN_FIRINGS = 64,
    MODEL_OUTAGES = 16,
    MODEL_SIDES = 6,
    MODEL_UNLISTED = 64, /* the most unlisted declarers in the model; the server's limit is higher */
    MODEL_SHORTEST_OUTAGE_MS = 100,
    MODEL_OCCURRENCES = 3 * CONTRACT_OCCURRENCES + CONTRACT_SLOTS + 1,
    MODEL_FIRINGS = CONTRACT_FIRINGS + CONTRACT_AHEAD_FIRINGS + MODEL_OCCURRENCES,
};

/* The group and parents that a declarer has stated; "": none. */
struct model_statement {
    char text[2 * CONTRACT_TEXT];
};

struct contract_declarer {
    char name[CONTRACT_TEXT];
    struct contract_definition definition;
    int64_t seen_wall_ms;
    bool is_agent;
    bool is_superseded;
    bool is_outdated; /* it has asked for a stray firing while it was outdated */
    bool is_former;   /* it has not declared since the first agent did */
    struct model_statement statement;
};

struct contract_unlisted {
    char name[CONTRACT_TEXT];
    int64_t day;
};

/* A timetable whose firings hosts have asked for, all from first_s to asked_s. */
struct contract_side {
    struct contract_definition definition;
    char holder[CONTRACT_TEXT];
    int64_t first_s;
    int64_t asked_s;
    int64_t next_s;
    int64_t asked_wall_ms;
    bool is_left;      /* its listed hosts have gone since `asked_s` */
    bool has_returned; /* it was left at an earlier firing since `first_s` */
};

struct contract_job_list {
    char definitions[CONTRACT_TEXT];
    char jobs[CONTRACT_TEXT];
    int64_t lost_wall_ms;
    uint64_t orphan_index;
};

struct contract_timetable {
    struct contract_definition definition;
    int64_t next_s;
    bool has_changed;
    uint64_t changed_ms;
    int64_t changed_wall_ms;
    int64_t changed_firing_s; /* the firing that was due when an acquire changed the times; 0: none */
    int64_t last_closed_s;
    int64_t idle_since_s;
    char unplanned_occurrence[CONTRACT_TEXT];
    char unplanned_holder[CONTRACT_TEXT];
    struct contract_declarer declarers[CONTRACT_DECLARERS];
    size_t n_declarers;
    struct contract_unlisted unlisted[MODEL_UNLISTED];
    size_t n_unlisted;
    struct contract_side sides[MODEL_SIDES];
    size_t n_sides;
    int64_t hostless_wall_ms;
    bool has_had_agent;
    struct contract_job_info info;
    struct contract_firing_answer note; /* the newest refusal with a message, and its record at that time */
};

struct contract_outage {
    uint64_t at_ms;
    uint64_t lost_ms;
};

struct contract_downtime {
    bool has_anchor; /* the anchor is the last entry that had an agreed time */
    uint64_t anchor_ms;
    int64_t anchor_wall_ms;
    bool has_new_leader;
    struct contract_outage outages[MODEL_OUTAGES];
    size_t n_outages;
};

struct contract_occurrence {
    char text[CONTRACT_TEXT]; /* as first written */
    struct contract_instant instant;
    uint32_t attempts; /* excluding those that were given back */
    bool has_succeeded;
    bool is_stopped;
    uint64_t run_token; /* of the last grant for it */
};

struct contract_schedule {
    char id[CONTRACT_TEXT]; /* "": this array element is unused */
    bool has_policy;
    struct contract_policy policy;
    uint64_t created_ms; /* when the policy was created */
    bool has_success;
    uint64_t last_success_ms;
    int64_t last_success_wall_ms;
    uint64_t unused_since_ms;      /* when it lost its last lock or its policy */
    struct contract_instant floor; /* invalid: there is none */
    struct contract_run runs[CONTRACT_KEPT_RUNS + CONTRACT_SLOTS + 1];
    size_t n_runs; /* `runs` is sorted by token */
    struct contract_occurrence occurrences[MODEL_OCCURRENCES];
    size_t n_occurrences; /* `occurrences` has the oldest first */
    bool is_notifier;
    char notifier_state[CONTRACT_TEXT];
    bool has_timetable;
    struct contract_timetable timetable;
    struct contract_rolling rolling;
    size_t n_firings;
    struct contract_firing firings[MODEL_FIRINGS]; /* newest first */
};

struct contract_lost_period {
    int64_t from_ms;
    int64_t to_ms;
};

struct contract_model {
    uint64_t index;
    uint64_t now_ms;
    int64_t wall_ms;
    bool no_growth;
    bool wall_is_agreed;
    uint32_t rules;
    uint64_t (*rule_of)(const struct contract_definition *);
    struct contract_downtime downtime;
    struct contract_lost_period lost_periods[CONTRACT_RESTORES];
    size_t n_lost_periods;
    uint64_t next_token;
    struct contract_schedule schedules[CONTRACT_SCHEDULES];
    struct contract_group groups[CONTRACT_GROUPS]; /* an unused element has the name "" */
    struct contract_freeze freezes[CONTRACT_FREEZES];
    struct contract_agent agents[CONTRACT_AGENTS]; /* by host and name */
    size_t n_agents;
    struct contract_job_list lists[CONTRACT_AGENTS + 1];
    size_t n_lists;
    struct contract_freeze drains[CONTRACT_DRAINS];
    size_t n_drains;
    char removals[2 * CONTRACT_SCHEDULES][CONTRACT_TEXT]; /* jobs that their last agent has withdrawn */
    size_t n_removals;
    struct contract_event events[CONTRACT_EVENTS];
    size_t n_events;
    struct contract_counts counts; /* only the totals are maintained here */
};

void model_text(char to[CONTRACT_TEXT], const char *from);
bool model_text_equal(const char *a, const char *b);

/* These lookups return NULL if nothing matches. */
struct contract_schedule *model_schedule(struct contract_model *model, const char *id);
struct contract_schedule *model_schedule_make(struct contract_model *model, const char *id);
struct contract_run *model_run(struct contract_schedule *schedule, uint64_t token);
struct contract_run *model_endless_run(struct contract_schedule *schedule, const char *holder); /* only a live one */
bool model_is_same_occurrence(const char *a, const char *b);
struct contract_occurrence *model_occurrence(struct contract_schedule *schedule, const char *text);
/* Like model_occurrence, but adds the occurrence if it is missing. */
struct contract_occurrence *model_remember(struct contract_schedule *schedule, const char *text);
struct contract_group *model_group(struct contract_model *model, const char *name);

size_t model_live(const struct contract_schedule *schedule);
size_t model_group_held(const struct contract_model *model, const char *name);
/* Whether the schedule is a notifier's lock, which no freeze or drain blocks. `schedule` may be NULL. */
bool model_is_notifier(const struct contract_schedule *schedule);
/* Whether the TTL covers the holder's own estimate, and either the default margin or `margin_ms`. */
bool model_ttl_suits_holder(uint64_t ttl_ms, uint64_t own_estimate_ms, uint64_t margin_ms);
bool model_limits_ttl(const struct contract_schedule *schedule);
uint64_t model_notifier_ttl_ms(uint64_t asked_ms, uint64_t minimum_ms);
/* Gives a freeze or a drain its end by the wall clock, if the entry allows that. */
void model_set_wall_end(const struct contract_model *model, struct contract_freeze *freeze);
/* Returns the first of these freezes or drains that has expired by the current entry, or NULL. */
struct contract_freeze *model_next_over(const struct contract_model *model, struct contract_freeze *freezes, size_t n);
/* Returns the freeze that covers the schedule, else the one that covers its job, else NULL. Of several, it picks the
 * one that ends last, and then the widest (the contract leaves that open). */
const struct contract_freeze *model_freeze_of(const struct contract_model *model, const char *schedule);
/* Whether a freeze covers the member by some of its host's name. */
bool model_has_host_pause(const struct contract_model *model, const struct contract_schedule *member);
bool model_firing_is_host_paused(const struct contract_firing *firing);

/* Records the run's outcome and end time. Does not free its slot. */
void model_end(const struct contract_model *model, struct contract_run *run, enum contract_result outcome);
void model_give_back(struct contract_model *model, struct contract_schedule *schedule,
                     struct contract_occurrence *occurrence);
/* Ends a run whose job never started, and gives its attempt back. */
void model_abandon(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run);
/* Whether the result closes an occurrence, as `succeeded` and `ended` do. */
bool model_closes(enum contract_result result);
bool model_is_in_rolling_job(const struct contract_model *model, const char *id); /* as a member, or as plain JOB */
void model_expire_as_planned(struct contract_model *model, struct contract_schedule *schedule,
                             struct contract_run *run);
/* Whether the run's outcome or late outcome is `succeeded` or `ended`. After a planned expiry, a late outcome alone
 * decides. */
bool model_run_has_closed(const struct contract_run *run);
/* Whether the run counts as an attempt, and for a cool-down. A run in progress always counts. */
bool model_run_counts(const struct contract_run *run);
bool model_run_was_returned(const struct contract_run *run); /* `run` may be NULL */
bool model_runs_now(struct contract_schedule *schedule, const struct contract_occurrence *occurrence);
bool model_floor_reaches(const struct contract_model *model, const struct contract_schedule *schedule,
                         struct contract_instant instant);
/* Whether `text` is an instant at or below the floor that is not in the occurrence memory. */
/* contract_model_restores.c */
void model_end_lost_periods(struct contract_model *model); /* none reaches past the agreed time */
bool model_is_in_doubt(const struct contract_model *model, const struct contract_firing *firing);
/* Like model_ledger_answer, but says so if a restore has lost the result. */
struct contract_firing_answer model_ledger_read(const struct contract_model *model,
                                                const struct contract_schedule *schedule,
                                                const struct contract_firing *firing);

bool model_is_below_floor(const struct contract_model *model, struct contract_schedule *schedule, const char *text);
uint32_t model_attempts_allowed(const struct contract_model *model, const struct contract_schedule *schedule);
uint64_t model_forget_ms(const struct contract_schedule *schedule); /* UINT64_MAX: never */
void model_forget_if_empty(struct contract_schedule *schedule);
void model_purge(struct contract_model *model, struct contract_schedule *schedule);

/* Records the outage that the current entry ends, if it ends one. */
void model_measure_downtime(struct contract_model *model);
int64_t model_estimated_wall_ms(const struct contract_model *model);
uint64_t model_downtime_since(const struct contract_model *model, uint64_t since_ms);

/* Selects the agents that list `job`. A NULL field matches every agent. */
struct agent_filter {
    const char *job;
    const char *host;
    const char *state;
    const char *except; /* the name of an agent to leave out */
};
size_t model_count_agents(const struct contract_model *model, struct agent_filter filter);
bool model_agent_is(const struct contract_agent *agent, const char *state);
/* Gives the agents that list the schedule a new declare_epoch, which makes them declare again. */
void model_recall_agents(struct contract_model *model, const char *schedule);
void model_recall_if_orphaned(struct contract_model *model, const struct contract_schedule *schedule);
/* Returns the host's drain, or NULL. */
struct contract_freeze *model_drain(const struct contract_model *model, const char *host);
struct contract_freeze *model_next_drain_to_end(const struct contract_model *model);
void model_end_drains(struct contract_model *model);

/* Whether two definitions are equal, ignoring is_enforced. */
bool model_say_the_same(const struct contract_definition *a, const struct contract_definition *b);
bool model_differ_only_in_marker(const struct contract_definition *a, const struct contract_definition *b);
bool model_has_only_agents(const struct contract_model *model, const struct contract_schedule *schedule);
/* Whether an agent of the host `holder` is up and lists the schedule. */
bool model_is_agent(const struct contract_model *model, const char *schedule, const char *holder);
bool model_is_orphaned(const struct contract_timetable *timetable);
/* Whether the host is refused the firings that only its own timetable has. `schedule` may be NULL, and the command's
 * zone must be spelled as in the timetable in force. */
bool model_is_outdated(const struct contract_model *model, const struct contract_command *command);
/* Like model_is_outdated, for an acquire as it was sent. Call it before its declaration is recorded. */
bool model_acquire_is_outdated(struct contract_model *model, const struct contract_command *command);
bool model_have_same_times(const struct contract_definition *a, const struct contract_definition *b);
/* Whether a host other than `holder` has declared the definition in force, or may have because the list of declarers
 * is full. */
bool model_keeps_marker(const struct contract_timetable *timetable, const char *holder);
enum model_news { NEWS_NONE, NEWS_SEEN, NEWS_DEFINITION };
struct model_declared {
    bool is_kept_out;   /* its status is "differs" */
    bool is_in_force;   /* this declaration set the definition in force */
    size_t freed_bytes; /* freed by the declaration; on a full disk, a new declarer may use them */
};
enum model_news model_record_declarer(struct contract_model *model, struct contract_schedule *schedule,
                                      const struct contract_command *command, struct model_declared declared);
/* These two return sizes as the server counts them, for refusals on a full disk. */
size_t model_bytes_of_declarers(const struct contract_timetable *timetable);
size_t model_bytes_of_sides(const struct contract_timetable *timetable);
/* Call this once a listed host no longer has the definition `old`. `successor` is NULL if the host has withdrawn. */
void model_leave_side(const struct contract_model *model, struct contract_timetable *timetable,
                      const struct contract_definition *old, const struct contract_definition *successor);
/* Records the firing that an acquire asks for. On a full disk, the sides may not grow beyond `most_bytes`. */
void model_record_side(struct contract_model *model, struct contract_schedule *schedule,
                       const struct contract_command *command, size_t most_bytes);
/* Withdraws a declaration. If the answer has is_timetable_gone, the caller must delete the timetable. */
void model_withdraw(struct contract_model *model, struct contract_schedule *schedule,
                    const struct contract_command *command, struct contract_answer *answer);
void model_forget_declarer(struct contract_model *model, struct contract_schedule *schedule, const char *host);
/* Whether a declarer conflicts in its definition, and not only in its constraints. */
bool model_has_mismatch(const struct contract_model *model, const struct contract_schedule *schedule);
void model_note_conflicts(const struct contract_model *model, const struct contract_schedule *schedule,
                          struct contract_notes *notes);
void model_show_declarers(const struct contract_model *model, const struct contract_schedule *schedule,
                          struct contract_timetable_answer *answer);
/* Stores the declaration's job info, such as the description. Returns whether anything changed. */
bool model_inform(struct contract_model *model, const struct contract_command *command, const char *status);
/* Applies the command's declaration. Returns whether anything changed. */
bool model_declare(struct contract_model *model, const struct contract_command *command, struct contract_notes *notes);

bool model_firing_is(const struct contract_firing *firing, const char *state);
bool model_firing_is_closed(const struct contract_firing *firing);
bool model_firing_is_range(const struct contract_firing *firing);
bool model_firing_is_planned(const struct contract_firing *firing); /* neither a trigger, nor unplanned, nor ahead */
struct contract_firing_answer model_ledger_answer(const struct contract_schedule *schedule,
                                                  const struct contract_firing *firing);
/* These find a ledger record, or return NULL. Adding or removing a record invalidates the pointers. */
struct contract_firing *model_ledger_at(struct contract_schedule *schedule, int64_t planned_s);
const struct contract_firing *model_ledger_granted(const struct contract_schedule *schedule, int64_t planned_s);
struct contract_firing *model_ledger_range_around(struct contract_schedule *schedule, int64_t planned_s);
struct contract_firing *model_ledger_find(struct contract_schedule *schedule, const char *occurrence);
/* These find a record that stands for the instant's firing, but was made under other rules of the time zone. */
struct contract_firing *model_ledger_superseding(struct contract_schedule *schedule, const struct contract_facts *facts,
                                                 bool must_be_granted);
struct contract_firing *model_ledger_twin(struct contract_schedule *schedule, const struct contract_facts *facts);
bool model_firing_is_granted(const struct contract_firing *firing);
/* Returns a new open record, which is not in the ledger yet. */
struct contract_firing model_ledger_planned(const struct contract_schedule *schedule, int64_t planned_s,
                                            int64_t next_s);
struct contract_firing *model_ledger_add(struct contract_schedule *schedule, const struct contract_firing *firing);
void model_ledger_remove(struct contract_schedule *schedule, struct contract_firing *firing);
size_t model_ledger_count_open(const struct contract_schedule *schedule);
bool model_ledger_is_over(const struct contract_model *model, const struct contract_schedule *schedule,
                          const struct contract_firing *firing);
void model_ledger_enter(struct contract_model *model, struct contract_schedule *schedule,
                        struct contract_firing *firing, const char *state);
/* Brings a record, which may be NULL, in line with the occurrence memory and the kept runs. */
void model_ledger_settle(struct contract_model *model, struct contract_schedule *schedule,
                         struct contract_firing *firing);
void model_ledger_settle_occurrence(struct contract_model *model, struct contract_schedule *schedule,
                                    const char *occurrence);
void model_ledger_drop_unasked(const struct contract_model *model, struct contract_schedule *schedule);
/* Sets the cursor, and corrects the records that were made while the wall clock was ahead. */
void model_ledger_place_cursor(struct contract_model *model, struct contract_schedule *schedule, int64_t next_s);
void model_ledger_close_all(struct contract_model *model, struct contract_schedule *schedule);
/* Call after every change of the ledger. Merges consecutive misses into ranges, and drops records over the limits. */
void model_ledger_tidy(struct contract_model *model, struct contract_schedule *schedule);

void model_free_slot(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run);
/* Evicts the runs and occurrences that exceed the limits. Keeps the newest run, and the run with `token`, which the
 * response refers to. */
void model_trim(struct contract_model *model, struct contract_schedule *schedule, uint64_t token);
void model_trim_occurrences(struct contract_model *model, struct contract_schedule *schedule);
/* Returns the reason why a counted run failed. `run` is NULL if the run is no longer kept. */
const char *model_reason_of(const struct contract_run *run);
/* Call after a refusal or a decline has set the record's reason, to store `message` as the note. It may be "". */
void model_ledger_explain(struct contract_schedule *schedule, const struct contract_firing *firing,
                          const char *message);
void model_plan_trigger_now(const struct contract_model *model, const struct contract_schedule *schedule,
                            struct contract_firing *firing);
/* Returns the record of the trigger that `occurrence` names, or NULL. `schedule` may be NULL. */
/* Whether `other` is one of several firings that share the run of `occurrence`. */
bool model_shares_run(struct contract_schedule *schedule, const char *occurrence, const struct contract_firing *other);
const struct contract_firing *model_trigger_named(struct contract_schedule *schedule, const char *occurrence);
void model_remove_timetable(struct contract_model *model, struct contract_schedule *schedule);
void model_revoke_run(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run,
                      const struct contract_command *command, struct contract_answer *answer);

/* ---- rolling jobs ---- */

struct model_schedules { /* in the order of their ids */
    struct contract_schedule *at[CONTRACT_SCHEDULES];
    size_t n;
};
struct model_schedules model_members(const struct contract_model *model, const char *job);
/* Returns plain JOB, its members and its former members. */
struct model_schedules model_schedules_of(const struct contract_model *model, const char *job);
const char *model_job_of(const struct contract_model *model, const char *id);
const char *model_host_of(const struct contract_schedule *member);
bool model_has_constraints(const struct contract_schedule *schedule);
bool model_has_timetabled_member(const struct contract_model *model, const char *job);
bool model_is_idle_job(const struct contract_model *model, const char *id);
/* Whether the reason is a skip and the member declares a stage. Such a skip replaces any other reason. */
bool model_is_skip_in_stage(const struct contract_schedule *schedule, const char *reason);
bool model_ledger_skip_closes(const struct contract_schedule *schedule, const struct contract_firing *firing);
bool model_is_drained_member(const struct contract_model *model, const struct contract_schedule *schedule);
/* Like model_policy_of, but returns the defaults if there is no policy. `schedule` may be NULL. */
struct contract_policy model_policy_in_force(const struct contract_model *model,
                                             const struct contract_schedule *schedule);
/* Returns the policy of the schedule's job, else the schedule's own, else NULL. `schedule` may be NULL. */
const struct contract_policy *model_policy_of(const struct contract_model *model,
                                              const struct contract_schedule *schedule);

/* Stores the command's constraints, or puts a refusal into `answer`. Returns whether anything changed. */
bool model_state_constraints(struct contract_model *model, const struct contract_command *command,
                             struct contract_answer *answer);
struct model_statement model_statement_of(const struct contract_constraints *constraints);
/* Whether another active declarer has stated a group or parents that differ from the command's. */
bool model_others_state_otherwise(const struct contract_model *model, const struct contract_schedule *schedule,
                                  const struct contract_command *command);
/* Stores the command's group and parents in the holder's declarer entry. Returns whether anything changed. */
bool model_record_statement(struct contract_model *model, const struct contract_command *command);
/* Copies the job's timetable to the member if it is enforced. Returns whether anything changed. */
bool model_follow(struct contract_model *model, struct contract_schedule *member);
void model_forget_member(struct contract_model *model, struct contract_schedule *member);
bool model_drop_removal(struct contract_model *model, const char *job);     /* false: it has none */
bool model_drop_placeholder(struct contract_model *model, const char *job); /* false: it has none */
void model_provide_group(struct contract_model *model, const char *name);   /* creates an implicit group if needed */
void model_drop_unused_groups(struct contract_model *model);

/* Whether the command's constraints bind only the command itself. */
bool model_is_private(const struct contract_model *model, const struct contract_command *command);
bool model_is_absent(const struct contract_model *model, const struct contract_schedule *member);
bool model_is_rebooting(const struct contract_model *model, const char *host);
void model_date_reboot(const struct contract_model *model, struct contract_schedule *member, bool begins);
/* Sets the reason of a firing that a tick closes, if a reboot held the firing back. */
void model_blame_reboot(struct contract_model *model, struct contract_schedule *schedule,
                        struct contract_firing *firing);
/* Counts the job's undrained members whose host is rebooting for another job. */
size_t model_count_reboots(const struct contract_model *model, const char *job);
/* Moves the run into `phase`, which may be NULL. Returns false if that is refused, with the reason in `answer`. */
bool model_enter_phase(struct contract_model *model, struct contract_run *run, const char *phase,
                       struct contract_answer *answer);

enum model_hold { HOLD_NONE, HOLD_STAGE, HOLD_REPORT, HOLD_TICK, HOLD_FAULT };

/* The working data for deciding an acquire under its job's constraints. */
struct model_turn {
    const struct contract_command *command;
    struct contract_constraints in_force;
    char group[CONTRACT_TEXT]; /* that of the policy, or else of the constraints */
    const char *occurrence;
    struct contract_firing round; /* planned_s is 0 if the acquire belongs to no round */
    bool is_solo;
    bool is_retry; /* a failed host tries again, during a halt or by a solo trigger */
    bool follows_stages;
    struct contract_stage_report report; /* the member's stage report after this acquire */
    enum model_hold hold;
};
/* Begins a turn: fills in the constraints in force and the group. */
struct model_turn model_turn_begin(const struct contract_model *model, const struct contract_command *command);
/* Fills in the rest of the turn, once the occurrence is known. */
void model_turn_place(struct contract_model *model, struct model_turn *turn, const char *occurrence);
/* Stores the member's stage report, and updates the model's counters for the turn. */
void model_turn_record(struct contract_model *model, const struct model_turn *turn, bool is_granted);
uint64_t model_free_group_slots(const struct contract_model *model, const char *group);
uint64_t model_free_job_slots(const struct contract_model *model, const struct model_turn *turn);
/* Counts the job's schedules that have failed or, if `halts` is in force, are absent. The absence of `holder` is
 * ignored. Returns 0 for a job that continues on error. */
size_t model_count_out(const struct contract_model *model, const struct contract_constraints *in_force,
                       const char *holder);
bool model_last_attempt_failed(const struct contract_schedule *schedule);
/* Whether the schedule has a stage and its last attempt failed. */
bool model_fails_its_stage(const struct contract_schedule *schedule);

struct model_obstacle {
    const char *name;
    const char *scope;
    const char *actor;
};
/* These return the code of a refusal, or NULL. */
const char *model_block(struct contract_answer *answer, struct model_obstacle obstacle);
const char *model_refuse_report(const struct contract_model *model, struct model_turn *turn,
                                struct contract_answer *answer);
const char *model_refuse_halted(const struct contract_model *model, const struct model_turn *turn,
                                struct contract_answer *answer);
/* Whether a pause holds back a parent of the schedule for its firing at `at_s`. If so, `parent` is the first such. */
bool model_find_paused_parent(struct contract_model *model, const char *id, int64_t at_s, char parent[CONTRACT_TEXT]);
bool model_follows_missed_parent(struct contract_model *model, const char *id, int64_t at_s);
const char *model_refuse_for_parents(struct contract_model *model, const struct model_turn *turn,
                                     struct contract_answer *answer);
const char *model_refuse_stage(const struct contract_model *model, struct model_turn *turn,
                               struct contract_answer *answer);
const char *model_refuse_slots(const struct contract_model *model, const struct model_turn *turn,
                               struct contract_answer *answer);
const char *model_refuse_order(const struct contract_model *model, const struct model_turn *turn,
                               struct contract_answer *answer);
/* Refuses the turn because of `obstacle`, and puts the job's slots and their holders into `answer`. Returns the code
 * of the refusal, never NULL. */
const char *model_wait_in_job(const struct contract_model *model, const struct model_turn *turn, const char *obstacle,
                              struct contract_answer *answer);
void model_begin_halt(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run);
/* Call when the run has lost its slot. May start a turn pause and a halt. */
void model_end_turn(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run);
void model_end_halt(struct contract_model *model, struct contract_schedule *schedule);
/* Call when the run has closed its occurrence. These may end the halt that its holder caused: the first in one
 * schedule, the second in every schedule of the job. */
void model_recover(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run);
void model_recover_job(struct contract_model *model, const struct contract_run *run);

/* ---- events and commands ---- */

struct contract_event *model_tell(struct contract_model *model, enum contract_event_kind kind, const char *name);
struct contract_event *model_tell_run(struct contract_model *model, enum contract_event_kind kind,
                                      const struct contract_run *run);

void model_begin_answer(struct contract_answer *answer);
void model_acquire(struct contract_model *model, const struct contract_command *command,
                   struct contract_answer *answer);
void model_release(struct contract_model *model, const struct contract_command *command,
                   struct contract_answer *answer);
void model_revoke(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer);
void model_put_schedule(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer);
void model_delete_schedule(struct contract_model *model, const struct contract_command *command,
                           struct contract_answer *answer);
void model_put_group(struct contract_model *model, const struct contract_command *command,
                     struct contract_answer *answer);
void model_delete_group(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer);
void model_put_freeze(struct contract_model *model, const struct contract_command *command,
                      struct contract_answer *answer);
void model_delete_freeze(struct contract_model *model, const struct contract_command *command,
                         struct contract_answer *answer);
void model_put_timetable(struct contract_model *model, const struct contract_command *command,
                         struct contract_answer *answer);
void model_delete_timetable(struct contract_model *model, const struct contract_command *command,
                            struct contract_answer *answer);
void model_tick(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer);
void model_trigger(struct contract_model *model, const struct contract_command *command,
                   struct contract_answer *answer);
void model_stop(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer);
void model_resume(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer);
void model_purge_schedule(struct contract_model *model, const struct contract_command *command,
                          struct contract_answer *answer);
void model_clear_occurrences(struct contract_model *model, const struct contract_command *command,
                             struct contract_answer *answer);
void model_heartbeat(struct contract_model *model, const struct contract_command *command,
                     struct contract_answer *answer);
void model_agent_timeout(struct contract_model *model, const struct contract_command *command,
                         struct contract_answer *answer);
void model_forget_host(struct contract_model *model, const struct contract_command *command,
                       struct contract_answer *answer);
void model_put_drain(struct contract_model *model, const struct contract_command *command,
                     struct contract_answer *answer);
void model_delete_drain(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer);
void model_put_notifier(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer);

/* ---- contract_model_rollout.c ---- */

const char *model_refuse_rollout(const struct contract_model *model, const struct model_turn *turn,
                                 struct contract_answer *answer);
void model_join_triggers(struct contract_model *model, const char *id); /* call after a declaration changed something */

#endif
