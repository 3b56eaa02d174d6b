/* ring: stores events as variable-length records in a list of blocks, oldest first. Records never move, so the slices
 * of a returned event can point into them. A record has the numbers that all events share, the numbers that its kind
 * needs, and its strings with their lengths. The array `records` finds a record by its place (ring.h).
 *
 * A block is freed when its last record is dropped. One spare block is kept, so a full ring allocates no more memory
 * unless its records get larger. */
#include "events/ring.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"

enum {
    BLOCK_BYTES = 256 * 1024,
    BLOCKS = LIMIT_EVENT_BYTES / BLOCK_BYTES,
    SLICES = 8, /* the maximum number of strings in one event */
};

struct block {
    struct block *next; /* the next newer block */
    size_t used;
    size_t n_records;
    max_align_t bytes[];
};

struct event_ring {
    uint64_t first;
    uint64_t next;
    bool knows_gone;             /* an event was recorded since the ring was opened or cleared */
    struct event_ring_id gone;   /* if `knows_gone`: the ring has every event after this id */
    struct event_ring_id newest; /* if `knows_gone`: the id of the last recorded event */
    struct block *oldest;
    struct block *newest_block;
    struct block *spare;
    size_t n_blocks; /* including the spare block */
    uint8_t *records[LIMIT_EVENTS];
};

enum { BLOCK_ROOM_BYTES = BLOCK_BYTES - sizeof(struct block) };

struct event_ring *event_ring_open(void)
{
    struct event_ring *ring = calloc(1, sizeof *ring);
    CHECK(ring != nullptr);
    return ring;
}

/* ---- one record ---- */

enum {
    HEAD_BYTES = offsetof(struct event, group),
    LENGTH_NONE = UINT16_MAX, /* the stored length of an absent string */
};

/* The byte range of struct event that holds the numeric fields of one kind of event. A record stores a copy of this
 * range. If the range includes a slice, event_slices must list that slice too, because the copy has only its pointer
 * and not its bytes. */
struct span {
    size_t begin;
    size_t end;
};

static struct span event_numbers(enum event_kind kind)
{
    switch (kind) {
    case EVENT_GRANTED:
    case EVENT_RENEWED:
        return (struct span){offsetof(struct event, grant.token),
                             offsetof(struct event, grant) + sizeof(struct grant_view)};
    case EVENT_RELEASED:
    case EVENT_EXPIRED:
    case EVENT_REVOKED:
        return (struct span){offsetof(struct event, run.token), offsetof(struct event, run) + sizeof(struct run_view)};
    case EVENT_POLICY:
        return (struct span){offsetof(struct event, policy.policy),
                             offsetof(struct event, policy) + sizeof(struct policy_view)};
    case EVENT_GROUP:
        return (struct span){offsetof(struct event, of_group.slots),
                             offsetof(struct event, of_group) + sizeof(struct group_view)};
    case EVENT_FREEZE:
        return (struct span){offsetof(struct event, freeze.ttl_ms),
                             offsetof(struct event, freeze) + sizeof(struct freeze_view)};
    case EVENT_HOST:
        return (struct span){offsetof(struct event, host.state),
                             offsetof(struct event, host) + sizeof(struct host_event)};
    case EVENT_HALT:
        return (struct span){offsetof(struct event, halt.image.token),
                             offsetof(struct event, halt) + sizeof(struct halt_event)};
    case EVENT_DRAIN:
        return (struct span){offsetof(struct event, drain.view.ttl_ms),
                             offsetof(struct event, drain) + sizeof(struct drain_event)};
    case EVENT_MEMBER:
        return (struct span){offsetof(struct event, member.id),
                             offsetof(struct event, member) + sizeof(struct member_view)};
    case EVENT_MISSED:
    case EVENT_FAILED:
    case EVENT_TRIGGERED:
        return (struct span){offsetof(struct event, firing.view.record), offsetof(struct event, firing.view.message)};
    case EVENT_TIMETABLE:
        return (struct span){offsetof(struct event, timetable.definition),
                             offsetof(struct event, timetable) + sizeof(struct timetable_plan)};
    case EVENT_MISMATCH:
        return (struct span){offsetof(struct event, mismatch), offsetof(struct event, mismatch.schedule_id)};
    }
    CHECK(false);
    return (struct span){0, 0};
}

