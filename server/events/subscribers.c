/* subscribers: adds and removes subscribers, and accepts new events. An event from the log is copied into the ring, and
 * rendered later. A local event is rendered at once, into a batch of its own. A posted callback in fanout.c writes both
 * kinds to the subscribers that want them. */
#include "events/subscribers.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "events/subscribers_private.h"

static const char comment[] = ":\n\n";

static void comment_timer_fired(void *arg);

struct subscribers *subscribers_open(const struct subscribers_options *options)
{
    struct subscribers *subscribers = calloc(1, sizeof *subscribers);
    CHECK(subscribers != nullptr);
    subscribers->options = *options;
    subscribers->ring = event_ring_open();
    subscribers->turn = (struct post){.run = fanout_turn, .data = subscribers};
    subscribers->rest_timer = loop_timer_open(options->loop, fanout_rest_over, subscribers);
    subscribers->comment_timer = loop_timer_open(options->loop, comment_timer_fired, subscribers);
    TAILQ_INIT(&subscribers->live);
    TAILQ_INIT(&subscribers->behind);
    return subscribers;
}

void subscribers_close(struct subscribers *subscribers)
{
    CHECK(subscribers->n == 0);
    loop_post_cancel(subscribers->options.loop, &subscribers->turn);
    loop_timer_close(subscribers->options.loop, subscribers->rest_timer);
    loop_timer_close(subscribers->options.loop, subscribers->comment_timer);
    event_ring_close(subscribers->ring);
    event_batch_close(&subscribers->batch);
    event_batch_close(&subscribers->aside);
    buffer_close(&subscribers->text);
    free(subscribers);
}

/* ---- one subscriber ---- */

void subscriber_write(struct subscriber *subscriber, struct slice text)
{
    if (!subscriber->is_over && text.len > 0 && !exchange_write(subscriber->exchange, text)) {
        subscriber->is_over = true;
    }
}

void subscriber_end(struct subscriber *subscriber)
{
    if (!subscriber->is_over) {
        subscriber->is_over = true;
        exchange_end(subscriber->exchange);
    }
}

/* Returns the log index for a `reset` event: the subscriber will get all events after this index. */
static uint64_t subscriber_index(const struct subscriber *subscriber)
{
    const struct subscribers *subscribers = subscriber->subscribers;
    struct event event;
    if (subscriber->place == event_ring_next(subscribers->ring)) {
        return subscribers->options.applied_index(subscribers->options.arg);
    }
    event_ring_get(subscribers->ring, subscriber->place, &event);
    return event.index - 1;
}

void subscriber_write_reset(struct subscriber *subscriber)
{
    struct subscribers *subscribers = subscriber->subscribers;
    buffer_clear(&subscribers->text);
    api_render_event_reset(subscribers->generation, subscriber_index(subscriber), &subscribers->text);
    subscriber_write(subscriber, buffer_slice(&subscribers->text));
}

void subscriber_insert(struct subscriber *subscriber, bool is_live)
{
    struct subscribers *subscribers = subscriber->subscribers;
    subscriber->is_live = is_live;
    subscriber->is_full = subscriber->is_full && !is_live;
    subscriber->round = subscribers->round;
    if (is_live) {
        TAILQ_INSERT_TAIL(&subscribers->live, subscriber, entry);
    } else {
        TAILQ_INSERT_TAIL(&subscribers->behind, subscriber, entry);
        subscribers->n_behind++;
    }
}

void subscriber_remove(struct subscriber *subscriber)
{
    struct subscribers *subscribers = subscriber->subscribers;
    if (subscriber->is_live) {
        TAILQ_REMOVE(&subscribers->live, subscriber, entry);
    } else {
        TAILQ_REMOVE(&subscribers->behind, subscriber, entry);
        subscribers->n_behind--;
    }
}

/* ---- publishing ---- */

void subscribers_wake(struct subscribers *subscribers)
{
    if (subscribers->n > 0) {
        loop_post(subscribers->options.loop, &subscribers->turn);
    }
}

void subscribers_record(struct subscribers *subscribers, const struct event *event)
{
    subscribers->counts[event->kind]++;
    event_ring_record(subscribers->ring, event);
    subscribers_wake(subscribers);
}

void subscribers_skip(struct subscribers *subscribers)
{
    event_ring_clear(subscribers->ring);
    subscribers->is_skipped = subscribers->n > 0;
    subscribers_wake(subscribers);
}

