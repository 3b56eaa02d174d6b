/* facts: finds the timetable that applies to a command, and computes the instants that apply will need: the firing that
 * an acquire belongs to, the firings before and after it, and those of its parent jobs. batches.c calls it for each
 * command that it packs. */
#include "replica/timetables/facts.h"

#include "core/model/feature_version.h"
#include "core/model/instant.h"
#include "replica/state/feature_version.h"
#include "replica/timetables/timetables.h"
#include "shared/time/timetable.h"

/* True if `at_s` is in the range of instants that a schedule's ledger of firings can store. */
static bool is_recordable(int64_t at_s)
{
    return at_s >= 0 && at_s < FIRING_NEVER_S;
}

static bool knows_time(struct replica_wall_time now)
{
    return now.is_agreed && is_recordable(now.ms / 1000);
}

/* Computes `declared_hash` and `declared_next_s` for a declared timetable. Both are 0 if this node can't evaluate it.
 * `stored` is the timetable in force, or NULL if there is none. A declaration that repeats `stored` gets its hash, and
 * so is valid, even if this node lacks its time zone. */
static void resolve_declaration(struct replica *replica, struct replica_wall_time now,
                                const struct timetable_definition *definition, const struct timetable_plan *stored,
                                struct firing_facts *facts)
{
    struct timetable timetable;
    facts->declared_hash = 0;
    facts->declared_next_s = 0;
    if (timetable_field_out_of_range(definition) != nullptr) {
        return;
    }
    uint64_t hash = timetable_instants_hash(definition);
    if (timetables_load(replica, definition, now.ms, &timetable)) {
        facts->declared_hash = hash;
        facts->declared_next_s = knows_time(now) ? timetables_next_s(&timetable, now.ms / 1000) : 0;
    } else if (stored != nullptr && stored->hash == hash) {
        facts->declared_hash = hash;
    }
}

/* Which firing an acquire asks for. */
enum naming { NAMES_NOTHING, NAMES_INSTANT, NAMES_CURRENT };

/* `in_force` is the timetable that would name the current firing. Sets `instant` for NAMES_INSTANT. */
static enum naming naming_of(struct replica_wall_time now, const struct timetable_plan *in_force,
                             const struct acquire_command *acquire, struct instant *instant)
{
    if (slice_is_present(acquire->occurrence)) {
        return instant_parse(acquire->occurrence, instant) && is_recordable(instant->seconds) ? NAMES_INSTANT
                                                                                              : NAMES_NOTHING;
    }
    return (acquire->wants_firing || in_force->definition.is_enforced) && knows_time(now) ? NAMES_CURRENT
                                                                                          : NAMES_NOTHING;
}

/* Returns the firing that the acquire means by its own declaration, or zeros if the declared timetable has none. */
static struct own_firing resolve_own_firing(struct replica *replica, struct replica_wall_time now,
                                            const struct timetable_plan *in_force,
                                            const struct acquire_command *acquire)
{
    struct timetable own;
    struct instant asked = {0};
    enum naming naming = naming_of(now, in_force, acquire, &asked);
    if (naming == NAMES_NOTHING || !timetables_load(replica, &acquire->declaration->definition, now.ms, &own)) {
        return (struct own_firing){0};
    }
    bool is_planned = naming == NAMES_INSTANT
                          ? timetable_fires_at(&own, asked.seconds)
                          : timetable_name(&own, now.ms, &asked.seconds) && is_recordable(asked.seconds);
    if (!is_planned || asked.seconds == 0) {
        return (struct own_firing){0};
    }
    return (struct own_firing){.previous_s = timetables_previous_s(&own, asked.seconds),
                               .instant_s = asked.seconds,
                               .next_s = timetables_next_s(&own, asked.seconds)};
}

/* Computes `own` and `gap` for an acquire that declares other instants than the timetable `stored` has. */
static void resolve_gap(struct replica *replica, struct replica_wall_time now, const struct timetable_plan *stored,
                        struct acquire_command *acquire)
{
    struct firing_facts *facts = &acquire->facts;
    struct timetable timetable;
    if (facts->own.instant_s == 0) { /* a waiter keeps its firing */
        facts->own = resolve_own_firing(replica, now, stored, acquire);
    }
    int64_t own_s = facts->own.instant_s;
    if (own_s == 0 || !timetables_load_plan(replica, stored, now.ms, &timetable) ||
        timetable_fires_at(&timetable, own_s)) {
        return;
    }
    facts->gap = (struct firing_gap){.hash = stored->hash,
                                     .start_s = timetables_previous_s(&timetable, own_s),
                                     .end_s = timetables_next_s(&timetable, own_s)};
}

/* Sets `plan` to the timetable that will be in force once the acquire's declaration, if it has one, is applied. Also
 * computes the facts of that declaration. Returns false if there will be no timetable. */
static bool resolve_plan(struct replica *replica, struct replica_wall_time now, struct acquire_command *acquire,
                         struct timetable_plan *plan)
{
    const struct declaration *declaration = acquire->declaration;
    bool is_stored = lock_table_plan(replica->table, acquire->schedule_id, plan);
    if (declaration == nullptr) {
        return is_stored;
    }
    resolve_declaration(replica, now, &declaration->definition, is_stored ? plan : nullptr, &acquire->facts);
    acquire->facts.gap = (struct firing_gap){0};
    if (acquire->facts.declared_hash == 0 || (is_stored && plan->hash == acquire->facts.declared_hash)) {
        return is_stored;
    }
    if (is_stored) {
        resolve_gap(replica, now, plan, acquire);
        if (!lock_table_acquire_declares(replica->table, acquire, now.ms)) {
            return true;
        }
    }
    const struct timetable_definition definition =
        is_stored
            ? timetable_spelled_like(&declaration->definition, &plan->definition, feature_version_in_force(replica))
            : declaration->definition;
    *plan = (struct timetable_plan){
        .schedule_id = acquire->schedule_id,
        .definition = definition,
        .hash = timetable_instants_hash(&definition),
    };
    return true;
}

