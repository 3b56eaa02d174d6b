/* Keeps the list of a timetable's declarers. declarers.h says when a declarer is stale, active, superseded or unlisted,
 * and when a timetable is orphaned. */
#include "core/ledger/declarers.h"

#include <stdlib.h>
#include <string.h>

#include "core/ledger/sides.h"
#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"

#define DAY_MS        (24 * 3600 * 1000LL)
#define STALE_MS      (2 * DAY_MS)
#define NO_DECLARER   SIZE_MAX
#define UNLISTED_REST 0u /* the hash that all unlisted declarers beyond LIMIT_UNLISTED share */

static bool follows_presence(const struct lock_table *table)
{
    return table->numbers.rules_version >= RULES_VERSION_FLEET;
}

/* ---- one declarer ---- */

static struct slice name_of(struct slice holder)
{
    return slice_is_present(holder) ? holder : slice_of("");
}

static bool has_agent_up(const struct lock_table *table, struct slice host, struct slice schedule_id)
{
    return agents_tally(table, host, schedule_id, (struct slice){0}).n_up > 0;
}

struct declarer_image declarer_of(const struct lock_table *table, struct slice holder, uint64_t hash, int64_t wall_ms)
{
    return (struct declarer_image){.name = name_of(holder),
                                   .hash = hash,
                                   .seen_wall_ms = wall_ms,
                                   .is_agent = has_agent_up(table, name_of(holder), table->draft.image.id)};
}

const struct declarer_image *declarers_find(const struct timetable_image *timetable, struct slice holder)
{
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (slice_equal(timetable->declarers[i].name, name_of(holder))) {
            return &timetable->declarers[i];
        }
    }
    return nullptr;
}

/* Whether a declarer that was last seen at `seen_wall_ms` is stale. Its age is measured from the newest closed firing
 * rather than from the current time, because `baton run` declares a monthly job only once a month. */
static bool is_stale(const struct timetable_image *timetable, int64_t seen_wall_ms)
{
    return timetable->last_closed_s != 0 && seen_wall_ms < timetable->last_closed_s * 1000 - STALE_MS;
}

bool declarer_is_stale(const struct timetable_image *timetable, const struct declarer_image *declarer)
{
    return is_stale(timetable, declarer->seen_wall_ms);
}

static bool is_active(const struct lock_table *table, const struct schedule_image *image,
                      const struct declarer_image *declarer)
{
    return declarer->is_agent ? has_agent_up(table, declarer->name, image->id)
                              : !declarer_is_stale(&image->timetable, declarer);
}

/* ---- unlisted declarers ---- */

/* A declarer that is not an agent and doesn't fit into the list of declarers is unlisted. Only the hash of its name and
 * the day of its last declaration are stored, which is enough to keep the timetable from being deleted. Declarers
 * beyond LIMIT_UNLISTED share one entry, and withdrawing does not remove that entry. */
struct unlisted {
    uint32_t hash;
    uint32_t day;
};

static struct unlisted unlisted_at(const struct timetable_image *timetable, size_t offset)
{
    const uint8_t *bytes = timetable->unlisted.base + offset;
    return (struct unlisted){.hash = bytes_get_u32(bytes), .day = bytes_get_u32(bytes + 4)};
}

static bool unlisted_is_stale(const struct timetable_image *timetable, struct unlisted entry)
{
    return is_stale(timetable, (entry.day + 1LL) * DAY_MS);
}

static uint32_t unlisted_hash(struct slice name)
{
    return (uint32_t)checksum_64(name.base, name.len) | 1;
}

static bool unlisted_find(const struct timetable_image *timetable, uint32_t hash, struct unlisted *entry)
{
    for (size_t offset = 0; offset < timetable->unlisted.len; offset += UNLISTED_BYTES) {
        *entry = unlisted_at(timetable, offset);
        if (entry->hash == hash) {
            return true;
        }
    }
    return false;
}

static size_t unlisted_count_fresh(const struct timetable_image *timetable)
{
    size_t n = 0;
    for (size_t offset = 0; offset < timetable->unlisted.len; offset += UNLISTED_BYTES) {
        n += !unlisted_is_stale(timetable, unlisted_at(timetable, offset));
    }
    return n;
}

/* Fills `entry` with the unlisted entry for `declarer`. Returns false if that entry is already stored and up to
 * date. */
