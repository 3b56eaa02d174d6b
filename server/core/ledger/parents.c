/* Decides whether a job's parents have succeeded, from the verdict (model/verdict.h) on each of their schedules. */
#include "core/ledger/parents.h"

#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

#define PAUSE_SEARCH_JOBS 64 /* bounds the search for a paused ancestor, also if `after` has a cycle */

/* Returns the id of the schedule whose timetable counts for the job `parent`. */
static struct slice parent_planning_schedule(const struct lock_table *table, struct slice parent)
{
    const struct pool_mark *participant = pool_first(table, pool_of(POOL_TIMED, parent), 0);
    return participant != nullptr ? participant->entry->id : parent;
}

void parents_find_plans(const struct lock_table *table, struct slice after, struct parent_query *query)
{
    query->hash = 0;
    query->n_parents = 0;
    for (struct slice parent; lines_next(&after, &parent);) {
        CHECK(query->n_parents < LIMIT_PARENTS);
        struct timetable_plan *plan = &query->plans[query->n_parents++];
        if (!lock_table_plan(table, parent_planning_schedule(table, parent), plan)) {
            *plan = (struct timetable_plan){0};
        }
        plan->schedule_id = parent;
        query->hash = checksum_64_seeded(parent.base, parent.len, query->hash ^ plan->hash) | 1;
    }
}

struct judgement {
    enum parent_verdict verdict;
    struct slice schedule_id; /* the parent's first schedule, by id, that has this verdict */
};

static bool has_corrections(const struct lock_table *table)
{
    return table->numbers.rules_version >= RULES_VERSION_PARENTS;
}

static enum parent_verdict verdict_of_slot(struct lock_table *table, uint32_t slot, const struct verdict_query *query)
{
    schedule_unpack(table_schedule_at(table, slot), &table->other);
    return has_corrections(table) ? verdict_on_firing(&table->other, query) : verdict_on_instant(&table->other, query);
}

static enum parent_verdict verdict_of_participant(struct lock_table *table, const struct pool_entry *entry,
                                                  struct verdict_query query)
{
    query.is_excused = entry->rolling.participation == PARTICIPATION_NONE || drains_find(table, entry->host) != nullptr;
    query.has_host_pause = freezes_pause_host(table, entry->id, entry->job, nullptr);
    return verdict_of_slot(table, entry->slot, &query);
}

/* Whether the precomputed verdicts in the index POOL_PROGRESS, one for each participant of the parent `job`, can be
 * used for the child's firing in `query`. Before feature version 6, they never can. From then on, they can for a
 * planned firing, and for a trigger that is not a rerun and is newer than the parent's triggers. */
static bool index_applies(const struct lock_table *table, struct slice job, const struct verdict_query *query)
{
    const struct pool_mark *newest = pool_first(table, pool_of(POOL_TRIGGERED, job), 0);
    bool follows_all = !query->is_rerun && (newest == nullptr || LIMIT_NUMBER_MAX - newest->value < query->trigger);
    return has_corrections(table) && (query->trigger == 0 || follows_all);
}

/* Returns the verdict of a parent that is a rolling job: of its participants' verdicts, the one that comes first in
 * `enum parent_verdict`. The index POOL_PROGRESS has each participant's verdict on its newest firing. A participant
 * need not be unpacked if its newest firing is the queried one and `index_applies` is true. But the index doesn't show
 * which hosts are paused. */
static struct judgement judge_participants(struct lock_table *table, struct slice job, struct verdict_query query)
{
    const struct pool progress = {POOL_PROGRESS, job, query.trigger != 0};
    bool uses_index = index_applies(table, job, &query);
    struct pool_cursor at = pool_seek(table, progress, 0);
    struct judgement first = {.verdict = PARENT_DRAINED};
    for (const struct pool_mark *mark; first.verdict != PARENT_PENDING && (mark = pool_next(&at)) != nullptr;) {
        enum parent_verdict verdict = (enum parent_verdict)(mark->value % PARENT_VERDICTS);
        bool is_former = mark->entry->rolling.participation == PARTICIPATION_NONE;
        if (is_former && !has_corrections(table)) {
            continue;
        }
        bool is_indexed = uses_index && mark->value == pool_progress(query.instant_s, verdict);
        if (!is_indexed || (query.omits_paused_host && verdict < PARENT_SUCCEEDED)) {
            verdict = verdict_of_participant(table, mark->entry, query);
        }
        if (is_indexed && mark->value == pool_progress(query.instant_s, verdict)) {
            at = pool_seek(table, progress, pool_progress(query.instant_s + 1, PARENT_PENDING));
        }
        if (verdict < first.verdict ||
            (verdict == first.verdict && slice_compare(mark->entry->id, first.schedule_id) < 0)) {
            first = (struct judgement){verdict, mark->entry->id};
        }
    }
    return first;
}

