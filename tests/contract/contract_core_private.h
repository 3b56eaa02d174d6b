/* Shared by the files of contract_core, and by the simulator's audit, which has its own lock tables. */
#ifndef BATON_TESTS_CONTRACT_CORE_PRIVATE_H
#define BATON_TESTS_CONTRACT_CORE_PRIVATE_H

#include "contract_core.h"
#include "contract_promise.h"
#include "contract_show_firings.h"
#include "contract_show_rolling.h"

#include "core/lock_table.h"

struct contract_core {
    struct lock_table *table;
    struct apply_context context;
    struct contract_text *events;         /* where the current caller wants events written */
    uint32_t n_events;                    /* events so far in the current entry */
    struct contract_promise *promise;     /* NULL: it is not checked */
    struct contract_command last_acquire; /* tried again before each entry; an empty name means none yet */
};

/* core_command converts the model's command to the table's form. The result points into `from` and `parts`. */
struct core_command_parts {
    struct renew_command renewals[CONTRACT_RENEWALS];
    struct declaration declaration;
};
struct command core_command(const struct contract_command *from, struct core_command_parts *parts);
struct command core_fleet_command(const struct contract_command *from);
struct constraints core_constraints(const struct contract_constraints *from);
/* Adds the parents' facts to an acquire, with the hash that a leader would get from this table. */
void core_resolve_parents(struct lock_table *table, const struct contract_parent_facts *from, struct command *command);
struct slice core_slice(const char *text); /* "" is absent */
void core_take_text(char to[CONTRACT_TEXT], struct slice from);
/* These convert the leader's facts, ticks and agent timeouts from the table's form to the model's. */
struct contract_facts core_facts(const struct firing_facts *facts);
struct contract_command core_tick(const struct tick_command *tick);
struct contract_command core_agent_timeout(const struct agent_timeout_command *timeout);

/* The table's event callback: appends the event to core->events. `arg` is the contract_core. */
void core_hear_event(void *arg, const struct event *event);

/* These convert or render the table's values in the format of contract_show.h. */
struct contract_piece core_piece(struct slice slice);
const char *core_late_name(int late_outcome); /* NULL: none */
void core_show_grant(const struct grant_view *view, const char *title, struct contract_text *text);
void core_show_run(const struct run_view *view, const char *title, struct contract_text *text);
void core_show_policy(const struct policy_view *view, struct contract_text *text);
void core_show_group(const struct group_view *view, struct contract_text *text);
void core_show_freeze(const struct freeze_view *view, struct contract_text *text);
/* Renders a whole outcome, including the result of each renewal in a batch. */
void core_show_outcome(const struct outcome *outcome, struct contract_text *text);
void core_show_holders(const struct grant_view *holders, size_t n_holders, struct contract_text *text);
const char *core_reason_name(enum firing_reason reason); /* NULL: none */
struct contract_firing_answer core_firing(const struct firing_view *view);
void core_show_firing(const struct firing_view *view, const char *title, struct contract_text *text);
void core_show_timetable(const struct timetable_view *view, struct contract_text *text);
void core_show_notes(const struct outcome *outcome, struct contract_text *text);
void core_look_at_ledger(struct lock_table *table, const struct contract_command *look, struct contract_text *text);
void core_list_timetables(struct lock_table *table, struct slice prefix, struct contract_text *text);
struct contract_halt core_halt(const struct halt_image *image);
void core_look_at_rolling(struct lock_table *table, const char *id, struct contract_text *text);
void core_look_at_fleet(struct lock_table *table, const struct contract_command *look, struct contract_text *text);

#endif
