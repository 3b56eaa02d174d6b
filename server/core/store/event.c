/* Emits events. Each is emitted where its change is made, so the order is the same on every node: first the events that
 * a log entry's timestamp causes, such as expiries, and then those of its commands. */
#include "core/store/event.h"

#include "core/store/job_halt.h"
#include "core/store/table.h"

void lock_table_observe(struct lock_table *table, void (*event)(void *arg, const struct event *event), void *arg)
{
    table->listener.event = event;
    table->listener.arg = arg;
}

/* Stamps the event and passes it to the listener. Events are numbered even without a listener, so that their numbers do
 * not depend on when a listener was set. */
static void tell(struct lock_table *table, struct event *event)
{
    event->index = table->numbers.index;
    event->number = table->listener.next_number++;
    event->wall_ms = table->numbers.wall_ms;
    if (table->listener.event != nullptr) {
        table->listener.event(table->listener.arg, event);
    }
}

/* Emits an event about the schedule that is unpacked in `table->draft`. If the schedule is a participant of a rolling
 * job, the event also names the job. */
static void tell_of_draft(struct lock_table *table, struct event *event)
{
    event->job = table->draft.image.rolling.constraints.job;
    tell(table, event);
}

void event_tell_grant(struct lock_table *table, enum event_kind kind, const struct grant_view *grant,
                      struct slice group)
{
    struct event event = {.kind = kind, .group = group, .grant = *grant};
    event.grant.metadata = (struct slice){0};
    tell_of_draft(table, &event);
}

void event_tell_run(struct lock_table *table, enum event_kind kind, const struct run_view *run, struct slice group)
{
    struct event event = {.kind = kind, .group = group, .run = *run};
    tell_of_draft(table, &event);
}

void event_tell_policy(struct lock_table *table, const struct policy_view *policy, bool is_gone)
{
    struct event event = {.kind = EVENT_POLICY, .is_gone = is_gone, .policy = *policy};
    tell(table, &event);
}

void event_tell_group(struct lock_table *table, const struct group_view *group, bool is_gone)
{
    struct event event = {.kind = EVENT_GROUP, .is_gone = is_gone, .of_group = *group};
    tell(table, &event);
}

void event_tell_freeze(struct lock_table *table, const struct freeze_view *freeze, bool is_gone)
{
    struct event event = {.kind = EVENT_FREEZE, .is_gone = is_gone, .freeze = *freeze};
    tell(table, &event);
}

void event_tell_member(struct lock_table *table, const struct member_view *member)
{
    struct event event = {.kind = EVENT_MEMBER, .member = *member};
    tell(table, &event);
}

void event_tell_firing(struct lock_table *table, enum event_kind kind, const struct firing_event *firing)
{
    struct event event = {.kind = kind, .firing = *firing};
    tell_of_draft(table, &event);
}

void event_tell_timetable(struct lock_table *table, const struct timetable_plan *plan, bool is_gone)
{
    struct event event = {.kind = EVENT_TIMETABLE, .is_gone = is_gone, .timetable = *plan};
    tell_of_draft(table, &event);
}

void event_tell_mismatch(struct lock_table *table, const struct mismatch_event *mismatch)
{
    struct event event = {.kind = EVENT_MISMATCH, .mismatch = *mismatch};
    tell(table, &event);
}

void event_tell_unused(struct lock_table *table, const struct timetable_plan *plan)
{
    struct event event = {.kind = EVENT_TIMETABLE, .is_gone = true, .is_unused = true, .timetable = *plan};
    tell_of_draft(table, &event);
}

void event_tell_host(struct lock_table *table, const struct host_event *host, bool is_gone)
{
    struct event event = {.kind = EVENT_HOST, .is_gone = is_gone, .host = *host};
    tell(table, &event);
}

void event_tell_drain(struct lock_table *table, const struct drain_event *drain, bool is_gone)
{
    struct event event = {.kind = EVENT_DRAIN, .is_gone = is_gone, .drain = *drain};
    tell(table, &event);
}

void event_tell_halt(struct lock_table *table, bool is_gone)
{
    const struct schedule_image *image = &table->draft.image;
    bool is_tolerated = job_tolerates_failure(table, schedule_job(image), image->id);
    struct event event = {
        .kind = EVENT_HALT, .is_gone = is_gone, .halt = {image->id, image->rolling.halt, is_tolerated}};
    tell_of_draft(table, &event);
}
