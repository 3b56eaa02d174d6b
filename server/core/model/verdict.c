/* Decides whether a firing of a parent has succeeded, for a child that waits for it (see verdict.h). */
#include "core/model/verdict.h"

#include "core/model/feature_version.h"
#include "core/model/ledger.h"

static enum parent_verdict verdict_of_record(const struct firing_image *record)
{
    if (record->state == FIRING_SUCCEEDED) {
        return PARENT_SUCCEEDED;
    }
    switch (record->state == FIRING_RUNNING ? FIRING_REASON_NONE : record->reason) {
    case FIRING_REASON_FROZEN:
        return PARENT_FROZEN;
    case FIRING_REASON_SKIPPED:
        return PARENT_SKIPPED;
    case FIRING_REASON_DRAINED:
        return PARENT_DRAINED;
    default:
        return PARENT_PENDING;
    }
}

/* The facts about the parent's firing that are collected from the ledger's records at or after its instant. */
struct evidence {
    const struct firing_image *record; /* the record that represents the firing; NULL: none */
    bool is_made_up;                   /* a successful trigger has made up for the firing */
    bool has_later_success;
    bool has_older_record;
};

static bool trigger_stands_in(const struct firing_image *record, int64_t instant_s)
{
    return record->trigger != 0 && (record->rerun_of_s == 0 || record->rerun_of_s == instant_s);
}

static bool trigger_precedes_child(const struct firing_image *record, const struct verdict_query *query)
{
    return trigger_stands_in(record, query->instant_s) && record->trigger < query->trigger &&
           (!query->is_rerun || record->rerun_of_s != 0);
}

static bool newest_trigger_decides(struct schedule_draft *draft, const struct verdict_query *query)
{
    if (query->instant_s != 0) {
        return false;
    }
    for (size_t i = 0; query->prefers_earlier_trigger && ledger_reach(draft, i); i++) {
        if (trigger_precedes_child(&draft->firings[i], query)) {
            return false;
        }
    }
    return true;
}

static struct evidence collect_evidence(struct schedule_draft *draft, const struct verdict_query *query)
{
    struct evidence found = {0};
    int64_t instant_s = query->instant_s;
    bool takes_newest = newest_trigger_decides(draft, query);
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->planned_s < instant_s) {
            found.has_older_record = true;
            break;
        }
        if (takes_newest ? record->trigger != 0 : trigger_precedes_child(record, query)) {
            found.record = record;
            break;
        }
        found.is_made_up |= trigger_stands_in(record, instant_s) && record->state == FIRING_SUCCEEDED;
        found.has_later_success |= record->trigger == 0 && record->state == FIRING_SUCCEEDED;
        /* The instant's own record takes precedence over a range that covers it, whichever of the two comes first. */
        if (record->trigger == 0 && record->first_s <= instant_s &&
            (!firing_is_range(record) || found.record == nullptr)) {
            found.record = record;
        }
    }
    return found;
}

static enum parent_verdict verdict_of_evidence(const struct evidence *found, bool is_excused)
{
    enum parent_verdict verdict = found->record != nullptr ? verdict_of_record(found->record) : PARENT_PENDING;
    if (found->is_made_up || verdict == PARENT_SUCCEEDED) {
        return PARENT_SUCCEEDED;
    }
    return is_excused ? PARENT_DRAINED : verdict;
}

enum parent_verdict verdict_on_instant(struct schedule_draft *draft, const struct verdict_query *query)
{
    const struct evidence found = collect_evidence(draft, &(struct verdict_query){.instant_s = query->instant_s});
    return verdict_of_evidence(&found, query->is_excused);
}

/* Whether a live grant belongs to the firing at `instant_s`, to a rerun of it, or to the trigger with the number
 * `trigger` (0: none). */
static bool firing_holds_lock(struct schedule_draft *draft, int64_t instant_s, uint64_t trigger)
{
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        const struct slice occurrence = draft_find_run(draft, draft->grants[i].token)->occurrence;
        if (!slice_is_present(occurrence)) {
            continue;
        }
        const struct occurrence_key key = occurrence_key_of(occurrence, RULES_VERSION_PARENTS);
        size_t position = ledger_find(draft, &key);
        const struct firing_image *record = position == LEDGER_NONE ? nullptr : &draft->firings[position];
        if (record != nullptr && (record->trigger == 0 ? record->planned_s == instant_s
                                                       : record->trigger == trigger ||
                                                             (instant_s != 0 && record->rerun_of_s == instant_s))) {
            return true;
        }
    }
    return false;
}

/* Whether the schedule is a participant that got its timetable after `instant_s`. Called if the firing has no record
 * although the cursor has passed it. If the ledger has no older record either, the record may simply have been dropped.
 * But a ledger with fewer than LIMIT_FIRINGS_ASSURED records has never dropped any, so in that case the participant
 * must be new. */
static bool has_joined_since(const struct schedule_draft *draft, const struct evidence *found, int64_t instant_s)
{
    const struct schedule_image *image = &draft->image;
    bool is_new = found->has_older_record ? image->timetable.changed_wall_ms > instant_s * 1000
                                          : ledger_size_of(draft).n < LIMIT_FIRINGS_ASSURED;
    return image->rolling.participation != PARTICIPATION_NONE && is_new;
}

/* Corrects the `verdict` of a participant without a success, if its host is or was paused. `record` may be NULL. */
static enum parent_verdict verdict_with_host_pause(const struct firing_image *record, const struct verdict_query *query,
                                                   enum parent_verdict verdict)
{
    if (!query->omits_paused_host || (record != nullptr && (record->attempts > 0 || record->is_forced))) {
        return verdict;
    }
    if (query->has_host_pause) {
        return PARENT_DRAINED;
    }
    if (record == nullptr || !firing_is_host_paused(record)) {
        return verdict;
    }
    return firing_is_to_come(record) ? PARENT_PENDING : PARENT_DRAINED; /* the pause has ended */
}

enum parent_verdict verdict_on_firing(struct schedule_draft *draft, const struct verdict_query *query)
{
    const struct schedule_image *image = &draft->image;
    struct evidence found = collect_evidence(draft, query);
    bool is_unrecorded = found.record == nullptr && image->has_timetable && image->timetable.next_s > query->instant_s;
    bool is_superseded = found.record != nullptr && found.record->is_excused;
    found.is_made_up |= (is_unrecorded || is_superseded) && found.has_later_success;
    bool is_excused = query->is_excused || (is_unrecorded && has_joined_since(draft, &found, query->instant_s));
    enum parent_verdict verdict = verdict_of_evidence(&found, is_excused);
    uint64_t trigger = found.record != nullptr ? found.record->trigger : 0;
    if (firing_holds_lock(draft, query->instant_s, trigger)) {
        return PARENT_PENDING;
    }
    if (verdict < PARENT_SUCCEEDED) {
        verdict = verdict_with_host_pause(found.record, query, verdict);
    }
    /* A host that is left out may still be running another firing, which must end before the child starts. */
    return verdict == PARENT_DRAINED && image->n_grants > 0 ? PARENT_PENDING : verdict;
}

uint64_t verdict_newest_trigger(struct schedule_draft *draft, int64_t since_s)
{
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= since_s; i++) {
        if (draft->firings[i].trigger != 0) {
            return draft->firings[i].trigger;
        }
    }
    return 0;
}

int64_t verdict_newest_instant_s(struct schedule_draft *draft)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger == 0 && !record->is_ahead && !record->is_unplanned) {
            return record->planned_s;
        }
    }
    return 0;
}
