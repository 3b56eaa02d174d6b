/* queue: creates and frees waiters, queues and groups, and maintains their indexes. ready_list.c tracks which of them
 * the scheduler must examine. */
#include "replica/wait/queue.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "codec/copy.h"
#include "replica/wait/standbys.h"

void waiters_close(struct waiters *waiters)
{
    CHECK(waiters->own.n == 0 && waiters->foreign.n == 0 && waiters->queues.n == 0);
    hashed_close(&waiters->by_id);
    hashed_close(&waiters->by_name);
    hashed_close(&waiters->by_duplicate);
    hashed_close(&waiters->by_number);
    hashed_close(&waiters->tallies);
    min_heap_close(&waiters->ends);
    min_heap_close(&waiters->cools);
}

uint64_t waiters_count(const struct waiters *waiters)
{
    return waiters->own.n + waiters->foreign.n;
}

uint64_t waiters_hash(const struct waiters *waiters, struct slice text)
{
    return checksum_64_seeded(text.base, text.len, waiters->seed);
}

static bool is_text(const char *text, size_t len, struct slice slice)
{
    return len == slice.len && memcmp(text, slice.base, len) == 0;
}

/* ---- groups ---- */

struct wait_group *waiters_group(const struct waiters *waiters, struct slice name)
{
    struct hashed_link *link = hashed_first(&waiters->by_name, waiters_hash(waiters, name));
    for (; link != nullptr; link = hashed_next(link)) {
        struct wait_group *group = OWNER_OF(link, struct wait_group, by_name);
        if (is_text(group->name, group->name_len, name)) {
            return group;
        }
    }
    return nullptr;
}

static struct wait_group *wait_group_new(struct waiters *waiters, struct slice name)
{
    struct wait_group *group = calloc(1, sizeof *group + name.len);
    CHECK(group != nullptr);
    memcpy(group->name, name.base, name.len);
    group->name_len = name.len;
    hashed_put(&waiters->by_name, &group->by_name, waiters_hash(waiters, name));
    return group;
}

/* Frees the group, unless it still has queues or hopes. */
void wait_group_drop(struct waiters *waiters, struct wait_group *group)
{
    if (group->queues.n > 0 || group->n_hopes > 0) {
        return;
    }
    CHECK(group->n_parked == 0);
    chain_remove(&group->ready);
    min_heap_close(&group->candidates);
    hashed_remove(&waiters->by_name, &group->by_name);
    free(group);
}

/* ---- queues ---- */

struct wait_queue *waiters_queue(const struct waiters *waiters, struct slice job)
{
    struct hashed_link *link = hashed_first(&waiters->by_id, waiters_hash(waiters, job));
    for (; link != nullptr; link = hashed_next(link)) {
        struct wait_queue *queue = OWNER_OF(link, struct wait_queue, by_id);
        if (is_text(queue->id, queue->id_len, job)) {
            return queue;
        }
    }
    return nullptr;
}

static void wait_queue_leave_group(struct waiters *waiters, struct wait_queue *queue)
{
    struct wait_group *group = queue->group;
    if (group == nullptr) {
        return;
    }
    queue->group = nullptr;
    min_heap_remove(&group->candidates, &queue->candidate);
    chain_remove(&queue->of_group);
    group->n_parked -= queue->n_parked;
    wait_group_drop(waiters, group);
}

/* Moves the queue to the group `name`. The queue is in no group if `name` is absent, or if it `has_several_groups`. */
void wait_queue_set_group(struct waiters *waiters, struct wait_queue *queue, struct slice name)
{
    name = queue->has_several_groups ? slice_of(nullptr) : name;
    if (queue->group != nullptr && slice_is_present(name) &&
        is_text(queue->group->name, queue->group->name_len, name)) {
        return;
    }
    wait_queue_leave_group(waiters, queue);
    chain_remove(&queue->ready);
    if (!slice_is_present(name)) {
        return;
    }
    struct wait_group *group = waiters_group(waiters, name);
    queue->group = group == nullptr ? wait_group_new(waiters, name) : group;
    queue->group->n_parked += queue->n_parked;
    chain_append(&queue->group->queues, &queue->of_group);
}

static struct wait_queue *wait_queue_new(struct waiters *waiters, struct slice id, struct slice group)
{
    struct wait_queue *queue = calloc(1, sizeof *queue + id.len);
    CHECK(queue != nullptr);
    memcpy(queue->id, id.base, id.len);
    queue->id_len = id.len;
    hashed_put(&waiters->by_id, &queue->by_id, waiters_hash(waiters, id));
    chain_append(&waiters->queues, &queue->all);
    wait_queue_set_group(waiters, queue, group);
    return queue;
}