static bool unlisted_needs(const struct timetable_image *timetable, const struct declarer_image *declarer,
                           struct unlisted *entry)
{
    int64_t day = declarer->seen_wall_ms / DAY_MS;
    struct unlisted found;
    *entry = (struct unlisted){.hash = unlisted_hash(declarer->name),
                               .day = day > 0 && day < UINT32_MAX ? (uint32_t)day : 0};
    bool has_room = (unlisted_find(timetable, entry->hash, &found) && !unlisted_is_stale(timetable, found)) ||
                    unlisted_count_fresh(timetable) < LIMIT_UNLISTED;
    entry->hash = has_room ? entry->hash : UNLISTED_REST;
    return !unlisted_find(timetable, entry->hash, &found) || found.day < entry->day;
}

/* Drops the unlisted entries that are stale or have `hash`. Then appends `added`, if it is not NULL and there is
 * room. */
static void unlisted_rewrite(struct schedule_draft *draft, uint32_t hash, const struct unlisted *added)
{
    struct timetable_image *timetable = &draft->image.timetable;
    size_t len = 0;
    for (size_t offset = 0; offset < timetable->unlisted.len; offset += UNLISTED_BYTES) {
        const struct unlisted entry = unlisted_at(timetable, offset);
        if (entry.hash != hash && !unlisted_is_stale(timetable, entry)) {
            memmove(draft->unlisted + len, timetable->unlisted.base + offset, UNLISTED_BYTES);
            len += UNLISTED_BYTES;
        }
    }
    if (added != nullptr && len < sizeof draft->unlisted) {
        bytes_put_u32(draft->unlisted + len, added->hash);
        bytes_put_u32(draft->unlisted + len + 4, added->day);
        len += UNLISTED_BYTES;
    }
    timetable->unlisted = (struct slice){.base = len == 0 ? nullptr : draft->unlisted, .len = len};
}

static bool unlisted_add(struct schedule_draft *draft, const struct declarer_image *declarer)
{
    struct unlisted entry;
    bool is_needed = !declarer->is_agent && unlisted_needs(&draft->image.timetable, declarer, &entry);
    if (is_needed) {
        unlisted_rewrite(draft, entry.hash, &entry);
    }
    return is_needed;
}

static bool unlisted_remove(struct schedule_draft *draft, struct slice name)
{
    struct unlisted entry;
    bool is_there = unlisted_find(&draft->image.timetable, unlisted_hash(name), &entry);
    if (is_there) {
        unlisted_rewrite(draft, entry.hash, nullptr);
    }
    return is_there;
}

/* ---- recording ---- */

/* Whether the declarer was last seen at least a day before `wall_ms`, or a day after it because the clock went back. */
static bool was_seen_long_ago(const struct declarer_image *declarer, int64_t wall_ms)
{
    return llabs(wall_ms - declarer->seen_wall_ms) >= DECLARER_SEEN_MS;
}

/* Chooses the entry of a full list that `declarer` may replace, normally the least recently seen entry. From feature
 * version 5 on, a declarer with a different definition does not replace the last entry that has the stored definition,
 * because that would orphan the timetable. */
static size_t longest_unseen(const struct lock_table *table, const struct declarer_image *declarer)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    size_t spared = NO_DECLARER;
    size_t n_agreeing = 0;
    uint64_t hash = timetable_definition_hash(&timetable->definition);
    bool may_spare = follows_presence(table) && !timetable_hashes_agree(declarer->hash, hash);
    for (size_t i = 0; may_spare && i < timetable->n_declarers; i++) {
        if (timetable_hashes_agree(timetable->declarers[i].hash, hash)) {
            spared = n_agreeing++ == 0 ? i : NO_DECLARER;
        }
    }
    size_t place = spared == 0 ? 1 : 0;
    for (size_t i = place + 1; i < timetable->n_declarers; i++) {
        if (i != spared && timetable->declarers[i].seen_wall_ms < timetable->declarers[place].seen_wall_ms) {
            place = i;
        }
    }
    return place;
}

/* Returns the index in the list at which to write the declarer. NO_DECLARER: its entry is up to date, or the list is
 * full and no entry may be replaced. */
