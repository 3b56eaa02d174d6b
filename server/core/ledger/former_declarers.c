#include "core/ledger/former_declarers.h"

#include "core/model/feature_version.h"

bool former_declarers_are_due(const struct lock_table *table, const struct declarer_image *declarer)
{
    return table->numbers.rules_version >= RULES_VERSION_FORMER_DECLARERS && declarer->is_agent &&
           !table->draft.image.timetable.has_had_agent;
}

/* Whether only scripts have run the job so far, and they declare its timetable.
 *
 * If an agent is listed already, it declared under an older feature version, and nothing shows which scripts have
 * declared since. If the only declarer has no name, an admin has set the timetable. Scripts may then rely on it without
 * ever declaring it, so their silence means nothing. */
static bool is_declared_by_scripts(const struct timetable_image *timetable)
{
    bool has_script = timetable->unlisted.len > 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (timetable->declarers[i].is_agent) {
            return false;
        }
        has_script |= timetable->declarers[i].name.len > 0;
    }
    return has_script;
}

void former_declarers_mark(struct schedule_draft *draft)
{
    struct timetable_image *timetable = &draft->image.timetable;
    timetable->has_had_agent = true;
    if (!is_declared_by_scripts(timetable)) {
        return;
    }
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        draft->declarers[i].is_former = true;
    }
    timetable->unlisted = (struct slice){0};
}

bool former_declarers_are_sound(const struct timetable_image *timetable)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (timetable->declarers[i].is_former && (timetable->declarers[i].is_agent || !timetable->has_had_agent)) {
            return false;
        }
    }
    return true;
}