/* `judge_participants` stops at the first host of a round that is PARENT_FROZEN. Returns whether another such host is
 * pending after all, because its own pause has ended, or because it is paused and still runs another firing. */
static bool has_pending_paused_host(struct lock_table *table, struct slice job, struct verdict_query query)
{
    struct pool_cursor at = pool_seek(table, (struct pool){POOL_MAYBE_PENDING, job, query.trigger != 0}, 0);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        if (verdict_of_participant(table, mark->entry, query) == PARENT_PENDING) {
            return true;
        }
    }
    return false;
}

/* Judges a rolling job without its paused hosts, unless the whole job is paused or no other host takes part. */
static struct judgement judge_round(struct lock_table *table, struct slice job, struct verdict_query query)
{
    query.omits_paused_host =
        table->numbers.rules_version >= RULES_VERSION_PAUSED_HOSTS && freezes_find_over(table, job) == nullptr;
    const struct judgement found = judge_participants(table, job, query);
    if (query.omits_paused_host && found.verdict == PARENT_FROZEN && has_pending_paused_host(table, job, query)) {
        return (struct judgement){.verdict = PARENT_PENDING};
    }
    if (!query.omits_paused_host || found.verdict <= PARENT_SUCCEEDED) {
        return found;
    }
    query.omits_paused_host = false;
    return judge_participants(table, job, query);
}

static struct judgement judge_parent(struct lock_table *table, const struct timetable_plan *plan,
                                     struct verdict_query query)
{
    const struct judgement pending = {.verdict = PARENT_PENDING};
    if (plan->hash == 0 || query.instant_s < 0 || query.instant_s >= FIRING_NEVER_S) {
        return pending;
    }
    const struct table_handle *plain = table_find(table, plan->schedule_id);
    if (pool_first(table, pool_of(POOL_PARTICIPANT, plan->schedule_id), 0) == nullptr) {
        return (struct judgement){verdict_of_slot(table, plain->slot, &query), plan->schedule_id};
    }
    query.is_excused = true; /* with participants, plain JOB counts only while it holds a lock */
    bool plain_runs =
        has_corrections(table) && plain != nullptr && verdict_of_slot(table, plain->slot, &query) == PARENT_PENDING;
    return plain_runs ? pending : judge_round(table, plan->schedule_id, query);
}

/* Whether the child came due during the pause that kept its parent `paused_id` from running. Before feature version 6,
 * that is always assumed. Otherwise the result is true if a pause that is still in force began no later than the
 * child's firing. A pause that has ended leaves no trace in the table, so two other signs count too: the child's own
 * record shows a pause, or the child and the parent were due at the same instant. */
static bool pause_excuses(const struct lock_table *table, const struct child_firing *child, int64_t instant_s,
                          struct slice paused_id)
{
    const struct table_freeze *freeze = freezes_find_over(table, paused_id);
    return !has_corrections(table) || child->is_paused || child->facts->at_s == instant_s ||
           (freeze != nullptr && freeze->created_wall_ms / 1000 <= child->facts->at_s);
}

static enum outcome_code judgement_outcome(const struct lock_table *table, struct judgement found,
                                           const struct child_firing *child, int64_t instant_s)
{
    if (found.verdict == PARENT_FROZEN && pause_excuses(table, child, instant_s, found.schedule_id)) {
        return OUTCOME_PARENT_FROZEN;
    }
    if (found.verdict == PARENT_SKIPPED) {
        return OUTCOME_PARENT_SKIPPED;
    }
    return found.verdict == PARENT_SUCCEEDED ? OUTCOME_DONE : OUTCOME_PARENT_PENDING;
}

/* Of several parents, the first with the highest rank decides. A pause comes first, because any other refusal would
 * replace the reason in the child's record, which may be the only trace of that pause. */