static size_t place_of(const struct lock_table *table, const struct declarer_image *declarer, bool is_author)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    const struct declarer_image *own = declarers_find(timetable, declarer->name);
    if (own != nullptr) {
        bool differs = own->hash != declarer->hash || own->is_agent != declarer->is_agent || own->is_superseded ||
                       own->is_former || own->has_deferred != declarer->has_deferred ||
                       own->is_outdated != declarer->is_outdated;
        bool dates_change = is_author && table->numbers.rules_version >= RULES_VERSION_OUTDATED_HOSTS;
        return differs || dates_change || was_seen_long_ago(own, declarer->seen_wall_ms)
                   ? (size_t)(own - timetable->declarers)
                   : NO_DECLARER;
    }
    if (timetable->n_declarers < LIMIT_DECLARERS) {
        return timetable->n_declarers;
    }
    size_t place = longest_unseen(table, declarer);
    bool needs_entry = is_author || declarer->is_outdated;
    return needs_entry || was_seen_long_ago(&timetable->declarers[place], declarer->seen_wall_ms) ? place : NO_DECLARER;
}

/* Whether recording `declarer` would change the unlisted entries, given that it gets no entry in the list of declarers.
 * A declarer that is not an agent adds or refreshes its unlisted entry. An agent is found through its job list instead,
 * so recording an agent removes its host's unlisted entry. */
static bool changes_unlisted(const struct lock_table *table, const struct declarer_image *declarer)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    struct unlisted entry;
    if (!follows_presence(table) || declarers_find(timetable, declarer->name) != nullptr) {
        return false;
    }
    return declarer->is_agent ? unlisted_find(timetable, unlisted_hash(declarer->name), &entry)
                              : unlisted_needs(timetable, declarer, &entry);
}

bool declarers_would_record(const struct lock_table *table, const struct declarer_image *declarer)
{
    return place_of(table, declarer, false) != NO_DECLARER || changes_unlisted(table, declarer);
}

static enum recorded write_declarer(struct lock_table *table, size_t place, const struct declarer_image *declarer)
{
    struct schedule_draft *draft = &table->draft;
    struct timetable_image *timetable = &draft->image.timetable;
    bool is_added = place == timetable->n_declarers;
    const struct declarer_image none = {0};
    const struct declarer_image before = is_added ? none : draft->declarers[place];
    bool is_own = slice_equal(before.name, declarer->name);
    draft->declarers[place] = *declarer;
    draft->declarers[place].constraints_hash = is_own ? before.constraints_hash : 0;
    timetable->n_declarers += is_added;
    if (follows_presence(table) && !is_own) {
        (void)unlisted_remove(draft, declarer->name);
        if (!is_added && !before.is_former && !declarer_is_stale(timetable, &before)) {
            (void)unlisted_add(draft, &before);
        }
    }
    return is_own && before.hash == declarer->hash && !before.is_superseded ? RECORDED_SEEN : RECORDED_DEFINITION;
}

/* Marks the other declarers that are not agents as superseded, unless `author` had already declared the definition that
 * it installs. A superseded declarer does not count as a conflict until it declares again. So a change that is being
 * rolled out is not a conflict, but two hosts that keep overwriting each other's definition are. */
static void supersede_others(struct schedule_draft *draft, const struct declarer_image *author)
{
    const struct declarer_image *own = declarers_find(&draft->image.timetable, author->name);
    for (size_t i = 0; (own == nullptr || own->hash != author->hash) && i < draft->image.timetable.n_declarers; i++) {
        if (&draft->declarers[i] != own && !draft->declarers[i].is_agent) {
            draft->declarers[i].is_superseded = true;
        }
    }
}

enum recorded declarers_record(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                               const struct declarer_image *declarer, bool is_author)
{
    struct schedule_draft *draft = &table->draft;
    struct timetable_image *timetable = &draft->image.timetable;
    is_author = is_author && follows_presence(table);
    if (is_author) {
        supersede_others(draft, declarer);
    }
    size_t place = place_of(table, declarer, is_author);
    const struct timetable_image before = *timetable;
    const struct declarer_image replaced =
        place < before.n_declarers ? draft->declarers[place] : (struct declarer_image){0};
    enum recorded recorded = RECORDED_NOTHING;
    if (place != NO_DECLARER) {
        recorded = write_declarer(table, place, declarer);
    } else if (changes_unlisted(table, declarer)) {
        (void)(declarer->is_agent ? unlisted_remove(draft, declarer->name) : unlisted_add(draft, declarer));
        recorded = RECORDED_SEEN;
    }
    if (recorded != RECORDED_NOTHING && !table_draft_fits(table, handle, no_growth)) {
        *timetable = before; /* `before.unlisted` is intact: it points into the stored schedule */
        if (place != NO_DECLARER) {
            draft->declarers[place] = replaced;
        }
        return RECORDED_NOTHING;
    }
    if (recorded != RECORDED_NOTHING && !declarer->is_agent) {
        timetable->hostless_wall_ms = 0;
    }
    return recorded;
}

