/* declarers: records which hosts have declared a timetable, and with which definition. Private to core.
 *
 * A declarer is:
 * - *stale* if it was last seen more than two days before the newest closed firing.
 * - *active* until it is stale. But a declarer that is an agent is active while an agent of its host is up and lists
 *   the schedule.
 * - *superseded* if it is not an agent, and another host has changed the definition since it last declared.
 * - a *conflict* if it is active, is not superseded, and has declared another definition or other constraints than the
 *   stored ones.
 * - *former* if it is not an agent, and has not declared since the first agent did (former_declarers.h).
 * - *unlisted* if the list of declarers was full, so that only a hash of its name is stored.
 *
 * Before feature version 5, no declarer is an agent, superseded or unlisted.
 *
 * Functions that take no image work on the table's draft, which must have a timetable.
 *
 * declare.h says what an enforced timetable is. */
#ifndef BATON_CORE_LEDGER_DECLARERS_H
#define BATON_CORE_LEDGER_DECLARERS_H

#include "core/store/table.h"

/* Builds the entry that records a declaration by `holder`, whose definition has the hash `hash`. An absent `holder`
 * stands for an anonymous declaration. */
struct declarer_image declarer_of(const struct lock_table *table, struct slice holder, uint64_t hash, int64_t wall_ms);
const struct declarer_image *declarers_find(const struct timetable_image *timetable, struct slice holder);
bool declarer_is_stale(const struct timetable_image *timetable, const struct declarer_image *declarer);

enum recorded { RECORDED_NOTHING, RECORDED_SEEN, RECORDED_DEFINITION };
/* Adds or updates the declarer's entry in the draft. If the list is full, the declarer may replace an old entry or
 * become unlisted. `is_author` means that its declaration has just replaced the definition; from feature version 5 on,
 * an author gets an entry even in a full list. So does a declarer with `is_outdated`, as a conflict to show. Records
 * nothing if the table has no room. */
enum recorded declarers_record(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                               const struct declarer_image *declarer, bool is_author);
bool declarers_would_record(const struct lock_table *table, const struct declarer_image *declarer);

bool declarers_withdraw(struct lock_table *table, struct slice holder); /* false: `holder` was not a declarer */
/* Whether the timetable is to be deleted now that `holder` has withdrawn it. It stays if it has an active declarer
 * other than a former one, or an unlisted declarer that is not stale, or if an agent of another host is up and lists
 * the schedule. An enforced timetable also stays, unless it is only one host's copy of a rolling job's timetable. */
bool timetable_is_abandoned(const struct lock_table *table, struct slice holder);
/* Whether the timetable is *orphaned*: it is not enforced, and none of its declarers, stale or not, has declared the
 * stored definition. */
bool timetable_is_orphaned(const struct timetable_image *timetable);
/* If the timetable is orphaned, asks the agents that list the schedule to declare their own definitions again. Call it
 * after a change that may orphan the timetable, such as removing a declarer. */
void declarers_recall(struct lock_table *table);

/* Whether a declarer is a conflict because of its definition. Different constraints are a conflict too, but don't count
 * here, because they raise no EVENT_MISMATCH. */
bool declarers_disagree(const struct lock_table *table);
/* Whether an agent that is up has declared the stored definition. */
bool declarers_have_agreeing_agent(const struct lock_table *table);
/* Whether an active declarer other than `holder` has declared constraints whose hash differs from `hash`. From feature
 * version 6 on, if `holder` has an agent that is up and lists the schedule, only declarers that are agents count. The
 * draft needs no timetable for this function. */
bool declarers_want_other_constraints(const struct lock_table *table, struct slice holder, uint32_t hash);

void declarers_view(const struct lock_table *table, const struct schedule_image *image, struct timetable_view *view);
size_t timetable_conflicts(const struct lock_table *table, const struct schedule_image *image,
                           struct slice names[LIMIT_DECLARERS]);

/* Whether only agents declare the schedule, so that the job can run only while an agent is available. Two kinds of
 * declarer are ignored: stale ones that are not agents, and the admin who has enforced the timetable. */
bool timetable_depends_on_agents(const struct lock_table *table, const struct schedule_image *image);
/* Returns the time since which none of the job's agents has been available (up, on a host that is not drained), or 0 if
 * one is available. The schedule must have a timetable for which `timetable_depends_on_agents` is true. */
int64_t timetable_hostless_wall_ms(const struct lock_table *table, const struct schedule_image *image);

#endif
