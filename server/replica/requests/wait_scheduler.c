/* wait_scheduler: selects the waiters (wait/queue.h) that the leader proposes next. The others stay "parked" in the
 * queue of their job.
 *
 * Apply only marks the queues, groups and duplicates (sets of one schedule's waiters) that a change may affect
 * (wait_wakeup.c). In the event loop's next turn, the scheduler "looks at" their waiters: lock_table_probe predicts
 * the outcome of each acquire without changing the table. A waiter that would be granted, or refused for a reason
 * that waiting can't resolve, is "called": batches.c proposes it, and apply decides the real outcome. A new waiter
 * is called without a probe if no others are waiting.
 *
 * Waiters that need a slot are normally called in queue order, and only as many as there are free slots, counting
 * those already called. So a release probes about one waiter even if ten thousand wait. A turn makes at most
 * LIMIT_WAITER_LOOKS probes, and leaves the rest to the next turn.
 *
 * Some changes mark nothing: a schedule evicts an old occurrence and raises its floor, the window of a running firing
 * ends, a host goes down, another job's reboot or pause ends, one of a job's several groups gets a free slot, or
 * constraints change in a schedule without a timetable. So a periodic timer also probes a few waiters in rotation:
 * participants of rolling jobs, waiters with an occurrence, and those that have met such an obstacle. */
#include "replica/requests/wait_scheduler.h"

#include <string.h>

#include "replica/requests/wait_ops.h"
#include "replica/state/cluster_time.h"
#include "replica/state/state.h"
#include "replica/timetables/facts.h"
#include "replica/wait/queue.h"
#include "replica/wait/standbys.h"

#define TICK_LOOKS 16u

static struct slice job_of(const struct wait_queue *queue)
{
    return (struct slice){.base = (const uint8_t *)queue->id, .len = queue->id_len};
}

static struct slice name_of(const struct wait_group *group)
{
    if (group == nullptr) {
        return (struct slice){0};
    }
    return (struct slice){.base = (const uint8_t *)group->name, .len = group->name_len};
}

/* ---- probing one waiter ---- */

static bool is_refusal_by_constraints(enum outcome_code code)
{
    return code == OUTCOME_TURN_PAUSE || outcome_awaits_turn(code) || outcome_has_blocker(code);
}

static struct probe probe(struct replica *replica, struct waiter *waiter, unsigned *left)
{
    struct probe probe;
    CHECK(*left > 0);
    --*left;
    replica->waiters->n_looks++;
    facts_refresh(replica, replica_wall_time(replica), &waiter->command);
    waiter->command.wait_age = waiter_age(waiter, replica_now_ns(replica));
    lock_table_probe(replica->table, &waiter->command, &probe);
    bool awaits_stage = probe.code == OUTCOME_EARLIER_STAGE;
    /* A host's report on its stage causes no event that would mark the queue. So the queue is checked again when a
     * probe finds that a waiter no longer awaits an earlier stage. */
    if (waiter->awaits_stage && !awaits_stage) {
        wait_queue_recheck(replica->waiters, waiter->queue);
    }
    waiter->awaits_stage = awaits_stage;
    waiter->awaits_rollout = probe.turn_pause == TURN_PAUSE_ROLLOUT;
    if (is_refusal_by_constraints(probe.code)) {
        waiter_join_rotation(replica->waiters, waiter);
    }
    return probe;
}

/* Calls the waiter, whatever its place in the queue, if the probe shows that it needs no slot: waiting can't resolve
 * its refusal, or it repeats an acquire that was granted. Returns true if the waiter was called. */
static bool call_if_decided(struct replica *replica, struct waiter *waiter, const struct probe *probe)
{
    if (!probe->is_repeat && (probe->code == OUTCOME_DONE || outcome_may_be_waited_out(probe->code))) {
        return false;
    }
    waiter_call(replica->waiters, waiter, CALL_LAST);
    return true;
}

/* True if there is no group, or if it has a slot that is neither held nor meant for a waiter that was already called.
 * `ending` held slots count as free: the caller passes 0, or the number of locks of the waiter's own schedule that
 * expire in the next entry. */