/* ---- withdrawing ---- */

static void remove_declarer(struct schedule_draft *draft, size_t place)
{
    size_t after = --draft->image.timetable.n_declarers - place;
    memmove(&draft->declarers[place], &draft->declarers[place + 1], after * sizeof draft->declarers[0]);
}

/* Whether no active declarer uses the definition with this hash, and an active agent has declared a different
 * definition. */
static bool is_outlived(const struct lock_table *table, uint64_t hash)
{
    const struct schedule_image *image = &table->draft.image;
    bool has_successor = false;
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (!is_active(table, image, declarer)) {
            continue;
        }
        if (timetable_hashes_agree(declarer->hash, hash)) {
            return false;
        }
        has_successor = has_successor || declarer->is_agent;
    }
    return has_successor;
}

/* Removes `holder` from the timetable's declarers. If `holder` had declared the stored definition and the timetable is
 * not enforced, this may also remove all other declarers of that definition. It does so if none of them is active, and
 * an active agent has declared a different definition. The timetable is then orphaned, so that the agent can replace
 * it. */
bool declarers_withdraw(struct lock_table *table, struct slice holder)
{
    struct schedule_draft *draft = &table->draft;
    const struct declarer_image *own = declarers_find(&draft->image.timetable, holder);
    if (own == nullptr) {
        return unlisted_remove(draft, holder);
    }
    const struct timetable_definition *in_force = &draft->image.timetable.definition;
    uint64_t hash = timetable_definition_hash(in_force);
    bool may_orphan = !in_force->is_enforced && timetable_hashes_agree(own->hash, hash);
    uint64_t own_hash = own->hash;
    remove_declarer(draft, (size_t)(own - draft->declarers));
    if (may_orphan && is_outlived(table, hash)) {
        for (size_t i = draft->image.timetable.n_declarers; i-- > 0;) {
            if (timetable_hashes_agree(draft->declarers[i].hash, hash)) {
                remove_declarer(draft, i);
            }
        }
    }
    sides_note_departure(draft, own_hash, nullptr);
    return true;
}

bool timetable_is_abandoned(const struct lock_table *table, struct slice holder)
{
    const struct schedule_image *image = &table->draft.image;
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (!declarer->is_former && is_active(table, image, declarer)) {
            return false;
        }
    }
    size_t n_own = agents_tally(table, holder, image->id, (struct slice){0}).n_up;
    size_t n_up = 0;
    struct listing_cursor at = job_lists_seek(table, image->id);
    for (const struct job_list *list; n_up <= n_own && (list = job_lists_next(&at)) != nullptr;) {
        n_up += list->n_up;
    }
    /* An enforced timetable stays, unless it is only a participant's copy of its rolling job's timetable. */
    bool stays = image->timetable.definition.is_enforced && image->rolling.participation == PARTICIPATION_NONE;
    return !stays && n_up == n_own && unlisted_count_fresh(&image->timetable) == 0;
}

bool timetable_is_orphaned(const struct timetable_image *timetable)
{
    uint64_t hash = timetable_definition_hash(&timetable->definition);
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (timetable_hashes_agree(timetable->declarers[i].hash, hash)) {
            return false;
        }
    }
    return !timetable->definition.is_enforced;
}

void declarers_recall(struct lock_table *table)
{
    if (timetable_is_orphaned(&table->draft.image.timetable)) {
        struct listing_cursor at = job_lists_seek(table, table->draft.image.id);
        for (struct job_list *list; (list = job_lists_next(&at)) != nullptr;) {
            list->image.orphan_index = table->numbers.index;
        }
    }
}

/* ---- views ---- */

static bool is_conflict(const struct lock_table *table, const struct schedule_image *image, uint64_t hash,
                        const struct declarer_image *declarer)
{
    bool has_other_constraints =
        declarer->name.len > 0 && declarer->constraints_hash != constraints_hash(&image->rolling.constraints);
    return (has_other_constraints || !timetable_hashes_agree(declarer->hash, hash)) && !declarer->is_superseded &&
           is_active(table, image, declarer);
}

