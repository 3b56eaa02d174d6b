/* wait_wakeup: translates changes of the table into marks on the wait queues. Except for wait_wakeup_packed, it runs
 * during apply, so it only marks the queues, groups and duplicates (sets of one schedule's waiters) that may be
 * affected. wait_scheduler.c probes their waiters in the event loop's next turn.
 *
 * A probed waiter's outcome is "final" if waiting can't change it. */
#include "replica/requests/wait_wakeup.h"

#include "replica/state/state.h"
#include "replica/wait/queue.h"
#include "replica/wait/standbys.h"

static struct wait_queue *queue_of(const struct waiters *waiters, const struct event *event, struct slice schedule_id)
{
    return waiters_queue(waiters, slice_is_present(event->job) ? event->job : schedule_id);
}

static struct wait_group *group_named(const struct waiters *waiters, struct slice name)
{
    return slice_is_present(name) ? waiters_group(waiters, name) : nullptr;
}

static void mark_duplicates(struct waiters *waiters, struct duplicates *duplicates)
{
    if (duplicates != nullptr) {
        duplicates_mark(waiters, duplicates);
    }
}

static void sweep(struct waiters *waiters, struct wait_queue *queue)
{
    if (queue != nullptr) {
        wait_queue_sweep(waiters, queue);
    }
}

/* Marks a group that may have a free slot now. If a turn pause or a reboot has blocked one of its queues, marks all its
 * queues too: a queue that waits for the end of a turn pause may get another slot of the group, and a reboot may have
 * ended together with the lock that freed the slot. */
static void note_room(struct waiters *waiters, struct wait_group *group)
{
    if (group == nullptr) {
        return;
    }
    for (struct chain_link *link = group->queues.first; group->has_blocked && link != nullptr; link = link->next) {
        wait_queue_mark(waiters, OWNER_OF(link, struct wait_queue, of_group));
    }
    group->has_blocked = false;
    wait_group_mark(waiters, group);
}

/* Handles an event after which the schedule's policy, constraints, attempts, windows or retry delay may have changed,
 * or a trigger may be available. If the schedule is a participant of a rolling job, the change can make only its own
 * waiters' outcomes final, but it can free a slot for any waiter of the job. */
static void note_schedule(struct waiters *waiters, const struct event *event, struct slice schedule_id)
{
    struct wait_queue *own = waiters_queue(waiters, schedule_id);
    struct wait_queue *of_job = queue_of(waiters, event, schedule_id);
    if (own != nullptr) {
        wait_queue_sweep(waiters, own);
    } else {
        mark_duplicates(waiters, waiters_of_schedule(waiters, schedule_id));
    }
    if (of_job != nullptr) {
        wait_queue_recheck(waiters, of_job);
    }
}

static void note_slot(struct waiters *waiters, const struct event *event, bool is_free)
{
    const struct run_view *run = &event->run;
    struct wait_queue *queue = queue_of(waiters, event, run->schedule_id);
    struct wait_group *group = is_free ? group_named(waiters, event->group) : nullptr;
    if (queue != nullptr && is_free) {
        wait_queue_mark(waiters, queue);
    }
    /* The schedule is a participant of a rolling job. Waiters that arrived before it joined the job are still in the
     * schedule's own queue. */
    if (slice_is_present(event->job)) {
        sweep(waiters, waiters_queue(waiters, run->schedule_id));
    }
    if (slice_is_present(run->occurrence)) {
        mark_duplicates(waiters, duplicates_find(waiters, run->schedule_id, DUPLICATE_OCCURRENCE, run->occurrence));
    }
    note_room(waiters, group);
    if (run->has_lapsed) {
        standbys_note_lapse(queue, group, run->token);
    }
}

/* A grant or renewal has set a new deadline, which may be the queue's earliest. Has the scheduler recompute when to
 * examine the queue again. */
static void note_deadline(struct waiters *waiters, struct wait_queue *queue)
{
    if (queue != nullptr && queue->n_parked > 0 && queue->armed.chain == nullptr) {
        chain_append(&waiters->armed, &queue->armed);
    }
}

/* Sweeps the queues of the job and its group when a halt begins, and also when one ends, because the host that caused
 * it may then be kept out by another host's halt. A halt keeps the other hosts of a rolling job from starting, because
 * one has failed or is down. */