static void wait_queue_free(struct waiters *waiters, struct wait_queue *queue)
{
    CHECK(queue->n_parked == 0 && queue->n_hopes == 0 && queue->unrecorded.n == 0);
    waiters->n_rolling -= queue->is_rolling;
    if (waiters->scan == &queue->all) {
        waiters->scan = queue->all.next;
    }
    wait_queue_leave_group(waiters, queue);
    chain_remove(&queue->ready);
    chain_remove(&queue->armed);
    chain_remove(&queue->swept);
    chain_remove(&queue->recording);
    chain_remove(&queue->all);
    min_heap_remove(&waiters->cools, &queue->cool);
    hashed_remove(&waiters->by_id, &queue->by_id);
    free(queue);
}

/* ---- waiters ---- */

static struct waiter *waiter_new(struct waiters *waiters, const struct acquire_command *command, size_t bytes)
{
    struct waiter *waiter = calloc(1, sizeof *waiter + bytes);
    CHECK(waiter != nullptr);
    waiter->command = *command;
    waiter->command.facts = (struct firing_facts){0};
    waiter->command.parents = (struct parent_facts){0};
    waiter->command.wait_age = WAIT_NONE;
    if (command->declaration != nullptr) {
        waiter->declaration = *command->declaration;
        waiter->command.declaration = &waiter->declaration;
    }
    waiters->n_states[WAITER_QUEUED]++;
    return waiter;
}

struct waiter *waiter_new_own(struct waiters *waiters, struct operation *operation,
                              const struct acquire_command *command)
{
    struct waiter *waiter = waiter_new(waiters, command, 0);
    waiter->own = operation;
    chain_append(&waiters->own, &waiter->origin);
    return waiter;
}

struct waiter *waiter_new_foreign(struct waiters *waiters, const struct acquire_command *command)
{
    struct acquire_command measured = *command;
    struct declaration declaration = command->declaration != nullptr ? *command->declaration : (struct declaration){0};
    struct waiter *waiter = waiter_new(waiters, command, acquire_move_texts(&measured, &declaration, nullptr));
    (void)acquire_move_texts(&waiter->command, &waiter->declaration, waiter->bytes);
    chain_append(&waiters->foreign, &waiter->origin);
    return waiter;
}

/* Changes the waiter's state, updates the counts, and takes the waiter off the list that `turn` links it into. */
void waiter_move(struct waiters *waiters, struct waiter *waiter, enum waiter_state state)
{
    waiters->n_states[waiter->state]--;
    waiters->n_states[state]++;
    bool parked = waiter->state == WAITER_PARKED;
    bool parks = state == WAITER_PARKED;
    if (waiter->queue != nullptr && parked != parks) {
        int64_t more = parks ? 1 : -1;
        waiter->was_next = parked && waiter->queue->next == waiter;
        waiter->queue->n_parked += (uint64_t)more;
        if (waiter->queue->group != nullptr) {
            waiter->queue->group->n_parked += (uint64_t)more;
        }
    }
    waiter->state = state;
    chain_remove(&waiter->turn);
}

/* Returns the occurrence that the client named, or else the one that the leader chose. Absent if there is neither. */
struct slice waiter_occurrence(const struct waiter *waiter)
{
    return waiter->firing[0] != 0 ? slice_of(waiter->firing) : waiter->command.occurrence;
}

static void note_other_group(struct waiters *waiters, struct wait_queue *queue, struct slice name)
{
    const struct wait_group *group = queue->group;
    if (queue->is_rolling && group != nullptr && slice_is_present(name) &&
        !is_text(group->name, group->name_len, name)) {
        queue->has_several_groups = true;
        wait_queue_leave_group(waiters, queue);
        wait_queue_mark(waiters, queue);
    }
}

static void choose_queue(struct waiters *waiters, struct waiter *waiter, struct lock_table *table)
{
    const struct queue_names names = lock_table_queue_of(table, &waiter->command);
    struct wait_queue *queue = waiters_queue(waiters, names.job);
    waiter->queue = queue == nullptr ? wait_queue_new(waiters, names.job, names.group) : queue;
    waiter->is_participant = !slice_equal(names.job, waiter->command.schedule_id);
    if (waiter->is_participant && !waiter->queue->is_rolling) {
        waiter->queue->is_rolling = true;
        waiters->n_rolling++;
        wait_queue_mark(waiters, waiter->queue);
    }
    note_other_group(waiters, waiter->queue, names.group);
}

/* A rolling job keeps a slot free for a host that should go first but hasn't asked yet (core/rolling/stages.h). Returns
 * the monotonic time at which this waiter stops giving way to such a host: after half of its wait, or after
 * LIMIT_TURN_HOLD_MS if that is sooner. Until then, `waiter_age` is WAIT_BRIEF for a waiter in a round. */