void subscribers_refused(struct subscribers *subscribers, const struct api_request *request,
                         const struct outcome *outcome)
{
    struct event_batch *aside = &subscribers->aside;
    struct event_topic topic = {.name = request->schedule_id,
                                .is_of_schedule = true,
                                .type = API_EVENT_BIT(API_EVENT_REFUSED),
                                .job_len = request->command.acquire.constraints.job.len};
    if (subscribers->n == 0 || aside->text.len >= ASIDE_BYTES || aside->n >= ASIDE_REFUSALS) {
        return;
    }
    api_render_event_refused(request, outcome, loop_wall_ms(subscribers->options.loop), &aside->text);
    event_batch_add(aside, &topic, EVENT_PLACE_NONE);
    subscribers_wake(subscribers);
}

static struct event_topic topic_of_admin_request(const struct api_request *request)
{
    switch (request->route) {
    case API_MEMBER_ADD:
    case API_MEMBER_REMOVE:
    case API_TRANSFER:
    case API_BACKUP:
        return (struct event_topic){.is_of_cluster = true}; /* an API token's prefixes don't cover members */
    case API_GROUP_PUT:
    case API_GROUP_DELETE:
        return (struct event_topic){.name = request->name};
    default:
        break;
    }
    /* A request without a name, such as one about a host, lies within no prefix of an API token. Its event
     * therefore needs a permit that covers everything. */
    struct slice name = slice_is_present(request->name) ? request->name : request->schedule_id;
    return (struct event_topic){.name = name, .is_of_schedule = true, .is_of_cluster = !slice_is_present(name)};
}

void subscribers_admin(struct subscribers *subscribers, const struct api_request *request,
                       const struct api_admin_call *call)
{
    struct event_batch *aside = &subscribers->aside;
    struct event_topic topic = topic_of_admin_request(request);
    topic.type = API_EVENT_BIT(API_EVENT_ADMIN);
    if (subscribers->n == 0 || aside->text.len >= ASIDE_BYTES || aside->n >= ASIDE_REFUSALS) {
        return;
    }
    api_render_event_admin(call, loop_wall_ms(subscribers->options.loop), &aside->text);
    event_batch_add(aside, &topic, EVENT_PLACE_NONE);
    subscribers_wake(subscribers);
}

/* Turns the text that the caller has just appended to `aside`, the batch of local events, into one event of that batch.
 * The next round sends it to the live subscribers that want `type`, or to all of them if `type` is 0. */
static void subscribers_tell_all(struct subscribers *subscribers, uint32_t type)
{
    struct event_topic everybody = {.type = type};
    event_batch_add(&subscribers->aside, &everybody, EVENT_PLACE_NONE);
    subscribers_wake(subscribers);
}

static bool subscribers_can_tell_all(const struct subscribers *subscribers)
{
    return subscribers->n > 0 && subscribers->aside.n < ASIDE_PIECES;
}

void subscribers_leader(struct subscribers *subscribers, const char *leader, uint64_t term)
{
    const char *name = leader == nullptr ? "" : leader;
    bool is_same = strcmp(name, subscribers->leader) == 0 && (name[0] == 0 || term == subscribers->leader_term);
    if (is_same) {
        return;
    }
    CHECK(strlen(name) < sizeof subscribers->leader);
    (void)stpcpy(subscribers->leader, name);
    subscribers->leader_term = term;
    if (subscribers_can_tell_all(subscribers)) {
        api_render_event_leader(leader, term, loop_wall_ms(subscribers->options.loop), &subscribers->aside.text);
        subscribers_tell_all(subscribers, API_EVENT_BIT(API_EVENT_LEADER));
    }
}

/* Sends a keep-alive comment to the live subscribers. A subscriber that is catching up needs none, because it has
 * events to read. */
static void comment_timer_fired(void *arg)
{
    struct subscribers *subscribers = arg;
    if (subscribers_can_tell_all(subscribers)) {
        buffer_append_slice(&subscribers->aside.text, slice_of(comment));
        subscribers_tell_all(subscribers, 0);
    }
    loop_timer_start(subscribers->options.loop, subscribers->comment_timer, EVENT_COMMENT_MS);
}

/* ---- subscribing ---- */

static void subscriber_room(void *arg)
{
    struct subscriber *subscriber = arg;
    subscriber->is_full = false;
    subscribers_wake(subscriber->subscribers);
}

