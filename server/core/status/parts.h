/* parts: walks the participants of a rolling job, and adds up their states. derive.h has the conventions, and status.h
 * says what a part is. */
#ifndef BATON_CORE_STATUS_PARTS_H
#define BATON_CORE_STATUS_PARTS_H

#include "core/status/derive.h"

/* ---- participant_walk.c ---- */

bool job_is_rolling(const struct lock_table *table, struct slice id);
/* Returns the first rolling job whose id sorts at or after `prefix`, and after `last`; absent: there is none. */
struct slice job_next_rolling(const struct lock_table *table, struct slice prefix, struct slice last);
/* Returns the first schedule in `set` whose id sorts at or after `prefix`, and after `last`; NULL: there is none. */
const struct table_handle *table_seek_after(const struct ordered *set, struct slice prefix, struct slice last,
                                            struct table_cursor *at);

typedef void participant_visit(void *arg, struct derivation *derivation, uint32_t slot);
void participant_walk_step(struct participant_walk *walk, struct derivation *derivation, participant_visit *visit,
                           void *arg);
void participant_walk_held(struct participant_walk *walk, struct derivation *derivation, participant_visit *visit,
                           void *arg);
/* Unpacks `slot` into the draft. False: the schedule doesn't belong to the job, although its id suggests so. */
bool participant_walk_open(const struct participant_walk *walk, struct lock_table *table, uint32_t slot);

static inline void participant_walk_rewind(struct participant_walk *walk)
{
    walk->last.len = 0;
    walk->is_done = false;
}

/* ---- rolling_state.c ---- */

/* Flags that a part contributes to its rolling job, besides its state. The status cache stores them. */
#define PART_HOSTED           1u
#define PART_HOSTLESS         2u  /* the condition for the state `no_host` holds for it */
#define PART_SKIPPED          4u  /* its host skipped the last firing */
#define PART_PLANNED          8u  /* it has a timetable */
#define PART_BLOCKS           16u /* it has a halt or its host is down; this counts even if it is paused or drained */
#define PART_OVERDUE          32u /* it has gone without a success for too long (see overdue.c) */
#define PART_OVERDUE_SKIPPING 64u /* likewise, but its host skips the job; this counts only if no part is on time */
#define PART_ON_TIME          128u
#define PART_UNKNOWN          256u /* it is failing because a restore has lost the result of a firing */
#define PART_ANY_OVERDUE      (PART_OVERDUE | PART_OVERDUE_SKIPPING)
/* Calls `job_derive_own_state`, and returns the draft's PART_* flags, or 0 if the draft is not a part of the job. */
unsigned part_derive(struct derivation *derivation, struct job_status *status);
struct slice part_host(const struct lock_table *table);
unsigned unknown_flag(const struct job_status *status); /* returns PART_UNKNOWN or 0 */

/* Whether a job with this state of its own shows as `paused` under a pause. Every restore pauses all jobs, so a pause
 * must not hide a result that the restore has lost. */
static inline bool pause_hides_state(enum job_state state, unsigned flags)
{
    return state != JOB_FAILING || (flags & PART_UNKNOWN) == 0;
}

struct part {
    struct slice id;
    struct slice host;
    enum job_state state;
    unsigned flags;
};

/* Ranks a part by its precedence, and then by how bad its state is. The part with the highest rank decides the job's
 * state, and the result is never 0. Among drained parts the best state ranks highest: otherwise, draining the last host
 * would bring back the old problem of a host that was drained earlier. */
static inline unsigned part_severity(enum precedence precedence, enum job_state state)
{
    return precedence * JOB_STATES + (precedence == PRECEDENCE_DRAINED ? state + 1 : JOB_STATES - state);
}

enum precedence tally_add(struct part_tally *tally, const struct lock_table *table, const struct part *part);
bool tally_is_overdue_by_policy(const struct part_tally *tally, struct derivation *derivation);
/* Makes the job `failing` if the policy in the draft (plain JOB's) makes it overdue. Call it after adding all parts. */
bool tally_add_policy(struct part_tally *tally, struct derivation *derivation, struct job_status *status);
enum job_state tally_state(const struct part_tally *tally); /* ignores a pause of the whole job */

/* ---- scan.c ---- */

/* Whether the job has a problem, even if a pause hides it. It uses the status cache, and overwrites the draft. */
bool job_has_problem(struct lock_table *table, struct slice id, struct status_time now);

/* ---- overdue.c ---- */

/* Returns PART_OVERDUE, PART_OVERDUE_SKIPPING, PART_ON_TIME or 0. For the first two, it also fills `overdue`. */
unsigned overdue_derive(struct derivation *derivation, struct overdue *overdue);
/* Whether a planned reboot postpones the deadline for a success, which has passed. The draft must have a timetable. */
bool overdue_is_postponed(struct derivation *derivation, int64_t due_wall_ms, uint64_t expected_ms);
/* Whether this host of a rolling job has had no success within the `expected_every_ms` of the job's policy. If so,
 * `overdue` says since when. A host without any success counts from its oldest firing, so it must have one. */
bool participant_is_behind_policy(struct derivation *derivation, struct overdue *overdue);
bool flags_are_overdue(unsigned flags);        /* takes the flags of a schedule, or of a job's undrained parts */
bool flags_have_covered_skips(unsigned flags); /* one host skips and is overdue, but another is on time */
enum job_state state_if_overdue(enum job_state state, unsigned flags);

#endif