uint64_t waiter_hold_end_ns(const struct waiter *waiter)
{
    uint64_t half_ns = waiter->until_ns > waiter->arrived_ns ? (waiter->until_ns - waiter->arrived_ns) / 2 : 0;
    uint64_t most_ns = (uint64_t)LIMIT_TURN_HOLD_MS * 1000000;
    return waiter->arrived_ns + (half_ns < most_ns ? half_ns : most_ns);
}

enum wait_age waiter_age(const struct waiter *waiter, uint64_t now_ns)
{
    if (!waiter->is_in_round) {
        return WAIT_NONE;
    }
    return now_ns < waiter_hold_end_ns(waiter) ? WAIT_BRIEF : WAIT_LONG;
}

static bool waiter_precedes(struct chain_link *link, struct chain_link *other)
{
    const struct wait_order *a = &OWNER_OF(link, struct waiter, place)->order;
    const struct wait_order *b = &OWNER_OF(other, struct waiter, place)->order;
    if (a->planned_s != b->planned_s) {
        return a->planned_s < b->planned_s;
    }
    return a->round != b->round ? a->round < b->round : a->rank < b->rank;
}

static void insert_in_order(struct waiter *waiter)
{
    chain_insert_sorted(&waiter->queue->waiters, &waiter->place, waiter_precedes);
    waiter->has_overtaken = waiter->place.next != nullptr;
    /* A group serves its queues by the arrival of their next waiters. A waiter that overtakes another therefore takes
     * over that one's arrival number, so that the job keeps its place in the group. */
    if (waiter->has_overtaken) {
        waiter->arrival = OWNER_OF(waiter->place.next, struct waiter, place)->arrival;
    }
}

static struct wait_order order_in_round(const struct probe *probe)
{
    return (struct wait_order){probe->round_s, probe->round, probe->rank};
}

/* Moves a participant to the place in its queue that the probe's round and rank give it. The probe must have a
 * round. */
void waiter_change_turn(struct waiters *waiters, struct waiter *waiter, const struct probe *probe)
{
    struct wait_queue *queue = waiter->queue;
    chain_remove(&waiter->place);
    waiter->is_in_round = true;
    waiter->order = order_in_round(probe);
    insert_in_order(waiter);
    wait_queue_mark(waiters, queue);
    if (queue->sweep != nullptr) {
        wait_queue_sweep(waiters, queue);
    }
}

static void take_place(struct waiter *waiter, struct lock_table *table)
{
    struct chain *waiters = &waiter->queue->waiters;
    struct probe probe = {0};
    if (waiter->is_participant) {
        lock_table_probe(table, &waiter->command, &probe);
    }
    waiter->is_in_round = probe.round != 0;
    waiter->order =
        waiters->last != nullptr ? OWNER_OF(waiters->last, struct waiter, place)->order : (struct wait_order){0};
    if (waiter->command.facts.is_planned) {
        waiter->order.planned_s = waiter->command.facts.instant_s;
    }
    if (waiter->is_in_round) {
        waiter->order = order_in_round(&probe);
    }
    insert_in_order(waiter);
}

/* Adds the waiter to `rotating`, so that it is probed periodically until it leaves its queue. */
void waiter_join_rotation(struct waiters *waiters, struct waiter *waiter)
{
    if (!waiter->is_rotating) {
        waiter->is_rotating = true;
        chain_append(&waiters->rotating, &waiter->rotation);
    }
}

void waiter_arrive(struct waiters *waiters, struct waiter *waiter, struct lock_table *table)
{
    if (!slice_is_present(waiter->command.occurrence) && waiter->command.facts.is_planned) {
        instant_render(waiter->command.facts.instant_s, waiter->firing);
    }
    choose_queue(waiters, waiter, table);
    waiter->arrival = ++waiters->next_arrival;
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    waiter->next_token = counts.next_token;
    take_place(waiter, table);
    for (enum duplicate_kind kind = 0; kind < DUPLICATE_KINDS; kind++) {
        duplicates_join(waiters, waiter, kind);
    }
    bool has_occurrence = slice_is_present(waiter_occurrence(waiter));
    if (has_occurrence || waiter->is_participant) {
        waiter_join_rotation(waiters, waiter);
    }
    if (has_occurrence && waiter->command.is_standby) {
        standby_admit(waiters, waiter);
    }
    waiter_move(waiters, waiter, WAITER_NEW);
    chain_append(&waiters->fresh, &waiter->turn);
}

