/* Applies declarations to the timetable in the draft (see declare.h). */
#include "core/ledger/declare.h"

#include "base/min_max.h"
#include "core/ledger/cursor.h"
#include "core/ledger/declarers.h"
#include "core/ledger/former_declarers.h"
#include "core/ledger/local_time.h"
#include "core/ledger/outdated.h"
#include "core/ledger/settle.h"
#include "core/ledger/sides.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/removals.h"
#include "core/store/retention.h"

/* Returns the declared definition. If its time zone differs from that of the draft's timetable only in letter case, the
 * result has the stored spelling. */
static struct timetable_definition definition_of(const struct lock_table *table, const struct declaration *declaration)
{
    return timetable_spelled_like(&declaration->definition, &table->draft.image.timetable.definition,
                                  table->numbers.rules_version);
}

/* Builds the entry that records the command's declaration. Call it before the declaration changes the draft. */
static struct declarer_image declarer_of_command(const struct lock_table *table,
                                                 const struct put_timetable_command *command, struct declared judged,
                                                 int64_t wall_ms)
{
    const struct schedule_image *image = &table->draft.image;
    const struct timetable_definition definition = definition_of(table, &command->declaration);
    struct declarer_image declarer =
        declarer_of(table, command->holder, timetable_definition_hash(&definition), wall_ms);
    if (judged.status == DECLARATION_DIFFERS) {
        const struct declarer_image *own = declarers_find(&image->timetable, command->holder);
        bool was_outdated = own != nullptr && own->is_outdated && timetable_hashes_agree(own->hash, declarer.hash);
        declarer.is_outdated = was_outdated || (judged.is_outdated && firing_stray_s(image, &command->facts) != 0);
        declarer.has_deferred = host_defers_change(table, command->holder, &command->declaration);
    }
    return declarer;
}

/* ---- job information ---- */

static struct slice text_after(struct slice stored, struct slice declared)
{
    if (!slice_is_present(declared)) {
        return stored;
    }
    const struct slice cleared = {0};
    return declared.len == 0 ? cleared : declared;
}

static struct job_info info_after(const struct job_info *stored, const struct declaration *declaration)
{
    const struct job_info *times = declaration->has_expected_every ? &declaration->info : stored;
    return (struct job_info){.estimate_ms =
                                 declaration->has_estimate ? declaration->info.estimate_ms : stored->estimate_ms,
                             .description = text_after(stored->description, declaration->info.description),
                             .source = text_after(stored->source, declaration->info.source),
                             .expected_every_ms = times->expected_every_ms,
                             .first_request_within_ms = times->first_request_within_ms,
                             .last_request_within_ms = times->last_request_within_ms};
}

bool timetable_would_inform(const struct lock_table *table, const struct declaration *declaration)
{
    const struct job_info *stored = &table->draft.image.timetable.info;
    const struct job_info info = info_after(stored, declaration);
    return table->draft.image.has_timetable && job_info_field_out_of_range(&info) == nullptr &&
           (info.estimate_ms != stored->estimate_ms || info.expected_every_ms != stored->expected_every_ms ||
            info.first_request_within_ms != stored->first_request_within_ms ||
            info.last_request_within_ms != stored->last_request_within_ms ||
            !slice_equal(info.description, stored->description) || !slice_equal(info.source, stored->source));
}

bool timetable_inform(struct lock_table *table, struct table_handle *handle, bool no_growth,
                      const struct declaration *declaration)
{
    struct job_info *stored = &table->draft.image.timetable.info;
    const struct job_info before = *stored;
    if (!timetable_would_inform(table, declaration)) {
        return false;
    }
    *stored = info_after(&before, declaration);
    if (!table_draft_fits(table, handle, no_growth)) {
        *stored = before;
        return false;
    }
    if ((stored->expected_every_ms == 0) != (before.expected_every_ms == 0)) {
        table->draft.image.timetable.expected_wall_ms = stored->expected_every_ms != 0 ? table->numbers.wall_ms : 0;
    }
    table_keep(table, handle, &table->draft);
    return true;
}

/* ---- definitions ---- */

/* Whether a host other than `holder` may still use the stored definition, whose cron expression has the DST marker (the
 * prefix `DST=cron`). True if another declarer that is not stale has declared that definition. A full list of declarers
 * may omit hosts, so the result is then also true unless `holder` is listed with the stored definition. */
static bool is_marker_shared(const struct timetable_image *timetable, struct slice holder)
{
    uint64_t hash = timetable_definition_hash(&timetable->definition);
    const struct declarer_image *own = declarers_find(timetable, holder);
    bool retracts = false;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        if (declarer->hash == hash && declarer == own) {
            retracts = true;
        } else if (declarer->hash == hash && !declarer_is_stale(timetable, declarer)) {
            return true;
        }
    }
    return timetable->n_declarers == LIMIT_DECLARERS && !retracts;
}

