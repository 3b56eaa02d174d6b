/* duplicates: indexes the sets of waiters that one outcome may affect together: all waiters of one schedule, and those
 * among them with the same occurrence or the same idempotency key. Names in this file also call such a set "kin". */
#include <stdlib.h>

#include "base/check.h"
#include "base/checksum.h"
#include "core/model/instant.h"
#include "replica/wait/queue.h"

static uint64_t kin_hash(const struct waiters *waiters, struct slice schedule_id, enum duplicate_kind kind,
                         struct slice text)
{
    struct {
        uint64_t schedule;
        uint64_t text;
        uint64_t kind;
    } parts = {.schedule = waiters_hash(waiters, schedule_id), .kind = (uint64_t)kind};
    struct instant instant;
    /* Hash an instant by its value, so that different spellings of the same time get the same hash. */
    if (kind == DUPLICATE_OCCURRENCE && instant_parse(text, &instant)) {
        int64_t numbers[2] = {instant.seconds, instant.nanoseconds};
        parts.text = checksum_64_seeded(numbers, sizeof numbers, waiters->seed);
    } else {
        parts.text = waiters_hash(waiters, text);
    }
    return checksum_64_seeded(&parts, sizeof parts, waiters->seed);
}

static struct slice kin_text(const struct waiter *waiter, enum duplicate_kind kind)
{
    if (kind == DUPLICATE_SCHEDULE) {
        return waiter->command.schedule_id;
    }
    return kind == DUPLICATE_OCCURRENCE ? waiter_occurrence(waiter) : waiter->command.idempotency_key;
}

static bool is_kin(const struct duplicates *duplicates, struct slice schedule_id, struct slice text)
{
    const struct waiter *any = OWNER_OF(duplicates->waiters.first, struct waiter, duplicate_links[duplicates->kind]);
    if (!slice_equal(any->command.schedule_id, schedule_id)) {
        return false;
    }
    struct slice own = kin_text(any, duplicates->kind);
    return duplicates->kind == DUPLICATE_OCCURRENCE ? occurrence_is_same(own, text) : slice_equal(own, text);
}

struct duplicates *duplicates_find(const struct waiters *waiters, struct slice schedule_id, enum duplicate_kind kind,
                                   struct slice text)
{
    struct hashed_link *link = hashed_first(&waiters->by_duplicate, kin_hash(waiters, schedule_id, kind, text));
    for (; link != nullptr; link = hashed_next(link)) {
        struct duplicates *duplicates = OWNER_OF(link, struct duplicates, link);
        if (duplicates->kind == kind && is_kin(duplicates, schedule_id, text)) {
            return duplicates;
        }
    }
    return nullptr;
}

/* Returns the set of the schedule's waiters that are in one of this leader's queues, or NULL if there are none. */
struct duplicates *waiters_of_schedule(const struct waiters *waiters, struct slice schedule_id)
{
    return duplicates_find(waiters, schedule_id, DUPLICATE_SCHEDULE, schedule_id);
}

/* Adds a waiter that is entering its queue to its set of duplicates of that `kind`. `duplicates_leave` removes it when
 * it leaves the queue. */
void duplicates_join(struct waiters *waiters, struct waiter *waiter, enum duplicate_kind kind)
{
    struct slice text = kin_text(waiter, kind);
    if (!slice_is_present(text)) {
        return;
    }
    struct duplicates *duplicates = duplicates_find(waiters, waiter->command.schedule_id, kind, text);
    if (duplicates == nullptr) {
        duplicates = calloc(1, sizeof *duplicates);
        CHECK(duplicates != nullptr);
        duplicates->kind = kind;
        hashed_put(&waiters->by_duplicate, &duplicates->link,
                   kin_hash(waiters, waiter->command.schedule_id, kind, text));
    }
    chain_append(&duplicates->waiters, &waiter->duplicate_links[kind]);
    waiter->duplicates[kind] = duplicates;
}

/* Returns the next waiter in this waiter's set of duplicates of that `kind`, or NULL if it is the last. */
static struct waiter *kin_after(const struct waiter *waiter, enum duplicate_kind kind)
{
    struct chain_link *next = waiter->duplicate_links[kind].next;
    return next == nullptr ? nullptr : OWNER_OF(next, struct waiter, duplicate_links[kind]);
}

void duplicates_leave(struct waiters *waiters, struct waiter *waiter, enum duplicate_kind kind)
{
    struct duplicates *duplicates = waiter->duplicates[kind];
    if (duplicates == nullptr) {
        return;
    }
    if (duplicates->next == waiter) {
        duplicates->next = kin_after(waiter, kind);
    }
    waiter->duplicates[kind] = nullptr;
    chain_remove(&waiter->duplicate_links[kind]);
    if (duplicates->waiters.n == 0) {
        chain_remove(&duplicates->dirty);
        hashed_remove(&waiters->by_duplicate, &duplicates->link);
        free(duplicates);
    }
}