bool declarers_disagree(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    uint64_t hash = timetable_definition_hash(&image->timetable.definition);
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (!timetable_hashes_agree(declarer->hash, hash) && is_conflict(table, image, hash, declarer)) {
            return true;
        }
    }
    return false;
}

bool declarers_have_agreeing_agent(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    uint64_t hash = timetable_definition_hash(&image->timetable.definition);
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (declarer->is_agent && timetable_hashes_agree(declarer->hash, hash) && is_active(table, image, declarer)) {
            return true;
        }
    }
    return false;
}

bool declarers_want_other_constraints(const struct lock_table *table, struct slice holder, uint32_t hash)
{
    const struct schedule_image *image = &table->draft.image;
    bool only_agents =
        table->numbers.rules_version >= RULES_VERSION_PARENTS && has_agent_up(table, name_of(holder), image->id);
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (declarer->constraints_hash != 0 && declarer->constraints_hash != hash &&
            (declarer->is_agent || !only_agents) && !slice_equal(declarer->name, name_of(holder)) &&
            is_active(table, image, declarer)) {
            return true;
        }
    }
    return false;
}

size_t timetable_conflicts(const struct lock_table *table, const struct schedule_image *image,
                           struct slice names[LIMIT_DECLARERS])
{
    uint64_t hash = timetable_definition_hash(&image->timetable.definition);
    size_t n = 0;
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        if (is_conflict(table, image, hash, &image->timetable.declarers[i])) {
            names[n++] = image->timetable.declarers[i].name;
        }
    }
    return n;
}

void declarers_view(const struct lock_table *table, const struct schedule_image *image, struct timetable_view *view)
{
    uint64_t hash = timetable_definition_hash(&image->timetable.definition);
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (!declarer_is_stale(&image->timetable, declarer) || is_active(table, image, declarer)) {
            view->declarers[view->n_declarers++] =
                (struct declarer_view){declarer->name, is_conflict(table, image, hash, declarer)};
        }
    }
}

/* ---- jobs without a host ---- */

/* An enforced timetable's declarer without a name is the admin who set the timetable, and does not count as a host. */
bool timetable_depends_on_agents(const struct lock_table *table, const struct schedule_image *image)
{
    const struct timetable_image *timetable = &image->timetable;
    bool has_agents = timetable->hostless_wall_ms != 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        bool is_admin = declarer->name.len == 0 && timetable->definition.is_enforced;
        if (!declarer->is_agent && !is_admin && !declarer_is_stale(timetable, declarer)) {
            return false;
        }
        has_agents = has_agents || declarer->is_agent;
    }
    if (unlisted_count_fresh(timetable) > 0) {
        return false;
    }
    if (has_agents) {
        return true;
    }
    struct listing_cursor at = job_lists_seek(table, image->id);
    return job_lists_next(&at) != nullptr;
}

/* Returns when `host` dropped the schedule from its agents' job lists, estimated as the newest logged heartbeat of
 * these agents. Returns 1 (long ago) if the host has no agent or still lists the job. An agent drops a job shortly
 * before it withdraws the timetable, so for a moment the host is still a declarer. Meanwhile, the job counts as having
 * lost the host at the returned time. */
static int64_t dropped_wall_ms(const struct lock_table *table, struct slice host, struct slice schedule_id)
{
    int64_t wall_ms = 1;
    struct ordered_cursor at = agents_seek(table, host);
    for (const struct table_agent *agent; (agent = agents_next_of(&at, host)) != nullptr;) {
        if (job_list_has(agent->list, schedule_id)) {
            return 1;
        }
        wall_ms = agent->image.seen_wall_ms > wall_ms ? agent->image.seen_wall_ms : wall_ms;
    }
    return wall_ms;
}

int64_t timetable_hostless_wall_ms(const struct lock_table *table, const struct schedule_image *image)
{
    int64_t lost_ms = image->timetable.hostless_wall_ms;
    struct listing_cursor at = job_lists_seek(table, image->id);
    for (const struct job_list *list; (list = job_lists_next(&at)) != nullptr;) {
        if (list->n_available > 0) {
            return 0;
        }
        lost_ms = list->image.lost_wall_ms > lost_ms ? list->image.lost_wall_ms : lost_ms;
    }
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        int64_t dropped_ms = declarer->is_agent ? dropped_wall_ms(table, declarer->name, image->id) : 0;
        lost_ms = dropped_ms > lost_ms ? dropped_ms : lost_ms;
    }
    return lost_ms;
}