/* Decides whether a declaration replaces the stored definition if the two differ only in the DST marker (from feature
 * version 5 on). Hosts with and without the marker share one timetable. An enforced timetable stays as it is.
 * Otherwise, regardless of `keeps_existing`, a declaration with the marker adds it, and a declaration without the
 * marker removes it unless another host may still use it. */
static enum declaration_status judge_marker(const struct timetable_image *timetable, struct slice holder)
{
    bool stays = timetable->definition.is_enforced ||
                 (timetable_has_marker(&timetable->definition) && is_marker_shared(timetable, holder));
    return stays ? DECLARATION_UNCHANGED : DECLARATION_DECLARED;
}

enum declaration_status timetable_compare(const struct lock_table *table, struct slice holder,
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
    /* Despite `keeps_existing`, an agent may replace a definition that none of the declarers uses any more. */
    bool keeps = declaration->keeps_existing &&
                 !(timetable_is_orphaned(&image->timetable) && declarer_of(table, holder, hash, 0).is_agent);
    return keeps ? DECLARATION_DIFFERS : DECLARATION_DECLARED;
}

struct declared timetable_judge(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms)
{
    enum side_verdict verdict = sides_judge(table, command, wall_ms);
    if (verdict == SIDE_REFUSED || host_is_outdated(table, command->holder, &command->declaration, wall_ms)) {
        bool is_enforced = table->draft.image.timetable.definition.is_enforced;
        return (struct declared){.status = is_enforced ? DECLARATION_ENFORCED : DECLARATION_DIFFERS,
                                 .is_outdated = true};
    }
    if (verdict == SIDE_WINS) {
        return (struct declared){.status = DECLARATION_DECLARED};
    }
    return (struct declared){.status = timetable_compare(table, command->holder, &command->declaration)};
}

bool timetable_would_change(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms)
{
    if (timetable_field_out_of_range(&command->declaration.definition) != nullptr) {
        return false;
    }
    const struct declared judged = timetable_judge(table, command, wall_ms);
    const struct declarer_image declarer = declarer_of_command(table, command, judged, wall_ms);
    return judged.status == DECLARATION_DECLARED || declarers_would_record(table, &declarer) ||
           former_declarers_are_due(table, &declarer) || sides_would_record(table, command, wall_ms);
}

/* Drops the open planned firings that no host has requested and that came due less than FIRING_CHANGE_MS ago. The
 * timetable is being changed or deleted, and a host that already has the change will never request these firings, so
 * they must not count as missed. */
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

/* Returns how long before a change of the timetable the firing at `instant_s` may lie, and still be due for the acquire
 * that makes the change. Once a later firing has been granted, a late start would only repeat the job. A job with two
 * crontab lines changes its timetable at every firing, so a longer window must count here too. */
static int64_t change_tolerance_ms(struct lock_table *table, int64_t instant_s)
{
    struct schedule_draft *draft = &table->draft;
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s > instant_s; i++) {
        if (firing_is_granted(&draft->firings[i])) {
            return FIRING_CHANGE_MS;
        }
    }
    if (table->numbers.rules_version < RULES_VERSION_CHANGE_WINDOWS) {
        return FIRING_LATE_CHANGE_MS;
    }
    return MAX(FIRING_LATE_CHANGE_MS, (int64_t)draft->image.timetable.definition.window_ms);
}

static void note_change_of_instants(struct lock_table *table, const struct firing_facts *facts)
{
    struct timetable_image *timetable = &table->draft.image.timetable;
    timetable->has_changed = true;
    timetable->changed_ms = table->numbers.now_ms;
    timetable->changed_wall_ms = table->numbers.wall_ms;
    timetable->unplanned_occurrence = (struct slice){0};
    timetable->unplanned_holder = (struct slice){0};
    bool is_firing_due =
        table->numbers.rules_version >= RULES_VERSION_OUTDATED_HOSTS && firing_facts_hold(&table->draft.image, facts) &&
        facts->is_planned &&
        facts->instant_s * 1000 >= table->numbers.wall_ms - change_tolerance_ms(table, facts->instant_s);
    timetable->changed_firing_s = is_firing_due ? facts->instant_s : 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        table->draft.declarers[i].is_outdated = false; /* the host may have the new times */
    }
    drop_unasked(table);
}