static void subscriber_closed(void *arg)
{
    struct subscriber *subscriber = arg;
    struct subscribers *subscribers = subscriber->subscribers;
    subscriber_remove(subscriber);
    subscribers->n--;
    if (subscriber->token != nullptr) {
        subscriber->token->n_streams--;
    }
    token_let_go(subscriber->token);
    free(subscriber);
    if (subscribers->n == 0) {
        loop_timer_stop(subscribers->options.loop, subscribers->comment_timer);
        loop_timer_stop(subscribers->options.loop, subscribers->rest_timer);
        subscribers->is_resting = false;
        subscribers->is_round = false;
    }
}

/* Sets the place at which a new subscriber starts: after the last event id that the client has sent, or without an id,
 * up to `wanted->recent` events before the end of the ring. Returns false if the stream can't resume from the client's
 * id. The subscriber then starts at the end of the ring, and needs a `reset`. */
static bool subscriber_find_place(struct subscriber *subscriber, const struct api_events *wanted)
{
    const struct subscribers *subscribers = subscriber->subscribers;
    struct event_ring_id id = {.index = wanted->last_id.index, .number = wanted->last_id.number};
    subscriber->place = event_ring_next(subscribers->ring);
    if (!wanted->has_last_id) {
        uint64_t kept = subscriber->place - event_ring_first(subscribers->ring);
        subscriber->place -= wanted->recent < kept ? wanted->recent : kept;
        return true;
    }
    return wanted->last_id_is_readable && wanted->last_id.generation == subscribers->generation &&
           id.index <= subscribers->options.applied_index(subscribers->options.arg) &&
           event_ring_find(subscribers->ring, id, &subscriber->place);
}

/* Resets the state of the rounds when the first subscriber arrives, and starts the keep-alive timer. Events from the
 * time without subscribers are not sent in a round. */
static void subscribers_begin(struct subscribers *subscribers)
{
    subscribers->told = event_ring_next(subscribers->ring);
    subscribers->is_skipped = false;
    subscribers->is_burst = false;
    event_batch_clear(&subscribers->aside);
    loop_timer_start(subscribers->options.loop, subscribers->comment_timer, EVENT_COMMENT_MS);
}

void subscribers_add(struct subscribers *subscribers, const struct subscriber_begin *begin)
{
    CHECK(subscribers->n < LIMIT_EVENT_READERS);
    struct subscriber *subscriber = calloc(1, sizeof *subscriber);
    CHECK(subscriber != nullptr);
    subscribers->generation = begin->generation;
    subscriber->subscribers = subscribers;
    subscriber->exchange = begin->exchange;
    subscriber->token = token_use(begin->token);
    if (subscriber->token != nullptr) {
        subscriber->token->n_streams++;
    }
    event_filter_set(&subscriber->filter, begin->wanted, token_permit(begin->token));
    bool is_known = subscriber_find_place(subscriber, begin->wanted);
    if (subscribers->n == 0) {
        subscribers_begin(subscribers);
    }
    subscribers->n++;
    subscriber_insert(subscriber, subscriber->place >= subscribers->told);
    struct exchange_stream stream = {.room = subscriber_room, .closed = subscriber_closed, .arg = subscriber};
    exchange_stream_begin(subscriber->exchange, begin->status, begin->headers, begin->n_headers, &stream);
    subscriber_write(subscriber, slice_of(comment));
    if (!is_known) {
        subscriber_write_reset(subscriber);
    }
    subscribers_wake(subscribers);
}

static void list_end(struct subscriber_list *list, bool strangers_only)
{
    for (struct subscriber *subscriber = TAILQ_FIRST(list); subscriber != nullptr;
         subscriber = TAILQ_NEXT(subscriber, entry)) {
        if (!strangers_only || subscriber->token == nullptr || !subscriber->token->is_current) {
            subscriber_end(subscriber);
        }
    }
}

void subscribers_end(struct subscribers *subscribers)
{
    list_end(&subscribers->live, false);
    list_end(&subscribers->behind, false);
}

void subscribers_end_strangers(struct subscribers *subscribers)
{
    list_end(&subscribers->live, true);
    list_end(&subscribers->behind, true);
}

/* ---- statistics ---- */

size_t subscribers_count(const struct subscribers *subscribers)
{
    return subscribers->n;
}

uint64_t subscribers_events(const struct subscribers *subscribers, enum event_kind kind)
{
    return subscribers->counts[kind];
}