static bool group_has_room(const struct replica *replica, const struct wait_group *group, uint64_t ending)
{
    struct group_view view;
    if (group == nullptr) {
        return true;
    }
    return !lock_table_group(replica->table, name_of(group), &view) || view.held + group->n_hopes < view.slots + ending;
}

enum verdict {
    CALLED,
    MOVED,         /* the waiter was reordered or dismissed, or its queue changed groups */
    PASSED_OVER,   /* the waiter must wait, but those behind it may be granted */
    QUEUE_BLOCKED, /* no later waiter of the queue would be granted either */
    GROUP_BLOCKED, /* no waiter of the whole group would be granted */
};

static enum verdict schedule_blocked(const struct waiter *waiter)
{
    return waiter->queue->is_rolling ? PASSED_OVER : QUEUE_BLOCKED;
}

static enum verdict call_if_room(struct replica *replica, struct waiter *waiter, uint64_t free_slots,
                                 uint64_t free_job_slots, uint64_t ending)
{
    const struct wait_queue *queue = waiter->queue;
    if (!group_has_room(replica, queue->group, ending)) {
        return GROUP_BLOCKED;
    }
    if (free_job_slots <= queue->n_hopes) {
        return QUEUE_BLOCKED;
    }
    if (free_slots <= waiter->duplicates[DUPLICATE_SCHEDULE]->n_hopes) {
        return schedule_blocked(waiter);
    }
    if (!standby_dismiss_after_lapse(replica->waiters, waiter)) {
        waiter_call(replica->waiters, waiter, CALL_HOPEFUL);
    }
    return CALLED;
}

/* A probe sees the state time, the cluster time of the last applied entry, but the next entry will carry the current
 * cluster time. So the functions below treat a lock or a delay as over once cluster time has reached its end. The
 * waiter then goes into the entry that ends it, ahead of new requests. */
static uint64_t state_time_ms(const struct replica *replica)
{
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    return counts.now_ms;
}

/* Sets a timer that marks the queue at `at_ns`, unless an earlier one is already set. An early probe does no harm. */
static void look_again_at(struct replica *replica, struct wait_queue *queue, uint64_t at_ns)
{
    if (queue->cool.place == 0 || queue->cool.key > at_ns) {
        min_heap_put(&replica->waiters->cools, &queue->cool, at_ns);
    }
}

/* True if the schedule has a retry delay, which holds back only the waiters for one occurrence. */
static bool may_be_retry_delay(const struct replica *replica, const struct waiter *waiter)
{
    struct timetable_plan plan;
    return lock_table_plan(replica->table, waiter->command.schedule_id, &plan) && plan.definition.retry_delay_ms > 0;
}

static enum verdict wait_until_cool(struct replica *replica, struct waiter *waiter, const struct probe *said)
{
    struct wait_queue *queue = waiter->queue;
    bool is_shared = said->turn_pause == TURN_PAUSE_SHARED;
    queue->has_met_turn_pause |= is_shared;
    if (queue->group != nullptr) {
        queue->group->has_blocked |= is_shared;
    }
    uint64_t over_ms = state_time_ms(replica) + said->remaining_ms;
    if (clock_now_ms(replica) >= over_ms) {
        return call_if_room(replica, waiter, 1, 1, 0);
    }
    look_again_at(replica, queue, clock_mono_ns(replica, over_ms));
    if (is_shared && !queue->has_several_groups) {
        return QUEUE_BLOCKED;
    }
    return may_be_retry_delay(replica, waiter) ? PASSED_OVER : schedule_blocked(waiter);
}

/* Returns how many of the schedule's locks expire in the next entry. If none does, the queue is marked again at the
 * first deadline, if there is one. The lapse of a provisional grant is noted here, ahead of its event, because the next
 * waiter goes into the same entry that causes the lapse. */
