#include "core/ledger/declare.h"

#include <stdlib.h>
#include <string.h>

#include "core/ledger/cursor.h"
#include "core/ledger/local_time.h"
#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/index.h"
#include "core/store/retention.h"

#define SEEN_EVERY_MS (24 * 3600 * 1000LL)
#define NO_DECLARER   SIZE_MAX

/* What the declaration says about the schedule in the draft. */
static struct timetable_definition definition_of(const struct lock_table *table, const struct declaration *declaration)
{
    return timetable_spelled_like(&declaration->definition, &table->draft.image.timetable.definition,
                                  table->numbers.rules_version);
}

/* ---- declarers ---- */

static struct slice declarer_name(struct slice holder)
{
    return slice_is_present(holder) ? holder : slice_of("");
}

static struct declarer_image declarer_of(const struct lock_table *table, struct slice holder,
                                         const struct declaration *declaration, int64_t wall_ms)
{
    const struct timetable_definition definition = definition_of(table, declaration);
    return (struct declarer_image){
        .name = declarer_name(holder), .hash = timetable_definition_hash(&definition), .seen_wall_ms = wall_ms};
}

static size_t find_declarer(const struct timetable_image *timetable, struct slice name)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (slice_equal(timetable->declarers[i].name, name)) {
            return i;
        }
    }
    return NO_DECLARER;
}

/* Also when the clock has gone back by as much. */
static bool was_seen_long_ago(const struct declarer_image *declarer, int64_t wall_ms)
{
    return llabs(wall_ms - declarer->seen_wall_ms) >= SEEN_EVERY_MS;
}

/* Where the declarer is to be written; NO_DECLARER: nowhere. */
static size_t place_of(const struct timetable_image *timetable, const struct declarer_image *declarer)
{
    size_t place = find_declarer(timetable, declarer->name);
    if (place == NO_DECLARER && timetable->n_declarers < LIMIT_DECLARERS) {
        return timetable->n_declarers;
    }
    if (place == NO_DECLARER) {
        place = 0;
        for (size_t i = 1; i < timetable->n_declarers; i++) {
            place = timetable->declarers[i].seen_wall_ms < timetable->declarers[place].seen_wall_ms ? i : place;
        }
    } else if (timetable->declarers[place].hash != declarer->hash) {
        return place;
    }
    return was_seen_long_ago(&timetable->declarers[place], declarer->seen_wall_ms) ? place : NO_DECLARER;
}

enum recorded { RECORDED_NOTHING, RECORDED_SEEN, RECORDED_DEFINITION };

static enum recorded record_declarer(struct lock_table *table, const struct table_node *node, bool no_growth,
                                     const struct declarer_image *declarer)
{
    struct schedule_draft *draft = &table->draft;
    struct timetable_image *timetable = &draft->image.timetable;
    size_t n_before = timetable->n_declarers;
    size_t place = place_of(timetable, declarer);
    if (place == NO_DECLARER) {
        return RECORDED_NOTHING;
    }
    const struct declarer_image before = place < n_before ? draft->declarers[place] : (struct declarer_image){0};
    draft->declarers[place] = *declarer;
    timetable->n_declarers += place < n_before ? 0 : 1;
    if (!table_draft_fits(table, node, no_growth)) {
        draft->declarers[place] = before;
        timetable->n_declarers = n_before;
        return RECORDED_NOTHING;
    }
    bool is_same = place < n_before && before.hash == declarer->hash && slice_equal(before.name, declarer->name);
    return is_same ? RECORDED_SEEN : RECORDED_DEFINITION;
}

bool timetable_withdraw(struct lock_table *table, struct slice holder)
{
    struct schedule_draft *draft = &table->draft;
    size_t place = find_declarer(&draft->image.timetable, holder);
    if (place == NO_DECLARER) {
        return false;
    }
    size_t after = --draft->image.timetable.n_declarers - place;
    memmove(&draft->declarers[place], &draft->declarers[place + 1], after * sizeof draft->declarers[0]);
    return true;
}

bool timetable_is_abandoned(const struct timetable_image *timetable)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (!declarer_is_stale(timetable, &timetable->declarers[i])) {
            return false;
        }
    }
    return !timetable->definition.is_enforced;
}

/* ---- definitions ---- */

/* Whether a host other than `holder` may declare the marker that is in force. A full list doesn't have all hosts. */
static bool is_marker_shared(const struct timetable_image *timetable, struct slice holder)
{
    uint64_t hash = timetable_definition_hash(&timetable->definition);
    size_t own = find_declarer(timetable, declarer_name(holder));
    bool retracts = false;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        if (declarer->hash == hash && i == own) {
            retracts = true;
        } else if (declarer->hash == hash && !declarer_is_stale(timetable, declarer)) {
            return true;
        }
    }
    return timetable->n_declarers == LIMIT_DECLARERS && !retracts;
}