static void resolve_instant(struct replica *replica, struct replica_wall_time now, const struct timetable_plan *plan,
                            struct acquire_command *acquire)
{
    struct firing_facts *facts = &acquire->facts;
    struct timetable timetable;
    struct instant instant = {0};
    enum naming naming = naming_of(now, plan, acquire, &instant);
    if (naming == NAMES_NOTHING || !timetables_load_plan(replica, plan, now.ms, &timetable)) {
        return;
    }
    if (naming == NAMES_CURRENT) {
        facts->is_planned = timetable_name(&timetable, now.ms, &instant.seconds) && is_recordable(instant.seconds);
        facts->instant_s = facts->is_planned ? instant.seconds : now.ms / 1000;
    } else {
        facts->is_planned = instant.nanoseconds == 0 && timetable_fires_at(&timetable, instant.seconds);
        facts->instant_s = instant.seconds;
    }
    facts->hash = plan->hash;
    facts->previous_s = timetables_previous_s(&timetable, facts->instant_s);
    facts->next_s = timetables_next_s(&timetable, facts->instant_s);
    if (facts->is_planned) {
        facts->local_s = timetables_local_s(&timetable, facts->instant_s);
    }
    if (plan->hash == facts->declared_hash && facts->is_planned && facts->instant_s != 0) {
        facts->own = (struct own_firing){facts->previous_s, facts->instant_s, facts->next_s};
    }
}

/* A cheap check that spares most acquires the lookup of a timetable. In a cluster without timetables, it is true only
 * for an acquire that declares one. */
static bool may_have_facts(const struct replica *replica, const struct acquire_command *acquire)
{
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    return !acquire->is_endless && (counts.timetables > 0 || acquire->declaration != nullptr);
}

static void refresh_firing(struct replica *replica, struct replica_wall_time now, struct acquire_command *acquire)
{
    struct firing_facts *facts = &acquire->facts;
    struct timetable_plan plan;
    bool has_plan = may_have_facts(replica, acquire) && resolve_plan(replica, now, acquire, &plan);
    if (!has_plan || facts->hash != plan.hash) {
        *facts = (struct firing_facts){.declared_hash = facts->declared_hash,
                                       .declared_next_s = facts->declared_next_s,
                                       .own = facts->own,
                                       .gap = facts->gap};
        if (has_plan) {
            resolve_instant(replica, now, &plan, acquire);
        }
    }
    facts->stray_s = facts->hash != 0 && facts->gap.hash == facts->hash ? facts->own.instant_s : 0;
    if (facts->hash == 0) {
        facts->own = (struct own_firing){0};
        facts->gap = (struct firing_gap){0};
    }
}

/* Computes `acquire->parents`: for each parent job, its latest planned instant at or before the acquire's own instant,
 * or before now if the acquire has none. If this node lacks a parent's time zone, the result stays zero (unknown), so
 * that apply refuses the acquire. */
static void resolve_parents(struct replica *replica, struct replica_wall_time now, struct acquire_command *acquire)
{
    struct parent_query query;
    acquire->parents = (struct parent_facts){0};
    if (!lock_table_parents(replica->table, acquire, &query)) {
        return;
    }
    struct parent_facts facts = {.hash = query.hash, .at_s = query.at_s != 0 ? query.at_s : acquire->facts.instant_s};
    if (facts.at_s == 0) {
        if (!knows_time(now)) {
            return;
        }
        facts.at_s = now.ms / 1000;
    }
    for (size_t i = 0; i < query.n_parents; i++) {
        struct timetable timetable;
        if (query.plans[i].hash == 0) {
            continue;
        }
        if (!timetables_load_plan(replica, &query.plans[i], now.ms, &timetable)) {
            return;
        }
        facts.instants_s[i] = timetables_previous_s(&timetable, facts.at_s + 1);
    }
    acquire->parents = facts;
}

void facts_refresh(struct replica *replica, struct replica_wall_time now, struct acquire_command *acquire)
{
    refresh_firing(replica, now, acquire);
    resolve_parents(replica, now, acquire);
}

/* Returns the `wait_age` for an acquire that doesn't go through the wait queue. WAIT_BRIEF lets the table refuse a
 * participant of a rolling job because another host should go first (core/rolling/stages.h). That does no harm to a
 * participant that stands by, because it then retries with a wait. */
static enum wait_age wait_age_of(const struct acquire_command *acquire)
{
    bool will_wait = acquire->is_standby && slice_is_present(acquire->constraints.job);
    return will_wait ? WAIT_BRIEF : WAIT_NONE;
}

void facts_resolve(struct replica *replica, struct replica_wall_time now, struct command *command)
{
    if (command->kind == COMMAND_ACQUIRE) {
        command->acquire.facts = (struct firing_facts){0};
        command->acquire.wait_age = wait_age_of(&command->acquire);
        facts_refresh(replica, now, &command->acquire);
    } else if (command->kind == COMMAND_PUT_TIMETABLE) {
        struct put_timetable_command *put = &command->put_timetable;
        struct timetable_plan plan;
        bool is_stored = lock_table_plan(replica->table, put->schedule_id, &plan);
        put->facts = (struct firing_facts){0};
        resolve_declaration(replica, now, &put->declaration.definition, is_stored ? &plan : nullptr, &put->facts);
    }
}