static uint64_t count_ending(struct replica *replica, struct wait_queue *queue, struct slice id)
{
    struct schedule_view view;
    uint64_t state_ms = state_time_ms(replica);
    uint64_t now_ms = clock_now_ms(replica);
    uint64_t ending = 0;
    lock_table_view(replica->table, id, &view);
    for (size_t i = 0; i < view.n_holders; i++) {
        const struct grant_view *grant = &view.holders[i];
        bool ends = state_ms + grant->remaining_ms <= now_ms;
        if (ends && grant->is_provisional) {
            standbys_note_lapse(queue, nullptr, grant->token);
        }
        ending += ends;
    }
    if (ending == 0 && view.n_holders > 0 && !grant_is_endless(&view.holders[0])) { /* holders[0] expires first */
        look_again_at(replica, queue, clock_mono_ns(replica, state_ms + view.holders[0].remaining_ms));
    }
    return ending;
}

static enum verdict wait_until_free(struct replica *replica, struct waiter *waiter)
{
    uint64_t ending = count_ending(replica, waiter->queue, waiter->command.schedule_id);
    return ending == 0 ? schedule_blocked(waiter) : call_if_room(replica, waiter, ending, ending, ending);
}

static enum verdict wait_for_turn(struct replica *replica, struct waiter *waiter, enum outcome_code code)
{
    if (code == OUTCOME_OUT_OF_ORDER) {
        look_again_at(replica, waiter->queue, waiter_hold_end_ns(waiter));
    }
    if (code == OUTCOME_PARTICIPANT_REBOOTING && waiter->queue->group != nullptr) {
        waiter->queue->group->has_blocked = true;
    }
    /* An earlier stage holds back only a part of the round. So does the order of the participants, if they are in
     * several groups. */
    bool is_partial =
        code == OUTCOME_EARLIER_STAGE || (code == OUTCOME_OUT_OF_ORDER && waiter->queue->has_several_groups);
    return is_partial ? PASSED_OVER : QUEUE_BLOCKED;
}

/* Corrects the placement of the waiter that is next in its queue, and returns true if anything changed. If the waiter's
 * job belongs to another group now, the queue moves to that group. If the waiter is in the wrong queue, because its
 * schedule has joined a rolling job or was purged, the waiter is dismissed. */
static bool correct_place(struct replica *replica, struct waiter *waiter, struct slice group)
{
    struct wait_queue *queue = waiter->queue;
    const struct slice id = waiter->command.schedule_id;
    if (slice_equal(group, name_of(queue->group)) && memchr(id.base, '@', id.len) == nullptr) {
        return false;
    }
    const struct queue_names names = lock_table_queue_of(replica->table, &waiter->command);
    if (!slice_equal(names.job, job_of(queue))) {
        waiter_dismiss(replica->waiters, waiter);
        return true;
    }
    if (queue->has_several_groups || slice_equal(names.group, name_of(queue->group))) {
        return false;
    }
    wait_queue_set_group(replica->waiters, queue, names.group);
    if (queue->group != nullptr) {
        wait_group_mark(replica->waiters, queue->group);
    }
    return true;
}

static enum verdict look_at(struct replica *replica, struct waiter *waiter, unsigned *left)
{
    struct probe said = probe(replica, waiter, left);
    if (call_if_decided(replica, waiter, &said)) {
        return CALLED;
    }
    if (correct_place(replica, waiter, said.group)) {
        return MOVED;
    }
    /* The waiter's place is outdated: its host has run another firing meanwhile, or it arrived before this node had
     * applied the start of its round. */
    if (said.round != 0 && (!waiter->is_in_round || said.rank != waiter->order.rank)) {
        waiter_change_turn(replica->waiters, waiter, &said);
        return MOVED;
    }
    if (outcome_awaits_turn(said.code)) {
        return wait_for_turn(replica, waiter, said.code);
    }
    switch (said.code) {
    case OUTCOME_DONE:
        return call_if_room(replica, waiter, said.free_slots, said.free_job_slots, 0);
    case OUTCOME_COOLING_DOWN:
    case OUTCOME_TURN_PAUSE:
        return wait_until_cool(replica, waiter, &said);
    case OUTCOME_GROUP_FULL:
        return waiter->queue->has_several_groups ? PASSED_OVER : GROUP_BLOCKED;
    default:
        return said.is_full ? wait_until_free(replica, waiter) : PASSED_OVER;
    }
}

