/* fanout: writes events to the subscribers, with a limited amount of work in each iteration of the event loop.
 *
 * Live subscribers are served in rounds: a round renders a batch of new events once, and writes the matching ones to
 * each subscriber. The others catch up individually from the ring. During a burst, a live subscriber with more than
 * half of LIMIT_STREAM_BYTES unsent switches to catching up, so that the burst doesn't overflow its stream.
 *
 * A *burst* is more new events than one round takes. A `reset` event tells a client that it has missed events. */
#include "base/check.h"
#include "events/subscribers_private.h"

enum {
    CATCH_UP_BYTES = 256 * 1024, /* rendered in one fanout_turn, for all subscribers that catch up */
    TURN_LOOKS = 8192,           /* events examined in one fanout_turn for catching up, and as many for a round */
    REST_MAX_MS = 100,
};
static_assert(LIMIT_STREAM_BYTES / 2 + 2 * LIMIT_EVENT_PORTION_BYTES <= LIMIT_STREAM_BYTES,
              "one that has room for a portion isn't cut by it");

static bool subscriber_has_room(const struct subscriber *subscriber)
{
    return exchange_unsent(subscriber->exchange) <= LIMIT_STREAM_BYTES / 2;
}

/* ---- rounds for live subscribers ---- */

/* Returns the event types that at least one live subscriber wants. A round renders only events of these types. That
 * saves much work, because most events are renewals, and few subscribers want renewals. */
static uint32_t types_wanted(const struct subscribers *subscribers)
{
    uint32_t types = 0;
    for (const struct subscriber *subscriber = TAILQ_FIRST(&subscribers->live); subscriber != nullptr;
         subscriber = TAILQ_NEXT(subscriber, entry)) {
        types |= subscriber->filter.types;
    }
    return types;
}

static void render_news(struct subscribers *subscribers)
{
    struct event_batch *batch = &subscribers->batch;
    size_t bytes = LIMIT_EVENT_PORTION_BYTES - ASIDE_BYTES;
    size_t pieces = EVENT_BATCH_PIECES - ASIDE_PIECES;
    uint32_t types = types_wanted(subscribers);
    uint64_t end = event_ring_next(subscribers->ring);
    end = end - subscribers->told > TURN_LOOKS ? subscribers->told + TURN_LOOKS : end;
    while (subscribers->told < end && batch->text.len < bytes && batch->n < pieces) {
        struct event event;
        uint64_t place = subscribers->told++;
        event_ring_get(subscribers->ring, place, &event);
        struct event_topic topic = event_topic(&event);
        if ((topic.type & types) != 0) {
            api_render_event(subscribers->generation, &event, &batch->text);
            event_batch_add(batch, &topic, place);
        }
    }
}

/* Ends the streams of the subscribers whose next event has been dropped from the ring. */
static void end_overtaken(struct subscribers *subscribers)
{
    uint64_t first = event_ring_first(subscribers->ring);
    if (subscribers->told < first) {
        subscribers->told = first;
    }
    for (struct subscriber *subscriber = TAILQ_FIRST(&subscribers->live); subscriber != nullptr;
         subscriber = TAILQ_NEXT(subscriber, entry)) {
        if (subscriber->place < first) {
            subscriber_end(subscriber);
        }
    }
    for (struct subscriber *subscriber = TAILQ_FIRST(&subscribers->behind); subscriber != nullptr;
         subscriber = TAILQ_NEXT(subscriber, entry)) {
        if (subscriber->place < first) {
            subscriber_end(subscriber);
        }
    }
}

/* Sends `reset` to all subscribers after a snapshot has replaced the lock table. The ring was emptied at that moment,
 * so all subscribers become live and continue with the first event that was recorded afterwards and is still in the
 * ring. */
static void tell_reset(struct subscribers *subscribers)
{
    struct subscriber *subscriber;
    subscribers->is_skipped = false;
    subscribers->told = event_ring_first(subscribers->ring);
    while ((subscriber = TAILQ_FIRST(&subscribers->behind)) != nullptr) {
        subscriber_remove(subscriber);
        subscriber_insert(subscriber, true);
    }
    for (subscriber = TAILQ_FIRST(&subscribers->live); subscriber != nullptr;
         subscriber = TAILQ_NEXT(subscriber, entry)) {
        subscriber->place = subscribers->told;
        subscriber_write_reset(subscriber);
    }
}

static bool round_is_due(const struct subscribers *subscribers)
{
    return subscribers->is_skipped || subscribers->aside.n > 0 ||
           subscribers->told < event_ring_next(subscribers->ring);
}

static void round_begin(struct subscribers *subscribers)
{
    if (subscribers->is_skipped) {
        tell_reset(subscribers);
    }
    end_overtaken(subscribers);
    if (TAILQ_EMPTY(&subscribers->live)) {
        subscribers->told = event_ring_next(subscribers->ring);
        event_batch_clear(&subscribers->aside);
        return;
    }
    event_batch_clear(&subscribers->batch);
    subscribers->was_burst = subscribers->is_burst;
    render_news(subscribers);
    event_batch_append(&subscribers->batch, &subscribers->aside);
    event_batch_clear(&subscribers->aside);
    subscribers->is_burst = subscribers->told < event_ring_next(subscribers->ring);
    subscribers->round++;
    subscribers->round_began_ms = loop_mono_ms(subscribers->options.loop);
    subscribers->is_round = true;
}