static int outcome_rank(const struct lock_table *table, enum outcome_code code)
{
    if (code == OUTCOME_PARENT_FROZEN && table->numbers.rules_version >= RULES_VERSION_PAUSED_PARENTS) {
        return 3;
    }
    return code == OUTCOME_PARENT_PENDING ? 2 : code != OUTCOME_DONE;
}

enum outcome_code parents_judge(struct lock_table *table, const struct parent_query *query,
                                const struct child_firing *child, struct slice *parent)
{
    enum outcome_code code = OUTCOME_DONE;
    for (size_t i = 0; i < query->n_parents; i++) {
        const struct verdict_query asked = {.instant_s = child->facts->instants_s[i],
                                            .trigger = child->trigger,
                                            .is_rerun = child->is_rerun,
                                            .prefers_earlier_trigger =
                                                table->numbers.rules_version >= RULES_VERSION_EARLIER_TRIGGERS};
        const struct judgement found = judge_parent(table, &query->plans[i], asked);
        enum outcome_code own = judgement_outcome(table, found, child, asked.instant_s);
        if (outcome_rank(table, own) > outcome_rank(table, code)) {
            *parent = query->plans[i].schedule_id;
            code = own;
        }
    }
    return code;
}

/* ---- missed and paused parents, without a request ---- */

/* Returns the record of the last planned firing at or before `at_s` if it has this verdict, and otherwise NULL. */
static const struct firing_image *ledger_find_last(struct schedule_draft *draft, int64_t at_s,
                                                   enum parent_verdict verdict)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger == 0 && !record->is_unplanned && record->first_s <= at_s) {
            const struct verdict_query query = {.instant_s = record->planned_s < at_s ? record->planned_s : at_s};
            return verdict_on_firing(draft, &query) == verdict ? record : nullptr;
        }
    }
    return nullptr;
}

/* Unpacks the schedule whose timetable counts for `job` into `table->other`. Returns false if that schedule has no
 * next firing, or is the one in the draft, as with a cycle in `after`. */
static bool planner_unpack(struct lock_table *table, struct slice job, struct timetable_plan *plan)
{
    const struct slice id = parent_planning_schedule(table, job);
    if (slice_equal(id, table->draft.image.id) || !lock_table_plan(table, id, plan) || plan->next_s == 0) {
        return false;
    }
    schedule_unpack(table_schedule_at(table, table_find(table, id)->slot), &table->other);
    return true;
}

bool parent_has_missed(struct lock_table *table, struct slice job, int64_t at_s)
{
    struct timetable_plan plan;
    const struct firing_image *record =
        planner_unpack(table, job, &plan) ? ledger_find_last(&table->other, at_s, PARENT_PENDING) : nullptr;
    return record != nullptr && record->state == FIRING_MISSED && !record->is_excused;
}

/* Whether a pause keeps `job` from running for a child's firing at `at_s`. The pause must cover the whole job or one of
 * its ancestors, not just one host. It doesn't count if the job's firing came due before the pause, which the job's
 * ledger shows. Timetables get their ticks in any order, so that record may not exist yet, and then the pause counts.
 * `*budget` is the number of jobs that may still be visited. */
static bool is_held_by_pause(struct lock_table *table, struct slice job, int64_t at_s, unsigned *budget)
{
    struct timetable_plan plan;
    if (*budget == 0 || !planner_unpack(table, job, &plan)) {
        return false;
    }
    --*budget;
    if (plan.next_s > at_s && ledger_find_last(&table->other, at_s, PARENT_FROZEN) == nullptr) {
        return false;
    }
    bool is_held = freeze_began_before(freezes_find_over(table, job), at_s * 1000);
    const struct schedule_image *image = &table->other.image;
    struct slice after = job_constraints(table, schedule_job(image), &image->rolling.constraints).after;
    for (struct slice parent; !is_held && lines_next(&after, &parent);) {
        is_held = is_held_by_pause(table, parent, at_s, budget);
    }
    return is_held;
}

struct slice parents_find_paused(struct lock_table *table, int64_t at_s)
{
    const struct schedule_image *image = &table->draft.image;
    struct slice after = job_constraints(table, schedule_job(image), &image->rolling.constraints).after;
    unsigned budget = PAUSE_SEARCH_JOBS;
    for (struct slice parent; lines_next(&after, &parent);) {
        if (is_held_by_pause(table, parent, at_s, &budget)) {
            return parent;
        }
    }
    return slice_of(nullptr);
}
