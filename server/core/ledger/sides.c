/* Decides between hosts that declare different times, and records what each side has asked for (see sides.h). */
#include "core/ledger/sides.h"

#include "base/min_max.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"

#define NO_SIDE SIZE_MAX

/* The turns of a rolling job are exempt, because each host runs its own. A trigger is not a firing of any timetable. */
static bool rules_apply(const struct lock_table *table, const struct acquire_command *acquire)
{
    return acquire != nullptr && table->numbers.rules_version >= RULES_VERSION_SIDES &&
           table->draft.image.has_timetable && !schedule_has_job(&table->draft.image) &&
           !slice_is_present(acquire->constraints.job) &&
           !slice_begins(acquire->occurrence, slice_of(FIRING_TRIGGER_PREFIX));
}

static bool has_same_times(const struct timetable_definition *declared, const struct timetable_definition *stored)
{
    const struct timetable_definition spelled = timetable_spelled_like(declared, stored, RULES_VERSION_SIDES);
    return !timetable_has_other_times(&spelled, stored);
}

static size_t find_side(const struct timetable_image *timetable, const struct timetable_definition *definition)
{
    for (size_t i = 0; i < timetable->n_sides; i++) {
        if (has_same_times(definition, &timetable->sides[i].definition)) {
            return i;
        }
    }
    return NO_SIDE;
}

static bool has_own_firing(const struct firing_facts *facts)
{
    const struct own_firing *own = &facts->own;
    return own->previous_s >= 0 && own->previous_s < own->instant_s && own->instant_s < own->next_s &&
           own->next_s <= FIRING_NEVER_S;
}

/* ---- the verdict ---- */

/* Whether the timetable in force lacks the requested firing. False if the leader has compared the firing with another
 * timetable, because it didn't know of an entry in flight. */
static bool is_lacked(const struct timetable_image *timetable, const struct firing_facts *facts)
{
    return has_own_firing(facts) && facts->gap.hash == timetable_instants_hash(&timetable->definition);
}

/* This function and the next only replay log entries of release 1.2.0, which refused a host that kept asking just after
 * a run at another time. Later leaders leave `earlier_s` 0, so the result is false for their entries.
 *
 * Whether the timetable in force has just run the job, and did so in the period before, too. */
static bool has_just_run(struct schedule_draft *draft, const struct firing_facts *facts)
{
    const struct firing_gap *gap = &facts->gap;
    const struct own_firing *own = &facts->own;
    int64_t period_s = MIN(own->instant_s - own->previous_s, gap->end_s - gap->start_s);
    if (gap->earlier_s == 0 || 2 * (own->instant_s - gap->start_s) > period_s ||
        ledger_find_granted(draft, gap->earlier_s) == nullptr) {
        return false;
    }
    const struct firing_image *latest = ledger_find_granted(draft, gap->start_s);
    return latest != nullptr && (latest->state == FIRING_RUNNING || latest->state == FIRING_SUCCEEDED);
}

/* Whether a host has also asked for the declared timetable's previous firing. */
static bool has_asked_before(const struct timetable_image *timetable, const struct put_timetable_command *command)
{
    size_t place = find_side(timetable, &command->declaration.definition);
    int64_t previous_s = command->facts.own.previous_s;
    return place != NO_SIDE && timetable->sides[place].first_s <= previous_s &&
           previous_s <= timetable->sides[place].asked_s;
}

/* Whether the latest firing that has come due under the present times was not granted. Then the job may have no host
 * with these times, and refusing the other hosts would stop it. */
static bool is_unattended(struct schedule_draft *draft, int64_t wall_ms)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (firing_is_planned(record) && record->planned_s * 1000 <= wall_ms) {
            return record->planned_s * 1000 > draft->image.timetable.changed_wall_ms && !firing_is_granted(record);
        }
    }
    return false;
}

enum side_verdict sides_judge(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms)
{
    struct schedule_draft *draft = &table->draft;
    const struct timetable_image *timetable = &draft->image.timetable;
    const struct firing_facts *facts = &command->facts;
    if (!rules_apply(table, command->acquire) ||
        has_same_times(&command->declaration.definition, &timetable->definition) ||
        (has_own_firing(facts) && ledger_find_granted(draft, facts->own.instant_s) != nullptr)) {
        return SIDE_EXEMPT;
    }
    if (timetable->definition.is_enforced) { /* a host that names no firing gets one of the enforced timetable */
        bool names_firing = slice_is_present(command->acquire->occurrence);
        return names_firing && is_lacked(timetable, facts) && !is_unattended(draft, wall_ms) ? SIDE_REFUSED
                                                                                             : SIDE_EXEMPT;
    }
    bool is_second = is_lacked(timetable, facts) && has_just_run(draft, facts) && has_asked_before(timetable, command);
    return is_second ? SIDE_REFUSED : SIDE_WINS;
}

/* ---- recording requests ---- */

static bool is_far_ahead(int64_t instant_s, int64_t wall_ms)
{
    return instant_s * 1000 > wall_ms + LIMIT_AHEAD_MS;
}

bool sides_would_record(const struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    int64_t instant_s = command->facts.own.instant_s;
    if (!has_own_firing(&command->facts) || !rules_apply(table, command->acquire) || is_far_ahead(instant_s, wall_ms)) {
        return false;
    }
    size_t place = find_side(timetable, &command->declaration.definition);
    return place == NO_SIDE || instant_s > timetable->sides[place].asked_s ||
           is_far_ahead(timetable->sides[place].asked_s, wall_ms); /* the clock has gone back */
}

/* How much status needs a side to report a lasting disagreement, from least to most. */
enum side_worth {
    WORTH_NOTHING,  /* hosts have stopped asking for it */
    WORTH_UNPROVEN, /* hosts have asked for only one firing, which a trial or a stray host does too */
    WORTH_PROVEN,
};

