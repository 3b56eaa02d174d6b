/* Decides whether a host is outdated (see outdated.h). This file serves only feature version 11, whose log entries
 * must be applied as they were. From version 12 on, sides.c decides instead. */
#include "core/ledger/outdated.h"

#include "core/ledger/declarers.h"
#include "core/ledger/settle.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"

#define UNSERVED_MS (15 * 60000) /* a firing that is this old without a grant shows that no host serves the timetable */

/* ---- served timetables ---- */

/* Whether the record is a planned firing of the timetable in force. The ledger also has those of earlier timetables. */
static bool is_own_firing(const struct timetable_image *timetable, const struct firing_image *record)
{
    if (!firing_is_planned(record)) {
        return false;
    }
    return record->planned_s * 1000 > timetable->changed_wall_ms || record->planned_s == timetable->changed_firing_s ||
           (record->attempts > 0 && record->started_wall_ms >= timetable->changed_wall_ms);
}

/* Returns the timetable's newest firing that has been granted, or has lacked a host for too long. NULL: none. A
 * firing that was held back, as by a pause, a drain or an outage, shows nothing about the hosts. */
static const struct firing_image *find_deciding_firing(struct schedule_draft *draft, int64_t wall_ms)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        bool is_over = firing_is_closed(record) || record->planned_s * 1000 <= wall_ms - UNSERVED_MS;
        bool lacks_host =
            record->reason == FIRING_REASON_NOBODY_ASKED || record->reason == FIRING_REASON_COULD_NOT_START;
        bool decides = firing_is_granted(record) || (is_over && lacks_host);
        if (decides && is_own_firing(&draft->image.timetable, record)) {
            return record;
        }
    }
    return nullptr;
}

/* A timetable is served if its deciding firing was granted. Before it has such a firing, it is served if an agent that
 * is up has declared it. An operator's declaration, which names no holder, counts until a later firing decides. */
static bool timetable_is_served(struct lock_table *table, int64_t wall_ms)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    if (!timetable_repeats(&timetable->definition) || timetable_is_orphaned(timetable)) {
        return false;
    }
    const struct firing_image *deciding = find_deciding_firing(&table->draft, wall_ms);
    if (deciding != nullptr ? firing_is_granted(deciding) : declarers_have_agreeing_agent(table)) {
        return true;
    }
    const struct declarer_image *anonymous = declarers_find(timetable, slice_of(""));
    int64_t since_wall_ms = deciding != nullptr ? deciding->planned_s * 1000 : timetable->changed_wall_ms;
    return anonymous != nullptr && anonymous->seen_wall_ms >= since_wall_ms &&
           timetable_hashes_agree(anonymous->hash, timetable_definition_hash(&timetable->definition));
}

/* ---- hosts that repeat other times ---- */

enum novelty {
    NOVELTY_EXEMPT,   /* the declaration has the times in force, or the rule does not apply to it */
    NOVELTY_CHANGE,   /* the host has not sent this definition before */
    NOVELTY_DEFERRED, /* the host has sent this definition before, but never asked to replace the timetable with it */
    NOVELTY_REPEAT,
};

/* Compares the declaration with the host's last one. A host that is not listed may be a new copy of an old host, so its
 * declaration is compared with those of all listed hosts. */
static enum novelty novelty_of(const struct lock_table *table, struct slice holder,
                               const struct declaration *declaration)
{
    const struct schedule_image *image = &table->draft.image;
    const struct timetable_image *timetable = &image->timetable;
    uint32_t rules = table->numbers.rules_version;
    if (rules != RULES_VERSION_OUTDATED_HOSTS || !image->has_timetable || timetable->definition.is_enforced ||
        schedule_has_job(image) || holder.len == 0 || declaration->is_admin) {
        return NOVELTY_EXEMPT;
    }
    const struct timetable_definition definition =
        timetable_spelled_like(&declaration->definition, &timetable->definition, rules);
    if (!timetable_has_other_times(&definition, &timetable->definition)) {
        return NOVELTY_EXEMPT;
    }
    uint64_t hash = timetable_definition_hash(&definition);
    const struct declarer_image *own = declarers_find(timetable, holder);
    enum novelty novelty = NOVELTY_CHANGE;
    for (size_t i = 0; i < timetable->n_declarers && novelty != NOVELTY_REPEAT; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        if ((own == nullptr || declarer == own) && timetable_hashes_agree(declarer->hash, hash)) {
            novelty = declarer->has_deferred ? NOVELTY_DEFERRED : NOVELTY_REPEAT;
        }
    }
    return novelty;
}

bool host_is_outdated(struct lock_table *table, struct slice holder, const struct declaration *declaration,
                      int64_t wall_ms)
{
    enum novelty novelty = novelty_of(table, holder, declaration);
    bool repeats = novelty == NOVELTY_REPEAT || (novelty == NOVELTY_DEFERRED && declaration->keeps_existing);
    return repeats && timetable_is_served(table, wall_ms);
}

bool host_defers_change(const struct lock_table *table, struct slice holder, const struct declaration *declaration)
{
    enum novelty novelty = novelty_of(table, holder, declaration);
    return declaration->keeps_existing && (novelty == NOVELTY_CHANGE || novelty == NOVELTY_DEFERRED);
}

int64_t firing_stray_s(const struct schedule_image *image, const struct firing_facts *facts)
{
    return firing_facts_hold(image, facts) ? facts->stray_s : 0;
}
