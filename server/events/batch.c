/* Filters events for a subscriber, and holds their rendered text (batch.h). An event's *topic* is the properties that
 * filters test. */
#include "events/batch.h"

#include <string.h>

#include "base/check.h"

/* ---- filters ---- */

/* Returns the topic of an event about a host. Filters treat the event as if its name were `job`, one of the host's
 * jobs. If the host has no job, the event matches no prefix of schedule ids, and needs a permit that covers
 * everything. */
static struct event_topic host_subject(struct slice job)
{
    bool has_job = slice_is_present(job);
    return (struct event_topic){.name = has_job ? job : slice_of("*"), .is_of_cluster = !has_job};
}

static struct event_topic event_subject(const struct event *event)
{
    switch (event->kind) {
    case EVENT_GRANTED:
    case EVENT_RENEWED:
        return (struct event_topic){.name = event->grant.schedule_id, .is_of_schedule = true};
    case EVENT_RELEASED:
    case EVENT_EXPIRED:
    case EVENT_REVOKED:
        return (struct event_topic){.name = event->run.schedule_id, .is_of_schedule = true};
    case EVENT_POLICY:
        return (struct event_topic){.name = event->policy.schedule_id, .is_of_schedule = true};
    case EVENT_GROUP:
        return (struct event_topic){.name = event->of_group.name};
    case EVENT_FREEZE:
        return (struct event_topic){.name = event->freeze.scope, .is_of_schedule = true};
    case EVENT_MISSED:
    case EVENT_FAILED:
    case EVENT_TRIGGERED:
        return (struct event_topic){.name = event->firing.view.schedule_id, .is_of_schedule = true};
    case EVENT_TIMETABLE:
        return (struct event_topic){.name = event->timetable.schedule_id, .is_of_schedule = true};
    case EVENT_HALT:
        return (struct event_topic){.name = event->halt.schedule_id, .is_of_schedule = true};
    case EVENT_MISMATCH:
        return (struct event_topic){.name = event->mismatch.schedule_id, .is_of_schedule = true};
    case EVENT_HOST:
        return host_subject(event->host.job);
    case EVENT_DRAIN:
        return host_subject(event->drain.job);
    case EVENT_MEMBER:
        return (struct event_topic){.type = 0}; /* like a change of leader, it has no name to filter by */
    }
    CHECK(false);
    return (struct event_topic){.type = 0};
}

struct event_topic event_topic(const struct event *event)
{
    struct event_topic topic = event_subject(event);
    topic.type = API_EVENT_BIT(event->kind);
    topic.job_len = event->job.len;
    return topic;
}

static struct slice name_keep(uint8_t bytes[LIMIT_NAME_BYTES], struct slice name)
{
    if (!slice_is_present(name)) {
        return name;
    }
    CHECK(name.len <= LIMIT_NAME_BYTES);
    memcpy(bytes, name.base, name.len);
    return (struct slice){.base = bytes, .len = name.len};
}

void event_filter_set(struct event_filter *filter, const struct api_events *wanted, const struct permit *permit)
{
    filter->permit = permit;
    uint32_t by_default = wanted->renewals ? UINT32_MAX : ~API_EVENT_BIT(EVENT_RENEWED);
    filter->types = wanted->types != 0 ? wanted->types : by_default;
    filter->schedule = name_keep(filter->schedule_bytes, wanted->schedule);
    filter->prefix = name_keep(filter->prefix_bytes, wanted->prefix);
}

bool event_filter_wants(const struct event_filter *filter, const struct event_topic *topic)
{
    if ((topic->type & ~filter->types) != 0 || (topic->is_of_cluster && !permit_covers_all(filter->permit))) {
        return false;
    }
    if (!slice_is_present(topic->name)) {
        return true;
    }
    if (!permit_meets(filter->permit, topic->name)) { /* not permit_covers: the name may be a freeze's scope */
        return false;
    }
    struct slice job = {.base = topic->name.base, .len = topic->job_len};
    bool is_other =
        slice_is_present(filter->schedule) &&
        !(topic->is_of_schedule && (slice_equal(topic->name, filter->schedule) || slice_equal(job, filter->schedule)));
    return !is_other && (!slice_is_present(filter->prefix) || slice_begins(topic->name, filter->prefix));
}

/* ---- batches ---- */

void event_batch_close(struct event_batch *batch)
{
    buffer_close(&batch->text);
    buffer_close(&batch->names);
    batch->n = 0;
}

void event_batch_clear(struct event_batch *batch)
{
    buffer_clear(&batch->text);
    buffer_clear(&batch->names);
    batch->n = 0;
}

void event_batch_add(struct event_batch *batch, const struct event_topic *topic, uint64_t place)
{
    CHECK(batch->n < EVENT_BATCH_PIECES && topic->name.len <= LIMIT_NAME_BYTES);
    batch->pieces[batch->n] = (struct event_piece){
        .place = place,
        .begin = batch->n == 0 ? 0 : batch->pieces[batch->n - 1].end,
        .end = batch->text.len,
        .name = batch->names.len,
        .name_len = (uint16_t)topic->name.len,
        .job_len = (uint16_t)topic->job_len,
        .has_name = slice_is_present(topic->name),
        .is_of_schedule = topic->is_of_schedule,
        .type = topic->type,
        .is_of_cluster = topic->is_of_cluster,
    };
    batch->n++;
    buffer_append_slice(&batch->names, topic->name);
}

void event_batch_append(struct event_batch *batch, const struct event_batch *other)
{
    CHECK(batch->n + other->n <= EVENT_BATCH_PIECES);
    for (size_t i = 0; i < other->n; i++) {
        struct event_piece *piece = &batch->pieces[batch->n++];
        *piece = other->pieces[i];
        piece->begin += batch->text.len;
        piece->end += batch->text.len;
        piece->name += batch->names.len;
    }
    buffer_append_slice(&batch->text, buffer_slice(&other->text));
    buffer_append_slice(&batch->names, buffer_slice(&other->names));
}

static bool piece_is_wanted(const struct event_batch *batch, const struct event_piece *piece,
                            const struct event_filter *filter)
{
    struct event_topic topic = {
        .is_of_schedule = piece->is_of_schedule, .type = piece->type, .is_of_cluster = piece->is_of_cluster};
    if (piece->has_name) {
        topic.name = (struct slice){.base = batch->names.base + piece->name, .len = piece->name_len};
        topic.job_len = piece->job_len;
    }
    return event_filter_wants(filter, &topic);
}

static bool write_some(const struct event_batch *batch, size_t begin, size_t end, struct exchange *exchange)
{
    return end == begin ||
           exchange_write(exchange, (struct slice){.base = batch->text.base + begin, .len = end - begin});
}

bool event_batch_write(const struct event_batch *batch, const struct event_filter *filter, uint64_t place,
                       struct exchange *exchange)
{
    size_t begin = 0;
    size_t end = 0;
    for (size_t i = 0; i < batch->n; i++) {
        const struct event_piece *piece = &batch->pieces[i];
        if (piece->place < place || !piece_is_wanted(batch, piece, filter)) {
            continue;
        }
        if (piece->begin != end) {
            if (!write_some(batch, begin, end, exchange)) {
                return false;
            }
            begin = piece->begin;
        }
        end = piece->end;
    }
    return write_some(batch, begin, end, exchange);
}