bool timetable_install(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                       const struct put_timetable_command *command)
{
    struct schedule_image *image = &table->draft.image;
    const struct timetable_definition definition = definition_of(table, &command->declaration);
    bool is_first = !image->has_timetable;
    bool has_other_instants =
        is_first || timetable_instants_hash(&image->timetable.definition) != timetable_instants_hash(&definition);
    bool is_change = !is_first && timetable_has_other_times(&image->timetable.definition, &definition);
    image->has_timetable = true;
    image->timetable.definition = definition;
    if ((is_first && table->index.timetables.count >= LIMIT_TIMETABLES) ||
        !table_draft_fits(table, handle, no_growth)) {
        return false;
    }
    (void)removals_drop(table, schedule_job(image));
    if (is_first && ledger_exists(&table->draft) && table->numbers.rules_version >= RULES_VERSION_KEPT_RANGES) {
        image->timetable.changed_wall_ms = table->numbers.wall_ms;
    }
    if (has_other_instants && command->facts.declared_next_s != 0) {
        cursor_place(table, command->facts.declared_next_s);
    } else if (has_other_instants) {
        image->timetable.next_s = 0; /* the first tick sets the cursor */
    }
    if (is_first || is_change) {
        local_time_forget_all(&table->draft);
    }
    if (is_change) {
        note_change_of_instants(table, &command->facts);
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
    if (field != nullptr) {
        return field;
    }
    /* The node that received the request has already parsed the cron expression. So if the leader could not compute the
     * planned instants, the leader must lack the time zone. */
    bool is_resolved = facts->declared_hash == timetable_instants_hash(definition) && facts->declared_next_s >= 0 &&
                       facts->declared_next_s <= FIRING_NEVER_S;
    return is_resolved ? nullptr : "timezone";
}

static void tell_conflict(struct lock_table *table, struct slice holder)
{
    if (declarers_disagree(table)) {
        const struct mismatch_event mismatch = {
            .kind = MISMATCH_CONFLICT, .schedule_id = table->draft.image.id, .holder = holder};
        event_tell_mismatch(table, &mismatch);
    }
}

bool timetable_lacks_policy(const struct lock_table *table, const struct put_timetable_command *command)
{
    const struct slice stored = table->draft.image.rolling.constraints.job;
    struct policy policy;
    return command->needs_policy &&
           !job_policy(table, slice_is_present(stored) || !command->has_constraints ? stored : command->constraints.job,
                       &policy);
}

struct declared timetable_judge_command(struct lock_table *table, const struct table_handle *handle,
                                        const struct put_timetable_command *command)
{
    if (timetable_lacks_policy(table, command)) {
        return (struct declared){.status = DECLARATION_NONE, .is_rejected = true};
    }
    const char *field = invalid_field(command);
    if (field != nullptr) {
        return (struct declared){.status = DECLARATION_INVALID, .field = field, .is_rejected = true};
    }
    if (handle == nullptr && table_quota_is_reached(table, command->quota_prefixes, command->max_schedules)) {
        return (struct declared){.status = DECLARATION_CAPACITY, .field = "max_schedules", .is_rejected = true};
    }
    return timetable_judge(table, command, table->numbers.wall_ms);
}

struct declared timetable_declare(struct lock_table *table, bool no_growth, const struct put_timetable_command *command)
{
    struct schedule_image *image = &table->draft.image;
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    const struct declared judged = timetable_judge_command(table, handle, command);
    if (judged.is_rejected) {
        return judged;
    }
    enum declaration_status status = judged.status;
    const struct declarer_image declarer = declarer_of_command(table, command, judged, table->numbers.wall_ms);
    uint64_t hash_before = image->has_timetable ? timetable_definition_hash(&image->timetable.definition) : 0;
    if (status == DECLARATION_DECLARED && !timetable_install(table, handle, no_growth, command)) {
        (void)table_open_draft(table, command->schedule_id);
        return (struct declared){.status = DECLARATION_CAPACITY};
    }
    bool is_first_agent = former_declarers_are_due(table, &declarer);
    if (is_first_agent) {
        former_declarers_mark(&table->draft);
    }
    const struct declarer_image *listed = declarers_find(&image->timetable, command->holder);
    uint64_t listed_hash = listed != nullptr ? listed->hash : declarer.hash;
    enum recorded recorded = declarers_record(table, handle, no_growth, &declarer, status == DECLARATION_DECLARED);
    if (recorded == RECORDED_DEFINITION && listed_hash != declarer.hash) {
        sides_note_departure(&table->draft, listed_hash, &command->declaration.definition);
    }
    bool is_first_request = sides_record(table, handle, no_growth, command);
    if (status != DECLARATION_DECLARED && recorded == RECORDED_NOTHING && !is_first_agent) {
        if (is_first_request) {
            table_keep(table, handle, &table->draft);
        }
        return judged;
    }
    if (recorded == RECORDED_DEFINITION || (status == DECLARATION_DECLARED && declarer.hash != hash_before)) {
        tell_conflict(table, declarer.name);
    }
    image->timetable.idle_since_s = 0;
    table_keep(table, handle, &table->draft);
    return (struct declared){.status = status, .has_changed = true, .is_outdated = judged.is_outdated};
}

void timetable_delete(struct lock_table *table)
{
    struct schedule_draft *draft = &table->draft;
    const struct timetable_plan plan = timetable_plan_of(draft);
    event_tell_timetable(table, &plan, true);
    drop_unasked(table);
    draft->image.has_timetable = false;
    draft->image.rolling.participation = PARTICIPATION_NONE;
    draft->image.timetable = (struct timetable_image){.declarers = draft->declarers, .sides = draft->sides};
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
        outcome->notes.n_conflicts = timetable_conflicts(table, &table->draft.image, table->outcome_conflicts);
        outcome->notes.conflicts = outcome->notes.n_conflicts > 0 ? table->outcome_conflicts : nullptr;
    }
}