static void note_halt(struct waiters *waiters, const struct event *event)
{
    const struct wait_group *group = group_named(waiters, event->halt.image.group);
    sweep(waiters, queue_of(waiters, event, event->halt.schedule_id));
    for (struct chain_link *link = group != nullptr ? group->queues.first : nullptr; link != nullptr;
         link = link->next) {
        wait_queue_sweep(waiters, OWNER_OF(link, struct wait_queue, of_group));
    }
}

/* Handles a new freeze, which blocks new grants in `scope`. Starts a scan of all queues (`look_for_frozen` in
 * wait_scheduler.c), which finds the jobs that are frozen as a whole. A scope JOB@HOST or JOB@PREFIX* covers only some
 * waiters of a queue, so those are marked here. */
static void note_freeze(struct waiters *waiters, struct slice scope)
{
    waiters->scan = waiters->queues.first;
    if (scope.base[scope.len - 1] != '*') {
        mark_duplicates(waiters, waiters_of_schedule(waiters, scope));
        return;
    }
    for (size_t i = 1; i < scope.len; i++) {
        if (scope.base[i] == '@') {
            sweep(waiters, waiters_queue(waiters, (struct slice){.base = scope.base, .len = i}));
        }
    }
}

void wait_wakeup_event(struct replica *replica, const struct event *event)
{
    struct waiters *waiters = replica->waiters;
    if (waiters->queues.n == 0) {
        return;
    }
    switch (event->kind) {
    case EVENT_GRANTED:
    case EVENT_RENEWED:
        note_deadline(waiters, queue_of(waiters, event, event->grant.schedule_id));
        break;
    case EVENT_RELEASED:
    case EVENT_EXPIRED:
        note_slot(waiters, event, true);
        break;
    case EVENT_REVOKED:
        note_slot(waiters, event, event->run.is_newly_freed);
        break;
    case EVENT_POLICY:
        note_schedule(waiters, event, event->policy.schedule_id);
        break;
    case EVENT_GROUP:
        note_room(waiters, waiters_group(waiters, event->of_group.name));
        break;
    case EVENT_FREEZE:
        if (!event->is_gone) {
            note_freeze(waiters, event->freeze.scope);
        }
        break;
    case EVENT_HALT:
        note_halt(waiters, event);
        break;
    case EVENT_MISSED:
    case EVENT_FAILED:
    case EVENT_TRIGGERED:
        note_schedule(waiters, event, event->firing.view.schedule_id);
        break;
    case EVENT_TIMETABLE:
        note_schedule(waiters, event, event->timetable.schedule_id);
        break;
    case EVENT_MEMBER:
    case EVENT_MISMATCH:
    case EVENT_HOST:
    case EVENT_DRAIN: /* a waiter of a drained host is refused when the scheduler reaches it */
        return;
    }
    replica_want_turn(replica);
}

/* The acquire's idempotency key has a grant now, so any waiter with the same key is a repeat that needn't wait. Marks
 * those waiters. */
void wait_wakeup_granted(struct replica *replica, const struct acquire_command *command)
{
    struct waiters *waiters = replica->waiters;
    if (waiters->queues.n > 0) {
        mark_duplicates(waiters,
                        duplicates_find(waiters, command->schedule_id, DUPLICATE_KEY, command->idempotency_key));
    }
}

void wait_wakeup_packed(struct replica *replica, const struct command *command)
{
    const struct waiters *waiters = replica->waiters;
    if (waiters->n_rolling == 0 || (command->kind != COMMAND_RELEASE && command->kind != COMMAND_REVOKE)) {
        return;
    }
    const struct acquire_command of_schedule = {
        .schedule_id = command->kind == COMMAND_RELEASE ? command->release.schedule_id : command->revoke.schedule_id};
    const struct queue_names names = lock_table_queue_of(replica->table, &of_schedule);
    struct wait_queue *queue = waiters_queue(waiters, names.job);
    struct wait_group *group = group_named(waiters, names.group);
    if (queue != nullptr) {
        queue->freeing_index = raft_last_index(&replica->raft) + 1;
    }
    if (group != nullptr) {
        group->freeing_index = raft_last_index(&replica->raft) + 1;
    }
}

void wait_wakeup_downtime(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    for (struct min_heap_link *link; (link = min_heap_first(&waiters->cools)) != nullptr;) {
        wait_queue_mark(waiters, OWNER_OF(link, struct wait_queue, cool));
    }
}