static size_t event_slices(struct event *event, struct slice *slices[SLICES])
{
    size_t n = 0;
    slices[n++] = &event->group;
    slices[n++] = &event->job;
    switch (event->kind) {
    case EVENT_GRANTED:
    case EVENT_RENEWED:
        slices[n++] = &event->grant.schedule_id;
        slices[n++] = &event->grant.holder;
        slices[n++] = &event->grant.occurrence;
        break;
    case EVENT_RELEASED:
    case EVENT_EXPIRED:
    case EVENT_REVOKED:
        slices[n++] = &event->run.schedule_id;
        slices[n++] = &event->run.holder;
        slices[n++] = &event->run.occurrence;
        slices[n++] = &event->run.actor;
        slices[n++] = &event->run.reason;
        slices[n++] = &event->run.report.message;
        break;
    case EVENT_POLICY:
        slices[n++] = &event->policy.schedule_id;
        slices[n++] = &event->policy.policy.description;
        slices[n++] = &event->policy.policy.group;
        break;
    case EVENT_GROUP:
        slices[n++] = &event->of_group.name;
        break;
    case EVENT_FREEZE:
        slices[n++] = &event->freeze.scope;
        slices[n++] = &event->freeze.actor;
        slices[n++] = &event->freeze.reason;
        break;
    case EVENT_HOST:
        slices[n++] = &event->host.host;
        slices[n++] = &event->host.job;
        slices[n++] = &event->host.agent;
        break;
    case EVENT_HALT:
        slices[n++] = &event->halt.schedule_id;
        slices[n++] = &event->halt.image.holder;
        slices[n++] = &event->halt.image.group;
        break;
    case EVENT_DRAIN:
        slices[n++] = &event->drain.host;
        slices[n++] = &event->drain.job;
        slices[n++] = &event->drain.view.scope;
        slices[n++] = &event->drain.view.actor;
        slices[n++] = &event->drain.view.reason;
        break;
    case EVENT_MEMBER:
        slices[n++] = &event->member.name;
        break;
    case EVENT_MISSED:
    case EVENT_FAILED:
    case EVENT_TRIGGERED:
        slices[n++] = &event->firing.view.schedule_id;
        slices[n++] = &event->firing.view.record.holder;
        slices[n++] = &event->firing.view.message;
        slices[n++] = &event->firing.actor;
        slices[n++] = &event->firing.reason;
        break;
    case EVENT_TIMETABLE:
        slices[n++] = &event->timetable.schedule_id;
        slices[n++] = &event->timetable.definition.cron;
        slices[n++] = &event->timetable.definition.timezone;
        break;
    case EVENT_MISMATCH:
        slices[n++] = &event->mismatch.schedule_id;
        slices[n++] = &event->mismatch.holder;
        slices[n++] = &event->mismatch.occurrence;
        break;
    }
    return n;
}

static struct event_ring_id id_at(const struct event_ring *ring, uint64_t place)
{
    struct event head;
    memcpy(&head, ring->records[place % LIMIT_EVENTS], HEAD_BYTES);
    return (struct event_ring_id){.index = head.index, .number = head.number};
}

/* ---- blocks ---- */

static void drop_oldest_block(struct event_ring *ring)
{
    struct block *block = ring->oldest;
    ring->oldest = block->next;
    if (ring->oldest == nullptr) {
        ring->newest_block = nullptr;
    }
    if (ring->spare == nullptr) {
        ring->spare = block;
        return;
    }
    free(block);
    ring->n_blocks--;
}

static void drop_oldest(struct event_ring *ring)
{
    ring->gone = id_at(ring, ring->first);
    ring->first++;
    if (--ring->oldest->n_records == 0) {
        drop_oldest_block(ring);
    }
}

static void add_block(struct event_ring *ring)
{
    while (ring->spare == nullptr && ring->n_blocks == BLOCKS) {
        drop_oldest(ring);
    }
    struct block *block = ring->spare;
    ring->spare = nullptr;
    if (block == nullptr) {
        block = malloc(BLOCK_BYTES);
        CHECK(block != nullptr);
        ring->n_blocks++;
    }
    block->next = nullptr;
    block->used = 0;
    block->n_records = 0;
    if (ring->newest_block == nullptr) {
        ring->oldest = block;
    } else {
        ring->newest_block->next = block;
    }
    ring->newest_block = block;
}

static uint8_t *reserve(struct event_ring *ring, size_t size)
{
    CHECK(size <= BLOCK_ROOM_BYTES); /* a record with the longest strings has only a few KiB */
    if (ring->newest_block == nullptr || BLOCK_ROOM_BYTES - ring->newest_block->used < size) {
        add_block(ring);
    }
    struct block *block = ring->newest_block;
    uint8_t *at = (uint8_t *)block->bytes + block->used;
    block->used += size;
    block->n_records++;
    return at;
}