/* Removes the waiter from its queue, if it is in one. Frees the queue if it is then empty. */
void waiter_leave(struct waiters *waiters, struct waiter *waiter)
{
    struct wait_queue *queue = waiter->queue;
    if (queue == nullptr) {
        return;
    }
    waiter_settle(waiters, waiter, false);
    if (waiter->state == WAITER_PARKED || waiter->state == WAITER_NEW || waiter->state == WAITER_CALLED) {
        waiter_move(waiters, waiter, WAITER_QUEUED);
    }
    struct waiter *after = waiter->place.next == nullptr ? nullptr : OWNER_OF(waiter->place.next, struct waiter, place);
    queue->next = queue->next == waiter ? after : queue->next;
    queue->sweep = queue->sweep == waiter ? after : queue->sweep;
    if (waiter->was_next) { /* the leaving waiter may have blocked the queue, or determined its group */
        wait_queue_recheck(waiters, queue);
    }
    waiter->duplicates[DUPLICATE_SCHEDULE]->n_waiting -= waiter->has_waited;
    waiters->n_waiting -= waiter->has_waited;
    waiter->has_waited = false;
    waiter->is_rotating = false;
    waiter->was_next = false;
    waiter->queue = nullptr;
    chain_remove(&waiter->place);
    chain_remove(&waiter->rotation);
    chain_remove(&waiter->standby);
    for (enum duplicate_kind kind = 0; kind < DUPLICATE_KINDS; kind++) {
        duplicates_leave(waiters, waiter, kind);
    }
    if (queue->waiters.n == 0) {
        wait_queue_free(waiters, queue);
    }
}

static void tally_leave(struct waiters *waiters, struct waiter *waiter)
{
    struct wait_tally *tally = waiter->tally;
    waiter->tally = nullptr;
    if (tally != nullptr && --tally->n == 0) {
        hashed_remove(&waiters->tallies, &tally->by_id);
        free(tally);
    }
}

static void number_leave(struct waiters *waiters, struct waiter *waiter)
{
    if (waiter->number != 0) {
        hashed_remove(&waiters->by_number, &waiter->by_number);
        waiter->number = 0;
    }
}

/* Returns a PASSED waiter to the QUEUED state, and removes it from its tally and from the index by number. */
void waiter_unpass(struct waiters *waiters, struct waiter *waiter)
{
    tally_leave(waiters, waiter);
    number_leave(waiters, waiter);
    waiter_move(waiters, waiter, WAITER_QUEUED);
}

void waiter_free(struct waiters *waiters, struct waiter *waiter)
{
    waiter_leave(waiters, waiter);
    tally_leave(waiters, waiter);
    number_leave(waiters, waiter);
    chain_remove(&waiter->turn);
    chain_remove(&waiter->origin);
    min_heap_remove(&waiters->ends, &waiter->end);
    waiters->n_states[waiter->state]--;
    free(waiter);
}

/* ---- lookup by number, and tallies of forwarded waiters ---- */

static uint64_t number_hash(const struct waiters *waiters, uint64_t member_id, uint64_t number)
{
    uint64_t parts[2] = {member_id, number};
    return checksum_64_seeded(parts, sizeof parts, waiters->seed);
}

/* Indexes a forwarded waiter by the other member's id and the operation's number, for `waiters_find`. */
void waiter_number(struct waiters *waiters, struct waiter *waiter, uint64_t member_id, uint64_t number)
{
    CHECK(waiter->number == 0 && number != 0);
    waiter->member_id = member_id;
    waiter->number = number;
    hashed_put(&waiters->by_number, &waiter->by_number, number_hash(waiters, member_id, number));
}

struct waiter *waiters_find(const struct waiters *waiters, uint64_t member_id, uint64_t number, bool own)
{
    struct hashed_link *link = hashed_first(&waiters->by_number, number_hash(waiters, member_id, number));
    for (; link != nullptr; link = hashed_next(link)) {
        struct waiter *waiter = OWNER_OF(link, struct waiter, by_number);
        if (waiter->member_id == member_id && waiter->number == number && (waiter->own != nullptr) == own) {
            return waiter;
        }
    }
    return nullptr;
}

static struct wait_tally *find_tally(const struct waiters *waiters, struct slice id)
{
    struct hashed_link *link = hashed_first(&waiters->tallies, waiters_hash(waiters, id));
    for (; link != nullptr; link = hashed_next(link)) {
        struct wait_tally *tally = OWNER_OF(link, struct wait_tally, by_id);
        if (is_text(tally->id, tally->id_len, id)) {
            return tally;
        }
    }
    return nullptr;
}

void waiter_count_passed(struct waiters *waiters, struct waiter *waiter)
{
    struct slice id = waiter->command.schedule_id;
    struct wait_tally *tally = find_tally(waiters, id);
    if (tally == nullptr) {
        tally = calloc(1, sizeof *tally + id.len);
        CHECK(tally != nullptr);
        memcpy(tally->id, id.base, id.len);
        tally->id_len = id.len;
        hashed_put(&waiters->tallies, &tally->by_id, waiters_hash(waiters, id));
    }
    tally->n++;
    waiter->tally = tally;
}

uint64_t waiters_passed(const struct waiters *waiters, struct slice schedule_id)
{
    const struct wait_tally *tally = find_tally(waiters, schedule_id);
    return tally == nullptr ? 0 : tally->n;
}
