/* Searches, merges and trims a schedule's ledger (see ledger.h). A record with `is_ahead` is for an instant that was
 * far in the future. */
#include "core/model/ledger.h"

#include <string.h>

#include "core/model/feature_version.h"

int64_t ledger_due_s(const struct schedule_image *image)
{
    int64_t due_s = image->timetable.next_s;
    for (size_t i = 0; i < image->n_firings; i++) {
        const struct firing_image *record = &image->firings[i];
        int64_t close_s = (record->window_end_ms + FIRING_GRACE_MS + 999) / 1000;
        close_s = record->skip_s != 0 && record->skip_s < close_s ? record->skip_s : close_s;
        close_s = record->is_in_doubt ? record->planned_s : close_s;
        if (firing_is_waiting(record) && close_s < due_s) {
            due_s = close_s;
        }
    }
    return due_s;
}

size_t ledger_count_triggers(const struct schedule_image *image)
{
    size_t n = 0;
    for (size_t i = 0; i < image->n_firings; i++) {
        n += image->firings[i].trigger != 0 && !firing_is_closed(&image->firings[i]) ? 1 : 0;
    }
    return n;
}

size_t ledger_count_open(const struct schedule_image *image)
{
    size_t n = 0;
    for (size_t i = 0; i < image->n_firings; i++) {
        const struct firing_image *record = &image->firings[i];
        n += record->state == FIRING_OPEN && record->trigger == 0 && !record->is_ahead ? 1 : 0;
    }
    return n;
}

/* ---- searching ---- */

static size_t find_covering(struct schedule_draft *draft, int64_t planned_s, bool is_range)
{
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= planned_s; i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger == 0 && record->first_s <= planned_s && firing_is_range(record) == is_range) {
            return i;
        }
    }
    return LEDGER_NONE;
}

size_t ledger_find_instant(struct schedule_draft *draft, int64_t planned_s)
{
    return find_covering(draft, planned_s, false);
}

const struct firing_image *ledger_find_granted(struct schedule_draft *draft, int64_t planned_s)
{
    size_t position = ledger_find_instant(draft, planned_s);
    return position != LEDGER_NONE && firing_is_granted(&draft->firings[position]) ? &draft->firings[position]
                                                                                   : nullptr;
}

size_t ledger_find_range(struct schedule_draft *draft, int64_t planned_s)
{
    return find_covering(draft, planned_s, true);
}

size_t ledger_find_planned(struct schedule_draft *draft, int64_t planned_s)
{
    size_t position = ledger_find_instant(draft, planned_s);
    return position != LEDGER_NONE ? position : ledger_find_range(draft, planned_s);
}

/* Returns the N of "trigger-N", spelled exactly as firing_name writes it, or 0 for any other name. */
static uint64_t trigger_number_of(struct slice name)
{
    const struct slice prefix = slice_of(FIRING_TRIGGER_PREFIX);
    uint64_t number = 0;
    if (!slice_begins(name, prefix)) {
        return 0;
    }
    for (size_t i = prefix.len; i < name.len; i++) {
        uint8_t digit = (uint8_t)(name.base[i] - '0');
        if (digit > 9 || (number == 0 && digit == 0) || number > LIMIT_NUMBER_MAX) {
            return 0;
        }
        number = number * 10 + digit;
    }
    return number;
}

size_t ledger_find(struct schedule_draft *draft, const struct occurrence_key *key)
{
    if (key->is_instant) {
        return key->instant.nanoseconds == 0 ? ledger_find_instant(draft, key->instant.seconds) : LEDGER_NONE;
    }
    uint64_t number = trigger_number_of(key->name);
    for (size_t i = 0; number != 0 && ledger_reach(draft, i); i++) {
        if (draft->firings[i].trigger == number) {
            return i;
        }
    }
    return LEDGER_NONE;
}

/* ---- insertion, removal and ranges ---- */

/* The sort order of the ledger: newest first. An instant's own record precedes a range that ends at the same
 * instant. */
static bool goes_before(const struct firing_image *a, const struct firing_image *b)
{
    if (a->planned_s != b->planned_s) {
        return a->planned_s > b->planned_s;
    }
    return a->trigger != b->trigger ? a->trigger > b->trigger : a->first_s > b->first_s;
}

size_t ledger_insert(struct schedule_draft *draft, const struct firing_image *record)
{
    size_t position = 0;
    while (ledger_reach(draft, position) && !goes_before(record, &draft->firings[position])) {
        position++;
    }
    CHECK(draft->image.n_firings + draft->cold.n < DRAFT_FIRINGS);
    struct firing_image *at = &draft->firings[position];
    memmove(at + 1, at, (draft->image.n_firings++ - position) * sizeof *at);
    *at = *record;
    return position;
}

static void remove_between(struct schedule_draft *draft, size_t first, size_t end)
{
    memmove(&draft->firings[first], &draft->firings[end], (draft->image.n_firings - end) * sizeof draft->firings[0]);
    draft->image.n_firings -= end - first;
}

void ledger_remove(struct schedule_draft *draft, size_t position)
{
    remove_between(draft, position, position + 1);
}