/* ---- queues and groups ---- */

/* Returns the waiter to probe after `passed`, or NULL. A round is ordered by stage. So if `passed` awaits an earlier
 * stage, the later waiters of its round that did so at their last probe still do, and are skipped. The same
 * holds for the wait for the hosts of a new job, which ends for the whole round at once. */
static struct waiter *waiter_behind(const struct waiter *passed)
{
    for (struct chain_link *link = passed->place.next; link != nullptr; link = link->next) {
        struct waiter *waiter = OWNER_OF(link, struct waiter, place);
        bool waits_alike =
            (passed->awaits_stage && waiter->awaits_stage) || (passed->awaits_rollout && waiter->awaits_rollout);
        if (!waits_alike || waiter->order.round != passed->order.round) {
            return waiter;
        }
    }
    return nullptr;
}

/* Probes the queue's next waiter, and advances or blocks the queue. Returns false if the waiter's group is full. */
static bool look_at_next(struct replica *replica, struct wait_queue *queue, struct waiter *next, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    enum verdict verdict = look_at(replica, next, left);
    if (verdict == PASSED_OVER) {
        queue->next = waiter_behind(next);
    } else if (verdict == QUEUE_BLOCKED || (verdict == GROUP_BLOCKED && queue->group == nullptr)) {
        wait_queue_block(waiters, queue);
    }
    (void)wait_queue_next(waiters, queue);
    return verdict != GROUP_BLOCKED;
}

static void look_at_queues(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->ready_queues.first != nullptr) {
        struct wait_queue *queue = OWNER_OF(waiters->ready_queues.first, struct wait_queue, ready);
        struct waiter *next = wait_queue_next(waiters, queue);
        if (next != nullptr) {
            (void)look_at_next(replica, queue, next, left);
        }
    }
}

/* Returns the oldest waiter that is next in one of the group's marked queues, or NULL if there is none. */
static struct waiter *group_next(struct waiters *waiters, struct wait_group *group)
{
    struct min_heap_link *link;
    while ((link = min_heap_first(&group->candidates)) != nullptr) {
        struct wait_queue *queue = OWNER_OF(link, struct wait_queue, candidate);
        uint64_t arrival = link->key;
        struct waiter *next = wait_queue_next(waiters, queue);
        if (next != nullptr && next->arrival == arrival) {
            return next;
        }
    }
    return nullptr;
}

static void look_at_groups(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->ready_groups.first != nullptr) {
        struct wait_group *group = OWNER_OF(waiters->ready_groups.first, struct wait_group, ready);
        struct waiter *next = group_next(waiters, group);
        if (next == nullptr || !look_at_next(replica, next->queue, next, left)) {
            chain_remove(&group->ready);
        }
    }
}

/* ---- waiters whose outcome may have become final ---- */

static void look_at_kin(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->dirty.first != nullptr) {
        struct duplicates *duplicates = OWNER_OF(waiters->dirty.first, struct duplicates, dirty);
        struct waiter *waiter = duplicates->next;
        if (waiter == nullptr) {
            chain_remove(&duplicates->dirty);
            continue;
        }
        struct chain_link *behind = waiter->duplicate_links[duplicates->kind].next;
        duplicates->next =
            behind == nullptr ? nullptr : OWNER_OF(behind, struct waiter, duplicate_links[duplicates->kind]);
        if (waiter->state != WAITER_PARKED) {
            continue;
        }
        struct probe said = probe(replica, waiter, left);
        (void)call_if_decided(replica, waiter, &said);
    }
}

static void end_sweep(struct replica *replica, struct wait_queue *queue)
{
    chain_remove(&queue->swept);
    wait_queue_mark(replica->waiters, queue);
}

static void begin_sweep(struct replica *replica, struct wait_queue *queue)
{
    if (queue->is_moved) {
        queue->is_moved = false;
        const struct waiter *first = OWNER_OF(queue->waiters.first, struct waiter, place);
        wait_queue_set_group(replica->waiters, queue, lock_table_queue_of(replica->table, &first->command).group);
    }
}