/* ---- recording and clearing ---- */

static bool id_is_before(struct event_ring_id a, struct event_ring_id b)
{
    return a.index < b.index || (a.index == b.index && a.number < b.number);
}

/* Records `id` as the newest event id, and checks that ids increase. For the first event since the ring was opened or
 * cleared, this also initializes `ring->gone`, the id after which the ring has every event. Its initial value is the
 * last possible id of the previous log entry. */
static void note_id(struct event_ring *ring, struct event_ring_id id)
{
    if (ring->knows_gone) {
        CHECK(id_is_before(ring->newest, id));
    } else {
        ring->knows_gone = true;
        ring->gone = (struct event_ring_id){.index = id.index - 1, .number = UINT32_MAX};
    }
    ring->newest = id;
}

static uint8_t *put(uint8_t *at, const void *bytes, size_t len)
{
    if (len > 0) {
        memcpy(at, bytes, len);
    }
    return at + len;
}

void event_ring_record(struct event_ring *ring, const struct event *event)
{
    struct event copy = *event; /* event_slices needs a non-const event */
    struct slice *slices[SLICES] = {0};
    struct span numbers = event_numbers(event->kind);
    size_t n = event_slices(&copy, slices);
    size_t size = HEAD_BYTES + (numbers.end - numbers.begin) + n * sizeof(uint16_t);
    for (size_t i = 0; i < n; i++) {
        size += slices[i]->len;
    }
    note_id(ring, (struct event_ring_id){.index = event->index, .number = event->number});
    if (ring->next - ring->first == LIMIT_EVENTS) {
        drop_oldest(ring);
    }
    uint8_t *record = reserve(ring, size);
    uint8_t *at = put(record, &copy, HEAD_BYTES);
    at = put(at, (const uint8_t *)&copy + numbers.begin, numbers.end - numbers.begin);
    for (size_t i = 0; i < n; i++) {
        CHECK(slices[i]->len < LENGTH_NONE);
        bytes_put_u16(at, slice_is_present(*slices[i]) ? (uint16_t)slices[i]->len : LENGTH_NONE);
        at += sizeof(uint16_t);
    }
    for (size_t i = 0; i < n; i++) {
        at = put(at, slices[i]->base, slices[i]->len);
    }
    ring->records[ring->next++ % LIMIT_EVENTS] = record;
}

void event_ring_clear(struct event_ring *ring)
{
    while (ring->first < ring->next) {
        drop_oldest(ring);
    }
    ring->knows_gone = false;
}

void event_ring_close(struct event_ring *ring)
{
    event_ring_clear(ring);
    free(ring->spare);
    free(ring);
}

/* ---- lookups ---- */

uint64_t event_ring_first(const struct event_ring *ring)
{
    return ring->first;
}

uint64_t event_ring_next(const struct event_ring *ring)
{
    return ring->next;
}

void event_ring_get(const struct event_ring *ring, uint64_t place, struct event *event)
{
    CHECK(ring->first <= place && place < ring->next);
    const uint8_t *record = ring->records[place % LIMIT_EVENTS];
    struct slice *slices[SLICES] = {0};
    memset(event, 0, sizeof *event);
    memcpy(event, record, HEAD_BYTES);
    struct span numbers = event_numbers(event->kind);
    memcpy((uint8_t *)event + numbers.begin, record + HEAD_BYTES, numbers.end - numbers.begin);
    size_t n = event_slices(event, slices);
    const uint8_t *lengths = record + HEAD_BYTES + (numbers.end - numbers.begin);
    const uint8_t *at = lengths + n * sizeof(uint16_t);
    for (size_t i = 0; i < n; i++) {
        uint16_t len = bytes_get_u16(lengths + i * sizeof(uint16_t));
        *slices[i] = (struct slice){0};
        if (len != LENGTH_NONE) {
            *slices[i] = (struct slice){.base = at, .len = len};
            at += len;
        }
    }
}

bool event_ring_find(const struct event_ring *ring, struct event_ring_id id, uint64_t *place)
{
    if (!ring->knows_gone || id_is_before(id, ring->gone)) {
        return false;
    }
    uint64_t low = ring->first;
    uint64_t high = ring->next;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (id_is_before(id, id_at(ring, middle))) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    *place = low;
    return true;
}

size_t event_ring_bytes(const struct event_ring *ring)
{
    return ring->n_blocks * BLOCK_BYTES;
}
