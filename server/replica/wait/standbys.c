/* standbys: limits the number of standbys for one firing. To "dismiss" a waiter is to end its wait with a response that
 * makes a live client repeat its request. */
#include "replica/wait/standbys.h"

#include "base/limits.h"
#include "base/loop.h"

static struct waiter *standby_of(struct chain_link *link)
{
    return OWNER_OF(link, struct waiter, standby);
}

static bool may_be_dismissed(const struct waiter *waiter)
{
    return waiter->state == WAITER_PARKED && (waiter->command.is_standby || waiter->is_participant) &&
           waiter->command.is_provisional;
}

void waiter_dismiss(struct waiters *waiters, struct waiter *waiter)
{
    chain_remove(&waiter->standby);
    waiter_move(waiters, waiter, WAITER_CALLED);
    chain_append(&waiters->dismissed, &waiter->turn);
}

/* ---- dismissal after a provisional grant has lapsed ---- */

void standbys_note_lapse(struct wait_queue *queue, struct wait_group *group, uint64_t token)
{
    if (queue != nullptr && queue->lapsed_token < token) {
        queue->lapsed_token = token;
    }
    if (group != nullptr && group->lapsed_token < token) {
        group->lapsed_token = token;
    }
}

bool standby_dismiss_after_lapse(struct waiters *waiters, struct waiter *waiter)
{
    const struct wait_queue *queue = waiter->queue;
    bool is_older = waiter->next_token <= queue->lapsed_token ||
                    (queue->group != nullptr && waiter->next_token <= queue->group->lapsed_token);
    if (!is_older || !may_be_dismissed(waiter)) {
        return false;
    }
    waiter_dismiss(waiters, waiter);
    for (struct chain_link *link = waiter->place.next; queue->is_rolling && link != nullptr; link = link->next) {
        struct waiter *behind = OWNER_OF(link, struct waiter, place);
        if (may_be_dismissed(behind)) {
            waiter_dismiss(waiters, behind);
        }
    }
    return true;
}

/* ---- dismissal when a firing has too many standbys ---- */

static bool has_old_standby(const struct chain *standbys, uint64_t now_ns)
{
    for (struct chain_link *link = standbys->first; link != nullptr; link = link->next) {
        const struct waiter *waiter = standby_of(link);
        if (may_be_dismissed(waiter) && now_ns - waiter->arrived_ns >= LIMIT_PROVISIONAL_MS * NS_PER_MS) {
            return true;
        }
    }
    return false;
}

/* Dismisses all standbys of an occurrence that may be dismissed, including those that arrived recently. If the recent
 * ones stayed, they could count as old by the time the others return. Then nine live hosts (LIMIT_STANDBYS + 1) would
 * displace each other without end. */
static void dismiss_all(struct waiters *waiters, const struct chain *standbys)
{
    for (struct chain_link *link = standbys->first, *next; link != nullptr; link = next) {
        next = link->next;
        if (may_be_dismissed(standby_of(link))) {
            waiter_dismiss(waiters, standby_of(link));
        }
    }
}

void standby_admit(struct waiters *waiters, struct waiter *waiter)
{
    struct chain *standbys = &waiter->duplicates[DUPLICATE_OCCURRENCE]->standbys;
    if (standbys->n == LIMIT_STANDBYS && has_old_standby(standbys, waiter->arrived_ns)) {
        dismiss_all(waiters, standbys);
    }
    waiter->is_surplus = standbys->n == LIMIT_STANDBYS;
    if (!waiter->is_surplus) {
        chain_append(standbys, &waiter->standby);
    }
}