/* For a host whose definition differs from the one in force only in the marker. */
static enum declaration_status judge_marker(const struct timetable_image *timetable, struct slice holder)
{
    bool stays = timetable->definition.is_enforced ||
                 (timetable_has_marker(&timetable->definition) && is_marker_shared(timetable, holder));
    return stays ? DECLARATION_UNCHANGED : DECLARATION_DECLARED;
}

enum declaration_status timetable_judge(const struct lock_table *table, struct slice holder,
                                        const struct declaration *declaration)
{
    const struct schedule_image *image = &table->draft.image;
    if (!image->has_timetable) {
        return DECLARATION_DECLARED;
    }
    const struct timetable_definition *in_force = &image->timetable.definition;
    const struct timetable_definition definition = definition_of(table, declaration);
    uint64_t hash_in_force = timetable_definition_hash(in_force);
    uint64_t hash = timetable_definition_hash(&definition);
    if (hash == hash_in_force &&
        (!declaration->is_admin || in_force->is_enforced == declaration->definition.is_enforced)) {
        return DECLARATION_UNCHANGED;
    }
    if (timetable_hashes_agree(hash, hash_in_force) && !declaration->is_admin) {
        return judge_marker(&image->timetable, holder);
    }
    if (in_force->is_enforced && !declaration->is_admin) {
        return DECLARATION_ENFORCED;
    }
    return declaration->keeps_existing ? DECLARATION_DIFFERS : DECLARATION_DECLARED;
}

bool timetable_would_change(const struct lock_table *table, struct slice holder, const struct declaration *declaration,
                            int64_t wall_ms)
{
    if (timetable_field_out_of_range(&declaration->definition) != NULL) {
        return false;
    }
    const struct declarer_image declarer = declarer_of(table, holder, declaration, wall_ms);
    return timetable_judge(table, holder, declaration) == DECLARATION_DECLARED ||
           place_of(&table->draft.image.timetable, &declarer) != NO_DECLARER;
}

/* Hosts that have the new timetable, or none, will never ask for these. */
static void drop_unasked(struct lock_table *table)
{
    struct schedule_draft *draft = &table->draft;
    for (size_t i = draft->image.n_firings; i-- > 0;) {
        const struct firing_image *record = &draft->firings[i];
        bool is_unasked = record->reason == FIRING_REASON_NOBODY_ASKED || record->reason == FIRING_REASON_SERVICE_DOWN;
        if (firing_is_waiting(record) && record->trigger == 0 && is_unasked &&
            record->planned_s * 1000 > table->numbers.wall_ms - FIRING_CHANGE_MS) {
            ledger_remove(draft, i);
        }
    }
}

static void note_change_of_instants(struct lock_table *table)
{
    struct timetable_image *timetable = &table->draft.image.timetable;
    timetable->has_changed = true;
    timetable->changed_ms = table->numbers.now_ms;
    timetable->changed_wall_ms = table->numbers.wall_ms;
    timetable->unplanned_occurrence = (struct slice){0};
    timetable->unplanned_holder = (struct slice){0};
    drop_unasked(table);
}

/* The marker doesn't count: firings that were due before a host was upgraded are still due afterwards. */
static bool has_other_times(const struct timetable_definition *a, const struct timetable_definition *b)
{
    const struct timetable_definition plain_a = timetable_without_marker(a);
    const struct timetable_definition plain_b = timetable_without_marker(b);
    return timetable_instants_hash(&plain_a) != timetable_instants_hash(&plain_b);
}

/* False: there is no room, and the draft must not be kept. */
static bool install(struct lock_table *table, const struct table_node *node, bool no_growth,
                    const struct put_timetable_command *command)
{
    struct schedule_image *image = &table->draft.image;
    const struct timetable_definition definition = definition_of(table, &command->declaration);
    bool is_first = !image->has_timetable;
    bool has_other_instants =
        is_first || timetable_instants_hash(&image->timetable.definition) != timetable_instants_hash(&definition);
    bool is_change = !is_first && has_other_times(&image->timetable.definition, &definition);
    image->has_timetable = true;
    image->timetable.definition = definition;
    if ((is_first && table->index.timetables.count >= LIMIT_TIMETABLES) || !table_draft_fits(table, node, no_growth)) {
        return false;
    }
    if (has_other_instants && command->facts.declared_next_s != 0) {
        cursor_place(table, command->facts.declared_next_s);
    } else if (has_other_instants) {
        image->timetable.next_s = 0; /* the first tick places it */
    }
    if (is_first || is_change) {
        local_time_forget_all(&table->draft);
    }
    if (is_change) {
        note_change_of_instants(table);
    }
    draft_set_forgetting(&table->draft, table->numbers.now_ms);
    const struct timetable_plan plan = timetable_plan_of(&table->draft);
    event_tell_timetable(table, &plan, false);
    return true;
}