static void look_at_swept(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->swept.first != nullptr) {
        struct wait_queue *queue = OWNER_OF(waiters->swept.first, struct wait_queue, swept);
        struct waiter *waiter = queue->sweep;
        begin_sweep(replica, queue);
        if (waiter == nullptr) {
            end_sweep(replica, queue);
            continue;
        }
        struct chain_link *behind = waiter->place.next;
        queue->sweep = behind == nullptr ? nullptr : OWNER_OF(behind, struct waiter, place);
        if (waiter->state == WAITER_PARKED) {
            struct probe said = probe(replica, waiter, left);
            (void)call_if_decided(replica, waiter, &said);
        }
    }
}

/* After a freeze was set, finds the queues of frozen jobs. Each gets a sweep, which probes all of its parked
 * waiters. */
static void look_for_frozen(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->scan != nullptr) {
        struct wait_queue *queue = OWNER_OF(waiters->scan, struct wait_queue, all);
        waiters->scan = waiters->scan->next;
        --*left;
        if (lock_table_is_frozen(replica->table, job_of(queue))) {
            wait_queue_sweep(waiters, queue);
        }
    }
}

/* ---- new waiters ---- */

static bool others_wait(const struct waiter *waiter)
{
    const struct wait_queue *queue = waiter->queue;
    if (queue->is_rolling && queue->waiters.first != &waiter->place) {
        return true;
    }
    const struct wait_group *group = queue->group;
    return queue->n_parked + queue->n_hopes > 0 || (group != nullptr && group->n_parked + group->n_hopes > 0);
}

/* Parks a new participant of a rolling job, and postpones the try that would record its refusal in the log. If that try
 * were proposed now, it could be granted a slot ahead of older waiters. `record_refusals` calls the waiter once
 * `is_settled` is true for its queue. */
static void park_unrecorded(struct waiters *waiters, struct waiter *waiter)
{
    struct wait_queue *queue = waiter->queue;
    waiter_park(waiters, waiter);
    chain_append(&queue->unrecorded, &waiter->turn);
    if (queue->recording.chain == nullptr) {
        chain_append(&waiters->recording, &queue->recording);
    }
}

/* True if every waiter that could get a slot has one, and no release, revocation or expiry is about to free another. */
static bool is_settled(struct replica *replica, const struct wait_queue *queue)
{
    const struct wait_group *group = queue->group;
    uint64_t applied = replica->raft.last_applied;
    if (group != nullptr && (group->n_hopes > 0 || group->ready.chain != nullptr || group->freeing_index > applied)) {
        return false;
    }
    return queue->n_hopes == 0 && queue->ready.chain == nullptr && queue->freeing_index <= applied &&
           lock_table_next_lock_deadline(replica->table) > clock_now_ms(replica);
}

static void record_refusals(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    for (struct chain_link *link = waiters->recording.first, *next; link != nullptr; link = next) {
        struct wait_queue *queue = OWNER_OF(link, struct wait_queue, recording);
        next = link->next;
        if (is_settled(replica, queue)) {
            chain_remove(link);
            while (queue->unrecorded.first != nullptr) {
                waiter_call(waiters, OWNER_OF(queue->unrecorded.first, struct waiter, turn), CALL_RECORD);
            }
        }
    }
}

/* A new waiter is called at once if this is its last try, or no others are waiting. Otherwise it is probed, and
 * normally parked behind them. It is still called if waiting can't change its outcome, or if its refusal needs a log
 * entry. For a participant of a rolling job, park_unrecorded postpones that entry. */
static void look_at_new(struct replica *replica, struct waiter *waiter, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    if (waiter->is_last) {
        waiter_call(waiters, waiter, CALL_LAST);
    } else if (!others_wait(waiter)) {
        waiter_call(waiters, waiter, CALL_NEW);
    } else {
        struct probe said = probe(replica, waiter, left);
        if (call_if_decided(replica, waiter, &said)) {
            return;
        }
        if (waiter->queue->is_rolling && (said.needs_entry || said.code == OUTCOME_DONE)) {
            park_unrecorded(waiters, waiter);
        } else if (said.needs_entry && said.code != OUTCOME_DONE) { /* a grant must not overtake the queue */
            waiter_call(waiters, waiter, CALL_LAST);
        } else {
            waiter_park(waiters, waiter);
        }
    }
}