/* `now_s` is the firing for which a host is asking. A side that was asked for once and then left may be one of its
 * host's several lines, and so may still return. */
static enum side_worth side_worth(const struct side_image *side, int64_t now_s)
{
    if (side->next_s < now_s) {
        return WORTH_NOTHING;
    }
    if (side->first_s == side->asked_s) {
        return WORTH_UNPROVEN;
    }
    return side->presence == SIDE_LEFT ? WORTH_NOTHING : WORTH_PROVEN;
}

/* Whether side `a` makes room for a new one before side `b` does. Among sides of equal worth, the one that is due last
 * goes first. The others then stay until they are asked for again, however many times the hosts have. */
static bool yields_before(const struct lock_table *table, const struct side_image *a, const struct side_image *b,
                          int64_t now_s)
{
    if (table->numbers.rules_version < RULES_VERSION_KEPT_SIDES) {
        return a->next_s < b->next_s;
    }
    enum side_worth worth_a = side_worth(a, now_s);
    enum side_worth worth_b = side_worth(b, now_s);
    return worth_a != worth_b ? worth_a < worth_b : a->next_s > b->next_s;
}

/* Returns a free place for a new side, or else that of the side which it replaces. */
static size_t find_room(const struct lock_table *table, int64_t now_s)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    if (timetable->n_sides < LIMIT_SIDES) {
        return timetable->n_sides;
    }
    size_t place = 0;
    for (size_t i = 1; i < timetable->n_sides; i++) {
        place = yields_before(table, &timetable->sides[i], &timetable->sides[place], now_s) ? i : place;
    }
    return place;
}

/* Whether the requested firing or the other side's latest one lies in a gap of the opposite timetable. */
static bool shows_difference(const struct own_firing *own, const struct side_image *other)
{
    return other->asked_s != own->instant_s && ((other->asked_s < own->instant_s && own->instant_s < other->next_s) ||
                                                (own->previous_s < other->asked_s && other->asked_s < own->next_s));
}

/* Returns the side at `place` as it is after the command's request. `before` is its entry so far, or NULL. */
static struct side_image side_after(const struct lock_table *table, const struct put_timetable_command *command,
                                    size_t place, const struct side_image *before)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    const struct own_firing *own = &command->facts.own;
    struct side_image side = {.definition = timetable_spelled_like(&command->declaration.definition,
                                                                   &timetable->definition, RULES_VERSION_SIDES),
                              .holder = command->holder,
                              .first_s = own->instant_s,
                              .asked_s = own->instant_s,
                              .next_s = own->next_s,
                              .asked_wall_ms = table->numbers.wall_ms};
    bool is_in_row = before != nullptr && before->asked_s == own->previous_s;
    if (is_in_row) {
        side.first_s = before->first_s;
        side.alternates_with = before->alternates_with;
        side.differs_from = before->differs_from;
        side.presence = before->presence == SIDE_PRESENT ? SIDE_PRESENT : SIDE_RETURNED;
    }
    for (size_t i = 0; i < timetable->n_sides; i++) {
        const struct side_image *other = &timetable->sides[i];
        if (i != place && is_in_row && other->asked_wall_ms >= before->asked_wall_ms) {
            side.alternates_with |= SIDE_BIT(i);
        }
        if (i != place && shows_difference(own, other)) {
            side.differs_from |= SIDE_BIT(i);
        }
    }
    return side;
}

bool sides_record(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                  const struct put_timetable_command *command)
{
    struct schedule_draft *draft = &table->draft;
    struct timetable_image *timetable = &draft->image.timetable;
    if (!sides_would_record(table, command, table->numbers.wall_ms)) {
        return false;
    }
    size_t n_before = timetable->n_sides;
    size_t found = find_side(timetable, &command->declaration.definition);
    size_t place = found != NO_SIDE ? found : find_room(table, command->facts.own.instant_s);
    const struct side_image replaced = place < n_before ? draft->sides[place] : (struct side_image){0};
    draft->sides[place] = side_after(table, command, place, found != NO_SIDE ? &replaced : nullptr);
    timetable->n_sides = MAX(n_before, place + 1);
    if (!table_draft_fits(table, handle, no_growth)) {
        draft->sides[place] = replaced;
        timetable->n_sides = n_before;
        return false;
    }
    for (size_t i = 0; found == NO_SIDE && i < timetable->n_sides; i++) {
        draft->sides[i].alternates_with &= ~SIDE_BIT(place);
        draft->sides[i].differs_from &= ~SIDE_BIT(place);
    }
    return true;
}

/* ---- hosts that leave a side ---- */

/* Whether a listed host may have asked for the side's latest firing with the definition `hash`. */
static bool has_host(const struct timetable_image *timetable, const struct side_image *side, uint64_t hash)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        if (declarer->name.len > 0 && timetable_hashes_agree(declarer->hash, hash) &&
            declarer->seen_wall_ms > side->asked_wall_ms - DECLARER_SEEN_MS) {
            return true;
        }
    }
    return false;
}

void sides_note_departure(struct schedule_draft *draft, uint64_t hash, const struct timetable_definition *successor)
{
    for (size_t i = 0; i < draft->image.timetable.n_sides; i++) {
        struct side_image *side = &draft->sides[i];
        bool leaves =
            successor == nullptr || (side->presence == SIDE_PRESENT && !has_same_times(successor, &side->definition));
        if (leaves && timetable_hashes_agree(timetable_definition_hash(&side->definition), hash) &&
            !has_host(&draft->image.timetable, side, hash)) {
            side->presence = SIDE_LEFT;
        }
    }
}