static const char *invalid_field(const struct put_timetable_command *command)
{
    const struct timetable_definition *definition = &command->declaration.definition;
    const struct firing_facts *facts = &command->facts;
    const char *field = timetable_field_out_of_range(definition);
    if (field != NULL) {
        return field;
    }
    /* The node that received it has parsed it, so what the leader lacks is the zone. */
    bool is_resolved = facts->declared_hash == timetable_instants_hash(definition) && facts->declared_next_s >= 0 &&
                       facts->declared_next_s <= FIRING_NEVER_S;
    return is_resolved ? NULL : "timezone";
}

static void tell_conflict(struct lock_table *table, struct slice holder)
{
    struct slice names[LIMIT_DECLARERS];
    if (timetable_conflicts(&table->draft.image.timetable, names) > 0) {
        const struct mismatch_event mismatch = {
            .kind = MISMATCH_CONFLICT, .schedule_id = table->draft.image.id, .holder = holder};
        event_tell_mismatch(table, &mismatch);
    }
}

struct declared timetable_judge_command(struct lock_table *table, const struct table_node *node,
                                        const struct put_timetable_command *command)
{
    const struct schedule_image *image = &table->draft.image;
    if (command->needs_policy && !image->has_policy) {
        return (struct declared){.status = DECLARATION_NONE, .is_rejected = true};
    }
    const char *field = invalid_field(command);
    if (field != NULL) {
        return (struct declared){.status = DECLARATION_INVALID, .field = field, .is_rejected = true};
    }
    if (node == NULL && table_quota_is_reached(table, command->quota_prefixes, command->max_schedules)) {
        return (struct declared){.status = DECLARATION_CAPACITY, .field = "max_schedules", .is_rejected = true};
    }
    return (struct declared){.status = timetable_judge(table, command->holder, &command->declaration)};
}

struct declared timetable_declare(struct lock_table *table, bool no_growth, const struct put_timetable_command *command)
{
    struct schedule_image *image = &table->draft.image;
    struct table_node *node = table_open_draft(table, command->schedule_id);
    const struct declared judged = timetable_judge_command(table, node, command);
    if (judged.is_rejected) {
        return judged;
    }
    enum declaration_status status = judged.status;
    uint64_t hash_before = image->has_timetable ? timetable_definition_hash(&image->timetable.definition) : 0;
    if (status == DECLARATION_DECLARED && !install(table, node, no_growth, command)) {
        (void)table_open_draft(table, command->schedule_id);
        return (struct declared){.status = DECLARATION_CAPACITY};
    }
    const struct declarer_image declarer =
        declarer_of(table, command->holder, &command->declaration, table->numbers.wall_ms);
    enum recorded recorded = record_declarer(table, node, no_growth, &declarer);
    if (status != DECLARATION_DECLARED && recorded == RECORDED_NOTHING) {
        return (struct declared){.status = status};
    }
    if (recorded == RECORDED_DEFINITION || (status == DECLARATION_DECLARED && declarer.hash != hash_before)) {
        tell_conflict(table, declarer.name);
    }
    image->timetable.idle_since_s = 0;
    table_keep(table, node, &table->draft);
    return (struct declared){.status = status, .has_changed = true};
}

void timetable_delete(struct lock_table *table)
{
    struct schedule_draft *draft = &table->draft;
    const struct timetable_plan plan = timetable_plan_of(draft);
    event_tell_timetable(table, &plan, true);
    drop_unasked(table);
    draft->image.has_timetable = false;
    draft->image.timetable = (struct timetable_image){.declarers = draft->declarers};
    for (size_t i = draft->image.n_firings; i-- > 0;) {
        if (firing_is_waiting(&draft->firings[i])) {
            firing_close(table, i);
        }
    }
}

void outcome_set_declaration(struct outcome *outcome, struct lock_table *table, enum declaration_status status)
{
    outcome->notes.declaration = status;
    if (table->draft.image.has_timetable) {
        outcome->notes.n_conflicts = timetable_conflicts(&table->draft.image.timetable, table->outcome_conflicts);
        outcome->notes.conflicts = outcome->notes.n_conflicts > 0 ? table->outcome_conflicts : NULL;
    }
}