static void round_end(struct subscribers *subscribers)
{
    uint64_t took_ms = loop_mono_ms(subscribers->options.loop) - subscribers->round_began_ms;
    subscribers->is_round = false;
    if (took_ms > 0 && subscribers->n > LIMIT_EVENT_TURN_READERS) {
        subscribers->is_resting = true;
        loop_timer_start(subscribers->options.loop, subscribers->rest_timer,
                         took_ms < REST_MAX_MS ? took_ms : REST_MAX_MS);
    }
}

void fanout_rest_over(void *arg)
{
    struct subscribers *subscribers = arg;
    subscribers->is_resting = false;
    subscribers_wake(subscribers);
}

/* Writes the round's batch to a live subscriber. During a burst, a subscriber without room in its stream gets nothing,
 * and switches to catching up. */
static void subscriber_tell(struct subscriber *subscriber)
{
    struct subscribers *subscribers = subscriber->subscribers;
    bool is_burst = subscribers->is_burst || subscribers->was_burst;
    bool is_new = subscriber->place < subscribers->told;
    if (is_new && is_burst && !subscriber_has_room(subscriber)) {
        subscriber_remove(subscriber);
        subscriber_insert(subscriber, false);
        subscriber->is_full = true;
        return;
    }
    if (!event_batch_write(&subscribers->batch, &subscriber->filter, subscriber->place, subscriber->exchange)) {
        subscriber->is_over = true;
    }
    subscriber->place = is_new ? subscribers->told : subscriber->place;
}

static void round_go_on(struct subscribers *subscribers)
{
    for (size_t i = 0; i < LIMIT_EVENT_TURN_READERS; i++) {
        struct subscriber *subscriber = TAILQ_FIRST(&subscribers->live);
        if (subscriber == nullptr || subscriber->round == subscribers->round) {
            round_end(subscribers);
            return;
        }
        subscriber->round = subscribers->round;
        TAILQ_REMOVE(&subscribers->live, subscriber, entry);
        TAILQ_INSERT_TAIL(&subscribers->live, subscriber, entry);
        if (!subscriber->is_over) {
            subscriber_tell(subscriber);
        }
    }
}

/* ---- subscribers that catch up ---- */

struct catch_up_budget {
    size_t bytes;
    size_t looks;
};

static bool subscriber_can_catch_up(const struct subscriber *subscriber)
{
    return !subscriber->is_live && !subscriber->is_full && !subscriber->is_over;
}

static void render_missed(struct subscriber *subscriber, struct catch_up_budget *budget, struct buffer *text)
{
    const struct subscribers *subscribers = subscriber->subscribers;
    while (subscriber->place < event_ring_next(subscribers->ring) && text->len < LIMIT_EVENT_PORTION_BYTES &&
           budget->looks > 0) {
        struct event event;
        event_ring_get(subscribers->ring, subscriber->place++, &event);
        struct event_topic topic = event_topic(&event);
        if (event_filter_wants(&subscriber->filter, &topic)) {
            api_render_event(subscribers->generation, &event, text);
        }
        budget->looks--;
    }
    budget->bytes -= budget->bytes < text->len ? budget->bytes : text->len;
}

static void subscriber_catch_up(struct subscriber *subscriber, struct catch_up_budget *budget)
{
    struct subscribers *subscribers = subscriber->subscribers;
    if (subscriber->place < event_ring_first(subscribers->ring)) {
        subscriber_end(subscriber);
        return;
    }
    buffer_clear(&subscribers->text);
    render_missed(subscriber, budget, &subscribers->text);
    subscriber_write(subscriber, buffer_slice(&subscribers->text));
    if (subscriber->place >= subscribers->told) {
        subscriber_remove(subscriber);
        subscriber_insert(subscriber, true);
    } else {
        subscriber->is_full = !subscriber_has_room(subscriber);
    }
}

/* Serves the subscribers that are behind, round-robin and each at most once, until the budget for this call is used up.
 * Returns true if one of them has more events to get, and room for them in its stream. */
static bool catch_up(struct subscribers *subscribers)
{
    struct catch_up_budget budget = {.bytes = CATCH_UP_BYTES, .looks = TURN_LOOKS};
    bool more = false;
    for (size_t left = subscribers->n_behind; left > 0; left--) {
        struct subscriber *subscriber = TAILQ_FIRST(&subscribers->behind);
        bool is_served = subscriber_can_catch_up(subscriber);
        if (is_served && (budget.bytes == 0 || budget.looks == 0)) {
            return true;
        }
        subscriber_remove(subscriber);
        subscriber_insert(subscriber, false);
        if (is_served) {
            subscriber_catch_up(subscriber, &budget);
            more = more || subscriber_can_catch_up(subscriber);
        }
    }
    return more;
}

/* ---- the posted callback ---- */

void fanout_turn(struct post *post)
{
    struct subscribers *subscribers = post->data;
    if (subscribers->n == 0) {
        return;
    }
    if (!subscribers->is_round && !subscribers->is_resting && round_is_due(subscribers)) {
        round_begin(subscribers);
    }
    if (subscribers->is_round) {
        round_go_on(subscribers);
    }
    bool more = !subscribers->is_skipped && catch_up(subscribers);
    if (more || subscribers->is_round || (round_is_due(subscribers) && !subscribers->is_resting)) {
        loop_post(subscribers->options.loop, &subscribers->turn);
    }
}
