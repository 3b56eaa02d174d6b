/* ready_list: tracks which queues and groups the scheduler must examine, and parks and calls waiters. queue.h explains
 * parked and called waiters, probes, hopes and marks. Marks are set during apply, so marking only updates lists and
 * heaps, and never probes the lock table. */
#include "base/check.h"
#include "replica/wait/queue.h"

/* ---- marks ---- */

static struct waiter *after(const struct waiter *waiter)
{
    struct chain_link *next = waiter->place.next;
    return next == nullptr ? nullptr : OWNER_OF(next, struct waiter, place);
}

static struct waiter *first_of(const struct wait_queue *queue)
{
    struct chain_link *first = queue->waiters.first;
    return first == nullptr ? nullptr : OWNER_OF(first, struct waiter, place);
}

static void want_no_look(struct wait_queue *queue)
{
    chain_remove(&queue->ready);
    if (queue->group != nullptr) {
        min_heap_remove(&queue->group->candidates, &queue->candidate);
    }
}

/* Returns the next parked waiter from `queue->next` on, and updates the queue's place among the marked ones. Returns
 * NULL, and unmarks the queue, if there is no such waiter or the queue is blocked. */
struct waiter *wait_queue_next(struct waiters *waiters, struct wait_queue *queue)
{
    while (queue->next != nullptr && queue->next->state != WAITER_PARKED) {
        queue->next = after(queue->next);
    }
    if (queue->next == nullptr || queue->is_blocked) {
        want_no_look(queue);
        return nullptr;
    }
    if (queue->group != nullptr) {
        min_heap_put(&queue->group->candidates, &queue->candidate, queue->next->arrival);
    } else if (queue->ready.chain == nullptr) {
        chain_append(&waiters->ready_queues, &queue->ready);
    }
    return queue->next;
}

void wait_group_mark(struct waiters *waiters, struct wait_group *group)
{
    if (group->n_parked > 0 && group->ready.chain == nullptr) {
        chain_append(&waiters->ready_groups, &group->ready);
    }
}

/* Has the scheduler probe the queue from queue->next on. */
static void wait_queue_want(struct waiters *waiters, struct wait_queue *queue)
{
    if (wait_queue_next(waiters, queue) != nullptr && queue->group != nullptr) {
        wait_group_mark(waiters, queue->group);
    }
}

void wait_queue_mark(struct waiters *waiters, struct wait_queue *queue)
{
    queue->is_blocked = false;
    queue->next = first_of(queue);
    min_heap_remove(&waiters->cools, &queue->cool);
    wait_queue_want(waiters, queue);
}

void wait_queue_block(struct waiters *waiters, struct wait_queue *queue)
{
    queue->is_blocked = true;
    (void)wait_queue_next(waiters, queue);
}

void wait_queue_sweep(struct waiters *waiters, struct wait_queue *queue)
{
    queue->sweep = first_of(queue);
    if (queue->swept.chain == nullptr) {
        chain_append(&waiters->swept, &queue->swept);
    }
}

void wait_queue_recheck(struct waiters *waiters, struct wait_queue *queue)
{
    queue->is_moved = true;
    if (queue->swept.chain == nullptr) {
        chain_append(&waiters->swept, &queue->swept);
    }
}

void duplicates_mark(struct waiters *waiters, struct duplicates *duplicates)
{
    duplicates->next = OWNER_OF(duplicates->waiters.first, struct waiter, duplicate_links[duplicates->kind]);
    if (duplicates->dirty.chain == nullptr) {
        chain_append(&waiters->dirty, &duplicates->dirty);
    }
}

/* ---- state changes ---- */

/* If the waiter counts as a hope (queue.h), stops counting it. Unless it took a slot, its queue and group are then
 * marked, so that the next waiter can get the slot. */
void waiter_settle(struct waiters *waiters, struct waiter *waiter, bool took_slot)
{
    struct wait_queue *queue = waiter->queue;
    struct wait_group *group = waiter->counted_in_group;
    if (!waiter->is_hope) {
        return;
    }
    waiter->is_hope = false;
    waiter->counted_in_group = nullptr;
    queue->n_hopes--;
    waiter->duplicates[DUPLICATE_SCHEDULE]->n_hopes--;
    if (!took_slot) {
        wait_queue_mark(waiters, queue);
    }
    if (group == nullptr) {
        return;
    }
    group->n_hopes--;
    if (!took_slot) {
        wait_group_mark(waiters, group);
    }
    wait_group_drop(waiters, group);
}

/* If the waiter was proposed and refused, parking it marks its queue, because the obstacle may already be gone. The
 * queue is also marked if the waiter has overtaken others. */
void waiter_park(struct waiters *waiters, struct waiter *waiter)
{
    struct wait_queue *queue = waiter->queue;
    bool was_proposed = waiter->state == WAITER_PROPOSED;
    if (!waiter->has_waited) {
        waiter->has_waited = true;
        waiter->duplicates[DUPLICATE_SCHEDULE]->n_waiting++;
        waiters->n_waiting++;
    }
    waiter_move(waiters, waiter, WAITER_PARKED);
    if (was_proposed || waiter->has_overtaken) {
        wait_queue_mark(waiters, queue);
    } else if (!queue->is_blocked && queue->next == nullptr) {
        queue->next = waiter;
        wait_queue_want(waiters, queue);
    }
}

void waiter_call(struct waiters *waiters, struct waiter *waiter, enum call call)
{
    struct wait_queue *queue = waiter->queue;
    CHECK(waiter->state == WAITER_NEW || waiter->state == WAITER_PARKED);
    waiter_move(waiters, waiter, WAITER_CALLED);
    chain_append(call == CALL_HOPEFUL || call == CALL_RECORD ? &waiters->called_first : &waiters->called,
                 &waiter->turn);
    if (call == CALL_LAST || call == CALL_RECORD) {
        return;
    }
    waiter->is_hope = true;
    waiter->counted_in_group = queue->group;
    queue->n_hopes++;
    waiter->duplicates[DUPLICATE_SCHEDULE]->n_hopes++;
    if (queue->group != nullptr) {
        queue->group->n_hopes++;
    }
}