/* Whether the record at `position` may be merged with `miss` into a range. Among other conditions, the record must lie
 * before the timetable's cursor. From the cursor on, not every firing has a record yet, so a range could cover a firing
 * that was not missed. Without a timetable the cursor is 0, and nothing is merged. */
static bool can_merge(const struct schedule_draft *draft, size_t position, const struct firing_image *miss)
{
    const struct firing_image *record = &draft->firings[position];
    return record->state == FIRING_MISSED && record->reason == miss->reason && record->is_excused == miss->is_excused &&
           firing_is_host_paused(record) == firing_is_host_paused(miss) && record->trigger == 0 && !record->is_ahead &&
           !record->is_unplanned && !record->is_claimed && record->planned_s < draft->image.timetable.next_s;
}

void ledger_collapse(struct schedule_draft *draft, size_t position)
{
    const struct firing_image *miss = &draft->firings[position];
    if (!can_merge(draft, position, miss)) {
        return;
    }
    while (position > 0 && can_merge(draft, position - 1, miss)) {
        position--;
    }
    struct firing_image range = draft->firings[position];
    size_t end = position + 1;
    for (; ledger_reach(draft, end) && can_merge(draft, end, miss); end++) {
        range.count += draft->firings[end].count;
        range.first_s = draft->firings[end].first_s < range.first_s ? draft->firings[end].first_s : range.first_s;
    }
    if (range.count > LIMIT_SINGLE_MISSES && firing_is_range(&range)) {
        range.count = range.count < FIRING_NEVER_S ? range.count : FIRING_NEVER_S;
        range.local_s = 0;
        draft->firings[position] = range;
        remove_between(draft, position + 1, end);
    }
}

void ledger_split(struct schedule_draft *draft, size_t position, const struct firing_facts *facts, uint32_t rules)
{
    struct firing_image range = draft->firings[position];
    ledger_remove(draft, position);
    if (--range.count == 0) {
        return;
    }
    /* If the instant is at one end of the range, move that end to the neighboring instant. Since feature version 5, the
     * ends stay if the range began under an earlier timetable: the neighbors in `facts` come from the current
     * timetable, so moving an end could cut off other misses. */
    bool keeps_ends =
        rules >= RULES_VERSION_KEPT_RANGES && range.first_s * 1000 <= draft->image.timetable.changed_wall_ms;
    if (!keeps_ends && facts->instant_s == range.planned_s && facts->previous_s >= range.first_s) {
        range.planned_s = facts->previous_s;
    } else if (!keeps_ends && facts->instant_s == range.first_s && facts->next_s <= range.planned_s) {
        range.first_s = facts->next_s;
    }
    range.count = firing_is_range(&range) ? range.count : 1;
    if (firing_is_range(&range) || ledger_find_instant(draft, range.planned_s) == LEDGER_NONE) {
        (void)ledger_insert(draft, &range);
    }
}

/* ---- size limits ---- */

struct ledger_size ledger_size_of(const struct schedule_draft *draft)
{
    struct ledger_size size = {.n = draft->cold.n - draft->cold.n_ahead, .counted_bytes = draft->cold.counted_bytes};
    for (size_t i = 0; i < draft->image.n_firings; i++) {
        size.n += draft->firings[i].is_ahead ? 0 : 1;
        size.counted_bytes += firing_count_bytes(&draft->firings[i]);
    }
    return size;
}

static void drop_oldest(struct schedule_draft *draft)
{
    if (draft->cold.n > 0) {
        ledger_drop_coldest(draft);
        return;
    }
    size_t last = draft->image.n_firings - 1;
    for (size_t i = last + 1; i-- > 0;) {
        /* Skip a record with `is_ahead`, unless it is the oldest. Its instant may still be in the future, and it has a
         * separate limit, so dropping it would make no room for the others. */
        if (firing_is_closed(&draft->firings[i]) && (i == last || !draft->firings[i].is_ahead)) {
            ledger_remove(draft, i);
            return;
        }
    }
    ledger_remove(draft, last);
}

/* Among the records with `is_ahead`, drops the record that was granted first, and so has the lowest fencing token. A
 * record whose only grant is unconfirmed still has the token 0. The comparison subtracts 1, so that 0 wraps around and
 * counts as the newest. */
static void drop_first_granted_ahead(struct schedule_draft *draft)
{
    size_t first = LEDGER_NONE;
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        if (draft->firings[i].is_ahead &&
            (first == LEDGER_NONE || draft->firings[i].token - 1 <= draft->firings[first].token - 1)) {
            first = i;
        }
    }
    ledger_remove(draft, first);
}

void ledger_trim(struct schedule_draft *draft, struct ledger_size most)
{
    for (;;) {
        const struct ledger_size size = ledger_size_of(draft);
        if (draft->image.n_firings + draft->cold.n - size.n > LIMIT_AHEAD_FIRINGS) {
            drop_first_granted_ahead(draft);
        } else if (size.n > most.n || size.counted_bytes > most.counted_bytes) {
            drop_oldest(draft);
        } else {
            return;
        }
    }
}

bool ledger_change_voids(const struct timetable_image *timetable, int64_t planned_s)
{
    return timetable->has_changed && planned_s * 1000 < timetable->changed_wall_ms - FIRING_CHANGE_MS &&
           (timetable->changed_firing_s == 0 || planned_s != timetable->changed_firing_s);
}