static void look_at_fresh(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->fresh.first != nullptr) {
        look_at_new(replica, OWNER_OF(waiters->fresh.first, struct waiter, turn), left);
    }
}

/* ---- turns of the event loop ---- */

/* True if the queue's schedule has a policy with `min_hold_ms`, under which a grant also starts a cool-down. Only a
 * probe can tell when that cool-down ends. */
static bool may_cool_down(struct replica *replica, const struct wait_queue *queue)
{
    struct policy_view view;
    return lock_table_policy(replica->table, job_of(queue), &view) && view.policy.min_hold_ms > 0;
}

static void arm_queues(struct replica *replica, unsigned *left)
{
    struct waiters *waiters = replica->waiters;
    while (*left > 0 && waiters->armed.first != nullptr) {
        struct wait_queue *queue = OWNER_OF(waiters->armed.first, struct wait_queue, armed);
        chain_remove(&queue->armed);
        --*left;
        if (queue->is_rolling || queue->has_met_turn_pause ||
            (queue->is_blocked && (count_ending(replica, queue, job_of(queue)) > 0 || may_cool_down(replica, queue)))) {
            wait_queue_mark(waiters, queue);
        }
    }
}

static void wake_in_time(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    uint64_t now_ns = replica_now_ns(replica);
    struct min_heap_link *link;
    while ((link = min_heap_first(&waiters->cools)) != nullptr && link->key <= now_ns) {
        wait_queue_mark(waiters, OWNER_OF(link, struct wait_queue, cool));
    }
}

static void look(struct replica *replica, unsigned share, unsigned *left)
{
    void (*const kinds[])(struct replica *replica, unsigned *left) = {
        arm_queues, look_at_fresh, look_at_groups, look_at_queues, look_at_kin, look_for_frozen, look_at_swept,
    };
    for (size_t i = 0; i < _Countof(kinds) && !replica->dead; i++) {
        unsigned may = share < *left ? share : *left;
        unsigned rest = may;
        kinds[i](replica, &rest);
        *left -= may - rest;
    }
}

/* Each kind of work first gets up to an eighth of the probes, so that none starves the others. A second pass uses the
 * probes that are left. */
void wait_scheduler_turn(struct replica *replica)
{
    const struct waiters *waiters = replica->waiters;
    unsigned left = LIMIT_WAITER_LOOKS;
    wake_in_time(replica);
    look(replica, LIMIT_WAITER_LOOKS / 8, &left);
    look(replica, LIMIT_WAITER_LOOKS, &left);
    record_refusals(replica);
    if (waiters->armed.n + waiters->fresh.n + waiters->ready_groups.n + waiters->ready_queues.n + waiters->dirty.n +
                waiters->swept.n >
            0 ||
        waiters->scan != nullptr) {
        replica_want_turn(replica);
    }
}

static bool has_missed_change(const struct wait_queue *queue, const struct probe *said)
{
    return said->code == OUTCOME_DONE || (said->code == OUTCOME_TURN_PAUSE && queue->cool.place == 0);
}

void wait_scheduler_tick(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    unsigned left = TICK_LOOKS;
    for (unsigned i = 0; i < TICK_LOOKS && i < waiters->rotating.n; i++) {
        struct chain_link *link = waiters->rotating.first;
        struct waiter *waiter = OWNER_OF(link, struct waiter, rotation);
        chain_remove(link);
        chain_append(&waiters->rotating, link);
        if (waiter->state == WAITER_PARKED) {
            struct probe said = probe(replica, waiter, &left);
            (void)call_if_decided(replica, waiter, &said);
            if (has_missed_change(waiter->queue, &said)) {
                wait_queue_recheck(waiters, waiter->queue);
            }
        }
    }
}
