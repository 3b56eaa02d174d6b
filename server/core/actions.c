#include "core/actions.h"

#include "core/store/actions.h"

static bool id_is_of_participant(struct slice id, struct slice job)
{
    return id.len > job.len && slice_begins(id, job) && id.base[job.len] == '@';
}

static bool subject_concerns(struct slice subject, struct slice job)
{
    bool is_prefix = subject.len > 0 && subject.base[subject.len - 1] == '*';
    return (is_prefix ? slice_begins(job, (struct slice){.base = subject.base, .len = subject.len - 1})
                      : slice_equal(subject, job) || id_is_of_participant(job, subject)) ||
           id_is_of_participant(subject, job);
}

static bool query_selects(const struct action_query *query, const struct action_image *action)
{
    if (slice_is_present(query->job) && (action_is_on_machine(action->kind) || action_is_on_group(action->kind) ||
                                         !subject_concerns(action->subject, query->job))) {
        return false;
    }
    return action_is_on_machine(action->kind) ? permit_covers_all(query->permit)
                                              : permit_meets(query->permit, action->subject);
}

const struct action_image *lock_table_next_action(const struct lock_table *table, struct action_query *query)
{
    struct ordered_cursor at = actions_seek_after(table, query->after);
    for (const struct table_action *action; (action = actions_next(&at)) != nullptr;) {
        if (query_selects(query, &action->image)) {
            query->after = action->image.number;
            return &action->image;
        }
    }
    return nullptr;
}
