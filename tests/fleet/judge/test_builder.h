/* test_builder: writes the small journals of test_judge.c.
 *
 * Unless a case changes that, the service and the agents of hosts a, b and c are up from minute 0, `job` is due every day at
 * minute 60, and the journal ends after 12 hours. */
#ifndef BATON_FLEET_JUDGE_TEST_BUILDER_H
#define BATON_FLEET_JUDGE_TEST_BUILDER_H

#include "arena.h"
#include "journal.h"

enum { A, B, C, CLONE_OF_A };
enum { JOB, OTHER };
enum { DUE = 60, DAY = 24 * 60, END = 12 * 60 }; /* minutes, like all times without a unit */

struct builder {
    struct arena arena;
    struct journal journal;
    struct job_file file;
    struct job_spec *job;
    struct job_spec *other; /* in no job file unless a case sets `is_listed` */
};

void builder_init(struct builder *builder);
void builder_free(struct builder *builder);
char *builder_copy_text(struct builder *builder, const char *text);

int64_t minute(int minutes);

/* Cases may add their entries in any order. */
void add_entry(struct builder *builder, int at, struct journal_entry entry);

void add_event(struct builder *builder, int at, enum entry_kind kind, int machine, bool is_on);
void add_condition(struct builder *builder, int at, int machine, enum condition condition, bool is_on);
struct action *add_action(struct builder *builder, int at, enum verb verb, int job, int machine);

/* `trigger job --remaining`, which opens trigger-1. */
void add_remaining(struct builder *builder, int at);

/* Adds a run of the first firing. Cases must add runs in order of time. */
struct run *add_run(struct builder *builder, int job, int machine, int from, int to, enum command_end end);

/* Adds a probe for each minute. Each has one line, about `job` or about the host "a". */
struct status *add_probes(struct builder *builder, int from, int to, const char *state, const char *code);

struct change *add_message(struct builder *builder, int at, const char *state, bool is_meanwhile);
void add_pings(struct builder *builder, int to);
struct action *add_advice(struct builder *builder, int at, enum verb verb);
void make_rolling(struct job_spec *spec);

/* Makes `job` a child of `other`. */
void make_child(struct builder *builder);

void add_stage(struct builder *builder, int at, int machine, int stage);

/* Gives `job` stages. In the first round, host a is the canary. */
void make_staged(struct builder *builder);

struct run *add_staged_run(struct builder *builder, int machine, int stage, int from, enum command_end end);

/* Adds a run of one minute and a reboot. The run succeeds when the host is back. */
struct run *add_reboot(struct builder *builder, int job, int machine, int from, int back);

/* Adds a run from minute 60 to 61 that needs a reboot, and gives up waiting for it at `until`. */
void add_vain_wait(struct builder *builder, int machine, int until);

/* Places `count` nodes on the hosts a, b and c. */
void place_nodes(struct builder *builder, int count);
void add_node_outage(struct builder *builder, int node, int from, int to);

#endif
