/* declarers: which hosts have declared a timetable, and with which definition. Private to core.
 *
 * A declarer is stale when it was last seen over two days before the newest closed firing. One that is an agent is
 * active while an agent of its host is up and lists the schedule; any other is active until it is stale. An active
 * declarer with another definition or other constraints is a conflict, unless it is superseded. Before rules 5 no
 * declarer is an agent, superseded or unlisted.
 *
 * Functions without an image work on the table's draft, which has a timetable. */
#ifndef BATON_CORE_LEDGER_DECLARERS_H
#define BATON_CORE_LEDGER_DECLARERS_H

#include "core/store/table.h"

/* What a declaration with a definition of this hash records. `holder` absent: anonymous. */
struct declarer_image declarer_of(const struct lock_table *table, struct slice holder, uint64_t hash, int64_t wall_ms);
const struct declarer_image *declarers_find(const struct timetable_image *timetable, struct slice holder);
bool declarer_is_stale(const struct timetable_image *timetable, const struct declarer_image *declarer);

enum recorded { RECORDED_NOTHING, RECORDED_SEEN, RECORDED_DEFINITION };
/* `is_author`: its declaration has just replaced the definition, so it gets an entry even in a full list. Without room
 * in the state nothing is recorded. */
enum recorded declarers_record(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                               const struct declarer_image *declarer, bool is_author);
bool declarers_would_record(const struct lock_table *table, const struct declarer_image *declarer);

bool declarers_withdraw(struct lock_table *table, struct slice holder); /* false: it is none */
/* Whether the timetable goes after `holder` has withdrawn. */
bool timetable_is_abandoned(const struct lock_table *table, struct slice holder);
/* It is not enforced, and no declarer, stale or not, has its definition. */
bool timetable_is_orphaned(const struct timetable_image *timetable);
/* After a declarer has gone: if the timetable is orphaned, its agents are asked to declare theirs again. */
void declarers_recall(struct lock_table *table);

/* About the definition. Other constraints are a conflict too, but raise no EVENT_MISMATCH. */
bool declarers_disagree(const struct lock_table *table);
/* Whether an active declarer other than `holder` has stated constraints with another hash. The draft needs no timetable.
 * From feature version 6 on, only agents count against an agent. */
bool declarers_want_other_constraints(const struct lock_table *table, struct slice holder, uint32_t hash);

void declarers_view(const struct lock_table *table, const struct schedule_image *image, struct timetable_view *view);
size_t timetable_conflicts(const struct lock_table *table, const struct schedule_image *image,
                           struct slice names[LIMIT_DECLARERS]);

/* Whether only agents declare the schedule. If so, it depends on one of them being available. */
bool timetable_depends_on_agents(const struct lock_table *table, const struct schedule_image *image);
/* Since when none of the job's agents has been available; 0: one is. The schedule has a timetable that depends on agents. */
int64_t timetable_hostless_wall_ms(const struct lock_table *table, const struct schedule_image *image);

#endif
